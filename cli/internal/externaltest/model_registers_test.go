//go:build unix

package externaltest

import (
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// replicasAt starts two nodes of the depot whose registers have this consistency.
func replicasAt(t *testing.T, executable, consistency, defect string) clitest.Depot {
	d := clitest.DepotAt(t, executable, defect, "-registers="+consistency)
	d.Address += "," + clitest.DepotAt(t, executable, defect, "-registers="+consistency, "-upstream="+d.Address).Address
	return d
}

// shown returns the verdict of a run, the kinds of its anomalies, and the defects of which a valid
// run has no sign.
func shown(o conduct.Outcome) []string {
	all := append(run.Kinds(o.Result), o.Verdict.String())
	if o.Verdict == checker.Valid {
		all = append(all, o.Finds...)
	}
	return all
}

// Each correct store passes its model and fails a stronger one. Each defect shows as its anomaly.
func TestModelsOfRegisters(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	const ownWrites = "reads that miss a write of their own session"
	var all sync.WaitGroup // the runs mostly wait, so more go at once than t.Parallel allows
	for _, c := range []struct {
		store, defect, model string
		code                 int
		shows                string
		other                map[string]int // exit codes of the same history with other flags of check
	}{
		{"sequential", "", "sequential", clitest.ExitValid, ownWrites, map[string]int{"--checker=linearizable": clitest.ExitInvalid}},
		{"sequential", "no-wait", "read-your-writes", clitest.ExitInvalid, "read-your-writes", map[string]int{"--model=monotonic-reads": clitest.ExitValid}},
		{"causal", "", "causal", clitest.ExitValid, ownWrites, map[string]int{"--model=sequential": clitest.ExitInvalid}},
		{"causal", "late-writes", "weak-causal", clitest.ExitInvalid, "WriteCORead", nil},
		{"causal", "arrival-order", "causal", clitest.ExitInvalid, "CyclicCF", map[string]int{"--model=causal-memory": clitest.ExitValid}},
	} {
		all.Go(func() {
			t.Run(c.store+" "+c.defect+" as "+c.model, func(t *testing.T) {
				d := replicasAt(t, depot, c.store, c.defect)
				var got clitest.Result
				var o conduct.Outcome
				checkWith := func(flag string) clitest.Result {
					return clitest.Run(t, "check", filepath.Join(o.Run, store.HistoryName), flag, "--store", t.TempDir())
				}
				violatesOthers := func() bool {
					for flag, code := range c.other {
						if code == clitest.ExitInvalid && checkWith(flag).Code != clitest.ExitInvalid {
							return false
						}
					}
					return true
				}
				// On a busy machine, a short run may have too few operations to show anything.
				for _, limit := range []string{"3s", "10s", "40s"} {
					got = d.Run(t, "--model", c.model, "--clients", "4", "--time-limit", limit, "--json")
					o = clitest.Decode[conduct.Outcome](t, got)
					if slices.Contains(shown(o), c.shows) && violatesOthers() || got.Code == clitest.ExitInvalid && c.code != clitest.ExitInvalid {
						break
					}
				}
				if got.Want(t, c.code); !slices.Contains(shown(o), c.shows) {
					t.Errorf("the run shows %q, want %q", shown(o), c.shows)
				}
				clitest.Run(t, "check", o.Run).Want(t, c.code, "model "+c.model)
				for flag, code := range c.other {
					checkWith(flag).Want(t, code)
				}
			})
		})
	}
	all.Wait()
}
