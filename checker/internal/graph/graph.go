// Package graph has algorithms on large directed graphs with labelled edges: strongly
// connected components, shortest paths and reachability. The first two also work on the
// product of a graph with an automaton, which restricts the sequences of labels.
//
// A graph stores the edges into each vertex, and all searches go backwards. If vertices are
// numbered in the order of time, a search from a vertex then meets mostly finished ones. So
// stacks stay short, and topological orders stay close to the order of time.
package graph

import "slices"

// Label is the class of an edge, from 0 to 7.
type Label uint8

// Pass labels the edges out of auxiliary vertices, and no others. Such a vertex stands for
// all edges from its predecessors to its successors. They have the label of the edge into
// it, so a Pass edge has no length and changes no automaton's state.
const Pass Label = 0

// Labels is a set of labels.
type Labels uint8

// Of returns the set of the given labels.
func Of(labels ...Label) (set Labels) {
	for _, l := range labels {
		set |= 1 << l
	}
	return set
}

// Has reports whether l is in the set.
func (s Labels) Has(l Label) bool { return s>>l&1 != 0 }

// Edge is a directed edge. Why is a number by which its creator can explain it.
type Edge struct {
	From, To int32
	Why      int32
	Label    Label
}

// Builder collects the edges of a graph. It keeps parallel edges.
type Builder struct {
	vertices int32
	full     [][]Edge // chunks, so that growth copies nothing
	last     []Edge
}

const chunkMax = 1 << 16

// Reset removes all edges, and sets the number of vertices.
func (b *Builder) Reset(vertices int) {
	b.vertices, b.full, b.last = int32(vertices), nil, b.last[:0]
}

// Vertex adds a vertex, and returns its number.
func (b *Builder) Vertex() int32 {
	b.vertices++
	return b.vertices - 1
}

// Add adds an edge, unless it is a loop.
func (b *Builder) Add(from, to int32, l Label, why int32) {
	if from == to {
		return
	}
	if len(b.last) == chunkMax {
		b.full, b.last = append(b.full, b.last), make([]Edge, 0, chunkMax)
	}
	b.last = append(b.last, Edge{from, to, why, l})
}

// AddAll adds an edge from each vertex in from to each other vertex in to, which must be
// strictly ascending. With auxiliary vertices this takes linear space.
func (b *Builder) AddAll(from, to []int32, l Label, why int32) {
	if len(from)*len(to) <= 2*(len(from)+len(to)) {
		for _, u := range from {
			for _, v := range to {
				b.Add(u, v, l, why)
			}
		}
		return
	}
	// A single auxiliary vertex would lead a member of both sets back to itself.
	var before []int32
	after := b.chain(to, 1)
	for _, u := range from {
		i, both := slices.BinarySearch(to, u)
		if !both {
			b.Add(u, after[0], l, why)
			continue
		}
		if before == nil {
			before = b.chain(to, -1)
		}
		if i > 0 {
			b.Add(u, before[i-1], l, why)
		}
		if i+1 < len(to) {
			b.Add(u, after[i+1], l, why)
		}
	}
}

// chain returns an auxiliary vertex for each i, which leads to to[i], to[i+step], and so on.
func (b *Builder) chain(to []int32, step int) []int32 {
	links := make([]int32, len(to))
	for i := range links {
		links[i] = b.Vertex()
	}
	for i, link := range links {
		b.Add(link, to[i], Pass, 0)
		if next := i + step; 0 <= next && next < len(links) {
			b.Add(link, links[next], Pass, 0)
		}
	}
	return links
}

// Build stores the edges added so far in g, and reuses its memory.
func (b *Builder) Build(g *Graph) {
	chunks := append(slices.Clip(b.full), b.last)
	start := zeroed(g.start, int(b.vertices)+2)
	for _, chunk := range chunks {
		for i := range chunk {
			start[chunk[i].To+2]++
		}
	}
	for v := 2; v < len(start); v++ {
		start[v] += start[v-1]
	}
	m := int(start[len(start)-1])
	g.from, g.why, g.label = sized(g.from, m), sized(g.why, m), sized(g.label, m)
	for _, chunk := range chunks {
		for _, e := range chunk {
			i := start[e.To+1]
			start[e.To+1]++
			g.from[i], g.why[i], g.label[i] = e.From, e.Why, e.Label
		}
	}
	g.start = start[:len(start)-1]
}

// Graph is a directed graph in compressed sparse rows. The edges into a vertex keep the
// order in which they were added.
type Graph struct {
	start []int32 // the edges into v are those from start[v] to start[v+1]
	from  []int32
	why   []int32
	label []Label
}

// Len returns the number of vertices.
func (g *Graph) Len() int { return len(g.start) - 1 }

// Size returns the number of vertices and edges.
func (g *Graph) Size() int { return g.Len() + len(g.from) }

// Into returns the tails and labels of the edges into v.
func (g *Graph) Into(v int32) (from []int32, labels []Label) {
	i, j := g.start[v], g.start[v+1]
	return g.from[i:j], g.label[i:j]
}

// Edge returns edge number i of those into v.
func (g *Graph) Edge(v int32, i int) Edge {
	i += int(g.start[v])
	return Edge{g.from[i], v, g.why[i], g.label[i]}
}

// Subgraph is a part of a graph, with vertices numbered anew.
type Subgraph struct {
	Graph
	Vertices []int32 // for each vertex its number in the whole graph, ascending
}

// Cyclic returns the strongly connected components that have a cycle, in the graph of the
// edges with these labels. Pass is always included.
func (g *Graph) Cyclic(labels Labels) []*Subgraph {
	var c Components
	labels |= Of(Pass)
	if g.Components(Any(labels), &c); len(c.Cyclic) == 0 {
		return nil
	}
	parts := make([]*Subgraph, len(c.Cyclic))
	partOf := make([]int32, g.Len()) // by component: 1 + its index in parts, or 0
	for i, members := range c.Cyclic {
		parts[i], partOf[c.Of[members[0]]] = &Subgraph{Vertices: make([]int32, 0, len(members))}, int32(i+1)
	}
	local := c.Order // not needed any more
	for v, component := range c.Of {
		if i := partOf[component]; i > 0 {
			s := parts[i-1]
			local[v], s.Vertices = int32(len(s.Vertices)), append(s.Vertices, int32(v))
		}
	}
	for _, s := range parts {
		m := 0
		for _, v := range s.Vertices {
			m += int(g.start[v+1] - g.start[v])
		}
		s.start = make([]int32, 1, len(s.Vertices)+1)
		s.from, s.why, s.label = make([]int32, 0, m), make([]int32, 0, m), make([]Label, 0, m)
		for _, v := range s.Vertices {
			for e := g.start[v]; e < g.start[v+1]; e++ {
				if u := g.from[e]; c.Of[u] == c.Of[v] && labels.Has(g.label[e]) {
					s.from, s.why, s.label = append(s.from, local[u]), append(s.why, g.why[e]), append(s.label, g.label[e])
				}
			}
			s.start = append(s.start, int32(len(s.from)))
		}
	}
	return parts
}

// sized returns a slice of length n with any content, in the memory of s if that suffices.
func sized[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n, n+min(n/4, 1024))
	}
	return s[:n]
}

// zeroed returns a slice of n zeros, in the memory of s if that suffices.
func zeroed[T any](s []T, n int) []T {
	if cap(s) >= n {
		clear(s[:n])
	}
	return sized(s, n)
}
