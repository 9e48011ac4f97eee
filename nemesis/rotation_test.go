package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestSingleVictimsTakeTurnsByService(t *testing.T) {
	short.Skip(t, "the statistics of many schedules")
	roles := []string{"lb", "app1", "app2", "app3", "app4", "db"}
	for kind, want := range map[Kind][]string{Delay: {"app", "db", "lb", "leader"}, Pause: {"app", "db", "lb", "leader"}, Client: {"app", "lb", "leader"}} {
		firsts := map[string]bool{}
		for seed := range uint64(30) {
			p := pacedPlan(len(roles), kind)
			p.Roles, p.Interval, p.Pace.Serving = roles, time.Second, p.Nodes[:5]
			p.Aim = must(ParseAim("one", p.Cluster))
			r := newPacedRun(t, seed, p)
			r.primaries = func(histories.Time) []string { return []string{"n3"} }
			faults, _ := r.play()
			var struck []string
			for _, f := range faults {
				role := strings.TrimRight(roles[slices.Index(p.Nodes, f.Targets[0])], "1234")
				if f.Targets[0] == "n3" {
					role = "leader"
				}
				struck = append(struck, role)
			}
			if firsts[struck[0]] = true; !slices.Equal(slices.Sorted(slices.Values(struck[:len(want)])), want) {
				t.Fatalf("seed %d: %s strikes %v, want each of %v first", seed, kind, struck, want)
			}
		}
		if len(firsts) != len(want) {
			t.Errorf("%s begins only with %v", kind, firsts)
		}
	}
}

func TestTurnsSkipAServiceThatTheBudgetProtects(t *testing.T) {
	for seed := range uint64(30) {
		p := pacedPlan(5, Partition)
		p.Roles, p.Interval = []string{"app", "app", "app", "db", "worker"}, time.Second
		p.Aim, p.Budget = must(ParseAim("one", p.Cluster)), must(ParseBudget("minority; db=none", p.Cluster))
		faults, _ := newPacedRun(t, seed, p).play()
		if len(faults) < 10 || slices.ContainsFunc(faults, func(l lease) bool { return l.Targets[0] == "n4" }) {
			t.Fatalf("seed %d has the faults %v", seed, faults)
		}
	}
}
