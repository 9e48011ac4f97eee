//go:build unix

package cli

import (
	"testing"

	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestCoordinationDefects(t *testing.T) {
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	for _, c := range []struct {
		workload, defect string
		code             int
		says             string
	}{
		{"lock", "token-by-holder", exitInvalid, "token-reused"}, // only the last acquire follows the end of a lease
		{"watch", "early-progress", exitInvalid, "early-progress"},
		{"watch", "feed-hangs", exitVacuous, "the final watches at n1 ended at revision"},
	} {
		t.Run(c.defect, func(t *testing.T) {
			t.Parallel()
			depotAt(t, depot, c.defect).run(t, "--workload", c.workload, "--recovery", "200ms", "--timeout", "250ms").want(t, c.code, c.says)
		})
	}
}
