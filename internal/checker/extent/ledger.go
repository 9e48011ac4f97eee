package extent

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/meaning"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A ledger has the fate of each element that clients have put into collections. All writes must be
// added before the first read, and the reads in the order of their invocations.
type ledger struct {
	h        histories.History
	unit     Unit
	declared meaning.Set // the operations that have inserted the elements; zero for those that readCollections knows by itself
	byKey    map[string]*collection
	elements []*element

	returned, recognized bool // reads have returned some value, and some value of a write
	polled               bool // some poll has succeeded

	everywhere Damage            // the elements that no node has
	atNode     map[string]Damage // the elements that a node lacks, although another has them
	proven     bool              // stale reads do not explain all missing elements
	vanished   []*element        // those that were read, never acknowledged, and are gone
}

// A collection is a set, a list, a queue or a log.
type collection struct {
	elements map[string]*element // by their canonical JSON
	last     []view              // each node's last final read, or else the last read
	consumed bool                // reads take its elements, or return only some of them
	complete []int               // the invocations of the reads that had to return all remaining elements

	passed []timeline.Period[int] // of a log: the offsets between the first and the last message of each final poll
}

// A view is a read of a whole collection.
type view struct {
	histories.Span
	node     string
	elements [][]byte
	newest   int // the last invocation among the writes of its elements

	showsLosses bool // what the read lacks is lost; see ledger.settle
}

// An element is a value in a collection, with its first acknowledged write or else its first write.
type element struct {
	histories.Span
	in      *collection
	value   string
	first   int      // the completion of the first read that returned it, or 0
	seen    int      // the completion of the last read that returned it, or -1
	gone    int      // the completion of a last read that lacks it, or -1
	lacking []string // the nodes of such reads
	kept    bool     // a last read returned it, or a client consumed or removed it
	late    bool     // it appeared between two final reads of a node
	proven  bool     // a read that lacks it is final, or has a newer element, so it is not merely stale

	offset        int64 // of a message
	placed, final bool  // the offset is known; a final poll returned the message
}

func newLedger(h histories.History) *ledger {
	return &ledger{h: h, byKey: map[string]*collection{}, atNode: map[string]Damage{}}
}

// collection returns the collection with a key. The keys 7 and "7" are equal, as in the result of a poll.
func (l *ledger) collection(key []byte) *collection {
	if len(key) > 1 && key[0] == '"' {
		key = key[1 : len(key)-1]
	}
	c := l.byKey[string(key)]
	if c == nil {
		c = &collection{elements: map[string]*element{}}
		l.byKey[string(key)] = c
	}
	return c
}

// find returns the element with a value, however its JSON is spelled, or nil.
func (c *collection) find(value []byte) *element {
	if e := c.elements[string(value)]; e != nil || len(c.elements) == 0 {
		return e
	}
	return c.elements[jsontext.Text(value)]
}

// write adds a call that puts a value into a collection, and returns its element.
func (l *ledger) write(unit Unit, key, value []byte, call histories.Span) *element {
	c := l.collection(key)
	l.unit, c.consumed = unit, unit == Enqueued || unit == Messages
	text := jsontext.Text(value)
	e := c.elements[text]
	switch {
	case e == nil:
		e = &element{Span: call, in: c, value: text, seen: -1, gone: -1}
		c.elements[e.value], l.elements = e, append(l.elements, e)
	case e.Outcome != histories.OK && call.Outcome == histories.OK:
		e.Span = call
	}
	return e
}

// excuse notes that a client may have removed a value.
func (l *ledger) excuse(key, value []byte) {
	if e := l.collection(key).find(value); e != nil {
		e.kept = true
	}
}

// identify returns the element of c with a value that a read has returned, or nil.
func (l *ledger) identify(c *collection, value []byte) *element {
	e := c.find(value)
	l.returned, l.recognized = true, l.recognized || e != nil
	return e
}

// read adds a call that returned a whole collection.
func (l *ledger) read(key []byte, values [][]byte, call histories.Span) {
	c, v := l.collection(key), view{Span: call, node: l.h.Node(call.Begin), elements: values}
	repeats := slices.ContainsFunc(c.last, func(old view) bool { return old.node == v.node && l.h.Final(old.Begin) })
	for _, value := range values {
		if e := l.identify(c, value); e != nil {
			e.late = e.late || repeats && e.first == 0
			e.first, e.seen, v.newest = cmp.Or(e.first, call.End), call.End, max(v.newest, e.Begin)
		}
	}
	c.last = append(slices.DeleteFunc(c.last, func(old view) bool { return old.node == v.node || !l.h.Final(old.Begin) }), v)
	c.complete = append(c.complete, call.Begin)
}

