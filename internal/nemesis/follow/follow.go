// Package follow renames the nodes of a replayed script, so that a fault which struck the recorded leader strikes
// the present one.
package follow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// Names maps the nodes of a script to those of its replay, one to one. It is immutable. nil renames nothing.
type Names map[string]string

// Of returns the node that stands for a node of the script.
func (n Names) Of(recorded string) string { return cmp.Or(n[recorded], recorded) }

// Following returns n with exchanges of names, after which nodes that are leading stand for the recorded leaders.
// It makes no exchange that would change one of the faults, or move a pinned node. So later faults overlap these as
// they did in the script, and strike no more nodes. leading, faults and pinned have the names of the replay.
func (n Names) Following(nodes, recorded, leading []string, faults []nemesis.Fault, pinned ...string) Names {
	for _, leader := range recorded {
		a := n.Of(leader)
		if slices.Contains(leading, a) || slices.Contains(pinned, a) || !slices.Contains(nodes, a) {
			continue
		}
		for _, other := range nodes {
			b := n.Of(other)
			changes := func(f nemesis.Fault) bool { return !f.Same(f.Renamed(Names{a: b, b: a}.Of)) }
			if slices.Contains(leading, b) && !slices.Contains(recorded, other) && !slices.Contains(pinned, b) && !slices.ContainsFunc(faults, changes) {
				next := Names{}
				maps.Copy(next, n)
				next[leader], next[other] = b, a
				n = next
				break
			}
		}
	}
	return n
}
