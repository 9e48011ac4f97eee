package txn

import (
	"math"
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/checker/internal/polygraph"
)

// question asks whether the writes of some transactions have an order that satisfies a ban.
type question struct {
	ban
	members []int32 // the transaction of each number of the problem
	numbers numbering
	polygraph.Problem
}

// numbering maps vertices of the whole history to their numbers in a question. Its size follows
// that of the question. Most members are close together, and have their numbers in a slice.
type numbering struct {
	first int32           // vertex of near[0]
	near  []int32         // none for a vertex without a number
	far   map[int32]int32 // numbers of the other vertices
}

// newNumbering numbers some transactions, which are in ascending order, by their places.
func newNumbering(members []int32) numbering {
	n := numbering{far: map[int32]int32{}}
	if len(members) > 0 {
		end := members[len(members)-1] + 1
		n.first = max(members[0], end-int32(min(2*len(members), int(end))))
		n.near = filled(nil, int(end-n.first), none)
	}
	for number, t := range members {
		n.set(t, int32(number))
	}
	return n
}

func (n *numbering) isNear(v int32) bool { return v >= n.first && int(v-n.first) < len(n.near) }

func (n *numbering) set(v, number int32) {
	if n.isNear(v) {
		n.near[v-n.first] = number
	} else {
		n.far[v] = number
	}
}

// of returns the number of a vertex, or none.
func (n *numbering) of(v int32) int32 {
	if n.isNear(v) {
		return n.near[v-n.first]
	}
	if number, ok := n.far[v]; ok {
		return number
	}
	return none
}

// asker translates transactions into questions.
//
// Of registers, a question has the reads and writes, and the orders that the user's sources give.
// Of lists it has the known dependencies, and only the appends that no read returned.
//
// Cursor stability demands that an update directly follows the version that it read. That is
// serializability if only the reads of updates have anti-dependencies.
type asker struct {
	*check
	budget int         // of each question, in the unit of Options.Budget
	known  graph.Graph // dependencies between all transactions
	// timeline is the first auxiliary vertex of known that stands for a moment of real time. The
	// earlier ones belong to dependencies through data.
	timeline int32
	// segment has the segment of each transaction while the questions are about segments.
	// Otherwise it is nil.
	segment []int32
}

// eitherOrder labels the edges that join the unread appends to a list, in both directions.
const eitherOrder = cycles.Realtime + 1

// newAsker returns an asker for the bans up to a level.
func (c *check) newAsker(level cycles.Level) *asker {
	b := &graph.Builder{}
	if c.lists {
		b = c.dependencies()
	} else {
		b.Reset(len(c.txns))
		c.addGivenOrders(b)
	}
	a := &asker{check: c, budget: c.o.Budget, timeline: b.Vertex()}
	if c.lists {
		c.joinUnread(b)
		cycles.AddOrders(b, c.txns, level)
	}
	b.Build(&a.known)
	return a
}

// addGivenOrders adds the edges of WW that the user's sources give.
func (c *check) addGivenOrders(b *graph.Builder) {
	for _, o := range c.orders {
		if earlier := c.mops[o.earlier]; o.source != readThenWrote {
			b.Add(earlier.txn, c.mops[o.later].txn, cycles.WW, earlier.key)
		}
	}
}

// joinUnread connects the transactions with unread appends to the same list, by edges of eitherOrder.
func (t *table) joinUnread(b *graph.Builder) {
	first := filled(nil, len(t.keys), none)
	for i, m := range t.mops {
		switch {
		case m.pos != unobserved || !t.installs(int32(i)):
		case first[m.key] == none:
			first[m.key] = m.txn
		default:
			b.Add(first[m.key], m.txn, eitherOrder, m.key)
			b.Add(m.txn, first[m.key], eitherOrder, m.key)
		}
	}
}

// suspects returns the transactions that may be on a cycle through an open order of writes. For
// registers these are all committed ones. For lists they are few, because such a cycle stays
// within a strongly connected component that has an edge of eitherOrder.
func (a *asker) suspects() (txns []int32) {
	var components graph.Components
	var open []bool // by component
	if a.lists {
		a.known.Components(graph.Any(graph.Of(cycles.WW, cycles.WR, cycles.RW, cycles.Process, cycles.Realtime, eitherOrder)), &components)
		open = make([]bool, a.known.Len())
		for t := range int32(len(a.txns)) {
			if _, labels := a.known.Into(t); slices.Contains(labels, eitherOrder) {
				open[components.Of[t]] = true
			}
		}
	}
	for t := range int32(len(a.txns)) {
		if a.txns[t].Committed && (!a.lists || open[components.Of[t]]) {
			txns = append(txns, t)
		}
	}
	return txns
}