// consume adds a call that returned some elements of a queue or a log. exhausted means that it left none.
func (l *ledger) consume(key []byte, values [][]byte, call histories.Span, exhausted bool) {
	c := l.collection(key)
	for _, value := range values {
		if e := l.identify(c, value); e != nil {
			e.first, e.kept, e.final = cmp.Or(e.first, call.End), true, e.final || l.h.Final(call.Begin)
		}
	}
	if exhausted {
		c.complete = append(c.complete, call.Begin)
	}
}

// settle compares the elements with the last reads, measures the losses, and returns l. all are the history's anomalies.
func (l *ledger) settle(line *timeline.Timeline, all []checker.Anomaly) *ledger {
	if l.returned && !l.recognized { // the reads have another form than the writes, such as rows of a table
		return l
	}
	if l.unit == Messages && !l.polled { // as in a shrunk run; no message is then missing from the polls
		return l
	}
	// A provisional read shows no loss, unless a checker that allows no lag has found one in it.
	showsLosses := func(v view) bool {
		return !catchup.Provisional(l.h, v.Begin) || slices.ContainsFunc(all, func(a checker.Anomaly) bool {
			_, missing := fact.Missing.In(a.Facts)
			return missing && slices.Max(a.Ops) == v.End
		})
	}
	var owed []*element
	compared := map[*collection]map[*element][]string{}
	for _, e := range l.elements {
		if compared[e.in] == nil {
			compared[e.in], e.in.passed = e.in.holders(), timeline.Union(e.in.passed)
			for i, v := range e.in.last {
				e.in.last[i].showsLosses = showsLosses(v)
			}
		}
		if e.kept && e.placed && !e.final && timeline.Periods[int](e.in.passed).Contains(int(e.offset)) { // it was polled, and is gone
			e.kept, e.seen = false, e.first
		}
		e.compare(l.h, compared[e.in][e])
		switch {
		case e.Outcome == histories.OK:
			owed, l.proven = append(owed, e), l.proven || e.missing() && (e.proven || e.in.consumed)
		case e.seen >= 0 && e.missing():
			l.vanished = append(l.vanished, e)
		}
	}
	slices.SortStableFunc(owed, func(a, b *element) int { return cmp.Compare(a.End, b.End) })
	crashes := crashesOf(line)
	// A deferred insert of the final phase shows whether the system still works. If it does, the damage cannot have the
	// shape Tail, which stands for a system that has stopped, even if the missing elements are the last ones.
	working := l.declared.Is(meaning.Deferred) && slices.ContainsFunc(l.elements, func(e *element) bool { return e.seen >= 0 && l.h.Final(e.Begin) })
	measure := func(missing func(*element) bool) Damage {
		fates := make([]fate, len(owed))
		for i, e := range owed {
			fates[i] = fate{op: e.End, missing: missing(e), unread: e.unread(), seen: e.seen >= 0, ignored: !working && e.missing() && e.ignored(crashes)}
		}
		d := lossOf(l.h, l.unit, fates)
		if d.Missing > 0 {
			d.Words = l.declared.Loss
		}
		return d
	}
	l.everywhere = measure((*element).missing)
	if l.everywhere.Shape == Tail {
		d := &l.everywhere
		if d.Progress, d.Backlog = l.progress(d.From); d.Backlog {
			d.Shape = ""
		}
	}
	for _, e := range owed {
		for _, node := range e.lacking {
			if _, measured := l.atNode[node]; e.kept && !measured {
				d := measure(func(e *element) bool { return e.kept && slices.Contains(e.lacking, node) })
				d.Shape, d.Node, d.Seen = OneNode, node, 0
				l.atNode[node] = d
			}
		}
	}
	return l
}

