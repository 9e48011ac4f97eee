//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestSoakOfAStalledSystem(t *testing.T) {
	t.Parallel()
	short.Skip(t, "rounds take seconds")
	depot := strangertest.DepotExecutable(t)
	runs := t.TempDir()
	junit, summary := filepath.Join(runs, "junit.xml"), filepath.Join(runs, "summary.md")
	const why = "the system stood still in seed 1: "
	got := clitest.DepotAt(t, depot, "fills-up").Soak(t, runs, "--workload", "set", "--variants", "none", "--seeds", "2", "--shard", "1/1", "--junit", junit, "--summary", summary)
	got.Want(t, exitUnknown, "1 valid, 0 invalid, 1 vacuous", why)
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.CopyFS(moved, os.DirFS(runs)); err != nil {
		t.Fatal(err)
	}
	merged := do(t, "merge", moved, "--json")
	merged.Want(t, exitUnknown, why)
	if _, next := clitest.Decode[hunts.Result](t, merged).Conclusion(); !strings.Contains(next, filepath.Dir(clitest.StoredRuns(moved)[0])) {
		t.Errorf("the next command is %q", next)
	}
	for _, text := range []string{clitest.Read(t, junit), clitest.Read(t, summary)} {
		if !strings.Contains(text, why) {
			t.Errorf("no reason in\n%s", text)
		}
	}
}
