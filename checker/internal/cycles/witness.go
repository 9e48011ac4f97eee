package cycles

import (
	"cmp"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker/internal/graph"
)

const (
	// startsMax is the number of edges from which the search for a shortest cycle starts.
	startsMax = 1 << 12
	// workMin is the work that any search may do, however small its component.
	workMin = 1 << 20
)

// through returns a short cycle that a accepts and that has an edge with the label l, or nil.
func (s *searcher) through(l graph.Label, a *graph.Automaton) []graph.Edge {
	c := &s.components
	if s.Components(a, c); len(c.Cyclic) == 0 {
		return nil
	}
	var starts []graph.Edge
	for v := int32(0); int(v) < s.Len() && len(starts) < startsMax; v++ {
		_, labels := s.Into(v)
		for i, label := range labels {
			if label != l {
				continue
			}
			if from, to, ok := a.Cross(s.Edge(v, i)); ok && c.Of[from] == c.Of[to] {
				starts = append(starts, s.Edge(v, i))
			}
		}
	}
	return s.shortest(starts, a, c)
}

// singles returns RW edges whose head reaches their tail along the labels flows. decided is
// false if the budget ended the search.
func (s *searcher) singles(flows graph.Labels, budget int) (starts []graph.Edge, decided bool) {
	c := &s.components
	s.Components(graph.Any(flows), c)
	var heads []int32
	var edges []graph.Edge // RW edges into heads that do not follow the topological order
	horizon := int32(0)
	sweep := func() {
		s.sweep.Run(&s.Graph, c, flows, heads, horizon)
		head := 0
		for _, e := range edges {
			for heads[head] != e.To {
				head++
			}
			if s.sweep.Sources(e.From)>>head&1 != 0 {
				starts = append(starts, e)
			}
		}
		heads, edges, horizon = heads[:0], edges[:0], 0
	}
	s.sweep.Work = 0
	for _, v := range c.Order {
		from, labels := s.Into(v)
		before := len(edges)
		for i, u := range from {
			if labels[i] == RW && c.Of[u] >= c.Of[v] {
				edges, horizon = append(edges, s.Edge(v, i)), max(horizon, c.Of[u])
			}
		}
		if len(edges) > before {
			heads = append(heads, v)
		}
		if len(heads) < graph.SourcesMax {
			continue
		}
		if s.sweep.Work/s.Size() >= budget || len(starts) >= startsMax || s.ctx.Err() != nil {
			return starts, false
		}
		sweep()
	}
	if len(heads) > 0 {
		sweep()
	}
	return starts, true
}

// shortest returns the shortest cycle that begins with one of the edges starts and continues
// as a accepts, or nil. In a large component it tries only the earliest edges. If within is
// not nil, a search stays in the component of its edge there.
func (s *searcher) shortest(starts []graph.Edge, a *graph.Automaton, within *graph.Components) (best []graph.Edge) {
	slices.SortStableFunc(starts, func(x, y graph.Edge) int { return cmp.Compare(x.From, y.From) })
	s.search.Work = 0
	most := math.MaxInt
	for _, e := range starts {
		if most < 1 || s.search.Work > workMin+2*s.Size() {
			break
		}
		tail, head := e.From, e.To
		if within != nil {
			tail, head, _ = a.Cross(e)
			s.search.Keep = func(_ graph.Edge, x int32) bool { return within.Of[x] == within.Of[head] }
		}
		path, ok := s.search.Path(&s.Graph, a, head, tail, most)
		if !ok {
			continue
		}
		cycle := simple(graph.Contract(append([]graph.Edge{e}, path...)), a, e.Label)
		if cycle != nil {
			best, most = cycle, len(cycle)-2
		}
	}
	if best == nil {
		return nil
	}
	first := slices.IndexFunc(best, func(e graph.Edge) bool { return e.Label != Process })
	return JoinProcesses(slices.Concat(best[first:], best[:first]))
}

// simple returns a simple cycle from the edges of a closed walk, or nil. a accepts the cycle,
// and it has an edge with the label l. A shortest walk in a product may visit a vertex twice,
// in different states.
func simple(walk []graph.Edge, a *graph.Automaton, l graph.Label) []graph.Edge {
	at := map[int32]int{}
	for j, e := range walk {
		i, again := at[e.From]
		if at[e.From] = j; !again {
			continue
		}
		for _, piece := range [][]graph.Edge{walk[i:j], slices.Concat(walk[j:], walk[:i])} {
			if a.Accepts(piece) && slices.ContainsFunc(piece, func(e graph.Edge) bool { return e.Label == l }) {
				return simple(piece, a, l)
			}
		}
		return nil
	}
	return walk
}

// JoinProcesses returns a path in which one step replaces consecutive edges of Process.
func JoinProcesses(path []graph.Edge) (steps []graph.Edge) {
	for _, e := range path {
		if n := len(steps); n > 0 && e.Label == Process && steps[n-1].Label == Process {
			steps[n-1].To = e.To
		} else {
			steps = append(steps, e)
		}
	}
	return steps
}
