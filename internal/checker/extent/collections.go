package extent

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/meaning"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// readCollections returns the ledger of the sets, lists, queues and logs in h.
func readCollections(h histories.History) *ledger {
	declared := declaredOperations(h)
	l := newLedger(h)
	for c := range h.Spans() {
		key, argument := h.Key(c.Begin), h.Value(c.Begin)
		switch f := h.F(c.Begin); f {
		case "add":
			l.write(Elements, key, argument, c)
		case "enqueue":
			l.write(Enqueued, key, argument, c)
		case "txn", "send":
			l.writeSteps(c)
		default:
			if declared.Named(f).Inserts {
				l.declared = declared
				l.write(Elements, key, argument, c)
			}
		}
	}
	for c := range h.Spans() {
		f, key := h.F(c.Begin), h.Key(c.Begin)
		if (f == "remove" || f == "delete") && c.Outcome != histories.Fail {
			l.excuse(key, h.Value(c.Begin))
		}
		if c.Outcome != histories.OK {
			continue
		}
		switch result := h.Value(c.End); {
		case kinds.Reads(f) && l.unit == Elements:
			l.readList(key, result, c)
		case f == "dequeue" && jsontext.Null(result):
			l.consume(key, nil, c, true)
		case f == "dequeue":
			l.consume(key, [][]byte{result}, c, false)
		case f == "drain":
			l.consume(key, elementsOf(result), c, true)
		case f == "txn" || f == "poll":
			l.readSteps(c)
		}
	}
	return l
}

func elementsOf(list []byte) (all [][]byte) {
	jsontext.Elements(list, func(e []byte) { all = append(all, e) })
	return all
}

// readList adds a read of a whole set or list, unless its result is something else.
func (l *ledger) readList(key, result []byte, c histories.Span) {
	if jsontext.Null(result) || result[0] == '[' {
		l.read(key, elementsOf(result), c)
	}
}

// writeSteps adds the appends and the sends of a transaction.
func (l *ledger) writeSteps(c histories.Span) {
	steps := l.h.Value(c.Begin)
	if c.Outcome == histories.OK {
		steps = l.h.Value(c.End)
	}
	jsontext.Elements(steps, func(step []byte) {
		switch part, _ := jsontext.Parts(step); string(part[0]) {
		case `"append"`:
			l.write(Elements, part[1], part[2], c)
		case `"send"`:
			if placed, n := jsontext.Parts(part[2]); n == 2 && c.Outcome == histories.OK { // [offset, message]
				e := l.write(Messages, part[1], placed[1], c)
				e.offset, e.placed = jsontext.Integer(placed[0])
			} else {
				l.write(Messages, part[1], part[2], c)
			}
		}
	})
}

// readSteps adds the reads and the polls of a successful transaction.
func (l *ledger) readSteps(c histories.Span) {
	polled := func(key, pairs []byte) {
		l.polled = true
		var messages [][]byte
		passed := timeline.Period[int]{From: histories.Never}
		for _, pair := range elementsOf(pairs) {
			placed, _ := jsontext.Parts(pair)
			offset, _ := jsontext.Integer(placed[0])
			messages, passed.From, passed.To = append(messages, placed[1]), min(passed.From, int(offset)), max(passed.To, int(offset))
		}
		if log := l.collection(key); l.h.Final(c.Begin) && !passed.Empty() {
			log.passed = append(log.passed, passed)
		}
		l.consume(key, messages, c, len(messages) == 0)
	}
	jsontext.Elements(l.h.Value(c.End), func(step []byte) {
		switch part, n := jsontext.Parts(step); {
		case string(part[0]) == `"r"`:
			l.readList(part[1], part[2], c)
		case string(part[0]) != `"poll"`:
		case n == 3:
			polled(part[1], part[2])
		default: // ["poll", {key: pairs, …}]
			jsontext.Members(part[1], func(key, pairs []byte) bool {
				polled(key, pairs)
				return true
			})
		}
	})
}

// readDeliveries returns the ledger of the effects that must arrive downstream, in the workload idempotency.
func readDeliveries(h histories.History) *ledger {
	l := newLedger(h)
	log, err := idempotent.LogOf(h)
	if err != nil {
		return l
	}
	for _, account := range log.Accounts {
		key := []byte(account.Name)
		for _, r := range account.Requests {
			for _, attempt := range r.Attempts {
				if attempt.Outcome == histories.OK {
					l.write(Effects, key, []byte(attempt.ID), causeOf(r))
				}
			}
		}
		for _, read := range account.Deliveries {
			ids := make([][]byte, len(read.IDs))
			for i, id := range read.IDs {
				ids[i] = []byte(id)
			}
			l.read(key, ids, read.Span)
		}
	}
	return l
}

// causeOf returns the first attempt of a successful request that may have taken effect. It counts as
// acknowledged, since the faults near it matter more than those near a late repeat.
func causeOf(r *idempotent.Request) histories.Span {
	c := r.Attempts[slices.IndexFunc(r.Attempts, func(a idempotent.Attempt) bool { return a.Outcome != histories.Fail })].Span
	return histories.Span{Begin: c.Begin, End: lastOp(c), Outcome: histories.OK}
}

// declaredOperations returns the operations of a checker that has inserts and expects all calls in h, or the zero Set.
// Beside other operations, the name of its insert may mean something else.
func declaredOperations(h histories.History) meaning.Set {
	var fitting []meaning.Set
	for _, name := range kinds.Checkers() {
		if set := kinds.CheckerNamed(name).Operations; slices.ContainsFunc(set.Ops, func(o meaning.Operation) bool { return o.Inserts }) {
			fitting = append(fitting, set)
		}
	}
	for c := range h.Spans() {
		if fitting = slices.DeleteFunc(fitting, func(set meaning.Set) bool { return !set.Has(h.F(c.Begin)) }); len(fitting) == 0 {
			return meaning.Set{}
		}
	}
	return fitting[0]
}
