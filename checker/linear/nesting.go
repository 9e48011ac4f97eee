package linear

import (
	"math"
	"slices"
)

// frame is the period for which an element is in a stack. Two frames are disjoint, or one
// contains the other.
type frame struct {
	period
	stay int32
}

// nest returns a frame for each of the cores, outer and earlier ones first. If there are no
// such frames, rest has cores whose first connected run proves it.
//
// While cores overlap without a gap, one element must be at the bottom all the time. Any
// element whose push and pop reach both ends of that period will do. nest takes the one whose
// pop ends last, removes its core, and goes on with the first period of the others.
func (c *contents) nest(cores []int32) (frames []frame, rest []int32) {
	// Core k begins with the edge 2k and ends with the edge 2k+1.
	time := func(edge int) (int, bool) {
		if edge%2 == 0 {
			return c.stays[cores[edge/2]].putEnd, true
		}
		return c.stays[cores[edge/2]].takeBegin, true
	}
	edges := sortedBy(2*len(cores), time)
	leaf := make([]int, len(edges))
	for at, e := range edges {
		leaf[e] = at
	}
	tree := newDepthTree(edges)
	waiting := sortedBy(len(cores), func(k int) (int, bool) { return c.stays[cores[k]].putBegin, true })
	framed := make([]bool, len(cores))
	for first := 0; first < len(cores); {
		if framed[first] {
			first++
			continue
		}
		from := c.stays[cores[first]].putEnd
		for ; len(waiting) > 0 && c.stays[cores[waiting[0]]].putBegin <= from; waiting = waiting[1:] {
			k := waiting[0]
			tree.set(leaf[2*k], depthNode{sum: 1, low: 1, core: k, reach: c.stays[cores[k]].takeEnd})
		}
		last, bottom := tree.firstPeriod()
		to, _ := time(int(edges[last]))
		if bottom.reach < to {
			k := -1
			return nil, slices.DeleteFunc(slices.Clone(cores), func(int32) bool { k++; return framed[k] })
		}
		frames, framed[bottom.core] = append(frames, frame{period{from, to}, cores[bottom.core]}), true
		tree.set(leaf[2*bottom.core], noEdge)
		tree.set(leaf[2*bottom.core+1], noEdge)
	}
	return frames, nil
}

// depthTree is a segment tree whose leaves are the begins and ends of cores, in order of
// time. Node 1 is the root, and node i has the children 2i and 2i+1.
type depthTree []depthNode

// depthNode sums up a run of begins and ends.
type depthNode struct {
	sum   int32 // begins minus ends
	low   int32 // least such sum of a prefix that ends with a begin or end
	core  int32 // of the candidates for the bottom that begin here, that whose pop ends last
	reach int   // end of that pop, or -1 if there is no candidate
}

// noEdge is a leaf that is neither a begin nor an end.
var noEdge = depthNode{low: math.MaxInt32 / 2, reach: -1}

// newDepthTree returns a tree without candidates. Even edges are begins.
func newDepthTree(edges []int32) depthTree {
	size := 1
	for size < len(edges) {
		size *= 2
	}
	t := slices.Repeat(depthTree{noEdge}, 2*size)
	for at, e := range edges {
		t[size+at].sum, t[size+at].low = 1-2*(e%2), 1-2*(e%2)
	}
	for i := size - 1; i > 0; i-- {
		t[i] = t[2*i].then(t[2*i+1])
	}
	return t
}

// then returns the node for the run of a followed by that of b.
func (a depthNode) then(b depthNode) depthNode {
	a.sum, a.low = a.sum+b.sum, min(a.low, a.sum+b.low)
	if b.reach > a.reach {
		a.core, a.reach = b.core, b.reach
	}
	return a
}

// set replaces a leaf.
func (t depthTree) set(leaf int, n depthNode) {
	i := len(t)/2 + leaf
	for t[i] = n; i > 1; {
		i /= 2
		t[i] = t[2*i].then(t[2*i+1])
	}
}

// firstPeriod returns the first leaf after which no core is open, and the node for the leaves
// before it.
func (t depthTree) firstPeriod() (leaf int, before depthNode) {
	before = noEdge
	i := 1
	for i < len(t)/2 {
		if i *= 2; before.sum+t[i].low > 0 {
			before = before.then(t[i])
			i++
		}
	}
	return i - len(t)/2, before
}
