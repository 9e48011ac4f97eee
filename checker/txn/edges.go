package txn

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
)

// dependencies returns the edges between transactions that the history shows. The Why of each
// is its key.
func (c *check) dependencies() *graph.Builder {
	b := &graph.Builder{}
	b.Reset(len(c.txns))
	c.addReads(b, c.txns)
	if c.lists {
		c.addSuccessors(b)
		c.addUnobserved(b)
	} else {
		c.addInitial(b)
		c.addOrders(b)
	}
	return b
}

// addReads adds the edges of WR between the transactions that are Committed in txns.
func (t *table) addReads(b *graph.Builder, txns []cycles.Txn) {
	for i := range t.mops {
		if m, w := &t.mops[i], t.writerOf(int32(i)); w != none && txns[w].Committed && txns[m.txn].Committed {
			b.Add(w, m.txn, cycles.WR, m.key)
		}
	}
}

// addSuccessors adds the edges from each append and read of a list to the next append.
func (t *table) addSuccessors(b *graph.Builder) {
	for i := range t.mops {
		switch m := &t.mops[i]; {
		case m.next == none:
		case m.is(isWrite):
			b.Add(m.txn, t.mops[m.next].txn, cycles.WW, m.key)
		default:
			b.Add(m.txn, t.mops[m.next].txn, cycles.RW, m.key)
		}
	}
}

// addUnobserved adds the edges to the appends that the longest read lacks. They follow all
// of its elements, in an unknown order.
func (c *check) addUnobserved(b *graph.Builder) {
	var readers, writers []int32
	for key := range int32(len(c.keys)) {
		readers, writers = readers[:0], writers[:0]
		last := int32(none)
		for _, i := range c.onKey(key) {
			switch m := &c.mops[i]; {
			case m.next != none || !c.txns[m.txn].Committed:
			case m.is(isVersioned):
				readers = append(readers, m.txn)
			case m.is(isWrite) && m.pos == unobserved:
				writers = append(writers, m.txn)
			case m.is(isWrite):
				last = m.txn
			}
		}
		writers = slices.Compact(writers)
		c.unordered = c.unordered || len(writers) > 1
		b.AddAll(slices.Compact(readers), writers, cycles.RW, key)
		if last != none {
			b.AddAll([]int32{last}, writers, cycles.WW, key)
		}
	}
}

// addInitial adds the edges from the readers of each register's initial value to its writers.
func (c *check) addInitial(b *graph.Builder) {
	var readers, writers []int32
	for key := range int32(len(c.keys)) {
		readers, writers = readers[:0], writers[:0]
		for _, i := range c.onKey(key) {
			if m := &c.mops[i]; m.link == initial {
				readers = append(readers, m.txn)
			} else if c.installs(i) {
				writers = append(writers, m.txn)
			}
		}
		b.AddAll(slices.Compact(readers), writers, cycles.RW, key)
	}
}

// addOrders adds the edges that follow from the known order of register values.
func (c *check) addOrders(b *graph.Builder) {
	var readers, writers []int32
	for rest := c.orders; len(rest) > 0; {
		earlier := &c.mops[rest[0].earlier]
		readers, writers = readers[:0], writers[:0]
		for first := rest[0].earlier; len(rest) > 0 && rest[0].earlier == first; rest = rest[1:] {
			writers = append(writers, c.mops[rest[0].later].txn)
			if rest[0].source != readThenWrote {
				b.Add(earlier.txn, c.mops[rest[0].later].txn, cycles.WW, earlier.key)
			}
		}
		for r := earlier.next; r != none; r = c.mops[r].next {
			readers = append(readers, c.mops[r].txn)
		}
		b.AddAll(slices.Compact(readers), writers, cycles.RW, earlier.key)
	}
}
