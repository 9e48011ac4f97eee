//go:build unix

package cli

import (
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
)

// replicasAt starts two nodes of the depot whose registers have this consistency.
func replicasAt(t *testing.T, executable, consistency, defect string) runningDepot {
	d := depotAt(t, executable, defect, "-registers="+consistency)
	d.address += "," + depotAt(t, executable, defect, "-registers="+consistency, "-upstream="+d.address).address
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
		{"sequential", "", "sequential", exitValid, ownWrites, map[string]int{"--checker=linearizable": exitInvalid}},
		{"sequential", "no-wait", "read-your-writes", exitInvalid, "read-your-writes", map[string]int{"--model=monotonic-reads": exitValid}},
		{"causal", "", "causal", exitValid, ownWrites, map[string]int{"--model=sequential": exitInvalid}},
		{"causal", "late-writes", "weak-causal", exitInvalid, "WriteCORead", nil},
		{"causal", "arrival-order", "causal", exitInvalid, "CyclicCF", map[string]int{"--model=causal-memory": exitValid}},
	} {
		all.Go(func() {
			t.Run(c.store+" "+c.defect+" as "+c.model, func(t *testing.T) {
				d := replicasAt(t, depot, c.store, c.defect)
				var got done
				var o conduct.Outcome
				checkWith := func(flag string) done {
					return do(t, "check", filepath.Join(o.Run, store.HistoryName), flag, "--store", t.TempDir())
				}
				violatesOthers := func() bool {
					for flag, code := range c.other {
						if code == exitInvalid && checkWith(flag).code != exitInvalid {
							return false
						}
					}
					return true
				}
				// On a busy machine, a short run may have too few operations to show anything.
				for _, limit := range []string{"3s", "10s", "40s"} {
					got = d.run(t, "--model", c.model, "--clients", "4", "--time-limit", limit, "--json")
					o = decode[conduct.Outcome](t, got)
					if slices.Contains(shown(o), c.shows) && violatesOthers() || got.code == exitInvalid && c.code != exitInvalid {
						break
					}
				}
				if got.want(t, c.code); !slices.Contains(shown(o), c.shows) {
					t.Errorf("the run shows %q, want %q", shown(o), c.shows)
				}
				do(t, "check", o.Run).want(t, c.code, "model "+c.model)
				for flag, code := range c.other {
					checkWith(flag).want(t, code)
				}
			})
		})
	}
	all.Wait()
}
