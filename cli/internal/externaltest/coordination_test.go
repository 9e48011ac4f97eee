//go:build unix

package externaltest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestCoordinationDefects(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	for _, c := range []struct {
		workload, defect string
		code             int
		says             string
	}{
		{"lock", "token-by-holder", clitest.ExitInvalid, "token-reused"}, // only the last acquire follows the end of a lease
		{"watch", "early-progress", clitest.ExitInvalid, "early-progress"},
		{"watch", "feed-hangs", clitest.ExitUnknown, "the final watches at n1 ended at revision"},
	} {
		t.Run(c.defect, func(t *testing.T) {
			t.Parallel()
			clitest.DepotAt(t, depot, c.defect).Run(t, "--workload", c.workload, "--recovery", "200ms", "--timeout", "250ms").Want(t, c.code, c.says)
		})
	}
}

func TestVariantsOfWatches(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	for _, c := range []struct {
		defect, variants string
		code             int
		says             string
	}{
		{"", "deletes,compactions,prefix-watches,slow-watchers,future-watches", clitest.ExitValid, "VALID"},
		{"drops-tombstone", "deletes,compactions,prefix-watches,changes-only", clitest.ExitInvalid, "skipped-change"},
		{"starts-early", "future-watches,prefix-watches", clitest.ExitInvalid, "repeated-change"},
	} {
		t.Run(c.variants, func(t *testing.T) {
			t.Parallel()
			flags := []string{"--workload", "watch", "--variants", c.variants, "--seed", "1", "--time-limit", "4s", "--recovery", "200ms"}
			clitest.DepotAt(t, depot, c.defect).Run(t, flags...).Want(t, c.code, c.says)
		})
	}
}
