package graph

// Components are the strongly connected components of the product of a graph with an
// automaton.
type Components struct {
	// Order has all vertices in a topological order of their components. The members of a
	// component are adjacent.
	Order []int32
	// Of identifies the component of each vertex by the position of its first member in Order.
	Of []int32
	// Cyclic has the members of each component with a cycle, in the order of Order.
	Cyclic [][]int32

	open   []int32 // visited vertices without a component
	frames []frame
}

// frame is a vertex on the path of the depth-first search.
type frame struct {
	x    int32 // vertex of the product
	edge int32 // next edge to follow
	low  int32 // least number of an open vertex that x reaches
}

// Components stores the components of the product of g with a in c, and reuses its memory.
// The algorithm is Tarjan's (SIAM Journal on Computing 1(2), 1972), without recursion.
func (g *Graph) Components(a *Automaton, c *Components) {
	n, shift, mask := g.Len()<<a.shift, a.shift&1, int32(1)<<a.shift-1
	// number is 0 for a vertex not yet visited, positive for an open one, and the complement
	// of its component for all others.
	number := zeroed(c.Of, n)
	order, open, frames := sized(c.Order, n)[:0], c.open[:0], c.frames[:0]
	c.Cyclic = nil
	visited := int32(0)
	for root := range int32(n) {
		if number[root] != 0 {
			continue
		}
		visited++
		number[root], open = visited, append(open, root)
		f := frame{root, g.start[root>>shift], visited}
		for {
			next, end := &a.next[f.x&mask], g.start[f.x>>shift+1]
			for f.edge < end {
				s := next[g.label[f.edge]&7]
				y := g.from[f.edge]<<shift | int32(s)
				if f.edge++; s < 0 || number[y] < 0 {
					continue
				}
				if number[y] > 0 {
					f.low = min(f.low, number[y])
					continue
				}
				visited++
				number[y], open, frames = visited, append(open, y), append(frames, f)
				f = frame{y, g.start[y>>shift], visited}
				next, end = &a.next[s], g.start[y>>shift+1]
			}
			if f.low == number[f.x] {
				first := len(order)
				for y := int32(-1); y != f.x; {
					y, open = open[len(open)-1], open[:len(open)-1]
					number[y], order = ^int32(first), append(order, y)
				}
				if len(order) > first+1 {
					c.Cyclic = append(c.Cyclic, order[first:])
				}
			}
			if len(frames) == 0 {
				break
			}
			low := f.low
			f, frames = frames[len(frames)-1], frames[:len(frames)-1]
			f.low = min(f.low, low)
		}
	}
	for x := range number {
		number[x] = ^number[x]
	}
	c.Order, c.Of, c.open, c.frames = order, number, open, frames
}
