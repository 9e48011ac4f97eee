package health

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A partition is partial for a node if some nodes of its group do not hear each other. One-way cuts
// and bridges are partial (Alfatafta et al., "Toward a Generic Fault Tolerance Technique for Partial
// Network Partitioning", OSDI 2020). Which of them a service survives depends on its protocol.

// partials are the values of Service.Partial.
var partials = []string{"appointed", "deaf", "direct", "elected"}

// partial reports whether the node of k, which runs, is in a partial partition and needs other
// nodes.
func (d *duties) partial(k duty) bool {
	s := &d.contact.States[k.state]
	return len(d.Needs) > 0 && !s.Whole[s.Group[k.node]]
}

// survives reports whether a node must serve requests in the partial partition s.
func (d *duties) survives(s *timeline.State, node int) bool {
	if slices.Contains(s.Drifts, true) { // timeouts end such a disturbance, and a slow clock stretches them
		return false
	}
	own := neighbours(s, node)
	if !d.enough(own) {
		return false
	}
	switch d.Partial {
	case "direct":
		return true
	case "deaf":
		return complete(s, own) && !disturbed(s, own)
	case "appointed":
		return slices.ContainsFunc(own, func(i int) bool {
			around := neighbours(s, i)
			return d.Needs[d.roles[d.contact.Nodes[i]]] == "all" && d.enough(around) && complete(s, around)
		})
	case "elected":
		electable := false // in a complete majority, the node with the latest log can win
		for i := range s.Out {
			if voters := neighbours(s, i); d.enough(voters) {
				if !s.Hear(node, i) {
					return false // i may lead, and keep its voters from electing another node
				}
				electable = electable || complete(s, voters)
			}
		}
		return electable
	}
	return false
}

// neighbours returns the nodes in contact with node i in both directions, with i itself if it runs.
func neighbours(s *timeline.State, i int) (nodes []int) {
	for j := range s.Out {
		if s.Hear(i, j) {
			nodes = append(nodes, j)
		}
	}
	return nodes
}

// complete reports whether all the nodes hear each other.
func complete(s *timeline.State, nodes []int) bool {
	return !slices.ContainsFunc(nodes, func(i int) bool {
		return slices.ContainsFunc(nodes, func(j int) bool { return !s.Hear(i, j) })
	})
}

// disturbed reports whether one of the nodes hears a further node that is not deaf to all others.
func disturbed(s *timeline.State, nodes []int) bool {
	n := len(s.Out)
	hears := func(i, j int) bool { return i != j && !s.Out[i] && !s.Out[j] && !s.Cut[i*n+j] }
	for further := range n {
		if slices.Contains(nodes, further) || !slices.ContainsFunc(nodes, func(i int) bool { return hears(i, further) }) {
			continue
		}
		for j := range n {
			if hears(further, j) {
				return true
			}
		}
	}
	return false
}
