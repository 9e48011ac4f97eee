//go:build unix

package interimcheck_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestLongRunIsCheckedMeanwhile(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the first check comes after ten seconds")
	depot := strangertest.DepotExecutable(t)
	for defect, c := range map[string]struct {
		logs             string
		code, violations int
	}{
		"dropped-adds": {"an interim check found a violation", clitest.ExitInvalid, 1},
		"":             {"an interim check has ended", clitest.ExitUnknown, 0},
	} {
		t.Run(defect, func(t *testing.T) {
			t.Parallel()
			d, runs := clitest.DepotAt(t, depot, defect), t.TempDir()
			p := clitest.Start(t, clitest.Self(t), nil, "run", "--at", d.Address, "--client", d.Client, "--workload", "set", "--rate", "20", "--time-limit", "1h", "--store", runs, "--json")
			clitest.Eventually(t, c.logs, func() bool {
				logs, _ := filepath.Glob(filepath.Join(runs, "*", store.LogName))
				return logs != nil && strings.Contains(clitest.Read(t, logs[0]), c.logs)
			})
			if err := p.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			got := p.Wait(t)
			got.Want(t, c.code)
			if strings.Count(got.Stderr, "violation: lost: ") != c.violations || strings.Count(got.Stderr, "Ctrl-C ends it") != c.violations {
				t.Errorf("want %d violations:\n%s", c.violations, got.Stderr)
			}
			if o := clitest.Decode[conduct.Outcome](t, got); o.State != store.Interrupted || (o.Verdict == checker.Invalid) != (c.violations > 0) {
				t.Errorf("the run is %s and %s", o.State, o.Verdict)
			}
		})
	}
}

func TestWarningOfARunThatDoesNotFit(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells the available memory")
	}
	dry := func(command string, flags ...string) clitest.Result {
		return clitest.Run(t, append([]string{command, "--at", "localhost:1", "--client", "true", "--workload", "set", "--rate", "10000", "--store", t.TempDir(), "--dry-run"}, flags...)...)
	}
	got := dry("run", "--time-limit", "8000h")
	got.Want(t, clitest.ExitValid, "warning: the run may have 288 billion operations", "460.8 TB of memory", "the disk of", "hunt --at, and replace --time-limit by --for 8000h\n")
	if strings.Count(got.String(), "pass --time-limit") != 1 || strings.Contains(got.String(), "m0s,") {
		t.Errorf("want one short time limit:\n%s", got)
	}
	dry("hunt", "--time-limit", "8000h", "--workers", "2").Want(t, clitest.ExitValid, "each of 2 runs at once may have 288 billion", "921.6 TB of memory", "replace --time-limit by --for")
	for _, got := range []clitest.Result{dry("run", "--time-limit", "1s"), dry("hunt", "--time-limit", "1s", "--for", "8000h")} {
		if strings.Contains(got.String(), "warning") {
			t.Error(got)
		}
	}
}
