package graph

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
)

const far = 1 << 20

// random returns a graph whose edges have the labels 1 and 2, with its edges between the first n
// vertices. Some of these pass auxiliary vertices.
func random(r *rand.Rand, n int) (*Graph, []Edge) {
	var b Builder
	var edges []Edge
	b.Reset(n)
	some := func(most int) (vertices []int32) {
		for _, v := range r.Perm(n)[:1+r.IntN(min(most, n))] {
			vertices = append(vertices, int32(v))
		}
		return slices.Sorted(slices.Values(vertices))
	}
	for i := range r.IntN(2 * n) {
		most := 1 + 8*(r.IntN(12)/11)
		from, to, l := some(most), some(most), Label(1+r.IntN(2))
		b.AddAll(from, to, l, int32(i))
		for _, u := range from {
			for _, v := range to {
				if u != v {
					edges = append(edges, Edge{u, v, int32(i), l})
				}
			}
		}
	}
	g := &Graph{}
	b.Build(g)
	return g, edges
}

// distances returns the lengths of the shortest paths that are not empty, by Floyd and Warshall.
func distances(n int, edges []Edge, labels Labels) [][]int {
	d := make([][]int, n)
	for i := range d {
		d[i] = slices.Repeat([]int{far}, n)
	}
	for _, e := range edges {
		if labels.Has(e.Label) {
			d[e.From][e.To] = 1
		}
	}
	for k := range n {
		for i := range n {
			for j := range n {
				d[i][j] = min(d[i][j], d[i][k]+d[k][j])
			}
		}
	}
	return d
}

func TestAgreesWithClosure(t *testing.T) {
	var c Components
	var search Search
	var sweep Sweep
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		n := 2 + r.IntN(12)
		g, edges := random(r, n)
		labels := []Labels{Of(1), Of(1, 2)}[r.IntN(2)]
		d := distances(n, edges, labels)
		g.Components(Any(labels), &c)
		sources := slices.DeleteFunc(slices.Clone(c.Order), func(v int32) bool { return int(v) >= n || r.IntN(2) == 0 })
		horizon := int32(r.IntN(g.Len()))
		if len(sources) > 0 {
			sweep.Run(g, &c, labels, sources, horizon)
		}
		inCycle := map[int32]bool{}
		for _, s := range g.Cyclic(labels) {
			for _, v := range s.Vertices {
				inCycle[v] = true
			}
			if again := s.Cyclic(labels); len(again) != 1 || again[0].Size() != s.Size() {
				t.Fatalf("the component %v is not strongly connected: %v", s.Vertices, edges)
			}
		}
		for u := range int32(n) {
			if inCycle[u] != (d[u][u] < far) {
				t.Fatalf("%d is in a cycle: %v; %v", u, inCycle[u], edges)
			}
			for v := range int32(n) {
				reaches := u == v || d[u][v] < far
				if (c.Of[u] == c.Of[v]) != (reaches && (u == v || d[v][u] < far)) || reaches && c.Of[u] > c.Of[v] {
					t.Fatalf("%d and %d are in the components %d and %d: %v", u, v, c.Of[u], c.Of[v], edges)
				}
				if i := slices.Index(sources, u); i >= 0 && c.Of[v] <= horizon && reaches != (sweep.Sources(v)>>i&1 != 0) {
					t.Fatalf("the sweep from %d to %d: want %v: %v", u, v, reaches, edges)
				}
				most := r.IntN(5)
				path, ok := search.Path(g, Any(labels), u, v, most)
				if path = Contract(path); u != v && (ok != (d[u][v] <= most) || ok && (len(path) != d[u][v] || path[0].From != u || path[len(path)-1].To != v)) {
					t.Fatalf("path from %d to %d of at most %d: %v, want the length %d: %v", u, v, most, path, d[u][v], edges)
				}
				for i, e := range path {
					if !slices.Contains(edges, e) || i > 0 && path[i-1].To != e.From {
						t.Fatalf("%v is no path of %v", path, edges)
					}
				}
			}
		}
	})
}

// The product with an automaton has a cycle if and only if the composed relation has.
func TestGuarded(t *testing.T) {
	var c Components
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		n := 2 + r.IntN(12)
		g, edges := random(r, n)
		composed := slices.Clone(edges)
		for _, a := range edges {
			for _, b := range edges {
				if a.Label == 1 && b.Label == 2 && a.To == b.From {
					composed = append(composed, Edge{From: a.From, To: b.To, Label: 1})
				}
			}
		}
		want := false
		for v, row := range distances(n, composed, Of(1)) {
			want = want || row[v] < far
		}
		if g.Components(Guarded(Of(1, 2), 2, Of(1)), &c); (len(c.Cyclic) > 0) != want {
			t.Fatalf("%v, want a cycle: %v; %v", c.Cyclic, want, edges)
		}
	})
}

// A path longer than a chunk of edges needs no recursion.
func TestLongCycle(t *testing.T) {
	const n = 3*chunkMax + 5
	var b Builder
	b.Reset(n)
	for v := range int32(n) {
		b.Add((v+1)%n, v, 1, 0)
	}
	var g Graph
	b.Build(&g)
	if parts := g.Cyclic(Of(1)); len(parts) != 1 || parts[0].Size() != 2*n {
		t.Errorf("%d components", len(parts))
	}
}

func BenchmarkComponents(b *testing.B) {
	const n = 1_000_000
	r := checkertest.Rand(1)
	var builder Builder
	builder.Reset(n)
	for v := range 4 * int32(n) {
		builder.Add(min(max(v/4-40+r.Int32N(50), 0), n-1), v/4, 1, 0)
	}
	var g Graph
	var c Components
	builder.Build(&g)
	for b.Loop() {
		g.Components(Any(Of(1)), &c)
	}
	b.ReportMetric(4*n*float64(b.N)/b.Elapsed().Seconds(), "edges/s")
}