// progress returns the Progress and the Backlog of a tail that begins with the op from.
func (l *ledger) progress(from int) (op int, backlog bool) {
	var latest *element
	for _, e := range l.elements {
		if e.End < from && e.first > op {
			op, latest = e.first, e
		}
	}
	if latest == nil || l.h.Final(op) && !latest.late {
		return 0, false
	}
	return op, latest.late && slices.ContainsFunc(latest.in.last, func(v view) bool { return v.End == op })
}

// holders returns the nodes whose last reads have each element.
func (c *collection) holders() map[*element][]string {
	nodes := map[*element][]string{}
	for _, v := range c.last {
		for _, value := range v.elements {
			if e := c.find(value); e != nil {
				nodes[e] = append(nodes[e], v.node)
			}
		}
	}
	return nodes
}

// compare notes the last reads that lack e, although it was known before they began. holders are the nodes of
// those that have it.
func (e *element) compare(h histories.History, holders []string) {
	if e.kept {
		return
	}
	e.kept = len(holders) > 0
	for _, v := range e.in.last {
		known := e.Outcome == histories.OK && e.End < v.Begin || e.seen >= 0 && (e.kept || e.seen < v.Begin)
		if known && !slices.Contains(holders, v.node) && v.showsLosses {
			e.lacking, e.gone = append(e.lacking, v.node), v.End
			e.proven = e.proven || h.Final(v.Begin) || e.End < v.newest
		}
	}
}

// missing reports whether no node has e in the end, or no consumer got it.
func (e *element) missing() bool { return !e.kept && (e.in.consumed || e.gone >= 0) }

// unread reports whether no read shows the fate of e.
func (e *element) unread() bool { return !e.kept && !e.missing() && e.seen < 0 }

// ignored reports whether e never appeared, and a read lacked it before a crash could have destroyed it.
func (e *element) ignored(crashes []int) bool {
	return e.seen < 0 && next(e.in.complete, e.End) < next(crashes, e.End)
}

// damage returns the damage of which the anomaly a is a part.
func (l *ledger) damage(a checker.Anomaly) Damage {
	last, traits := slices.Max(a.Ops), kinds.TraitsOf(a.Kind)
	e := l.subject(a)
	if e != nil && e.kept && len(e.lacking) > 0 {
		node := l.h.Node(invocation(l.h, last))
		if !slices.Contains(e.lacking, node) {
			node = e.lacking[0]
		}
		return l.atNode[node]
	}
	if l.everywhere.Missing == 0 {
		return l.dirty(a, e)
	}
	if !l.proven && traits.Measure == kinds.ProvenElements {
		return Damage{}
	}
	if e != nil && !e.missing() || traits.FailedWrite || last < l.everywhere.Stretches[0].From {
		return Damage{}
	}
	return l.everywhere
}

// subject returns the element that the anomaly a names, or nil.
func (l *ledger) subject(a checker.Anomaly) *element {
	value, ok := fact.Missing.In(a.Facts)
	if !ok {
		value, ok = fact.Revived.In(a.Facts)
	}
	key := []byte(l.h.Key(invocation(l.h, slices.Max(a.Ops))))
	if jsontext.Null(key) {
		key = []byte(a.Key)
	}
	if !ok {
		return nil
	}
	return l.collection(key).find([]byte(value))
}

// dirty returns the damage of a run that lacks no acknowledged element. e is the subject of the anomaly a, or nil.
func (l *ledger) dirty(a checker.Anomaly, e *element) Damage {
	i := slices.IndexFunc(l.vanished, func(v *element) bool {
		return v == e || e == nil && slices.ContainsFunc(a.Ops, func(op int) bool { return v.Begin < op && op <= v.seen })
	})
	if i < 0 {
		return Damage{}
	}
	e = l.vanished[i]
	return Damage{Shape: Unacknowledged, Unit: l.unit, Words: l.declared.Loss, Missing: len(l.vanished), From: e.Begin, To: e.seen,
		Dirty: DirtyRead{Value: e.value, Write: lastOp(e.Span), Read: e.seen, Gone: e.gone}}
}

// crashesOf returns the ops of all crashes, ascending.
func crashesOf(line *timeline.Timeline) (ops []int) {
	for _, c := range line.Crashes {
		ops = append(ops, c.From)
	}
	return ops
}

// next returns the first of the ascending ops after op i, or histories.Never.
func next(ops []int, i int) int {
	if n, _ := slices.BinarySearch(ops, i+1); n < len(ops) {
		return ops[n]
	}
	return histories.Never
}
