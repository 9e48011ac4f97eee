package spec

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

// The budget that torture raises for a small cluster is no consent to the loss of its only copy.
func TestSmallClusterIsNotCorrupted(t *testing.T) {
	for _, nodes := range []int{1, 2} {
		m := store.Manifest{Nodes: nodes, Services: slices.Repeat([]string{"db"}, nodes), Nemesis: []string{"corrupt", "kill"}}
		if _, _, err := fitToCluster(m, true, m.Services != nil, false); err == nil || !strings.Contains(err.Error(), "--budget all") {
			t.Errorf("%d nodes, by name: %v", nodes, err)
		}
		got, note, err := fitToCluster(m, false, m.Services != nil, false)
		if err != nil || !slices.Equal(got.Nemesis, []string{"kill"}) || !strings.Contains(note, "without corrupt") {
			t.Errorf("%d nodes: %v, %q, %v", nodes, got.Nemesis, note, err)
		}
	}
}
