package cycles

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/histories"
)

// randomGraph returns transactions, their dependencies, and all edges with those of the orders.
func randomGraph(r *rand.Rand) (txns []Txn, data, all []graph.Edge) {
	n := 2 + r.Int32N(6)
	var busy [4]int32
	for i := range n {
		t := Txn{Begin: 2 * i, Process: histories.Process(r.IntN(4)), Group: r.Int32N(8) / 7, Committed: r.IntN(12) > 0, Timed: r.IntN(8) > 0}
		t.End, t.OK = t.Begin+[]int32{0, 1, 3, 9, 15}[r.IntN(5)], t.Committed && r.IntN(8) > 0
		if busy[t.Process] > t.Begin {
			t.Process = histories.Process(4 + i)
		} else {
			busy[t.Process] = t.End + 1
		}
		txns = append(txns, t)
	}
	for range r.Int32N(2 * n) {
		e := graph.Edge{From: r.Int32N(n), To: r.Int32N(n), Label: []graph.Label{WW, WR, WR, RW, RW}[r.IntN(5)]}
		if e.From != e.To && txns[e.From].Committed && txns[e.To].Committed {
			data = append(data, e)
		}
	}
	all = slices.Clone(data)
	for i, a := range txns {
		for j, b := range txns {
			if a.OK && b.Committed && a.Group == b.Group && a.End < b.Begin {
				if a.Process == b.Process {
					all = append(all, graph.Edge{From: int32(i), To: int32(j), Label: Process})
				}
				if a.Timed && b.Timed {
					all = append(all, graph.Edge{From: int32(i), To: int32(j), Label: Realtime})
				}
			}
		}
	}
	return txns, data, all
}

// typesOf returns the types of a simple cycle by their definitions.
func typesOf(cycle []graph.Edge) []Type {
	var count [8]int
	adjacent, guarded := false, true
	for i, e := range cycle {
		count[e.Label]++
		before := cycle[(i+len(cycle)-1)%len(cycle)].Label
		adjacent = adjacent || e.Label == RW && before == RW
		guarded = guarded && (e.Label != RW || before == WR || before == Process) && e.Label != Realtime
	}
	switch {
	case count[RW] == 0 && count[WR] == 0:
		return []Type{G0}
	case count[RW] == 0:
		return []Type{G1c}
	case adjacent:
		return []Type{G2}
	case count[RW] == 1 && guarded:
		return []Type{GSingle, PrefixCycle}
	case count[RW] == 1:
		return []Type{GSingle}
	case guarded:
		return []Type{GNonadjacent, LongFork}
	}
	return []Type{GNonadjacent}
}

// eachCycle calls f with every simple cycle that continues path.
func eachCycle(edges, path []graph.Edge, f func([]graph.Edge)) {
	last := path[len(path)-1].To
	if last == path[0].From {
		f(path)
		return
	}
	for _, e := range edges {
		if e.From == last && e.To >= path[0].From && !slices.ContainsFunc(path, func(p graph.Edge) bool { return p.To == e.To }) {
			eachCycle(edges, append(path, e), f)
		}
	}
}

func TestFindAgreesWithEnumeration(t *testing.T) {
	seen := map[Type]int{}
	checkertest.Sample(t, 30000, func(t *testing.T, r *rand.Rand) {
		txns, data, all := randomGraph(r)
		var b graph.Builder
		b.Reset(len(txns))
		for _, e := range data {
			b.Add(e.From, e.To, e.Label, 0)
		}
		o := Options{Level: Level(r.IntN(3)), Prefix: true}
		found := Find(t.Context(), &b, txns, o).Cycles
		for _, c := range found {
			seen[c.Type]++
			for i, e := range c.Steps {
				if !slices.Contains(all, e) || e.To != c.Steps[(i+1)%len(c.Steps)].From || !slices.Contains(c.Component, e.From) ||
					slices.ContainsFunc(c.Steps[:i], func(p graph.Edge) bool { return p.From == e.From }) {
					t.Fatalf("%+v is no simple cycle of %v", c, all)
				}
			}
			if !slices.Contains(typesOf(c.Steps), c.Type) || c.Level > o.Level {
				t.Fatalf("%+v has the types %v", c, typesOf(c.Steps))
			}
		}
		has := func(t Type, l Level) bool {
			return slices.ContainsFunc(found, func(c Cycle) bool { return c.Level <= l && implied[c.Type]>>min(t, PrefixCycle)&1 != 0 })
		}
		for _, first := range all {
			eachCycle(all, []graph.Edge{first}, func(cycle []graph.Edge) {
				level := DataLevel
				for _, e := range cycle {
					level = max(level, Level(max(e.Label, RW)-RW))
				}
				for _, want := range typesOf(cycle) {
					if excused := (want == GNonadjacent || want > G2) && has(G1c, level); level <= o.Level && !has(want, level) && !excused {
						t.Fatalf("%v is a %v%s, but found %+v in %v", cycle, want, level.Suffix(), found, all)
					}
					for _, c := range found {
						if level == DataLevel && c.Level == level && c.Type == want && want <= GSingle && len(cycle) < len(c.Steps) && slices.Contains(c.Component, first.From) {
							t.Fatalf("%v is shorter than %+v", cycle, c)
						}
					}
				}
			})
		}
	})
	for typ := G0; typ <= LongFork; typ++ {
		if seen[typ] < checkertest.Due(10) {
			t.Errorf("%v: seen %d times", typ, seen[typ])
		}
	}
}

// twoChains returns two chains of WW with many RW between them, in both directions. Each cycle
// has two RW, but for one through the edge that single adds at the very end.
func twoChains(n int32, single bool) (*graph.Builder, []Txn) {
	b := &graph.Builder{}
	b.Reset(int(2 * n))
	for i := range n - 1 {
		b.Add(i, i+1, WW, 0)
		b.Add(n+i, n+i+1, WW, 0)
		b.Add(2*n-1, i, RW, 0)
	}
	if b.Add(n-1, n, RW, 0); single {
		b.Add(2*n-1, 2*n-3, RW, 0)
	}
	return b, make([]Txn, 2*n)
}

func TestSearchForGSingle(t *testing.T) {
	for _, c := range []struct {
		single    bool
		budget    int
		want      Type
		undecided bool
	}{{true, 0, GSingle, false}, {false, 0, GNonadjacent, false}, {true, 1, GNonadjacent, true}} {
		b, txns := twoChains(1000, c.single)
		found := Find(t.Context(), b, txns, Options{Budget: c.budget})
		if len(found.Cycles) != 1 || found.Cycles[0].Type != c.want && !c.undecided || (len(found.Undecided) > 0) != c.undecided {
			t.Errorf("%+v: %d cycles, the first a %v; undecided %v", c, len(found.Cycles), found.Cycles[0].Type, found.Undecided)
		}
	}
}
