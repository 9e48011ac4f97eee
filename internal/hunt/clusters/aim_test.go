package clusters

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

// If a hunt has partitions, groups of nodes are their shape. A seed without partitions would
// aim other kinds at these groups.
func TestGroupsOfNodesNeedTheirPartitions(t *testing.T) {
	for aim, want := range map[string]bool{"n1|n2": false, "n1|store": true} {
		p, _ := planOf(t, store.Manifest{Nemesis: []string{"delay", "kill", "partition"}, Aim: aim})
		dropped := false
		for seed := range uint64(50) {
			dropped = dropped || !slices.Contains(p.Manifest(seed).Nemesis, "partition")
		}
		if dropped != want {
			t.Errorf("aim %q: some seed has no partition: %v, want %v", aim, dropped, want)
		}
	}
}
