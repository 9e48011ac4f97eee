package txn

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/internal/jsontext"
)

// order says that one value of a register precedes another. Values are given by their writes.
type order struct {
	earlier, later int32 // later is initial if the source contradicts the initial state
	// a and b are the micro-operations that show it: a wrote or read earlier, b later.
	a, b   int32
	source source
}

// source is a reason for an order, in the sequence in which they are applied.
type source uint8

const (
	wfrKeys source = iota
	sequentialKeys
	linearizableKeys
	txnOrder
	versionNumbers
	commitTimes
	// readThenWrote is wfrKeys without the user's word for it. Any other order would be G1c. So
	// it needs no edge of WW, which would make that a G0.
	readThenWrote
)

func (s source) String() string {
	return [...]string{"wfr-keys", "sequential-keys", "linearizable-keys", "txn-order", "versions", "timestamps", ""}[s]
}

const versionField = "version"

// frontierMax bounds the concurrent transactions that linearizableKeys orders before each other.
const frontierMax = 64

// orderValues sets c.orders, sorted by earlier and later. A source that contradicts the
// earlier ones is reported, and dropped for that key.
func (c *check) orderValues() error {
	s := c.o.Sources
	for i, on := range [...]bool{
		wfrKeys: s.WFRKeys, sequentialKeys: s.SequentialKeys, linearizableKeys: s.LinearizableKeys, txnOrder: s.TxnOrder != nil,
		versionNumbers: s.Versions, commitTimes: c.o.Timestamps, readThenWrote: c.goal.extends() && !s.WFRKeys,
	} {
		if on {
			if err := c.apply(source(i)); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(c.orders, func(x, y order) int {
		return cmp.Or(cmp.Compare(x.earlier, y.earlier), cmp.Compare(x.later, y.later), cmp.Compare(x.source, y.source), cmp.Compare(x.b, y.b), cmp.Compare(x.a, y.a))
	})
	c.orders = slices.CompactFunc(c.orders, func(x, y order) bool { return x.earlier == y.earlier && x.later == y.later })
	c.unordered = !c.totallyOrdered()
	return nil
}

func (c *check) apply(s source) error {
	known := len(c.orders)
	for key := range int32(len(c.keys)) {
		switch all := c.onKey(key); s {
		case wfrKeys, readThenWrote:
			c.orderUpdates(all, s)
		case sequentialKeys:
			c.orderByProcess(c.visits(all))
		case linearizableKeys:
			c.orderByTime(c.visits(all))
		default:
			if err := c.orderByNumber(all, s); err != nil {
				return err
			}
		}
	}
	if s != readThenWrote {
		c.dropContradictions(known)
	}
	return nil
}

// version returns the write whose value m wrote or read, or initial.
func (t *table) version(m int32) int32 {
	if t.mops[m].is(isWrite) {
		return m
	}
	return t.mops[m].link
}

// order notes that the value of micro-operation a precedes that of b, if they differ.
func (c *check) order(a, b int32, s source) {
	if earlier, later := c.version(a), c.version(b); earlier != later && earlier != initial {
		c.orders = append(c.orders, order{earlier, later, a, b, s})
	}
}

func (c *check) orderUpdates(all []int32, s source) {
	c.eachTxn(all, func(run []int32) {
		for _, m := range run[:max(c.firstWrite(run), 0)] {
			if c.mops[m].is(isVersioned) {
				c.order(m, c.lastWrite(c.mops[m].txn, c.mops[m].key), s)
			}
		}
	})
}

// visit has the micro-operations with a committed transaction's first and last value of a key.
type visit struct{ first, last int32 }

func (t *table) visits(all []int32) (visits []visit) {
	t.eachTxn(all, func(run []int32) {
		v := visit{none, none}
		if t.mops[run[0]].is(isVersioned) {
			v = visit{run[0], run[0]}
		}
		if i := slices.IndexFunc(run, t.installs); i >= 0 {
			if v.last = run[i]; v.first == none {
				v.first = run[i]
			}
		}
		if v.first != none {
			visits = append(visits, v)
		}
	})
	return visits
}

func (c *check) orderByProcess(visits []visit) {
	slices.SortStableFunc(visits, func(x, y visit) int { return cmp.Compare(c.txnOf(x.first).Process, c.txnOf(y.first).Process) })
	last := int32(none)
	for _, v := range visits {
		t := c.txnOf(v.first)
		if last != none && c.txnOf(last).Process == t.Process {
			c.order(last, v.first, sequentialKeys)
		}
		if t.OK {
			last = v.last
		}
	}
}

// orderByTime orders each visit after the completed ones that no other completed one follows.
func (c *check) orderByTime(visits []visit) {
	visits = slices.DeleteFunc(visits, func(v visit) bool { return !c.txnOf(v.first).Timed })
	ended := slices.DeleteFunc(slices.Clone(visits), func(v visit) bool { return !c.txnOf(v.first).OK })
	slices.SortFunc(ended, func(x, y visit) int { return cmp.Compare(c.txnOf(x.first).End, c.txnOf(y.first).End) })
	from, to := 0, 0 // the frontier in ended
	for _, v := range visits {
		for ; to < len(ended) && c.txnOf(ended[to].first).End < c.txnOf(v.first).Begin; to++ {
			for c.txnOf(ended[from].first).End < c.txnOf(ended[to].first).Begin {
				from++
			}
		}
		for _, before := range ended[max(from, to-frontierMax):to] {
			c.order(before.last, v.first, linearizableKeys)
		}
	}
}

// numbered is a write with its place in the order that the database reports.
type numbered struct {
	write int32
	n     int64
}

func (c *check) orderByNumber(all []int32, s source) error {
	var writes []numbered
	for _, m := range all {
		if !c.installs(m) {
			continue
		}
		n, ok, err := c.numberOf(m, s)
		if err != nil {
			return err
		}
		if ok {
			writes = append(writes, numbered{m, n})
		}
	}
	slices.SortStableFunc(writes, func(x, y numbered) int { return cmp.Compare(x.n, y.n) })
	for i := 1; i < len(writes); i++ {
		a, b := writes[i-1], writes[i]
		if a.n == b.n {
			return fmt.Errorf("op %d and op %d both write %s with the number %d: the option %s needs different ones",
				c.txnOf(a.write).End, c.txnOf(b.write).End, c.keys[c.mops[a.write].key], a.n, s)
		}
		c.order(a.write, b.write, s)
	}
	return nil
}

// numberOf returns the number by which a source orders a write. ok reports whether it has one.
func (c *check) numberOf(write int32, s source) (n int64, ok bool, err error) {
	op := int(c.txnOf(write).End)
	switch s {
	case txnOrder:
		n, ok = c.o.TxnOrder[op]
		return n, ok, nil
	case commitTimes:
		return c.number(c.mops[write].txn, commitField)
	}
	text, i := c.h.Ext(op, "version"), int32(0)
	if !jsontext.Elements(text, func(element []byte) {
		if i == c.mops[write].at {
			n, ok = jsontext.Integer(element)
		}
		i++
	}) {
		return c.number(c.mops[write].txn, versionField)
	}
	if !ok && c.txnOf(write).OK {
		err = fmt.Errorf("op %d: field %s %.80s: want a whole number for each write", op, versionField, text)
	}
	return n, ok, err
}

// number returns a field of a transaction's completion, which a successful one must have.
func (t *table) number(txn int32, name string) (n int64, ok bool, err error) {
	op := int(t.txns[txn].End)
	text := t.h.Ext(op, name)
	if n, ok = jsontext.Integer(text); !ok && t.txns[txn].OK {
		err = fmt.Errorf("op %d: field %s is %.80s: want a whole number", op, name, jsontext.Text(text))
	}
	return n, ok, err
}

// dropContradictions reports each key whose orders have a cycle, and removes its orders from
// the index known on.
func (c *check) dropContradictions(known int) {
	const label = cycles.WW
	var b graph.Builder
	b.Reset(len(c.mops))
	bad := map[int32]bool{}
	report := func(cycle []order) {
		if key := c.mops[cycle[0].a].key; !bad[key] {
			bad[key] = true
			c.cases.add("cyclic-versions", c.lastOp(cycle[0].a, cycle[0].b), func(p *proof) { p.cyclicVersions(cycle) })
		}
	}
	for i, o := range c.orders {
		if o.later == initial {
			report([]order{o})
		} else {
			b.Add(o.earlier, o.later, label, int32(i))
		}
	}
	var g graph.Graph
	var search graph.Search
	b.Build(&g)
	for _, s := range g.Cyclic(graph.Of(label)) {
		e := s.Edge(0, 0)
		path, _ := search.Path(&s.Graph, graph.Any(graph.Of(label)), e.To, e.From, s.Len())
		var cycle []order
		for _, e := range append(path, e) {
			cycle = append(cycle, c.orders[e.Why])
		}
		report(cycle)
	}
	kept := slices.DeleteFunc(c.orders[known:], func(o order) bool { return bad[c.mops[o.a].key] })
	c.orders = c.orders[:known+len(kept)]
}

// after returns the orders in which a write is the earlier one.
func (c *check) after(write int32) []order {
	find := func(w int32) int {
		i, _ := slices.BinarySearchFunc(c.orders, w, func(o order, w int32) int { return cmp.Compare(o.earlier, w) })
		return i
	}
	return c.orders[find(write):find(write+1)]
}

// totallyOrdered reports whether c.orders leave no choice: whether a topological sort of each
// register's values has one candidate at each step.
func (c *check) totallyOrdered() bool {
	waits := map[int32]int{}
	for _, o := range c.orders {
		waits[o.later]++
	}
	for key := range int32(len(c.keys)) {
		var ready []int32
		for _, m := range c.onKey(key) {
			if c.installs(m) && waits[m] == 0 {
				ready = append(ready, m)
			}
		}
		for len(ready) == 1 {
			orders := c.after(ready[0])
			ready = ready[:0]
			for _, o := range orders {
				if waits[o.later]--; waits[o.later] == 0 {
					ready = append(ready, o.later)
				}
			}
		}
		if len(ready) > 1 {
			return false
		}
	}
	return true
}
