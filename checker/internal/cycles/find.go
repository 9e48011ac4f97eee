package cycles

import (
	"cmp"
	"context"
	"slices"

	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/checker/internal/parallel"
)

// Options says what Find looks for.
type Options struct {
	// Level has the orders that Find adds to the graph.
	Level Level
	// Prefix asks for the types PrefixCycle and LongFork too.
	Prefix bool
	// Budget limits the search for GSingle, the only one that may take more than linear time.
	// It is the number of times that the search may pass over a component; 0 means 256.
	Budget int
}

// Found is the result of Find.
type Found struct {
	Cycles []Cycle
	// Undecided has the levels, ascending, at which the search for GSingle exceeded its budget.
	Undecided []Level
}

// Find returns the cycles of the dependencies in b, whose first vertices are the
// transactions. They must be sorted by Begin. Find empties b. If ctx ends, the result is
// incomplete.
//
// Each strongly connected component of each level gives at most one short cycle of each type.
// A type is left out where a cycle that implies it was found: G0 implies G1c; GSingle implies
// GNonadjacent, which implies G2; a type implies itself at higher levels. Where G0 or G1c
// was found, GNonadjacent and the types of Prefix may be missed. All other types are found.
func Find(ctx context.Context, b *graph.Builder, txns []Txn, o Options) (found Found) {
	AddOrders(b, txns, o.Level)
	whole := &part{Subgraph: &graph.Subgraph{}}
	b.Build(&whole.Graph)
	*b = graph.Builder{}

	// The components of a level lie within those of the next.
	levels := make([][]*part, o.Level+2)
	levels[o.Level+1] = []*part{whole}
	for l := int(o.Level); l >= 0; l-- {
		for _, outer := range levels[l+1] {
			levels[l] = append(levels[l], outer.split(Level(l), len(txns))...)
		}
		whole.Subgraph = nil // frees it
	}
	for l, parts := range levels[:o.Level+1] {
		parallel.Each(len(parts), func(s *searcher, i int) {
			if ctx.Err() == nil {
				s.ctx, s.part, s.level = ctx, parts[i], Level(l)
				s.classify(o)
			}
		})
		for _, p := range parts {
			p.outer.known |= p.known
			found.Cycles = append(found.Cycles, p.cycles...)
			if p.undecided && !slices.Contains(found.Undecided, Level(l)) {
				found.Undecided = append(found.Undecided, Level(l))
			}
			p.Subgraph = nil
		}
	}
	return found
}

// part is a strongly connected component. Its Vertices are those of the whole graph.
type part struct {
	*graph.Subgraph
	txns      []int32 // those of Vertices that are transactions
	outer     *part   // component of the next level that contains it
	known     uint8   // types that the cycles found in it imply, a bit for each
	cycles    []Cycle
	undecided bool
}

// implied has the bits of the types that a type implies.
var implied = [...]uint8{
	G0:           1<<G0 | 1<<G1c,
	G1c:          1 << G1c,
	GSingle:      1<<GSingle | 1<<GNonadjacent | 1<<G2,
	GNonadjacent: 1<<GNonadjacent | 1<<G2,
	G2:           1 << G2,
	PrefixCycle:  1 << PrefixCycle,
	LongFork:     1 << PrefixCycle,
}

func (p *part) knows(t Type) bool { return p.known>>t&1 != 0 }

// split returns the components of p at a level.
func (p *part) split(l Level, txns int) (parts []*part) {
	for _, s := range p.Cyclic(graph.Of(WW, WR, RW) | l.Orders()) {
		if p.Vertices != nil {
			for i, v := range s.Vertices {
				s.Vertices[i] = p.Vertices[v]
			}
		}
		n, _ := slices.BinarySearch(s.Vertices, int32(txns))
		parts = append(parts, &part{Subgraph: s, txns: s.Vertices[:n], outer: p})
	}
	return parts
}

// searcher looks for the cycles of one part at a time.
type searcher struct {
	ctx context.Context
	*part
	level Level

	components graph.Components
	search     graph.Search
	sweep      graph.Sweep
}

// classify finds a cycle of each type that no other implies. Since the implying types come
// first, any cycle that a later search meets has the type that it looks for.
func (s *searcher) classify(o Options) {
	writes := graph.Of(WW) | s.level.Orders()
	flows := writes | graph.Of(WR)
	all := flows | graph.Of(RW)
	if !s.knows(G0) {
		s.add(s.through(WW, graph.Any(writes)))
	}
	if !s.knows(G1c) {
		s.add(s.through(WR, graph.Any(flows)))
	}
	decided := true
	if !s.knows(GSingle) {
		var starts []graph.Edge
		starts, decided = s.singles(flows, cmp.Or(o.Budget, 256))
		s.search.Keep = nil
		s.add(s.shortest(starts, graph.Any(flows), nil))
	}
	if !s.knows(GNonadjacent) {
		s.add(s.through(RW, graph.Guarded(all, RW, flows)))
	}
	s.undecided = !decided && !s.knows(GSingle) && s.knows(GNonadjacent)
	if !s.knows(G2) {
		s.add(s.through(RW, graph.Any(all)))
	}
	if o.Prefix && s.level < RealtimeLevel && s.knows(GNonadjacent) && !s.knows(PrefixCycle) {
		if steps := s.through(RW, graph.Guarded(all, RW, graph.Of(WR, Process))); steps != nil {
			t := PrefixCycle
			if typeOf(steps) == GNonadjacent {
				t = LongFork
			}
			s.addAs(t, steps)
		}
	}
}

func (s *searcher) add(steps []graph.Edge) {
	if steps != nil {
		s.addAs(typeOf(steps), steps)
	}
}

func (s *searcher) addAs(t Type, steps []graph.Edge) {
	first := 0
	for i := range steps {
		e := &steps[i]
		if e.From, e.To = s.Vertices[e.From], s.Vertices[e.To]; e.From < steps[first].From {
			first = i
		}
	}
	s.known |= implied[t]
	s.cycles = append(s.cycles, Cycle{t, LevelOf(steps), slices.Concat(steps[first:], steps[:first]), s.txns})
}
