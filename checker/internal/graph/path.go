package graph

// Search finds shortest paths. It keeps its memory between searches, so that a search costs
// only what it visits. The zero Search is ready to use.
type Search struct {
	// Keep reports whether a path may use edge e. tail is the vertex of the product at which
	// e begins. If Keep is nil, a path may use all edges.
	Keep func(e Edge, tail int32) bool
	// Work counts the edges that all searches have looked at.
	Work int

	via     []hop // by vertex of the product
	touched []int32
}

// hop is the first edge of a shortest path to the goal. The zero hop means no path is known.
type hop struct {
	head int32 // vertex of the product
	edge int32 // 1 + index of the edge in the graph
}

// Path returns a shortest path between two vertices of the product of g with a. Pass edges
// have no length. ok reports whether there is a path of at most the length most.
func (s *Search) Path(g *Graph, a *Automaton, from, to int32, most int) (path []Edge, ok bool) {
	if n := g.Len() << a.shift; len(s.via) < n {
		s.via = make([]hop, n)
	}
	if ok = s.explore(g, a, from, to, most); ok {
		for x := from; x != to; x = s.via[x].head {
			e := s.via[x].edge - 1
			path = append(path, Edge{g.from[e], s.via[x].head >> a.shift, g.why[e], g.label[e]})
		}
	}
	for _, x := range s.touched {
		s.via[x] = hop{}
	}
	s.touched = s.touched[:0]
	return path, ok
}

// explore searches breadth first from the goal to, and reports whether it met from. All
// edges out of a vertex have the same length, so the first visit of a vertex is the best.
func (s *Search) explore(g *Graph, a *Automaton, from, to int32, most int) bool {
	if from == to {
		return true
	}
	level, next := []int32{to}, []int32(nil)
	for length := 0; length <= most && len(level) > 0; length++ {
		for i := 0; i < len(level); i++ {
			x := level[i]
			v := x >> a.shift
			s.Work += int(g.start[v+1]-g.start[v]) + 1
			for e := g.start[v]; e < g.start[v+1]; e++ {
				l := g.label[e]
				state := a.next[x-v<<a.shift][l]
				y := g.from[e]<<a.shift | int32(state)
				if state < 0 || y == to || s.via[y].edge != 0 || l != Pass && length == most ||
					s.Keep != nil && !s.Keep(Edge{g.from[e], v, g.why[e], l}, y) {
					continue
				}
				s.via[y], s.touched = hop{x, e + 1}, append(s.touched, y)
				switch {
				case y == from:
					return true
				case l == Pass:
					level = append(level, y)
				default:
					next = append(next, y)
				}
			}
		}
		level, next = next, level[:0]
	}
	return false
}

// Contract returns a path without its auxiliary vertices. The path must begin and end at
// other vertices.
func Contract(path []Edge) (edges []Edge) {
	for _, e := range path {
		if e.Label == Pass {
			edges[len(edges)-1].To = e.To
		} else {
			edges = append(edges, e)
		}
	}
	return edges
}
