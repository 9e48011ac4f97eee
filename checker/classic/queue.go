package classic

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Queue returns a checker of queues without order, with the operations enqueue(v),
// dequeue() → v and drain() → [v, …]. It reports
//
//	dequeue-from-nowhere  an element came out more often than enqueues of it had begun
//
// Enqueues that failed do not count. A dequeue that returns null found the queue empty.
// Each element is reported once.
func Queue() checker.Checker { return queueFrom(initial.Option{}) }

func queueFrom(o initial.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := begin(ctx, declareQueue(), h).from(o)
		enqueues, dequeues := 0, 0
		err := c.objects(func(calls []histories.Span) error {
			q, err := c.readQueue(calls)
			if err != nil {
				return err
			}
			for id, e := range q.elements {
				enqueues, dequeues = enqueues+len(e.in), dequeues+len(e.out)
				c.replay(q.Texts[id], e)
			}
			return nil
		}, queueOperations...)
		if err != nil {
			return c.Unknown(err)
		}
		c.Stats["enqueues"], c.Stats["dequeues"] = enqueues, dequeues
		c.Skipped("lost elements (--checker total-queue) and the order of elements (--checker linearizable --option model=queue)")
		if takes.Answered(h) {
			stalledQueue(h).Report(c)
		}
		spread.SplitQueue(h, "enqueue", "dequeue").Report(c)
		if dequeues == 0 {
			c.Vacuous("no element was dequeued")
		}
		return c.Result()
	})
}

func declareQueue() checker.Declaration {
	return checker.Declaration{
		Name:    "queue",
		Doc:     "every element dequeued was enqueued before, in any order: enqueue v, dequeue → v, drain → [v, …]",
		Kinds:   kinds.Names("queue"),
		Looks:   "whether each dequeued element had been enqueued",
		New:     checker.Bind(queueFrom),
		Options: map[string]string{"init": initialElements},
		Example: "--option init=[1,2]",
	}
}

// replay reports the first dequeue of an element that no enqueue explains. The nth
// dequeue needs n enqueues that began before it ended.
func (c *check) replay(name string, e element) {
	for n, out := range e.out {
		if n < len(e.in) && e.in[n].Begin < out {
			continue
		}
		ops := sorted(opsOf(e.in[:n]), e.out[:n+1])
		switch {
		case e.failed != none:
			c.Reportf("dequeue-from-nowhere", append(ops, e.failed), c.Only(name), "op %d dequeued %s, which was not in the queue: an enqueue of it failed (op %d)", out, name, e.failed)
		case n == 0:
			c.Reportf("dequeue-from-nowhere", ops, c.Only(name), "op %d dequeued %s, which nobody had enqueued", out, name)
		default:
			c.Reportf("dequeue-from-nowhere", ops, c.Only(name), "op %d dequeued %s, but op %d had taken the last one", out, name, e.out[n-1])
		}
		return
	}
}

var queueOperations = []string{"enqueue", "dequeue", "drain"}

// queue has the operations on one queue.
type queue struct {
	number.Values
	elements []element // by their numbers

	drains       int            // number of drains, of any outcome
	drain        histories.Span // the successful drain that began last; its Outcome is 0 if there is none
	unknownDrain int            // a drain of unknown outcome, or none
	unknown      []int          // dequeues of unknown outcome
	undrained    string         // why the queue has no finished drain, or ""
	last         int            // names the call that began last
}

// element has the operations on one value in a queue.
type element struct {
	in       []histories.Span // enqueues that did not fail, in the order of their invocations
	out      []int            // completions that returned it, ascending; a drain may be there more than once
	failed   int              // completion of an enqueue that failed, or none
	attempts int              // number of enqueues, of any outcome
}

func (q *queue) element(value []byte) *element {
	id := q.Of(value)
	if int(id) == len(q.elements) {
		q.elements = append(q.elements, element{failed: none})
	}
	return &q.elements[id]
}

// readQueue sorts the calls on a queue by their elements.
func (c *check) readQueue(calls []histories.Span) (*queue, error) {
	q := &queue{unknownDrain: none, elements: make([]element, 0, len(calls)/2), last: witness.Op(calls[len(calls)-1])}
	for _, value := range c.init.Elements(c.key) {
		e := q.element(value)
		e.in = append(e.in, histories.Span{Begin: initial.Op, End: initial.Op, Outcome: histories.OK})
	}
	for _, s := range calls {
		if err := c.interrupted(); err != nil {
			return nil, err
		}
		take := func(value []byte) {
			e := q.element(value)
			e.out = append(e.out, s.End)
		}
		switch c.h.F(s.Begin) {
		case "enqueue":
			value, err := c.argument(s)
			if err != nil {
				return nil, err
			}
			e := q.element(value)
			if e.attempts++; s.Outcome == histories.Fail {
				e.failed = s.End
			} else {
				e.in = append(e.in, s)
			}
		case "dequeue":
			if s.Outcome == histories.Info {
				q.unknown = append(q.unknown, witness.Op(s))
			} else if s.Outcome == histories.OK && c.h.Value(s.End) != nil {
				take(c.h.Value(s.End))
			}
		case "drain":
			if q.drains++; s.Outcome == histories.Info {
				q.unknownDrain = witness.Op(s)
			}
			if s.Outcome != histories.OK {
				continue
			}
			// Jepsen's older clients record a drain's dequeues as ops, and return :exhausted.
			if q.drain = s; string(c.h.Value(s.End)) != `"exhausted"` {
				if err := c.elements(s.End, take); err != nil {
					return nil, err
				}
			}
		}
	}
	for _, e := range q.elements {
		slices.Sort(e.out)
	}
	return q, nil
}

// opsOf returns the ops that name calls.
func opsOf(calls []histories.Span) (ops []int) {
	for _, s := range calls {
		ops = append(ops, witness.Op(s))
	}
	return ops
}

// sorted returns the ops of all lists, ascending and each once.
func sorted(lists ...[]int) []int {
	ops := slices.Concat(lists...)
	slices.Sort(ops)
	return slices.Compact(ops)
}
