//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

func TestLongRunIsCheckedMeanwhile(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the first check comes after ten seconds")
	depot := strangertest.DepotExecutable(t)
	for defect, c := range map[string]struct {
		logs             string
		code, violations int
	}{
		"dropped-adds": {"an interim check found a violation", exitInvalid, 1},
		"":             {"an interim check has ended", exitUnknown, 0},
	} {
		t.Run(defect, func(t *testing.T) {
			t.Parallel()
			d, runs := depotAt(t, depot, defect), t.TempDir()
			p := start(t, self(t), nil, "run", "--at", d.address, "--client", d.client, "--workload", "set", "--rate", "20", "--time-limit", "1h", "--store", runs, "--json")
			eventually(t, c.logs, func() bool {
				logs, _ := filepath.Glob(filepath.Join(runs, "*", store.LogName))
				return logs != nil && strings.Contains(read(t, logs[0]), c.logs)
			})
			if err := p.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			got := p.wait(t)
			got.want(t, c.code)
			if strings.Count(got.errors, "violation: lost: ") != c.violations || strings.Count(got.errors, "Ctrl-C ends it") != c.violations {
				t.Errorf("want %d violations:\n%s", c.violations, got.errors)
			}
			if o := decode[conduct.Outcome](t, got); o.State != store.Interrupted || (o.Verdict == checker.Invalid) != (c.violations > 0) {
				t.Errorf("the run is %s and %s", o.State, o.Verdict)
			}
		})
	}
}

func TestWarningOfARunThatDoesNotFit(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells the available memory")
	}
	dry := func(limit string) done {
		return do(t, "run", "--at", "localhost:1", "--client", "true", "--workload", "set", "--rate", "10000", "--time-limit", limit, "--store", t.TempDir(), "--dry-run")
	}
	dry("8000h").want(t, exitValid, "warning: the run may have 288000000000 operations", "of memory", "the disk of", "pass --time-limit", "hunt --at … --for 8000h")
	if got := dry("1s"); strings.Contains(got.out+got.errors, "warning") {
		t.Error(got)
	}
}
