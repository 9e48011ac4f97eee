package nemesis

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Outages take turns and last long. They often strike the leader with the next node, or make the
// leader deaf, and spare a node that has no substitute.
func TestOutagesStrikeLeaderAndMinority(t *testing.T) {
	p := Plan{Kinds: []Kind{Kill, Partition}, Interval: 3 * time.Second, Cluster: group(6), TimeLimit: 2 * time.Minute, Outages: true}
	p.Roles = []string{"monitor", "voter", "voter", "voter", "voter", "voter"}
	all, withNext, deafLeader := 0, 0, 0
	for seed := range uint64(20) {
		w := newWorld(t, seed, p)
		w.primaries = func(histories.Time) []string { return []string{"n3"} }
		w.check = func(now histories.Time, inForce []Fault, _ map[string]bool) {
			if len(inForce) > 1 {
				t.Fatalf("seed %d: at %s these faults overlap: %+v", seed, now, inForce)
			}
		}
		var since histories.Time
		for _, op := range w.run(p.Generator(), time.Hour) {
			f := must(histories.Decode[Fault](op))
			switch {
			case op.Type != histories.Invoke:
			case op.F == histories.Inject:
				all, since = all+1, op.Time
				if slices.Contains(f.Targets, "n1") || f.Kind == Kill && len(f.Targets) != 2 {
					t.Errorf("seed %d: %s strikes %v: want two voters", seed, f.ID, f.Targets)
				}
				if slices.Equal(f.Targets, []string{"n3", "n4"}) {
					withNext++
				}
				if f.Params.Shape == "one-way" && slices.Contains(f.Targets, "n3") && f.Params.Drop["n3"] != nil {
					deafLeader++
				}
			case op.Time < histories.Time(p.TimeLimit) && op.Time < since.Add(10*time.Second):
				t.Errorf("seed %d: %s lasts from %s to %s: want 10s or more", seed, f.ID, since, op.Time)
			}
		}
	}
	if 4*withNext < all || 10*deafLeader < all {
		t.Errorf("of %d outages, %d strike the leader and the next node, and %d make it deaf: want a quarter and a tenth", all, withNext, deafLeader)
	}
}
