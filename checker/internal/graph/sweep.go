package graph

// SourcesMax is the number of sources of one Sweep: one for each bit of a word.
const SourcesMax = 64

// Sweep tells which of a few sources reach each vertex. It visits only the vertices between
// the first source and a horizon in a topological order. So it is fast if the vertices in
// question are close to the sources in that order. The zero Sweep is ready to use.
type Sweep struct {
	// Work counts the vertices and edges that all sweeps have looked at.
	Work int

	of    []int32
	first int32
	reach []uint64 // by component, from first on
}

// Run sweeps g along the edges with these labels. c must have the components of g for the
// automaton Any of these or more labels. With more, they must have no cycle. The sources are
// in the order of c.Order. horizon is the last component to visit.
func (s *Sweep) Run(g *Graph, c *Components, labels Labels, sources []int32, horizon int32) {
	labels |= Of(Pass)
	s.of, s.first = c.Of, c.Of[sources[0]]
	horizon = max(horizon, c.Of[sources[len(sources)-1]])
	s.reach = zeroed(s.reach, int(horizon-s.first)+1)
	for i, v := range sources {
		s.reach[c.Of[v]-s.first] |= 1 << i
	}
	for _, v := range c.Order[s.first:] {
		if c.Of[v] > horizon {
			break
		}
		from, label := g.Into(v)
		s.Work += len(from) + 1
		bits := uint64(0)
		for i, u := range from {
			if at := c.Of[u] - s.first; at >= 0 && labels.Has(label[i]) {
				bits |= s.reach[at]
			}
		}
		s.reach[c.Of[v]-s.first] |= bits
	}
}

// Sources returns the sources that reach v, bit i for source i. A source reaches itself.
// Beyond the horizon the result is 0.
func (s *Sweep) Sources(v int32) uint64 {
	if at := s.of[v] - s.first; at >= 0 && int(at) < len(s.reach) {
		return s.reach[at]
	}
	return 0
}