// Steps that a search may take for each unit of the option budget: in any history, and for each
// transaction and micro-operation.
const (
	stepsAtLeast = 800_000
	stepsPerItem = 4
)

// ask returns the question for a ban and some committed transactions, in ascending order.
func (a *asker) ask(b ban, members []int32) *question {
	q := &question{ban: b, members: members, numbers: newNumbering(members)}
	q.Level = [...]polygraph.Level{
		cursorCycles: polygraph.Serializable, singleCycles: polygraph.SnapshotIsolation, prefixCycles: polygraph.Prefix,
		nonadjacentCycles: polygraph.SnapshotIsolation, allCycles: polygraph.Serializable,
	}[b.class]
	q.Txns, q.Hint, q.Known = len(members), make([]int32, len(members)), &graph.Graph{}
	items := len(members)
	for v, t := range members {
		from, to := a.span(t)
		q.Hint[v], items = a.likelyCommit(t), items+int(to-from)
	}
	q.Budget = int64(min(a.budget, 1<<24)) * int64(stepsAtLeast+stepsPerItem*items)
	q.Reads, q.Writes = make([]polygraph.Read, 0, items/2), make([]polygraph.Write, 0, items/2)
	var known graph.Builder
	known.Reset(len(members))
	for _, t := range members {
		a.addMops(q, t, &known)
	}
	if a.segment != nil {
		a.addLastWrites(q, &known)
	}
	a.addKnown(q, &known)
	if b.level > cycles.DataLevel {
		placed := make([]cycles.Txn, len(members))
		for v, t := range members {
			placed[v] = a.txns[t]
		}
		cycles.AddOrders(&known, placed, b.level)
	}
	known.Build(q.Known)
	return q
}

// likelyCommit returns the op by which a transaction has probably committed. If its outcome is
// unknown, that is the first completion that shows one of its writes.
func (t *table) likelyCommit(txn int32) int32 {
	if t.txns[txn].OK {
		return t.txns[txn].End
	}
	first := int32(math.MaxInt32)
	for m, end := t.span(txn); m < end; m++ {
		if w := &t.mops[m]; w.is(isWrite) && w.link >= 0 {
			first = min(first, t.txnOf(w.link).End)
		}
	}
	return first
}

// addMops adds the reads and writes of a transaction to q. It leaves out the reads of versions
// that no member wrote. A segment keeps them as reads of the initial version, because an earlier
// segment wrote them.
func (a *asker) addMops(q *question, txn int32, known *graph.Builder) {
	v := q.numbers.of(txn)
	for i, end := a.span(txn); i < end; i++ {
		m := &a.mops[i]
		if m.is(isLast) && (!a.lists || m.pos == unobserved) {
			q.Writes = append(q.Writes, polygraph.Write{Txn: v, Key: m.key})
		}
		if a.lists || !m.is(isVersioned) {
			continue
		}
		writer := int32(polygraph.Initial)
		if m.link != initial {
			if member := q.numbers.of(a.mops[m.link].txn); member != none {
				writer = member
			} else if a.segment == nil {
				continue
			}
		}
		if q.class != cursorCycles || a.lastWrite(txn, m.key) > i {
			q.Reads = append(q.Reads, polygraph.Read{Txn: v, Key: m.key, Writer: writer})
		} else if writer != polygraph.Initial {
			known.Add(writer, v, cycles.WR, m.key)
		}
	}
}

// addKnown adds the known dependencies through data between the members of q to b, with the
// auxiliary vertices that they need.
func (a *asker) addKnown(q *question, b *graph.Builder) {
	vertices := slices.Clip(q.members)
	for i := 0; i < len(vertices); i++ {
		v := vertices[i]
		from, labels := a.known.Into(v)
		for j, u := range from {
			if throughData := labels[j] <= cycles.RW && u < a.timeline; !throughData {
				continue
			}
			if auxiliary := int(u) >= len(a.txns); auxiliary && q.numbers.of(u) == none {
				q.numbers.set(u, b.Vertex())
				vertices = append(vertices, u)
			}
			if q.numbers.of(u) == none {
				continue
			}
			if e := a.known.Edge(v, j); q.class != cursorCycles || e.Label != cycles.RW || a.lastWrite(u, e.Why) != none {
				b.Add(q.numbers.of(u), q.numbers.of(v), e.Label, e.Why)
			}
		}
	}
}
