package txn

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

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

// version returns the write whose value m wrote or read, or initial.
func (t *table) version(m int32) int32 {
	if t.mops[m].is(isWrite) {
		return m
	}
	return t.mops[m].link
}

// order notes that the value of micro-operation a precedes that of b, if they differ.
func (o *orderer) order(a, b int32, s source) {
	if earlier, later := o.version(a), o.version(b); earlier != later && earlier != initial {
		o.orders = append(o.orders, order{earlier, later, a, b, s})
	}
}

func (o *orderer) orderUpdates(all []int32, s source) {
	o.eachTxn(all, func(run []int32) {
		for _, m := range run[:max(o.firstWrite(run), 0)] {
			if o.mops[m].is(isVersioned) {
				o.order(m, o.lastWrite(o.mops[m].txn, o.mops[m].key), s)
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

func (o *orderer) orderByProcess(visits []visit) {
	slices.SortStableFunc(visits, func(x, y visit) int { return cmp.Compare(o.txnOf(x.first).Process, o.txnOf(y.first).Process) })
	last := int32(none)
	for _, v := range visits {
		t := o.txnOf(v.first)
		if last != none && o.txnOf(last).Process == t.Process {
			o.order(last, v.first, sequentialKeys)
		}
		if t.OK {
			last = v.last
		}
	}
}

// orderByTime orders each visit after the completed ones that no other completed one follows.
func (o *orderer) orderByTime(visits []visit) {
	visits = slices.DeleteFunc(visits, func(v visit) bool { return !o.txnOf(v.first).Timed })
	ended := slices.DeleteFunc(slices.Clone(visits), func(v visit) bool { return !o.txnOf(v.first).OK })
	slices.SortFunc(ended, func(x, y visit) int { return cmp.Compare(o.txnOf(x.first).End, o.txnOf(y.first).End) })
	from, to := 0, 0 // the frontier in ended
	for _, v := range visits {
		for ; to < len(ended) && o.txnOf(ended[to].first).End < o.txnOf(v.first).Begin; to++ {
			for o.txnOf(ended[from].first).End < o.txnOf(ended[to].first).Begin {
				from++
			}
		}
		o.crowded = o.crowded || to-from > frontierMax
		for _, before := range ended[max(from, to-frontierMax):to] {
			o.order(before.last, v.first, linearizableKeys)
		}
	}
}

// numbered is a write with its place in the order that the database reports.
type numbered struct {
	write int32
	n     int64
}

func (o *orderer) orderByNumber(all []int32, s source) error {
	var writes []numbered
	for _, m := range all {
		if !o.installs(m) {
			continue
		}
		n, ok, err := o.numberOf(m, s)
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
				o.txnOf(a.write).End, o.txnOf(b.write).End, o.keys[o.mops[a.write].key], a.n, s)
		}
		o.order(a.write, b.write, s)
	}
	return nil
}

// numberOf returns the number by which a source orders a write. ok reports whether it has one.
func (o *orderer) numberOf(write int32, s source) (n int64, ok bool, err error) {
	op := int(o.txnOf(write).End)
	switch s {
	case txnOrder:
		n, ok = o.txnOrder[op]
		return n, ok, nil
	case commitTimes:
		return o.number(o.mops[write].txn, commitField)
	}
	text, i := o.h.Ext(op, "version"), int32(0)
	if !jsontext.Elements(text, func(element []byte) {
		if i == o.mops[write].at {
			n, ok = jsontext.Integer(element)
		}
		i++
	}) {
		return o.number(o.mops[write].txn, versionField)
	}
	if !ok && o.txnOf(write).OK {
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
