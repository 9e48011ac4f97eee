package crdt

import (
	"testing"

	"github.com/torture-harness/torture/node"
)

// With the bug forget-own-slot, a replica gets back items that it has.
func TestItemsDoNotMultiply(t *testing.T) {
	s := state{Items: map[node.ID][]item{}}
	items := []item{{dot: dot{By: "n1", N: 1}}, {dot: dot{By: "n1", N: 2}}}
	for range 2 {
		s.merge(delta{Items: items})
	}
	if got := s.after(nil); len(got) != len(items) {
		t.Errorf("got %v, want %v", got, items)
	}
}
