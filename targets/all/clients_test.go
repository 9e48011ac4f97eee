package all

import (
	"fmt"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// Clients do not take a correct node for one with a planted bug. This is the control of
// selftest --clients-only: there, any anomaly proves that clients notice the bug.
func TestClientsAcceptCorrectNodes(t *testing.T) {
	short.Skip(t, "the control of another test")
	seen := map[string]bool{}
	for _, target := range Targets() {
		for _, b := range target.Bugs {
			if b.Clients == nil || b.Clients.Hidden != "" {
				continue
			}
			m := store.Manifest{Workload: target.WorkloadOf(b.Clients.Workload, b.Name), Flags: target.FlagsOf(b.Name, b.Clients.Flags)}
			setting := fmt.Sprint(target.Name, " ", m.Workload, " ", m.Flags)
			if seen[setting] {
				continue // another bug has the same
			}
			seen[setting] = true
			for _, k := range run.Simulator().Promised(target, m) {
				m.Nemesis = append(m.Nemesis, string(k))
			}
			for m.Seed = range uint64(5) {
				tr, err := run.NewTrial(target, run.Draw(target, m), nil)
				if err != nil {
					t.Fatal(err)
				}
				var b histories.Builder
				w := tr.Simulated()
				err = run.Loop(t.Context(), tr.Plan(w.Now()), w, b.Add)
				w.Close()
				if err != nil {
					t.Fatal(err)
				}
				if r := tr.ClientsChecker().Check(t.Context(), b.History()); r.Verdict == checker.Invalid {
					t.Errorf("%s, seed %d: %v", setting, m.Seed, r.Anomalies[0])
				}
			}
		}
	}
}
