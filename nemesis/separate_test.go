package nemesis

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Partitions overlap with halting faults only in the last third, and no kind starves.
func TestSeparate(t *testing.T) {
	p := Plan{Kinds: []Kind{Kill, Partition, Pause}, Interval: 3 * time.Second, Containers: true, Cluster: group(3), TimeLimit: time.Minute, Separate: true}
	overlaps := 0
	for seed := range uint64(300) {
		w, early := newWorld(t, seed, p), map[Kind]bool{}
		w.check = func(now histories.Time, inForce []Fault, _ map[string]bool) {
			overlap := len(inForce) > 1 && slices.ContainsFunc(inForce, func(f Fault) bool { return f.Kind == Partition })
			switch late := now.Duration() >= 40*time.Second; {
			case overlap && !late:
				t.Fatalf("seed %d: at %v: %v", seed, now, inForce)
			case overlap:
				overlaps++
			case !late && len(inForce) > 0:
				early[inForce[len(inForce)-1].Kind] = true
			}
		}
		if w.run(p.Generator(), time.Hour); len(early) < len(p.Kinds) {
			t.Errorf("seed %d: only %v in the first two thirds", seed, early)
		}
	}
	if overlaps == 0 {
		t.Error("faults never overlap")
	}
}

// A removed member may stay up, so partitions need not wait for its return.
func TestSeparateAllowsPartitionsDuringRemovals(t *testing.T) {
	p := Plan{Kinds: []Kind{Membership, Partition}, Interval: 3 * time.Second, Containers: true, Cluster: group(5), TimeLimit: time.Minute, Separate: true}
	early := false
	for seed := range uint64(10) {
		w := newWorld(t, seed, p)
		w.check = func(now histories.Time, inForce []Fault, _ map[string]bool) {
			early = early || len(inForce) > 1 && now.Duration() < 40*time.Second
		}
		w.run(p.Generator(), time.Hour)
	}
	if !early {
		t.Error("no partition overlaps with a removal in the first two thirds")
	}
}
