package nemesis

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// Some faults strike a node just as it recovers from another one. Every listed pair of
// kinds occurs. Follow-ups are normal injections and keep to the budget.
func TestSequels(t *testing.T) {
	short.Skip(t, "the statistics of many schedules")
	p := Plan{Kinds: []Kind{Kill, Stop, Power, Pause}, Interval: time.Second, Cluster: group(5), Budget: must(ParseBudget("1", Cluster{})), TimeLimit: time.Minute}
	seen := map[[2]Kind]int{}
	within := histories.Time(time.Duration(followUpWithin * float64(p.Interval)))
	for seed := range uint64(*seeds) {
		w := newWorld(t, seed, p)
		cured := map[string]histories.Op{} // the latest cure of a fault on a node
		faults := map[string]Fault{}
		for _, op := range w.run(p.Generator(), time.Hour) {
			f, err := Decode(op)
			if err != nil || op.Type != histories.Invoke {
				continue
			}
			if op.F == histories.Cure {
				for _, n := range faults[f.ID].Targets {
					cured[n] = op
				}
				continue
			}
			faults[f.ID] = f
			if first, ok := cured[f.Targets[0]]; ok && len(f.Targets) == 1 && op.Time-first.Time >= histories.Time(shortestFault) && op.Time-first.Time <= within {
				before, _ := Decode(first)
				seen[[2]Kind{before.Kind, f.Kind}]++
			}
		}
	}
	for first, row := range table {
		if first == Upgrade { // it needs a Pace, see TestFollowUpsStrikeTheStartOfANewVersion
			continue
		}
		for _, then := range row.followUps {
			if seen[[2]Kind{first, then}] < *seeds/5 {
				t.Errorf("%s struck a node that came back from %s %d times in %d schedules", then, first, seen[[2]Kind{first, then}], *seeds)
			}
		}
	}
}
