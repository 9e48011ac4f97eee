package clusters

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

func TestEachSeedHasTheUpgrade(t *testing.T) {
	s := system.System{Name: "store", Client: &system.Program{Command: "client", Dir: t.TempDir()}}
	for i := range 3 {
		s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: "store", Image: system.Image{Ref: "store"}, Upgrade: new(system.Upgrade)})
	}
	kinds := []string{"delay", "kill", "partition", "power", "upgrade"}
	p, check := planOfSystem(t, store.Manifest{Nemesis: kinds}, s, Variables{})
	drawn := map[string]bool{}
	for seed := range uint64(100) {
		m := p.Manifest(seed)
		if err := check(m); err != nil || !slices.Contains(m.Nemesis, "upgrade") || m.TimeLimitMax == 0 {
			t.Fatalf("seed %d has %v for up to %v: %v", seed, m.Nemesis, m.TimeLimitMax, err)
		}
		for _, k := range m.Nemesis {
			drawn[k] = true
		}
	}
	if len(drawn) != len(kinds) {
		t.Errorf("the seeds have only %v", drawn)
	}
}
