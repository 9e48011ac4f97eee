package all

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets/causal"
)

// The reads and writes of clients reveal each planted bug of causal broadcast, without the records
// of the nodes.
//
//	go test ./targets/all -run TestRegistersRevealCausalBugs -bugs
func TestRegistersRevealCausalBugs(t *testing.T) {
	short.Skip(t, "the search for anomalies in many runs")
	for _, b := range causal.Target.Bugs {
		t.Run(b.Name, func(t *testing.T) {
			m, within := store.Manifest{Workload: "register", Bug: b.Name, Nemesis: names(b.Under)}, uint64(b.Within)
			if b.Name == "clock-written-apart" {
				if !*bugs {
					t.Skip("takes dozens of runs: -bugs")
				}
				// The cause arrives about 100 ms after its effect. Clients must read both keys in
				// that time, before a further write hides the gap.
				m.Nodes, m.Rate, m.ReadShare, m.Budget, m.Interval = 5, 600, new(0.9), "all", 100*time.Millisecond
				m.TimeLimit, within = 15*time.Second, 300
			}
			for m.Seed = *first; m.Seed < *first+within; m.Seed++ {
				if _, r := simulate(t, causal.Target, run.Draw(causal.Target, m)); r.Verdict == checker.Invalid {
					a := r.Anomalies[0]
					if a.Part != "key-value" {
						t.Errorf("seed %d: found by the checker %s, want key-value: %s", m.Seed, a.Part, a.Why)
					}
					t.Logf("seed %d: %s: %s", m.Seed, a.Kind, a.Why)
					return
				}
			}
			t.Errorf("not found in %d runs", within)
		})
	}
}
