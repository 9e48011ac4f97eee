package graph

// Automaton accepts walks by their labels. It reads a walk from its end. It has one or two
// states, and no final ones: a closed walk must end in the state in which it began.
//
// In the product of a graph with an automaton, a vertex is a pair of a vertex and a state.
// A cycle of the product is a closed walk that the automaton accepts. So a relation such as
// "wr, then rw" is tested for cycles in linear time, without being composed.
type Automaton struct {
	shift uint       // number of bits of a state
	next  [2][8]int8 // state after an edge, by state and label; -1 refuses the edge
}

// Any returns the automaton of all walks with these labels.
func Any(labels Labels) *Automaton {
	a := &Automaton{}
	for l := Pass + 1; l < 8; l++ {
		if !labels.Has(l) {
			a.next[0][l] = -1
		}
	}
	return a
}

// Guarded returns the automaton of the walks with these labels in which each edge with the
// label guarded directly follows one with a label in guards.
func Guarded(labels Labels, guarded Label, guards Labels) *Automaton {
	a := Any(labels)
	a.shift, a.next[1] = 1, Any(labels & guards).next[0]
	a.next[0][guarded], a.next[1][Pass] = 1, 1
	return a
}

// Cross returns the vertices of the product that edge e joins, if the automaton is in its
// first state at the head of e. ok reports whether it accepts e there.
func (a *Automaton) Cross(e Edge) (from, to int32, ok bool) {
	s := a.next[0][e.Label]
	return e.From<<a.shift | int32(s), e.To << a.shift, s >= 0
}

// Accepts reports whether the automaton accepts a closed walk.
func (a *Automaton) Accepts(walk []Edge) bool {
	for first := range int8(1 << a.shift) {
		s := first
		for i := len(walk) - 1; i >= 0 && s >= 0; i-- {
			s = a.next[s][walk[i].Label]
		}
		if s == first {
			return true
		}
	}
	return false
}
