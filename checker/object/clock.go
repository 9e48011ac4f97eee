package object

import "slices"

// clock is a vector clock, that is, a set of operations. For each session, it has all
// operations before a certain write of that session, or none. The zero clock is empty.
type clock = int32 // the root of a tree in clocks

// clocks has the nodes of all clocks of a history. A clock is an immutable tree with the sessions
// in its leaves, in their order. It shares most nodes with earlier clocks, above all those of
// sessions that have ended. Equal nodes often have the same number, so a union can skip them.
type clocks struct {
	chunks [][]clockNode // node 0 is empty
	height int           // of a root above the leaves
	// lasts has, for each height and each place of a node there, the last answer of its sessions.
	// It begins with the sessions themselves.
	lasts [][]int32

	// unions remembers the unions that were costly. Without it, each read of a very old write
	// would compare all sessions that have changed since.
	unions map[[2]int32]int32
}

// clockNode has the numbers of further nodes. A leaf instead has, for each of its sessions, 1 + the
// index of the write up to which the session's operations are included, or 0.
type clockNode [1 << fanBits]int32

const (
	fanBits     = 3
	chunkNodes  = 1 << 12
	costlyUnion = 64 // number of nodes visited
)

// newClocks returns the clocks for sessions whose last answers have the given indices.
func newClocks(lasts []int32) *clocks {
	all := &clocks{chunks: [][]clockNode{{{}}}, lasts: [][]int32{lasts}, unions: map[[2]int32]int32{}}
	for len(lasts) > 1<<fanBits {
		var above []int32
		for group := range slices.Chunk(lasts, 1<<fanBits) {
			above = append(above, slices.Max(group))
		}
		lasts, all.lasts, all.height = above, append(all.lasts, above), all.height+1
	}
	return all
}

func (all *clocks) node(i int32) *clockNode { return &all.chunks[i/chunkNodes][i%chunkNodes] }

// add stores a node, and returns its number.
func (all *clocks) add(n clockNode) int32 {
	last := len(all.chunks) - 1
	if len(all.chunks[last]) == chunkNodes {
		all.chunks, last = append(all.chunks, make([]clockNode, 0, chunkNodes)), last+1
	}
	all.chunks[last] = append(all.chunks[last], n)
	return int32(last*chunkNodes + len(all.chunks[last]) - 1)
}

// branch returns the place of session n in a node of some height.
func branch(n int32, height int) int32 { return n >> (fanBits * height) % (1 << fanBits) }

// has reports whether c includes everything that session n did before one of its writes.
// w is the write's index among all answers to clients.
func (all *clocks) has(c clock, n, w int32) bool {
	i := c
	for height := all.height; height >= 0; height-- {
		i = all.node(i)[branch(n, height)]
	}
	return i > w
}

// each calls yield with the sessions in c that have an answer with the index since or later. It
// begins with the newest session, and stops if yield returns false. It reports whether it did not stop.
func (all *clocks) each(c clock, since int32, yield func(session int32) bool) bool {
	var walk func(i, place int32, height int) bool
	walk = func(i, place int32, height int) bool {
		if height < 0 {
			return yield(place)
		}
		for k, kid := range slices.Backward(all.node(i)[:]) {
			if at := place<<fanBits + int32(k); kid != 0 && all.lasts[height][at] >= since && !walk(kid, at, height-1) {
				return false
			}
		}
		return true
	}
	return walk(c, 0, all.height)
}

// with returns c extended by everything that session n did before its write w.
// c may include the session only up to an earlier write.
func (all *clocks) with(c clock, n, w int32) clock {
	var set func(i int32, height int) int32
	set = func(i int32, height int) int32 {
		if height < 0 {
			return w + 1
		}
		later := *all.node(i)
		later[branch(n, height)] = set(later[branch(n, height)], height-1)
		return all.add(later)
	}
	return set(c, all.height)
}

// and returns the clock that includes everything in c and d.
func (all *clocks) and(c, d clock) clock {
	both, _ := all.union(c, d, all.height)
	return both
}

// union returns the union of two nodes, and what it would cost to compute it again. Of equal nodes
// it returns the older one, so that clocks with the same knowledge come to share it.
func (all *clocks) union(c, d int32, height int) (both int32, cost int) {
	if c, d = min(c, d), max(c, d); c == 0 || c == d {
		return d, 0
	}
	if height > 1 {
		if both, known := all.unions[[2]int32{c, d}]; known {
			return both, 1
		}
	}
	older, newer := *all.node(c), *all.node(d)
	var n clockNode
	for i := range n {
		if n[i] = max(older[i], newer[i]); height > 0 && older[i] != newer[i] {
			var more int
			n[i], more = all.union(older[i], newer[i], height-1)
			cost += more
		}
	}
	switch n {
	case older:
		both = c
	case newer:
		both = d
	default:
		both = all.add(n)
	}
	if cost >= costlyUnion && height > 1 {
		all.unions[[2]int32{c, d}], cost = both, 0
	}
	return both, cost + 1
}
