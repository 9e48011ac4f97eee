package clusters

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// planOfSnapshots returns the plan for three replicas with a command for snapshots. Of their settings, only EVERY has an effect.
func planOfSnapshots(t *testing.T) *Plan {
	s := system.System{Name: "store", Client: &system.Program{Command: "client", Dir: t.TempDir()}}
	for i := range replicated {
		s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: "store", Image: system.Image{Ref: "store"}, Port: 1, Data: []string{"/data"},
			Admin: []system.Admin{{Name: "snapshot", Run: system.Command{Exec: []string{"snapshot"}}}}})
	}
	variables := Variables{Target: func(map[string]string) (targets.Target, error) { return targets.OfSystem(s), nil }}
	for i := range 12 {
		variables.Combinations = append(variables.Combinations, map[string]string{"EVERY": []string{"10000", "100", "10"}[i%3], "OTHER": fmt.Sprint(i % 4)})
	}
	p, _ := planOfSystem(t, store.Manifest{Workload: "register"}, s, variables)
	return p
}

func TestLeadsGetTheSnapshotsThatTheyNeed(t *testing.T) {
	short.Skip(t, "hunts of many seeds")
	p := planOfSnapshots(t)
	w := model{snapshots: func(m store.Manifest) int {
		every, _ := strconv.Atoi(m.Settings["EVERY"])
		return 3000 / every
	}}
	best := map[snapshotNeed]string{manySnapshots: "10", fewSnapshots: "10000"}
	runs, suited := map[snapshotNeed]int{}, map[snapshotNeed]int{}
	for first := uint64(0); first < 5000; first += 500 {
		q := NewQueue(p, shareFrom(first))
		for _, m := range w.hunt(t, q, 70)[10:] {
			need := q.laneOf(m.Seed).lead.snapshots
			if runs[need]++; m.Settings["EVERY"] == best[need] {
				suited[need]++
			}
		}
	}
	for need, value := range best {
		if 3*suited[need] <= 2*runs[need] { // a third would be chance
			t.Errorf("%d of %d runs that need EVERY=%s had it", suited[need], runs[need], value)
		}
	}
}

func TestIsolatedLeaderGetsManyWriters(t *testing.T) {
	p := planOfSnapshots(t)
	clients := map[int]bool{}
	for seed := range uint64(10 * len(p.cycle)) {
		if i := p.leadOf(seed); i >= 0 && p.leads[i].crowded {
			clients[p.Manifest(seed).Clients/replicated] = true
		}
	}
	if len(clients) != 1 || !clients[16] {
		t.Errorf("each node has one of these numbers of clients: %v", clients)
	}
}
