package realsystem

import (
	"testing"

	"github.com/torture-harness/torture/system"
)

func TestAdopted(t *testing.T) {
	data := []string{"/data"}
	complete := system.Node{Name: "n1", Port: 1, Data: data}
	declared := system.System{Nodes: []system.Node{complete, {Name: "n2"}, {Name: "n3", Port: 2}, {Name: "n4", Port: 1}}}
	resolved := system.System{Nodes: []system.Node{complete, {Name: "n2", Port: 2, Data: data}, {Name: "n3", Port: 2, Data: data}, {Name: "n4", Port: 1}}}
	if got, want := Adopted(declared, resolved), "according to the container images, n2, n3 have port 2 and data in /data; n4 has port 1 and no data volume"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if only := (system.System{Nodes: []system.Node{complete}}); Adopted(only, only) != "" {
		t.Error("a complete declaration has a line")
	}
}
