package spec

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestSequenceWidensTheDefaultFaults(t *testing.T) {
	target := targets.OfSystem(system.System{Nodes: slices.Repeat([]system.Node{{Role: "db"}}, 3)})
	s := Spec{Nemesis: "partition", Base: store.Manifest{Sequence: "amnesia"}}
	m, _, err := s.Manifest(target, containers.Options{}.Place())
	if err != nil || !slices.Contains(m.Nemesis, "power") {
		t.Errorf("got %v, %v", m.Nemesis, err)
	}
}
