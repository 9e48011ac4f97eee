package linear

import (
	"fmt"
	"slices"
	"strings"
)

// Queue returns the model of a first-in-first-out queue, initially empty: enqueue(v) and
// dequeue() → v, or null if the queue is empty.
func Queue() Model[string, ObjectCall] {
	return queueOf("queue", stepQueue, replayQueue, decideQueue).model(nil)
}

func declareQueue() NamedModel {
	return NamedModel{
		Name:    "queue",
		Doc:     "enqueue v, dequeue → v, first in first out; null if it is empty",
		Example: "--option init=[1,2]",
		checker: modelByName(Queue),
	}
}

// queueOf returns a container with the operations enqueue and dequeue.
func queueOf(name string, step func(string, ObjectCall) (string, bool), replay func() func(ObjectCall) bool, decide func(*contents) (decision, bool)) container {
	return container{name: name, noun: "queue", put: "enqueue", take: "dequeue", given: "enqueued", took: "dequeued", step: step, replay: replay, decide: decide}
}

// stepQueue is the Step of a queue. The oldest element comes first in the state.
func stepQueue(s string, c ObjectCall) (string, bool) {
	if c.f == "enqueue" {
		return s + c.arg + "\n", true
	}
	if s == "" {
		return s, c.unknown || c.result == "null"
	}
	element, rest, _ := strings.Cut(s, "\n")
	return rest, c.unknown || c.result == element
}

// decideQueue decides a queue of distinct elements in O(n log n) time. The calls are
// linearizable unless an element overtakes another, or cores cover a dequeue that found no
// element (Henzinger, Sezgin and Vafeiadis, CONCUR 2013).
//
// Each element leaves as early as it can: once its own calls have begun, and the dequeues of
// all elements that are surely ahead of it.
func decideQueue(c *contents) (decision, bool) {
	cores := c.cores()
	leave := make([]int, len(c.stays))
	var last *stay // of the elements that are surely ahead, that whose dequeue begins last
	next := 0
	for i := range c.stays {
		s := &c.stays[i]
		for ; next < len(cores) && c.stays[cores[next]].putEnd < s.putBegin; next++ {
			if ahead := &c.stays[cores[next]]; last == nil || ahead.takeBegin > last.takeBegin {
				last = ahead
			}
		}
		leave[i] = max(s.putBegin, s.takeBegin)
		if last != nil {
			if last.takeBegin > s.takeEnd {
				return c.overtaken(last, s), true
			}
			leave[i] = max(leave[i], last.takeBegin)
		}
	}
	return c.schedule(cores, leave, true), true
}

// overtaken returns the violation that the element b left the queue before a.
func (c *contents) overtaken(a, b *stay) decision {
	leaves, more := c.leaves(a, b.takeEnd)
	before := " before it"
	if b.put != noCall {
		before = fmt.Sprintf(" before op %d enqueued %s", c.op(b.put), b.element)
	}
	why := fmt.Sprintf("%s dequeued %s ahead of %s: %s%s, and %s", caller(c.part[b.take]), b.element, a.element, c.entered(a), before, leaves)
	return violation(why, slices.Concat([]int{b.take, a.put, b.put, a.take}, more, c.initialTakes())...)
}

// schedule returns the linearization in which each element leaves at the given time, unless
// cores cover a dequeue that found no element. An element enters as early as those dequeues
// allow; with fifo, also after all elements that leave before it.
func (c *contents) schedule(cores []int32, leave []int, fifo bool) decision {
	vacant, d := c.vacancies(cores)
	if d.found != nil {
		return d
	}
	t := make(timetable, 0, len(c.part))
	empties := sortedBy(len(vacant), func(k int) (int, bool) { return vacant[k], true })
	earliest := 0
	vacate := func(before int) {
		for ; len(empties) > 0 && vacant[empties[0]] < before; empties = empties[1:] {
			t.add(c.empties[empties[0]], vacant[empties[0]])
			earliest = max(earliest, vacant[empties[0]])
		}
	}
	for _, i := range sortedBy(len(leave), func(i int) (int, bool) { return leave[i], true }) {
		s := &c.stays[i]
		vacate(leave[i])
		enter := max(earliest, s.putBegin)
		if fifo {
			earliest = enter
		}
		t.add(s.put, enter)
		t.add(s.take, leave[i])
	}
	vacate(never)
	return t.decision()
}

// UnorderedQueue returns the model of a queue without order, initially empty: enqueue(v) and
// dequeue() → v for any element v, or null if the queue is empty.
func UnorderedQueue() Model[string, ObjectCall] {
	return queueOf("unordered-queue", stepUnordered, replayUnordered, decideUnordered).model(nil)
}

func declareUnorderedQueue() NamedModel {
	return NamedModel{
		Name:    "unordered-queue",
		Doc:     "enqueue v, dequeue → v, in any order; null if it is empty",
		Example: "--option init=[1,2]",
		checker: modelByName(UnorderedQueue),
	}
}

// owed is a line in the state of an unordered queue. It stands for a dequeue of unknown
// outcome, and sorts before all JSON text.
const owed = "!dequeue\n"

// stepUnordered is the Step of an unordered queue. The state is sorted.
//
// A dequeue of unknown outcome may remove any element, at any later time. So it is owed until
// another dequeue finds the queue empty, and then removes one of the elements that are left.
func stepUnordered(s string, c ObjectCall) (string, bool) {
	if c.f == "enqueue" {
		at, _ := findLine(s, c.arg, strings.Compare)
		return s[:at] + c.arg + "\n" + s[at:], true
	}
	if c.unknown {
		return owed + s, true
	}
	if at, found := findLine(s, c.result, strings.Compare); found {
		return s[:at] + s[at+len(c.result)+1:], true
	}
	if c.result != "null" {
		return s, false
	}
	spare := 2*strings.Count(s, owed) - strings.Count(s, "\n")
	return s[:max(spare, 0)*len(owed)], spare >= 0
}

// decideUnordered decides an unordered queue of distinct elements in O(n log n) time. The
// calls are linearizable unless cores cover a dequeue that found no element.
func decideUnordered(c *contents) (decision, bool) {
	leave := make([]int, 0, len(c.stays))
	for _, s := range c.stays {
		leave = append(leave, max(s.putBegin, s.takeBegin))
	}
	return c.schedule(c.cores(), leave, false), true
}
