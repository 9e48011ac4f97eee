package targets

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/checker/linear"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

// The models of the workload queue, from the weakest to the strongest.
const atLeastOnce, exactlyOnce, fifo = "at-least-once", "exactly-once", "fifo"

var queueRequests = []system.Request{
	{
		F: "enqueue", Doc: "adds the value to the queue that the key names, and waits until the system confirms it",
		Key: json.RawMessage(`"k0"`), Value: json.RawMessage(`7`),
	},
	{
		F: "dequeue", Doc: "takes one element, acknowledges it, and returns it even if that fails; null if the node says that the queue is empty",
		Key: json.RawMessage(`"k0"`), Results: examples(`7`, `null`),
	},
}

// queueWorkload returns the workload queue. All elements go through one queue. A second one stays
// empty, so that a dequeue from it changes nothing.
func queueWorkload() Workload {
	return Workload{
		Name: "queue", Doc: "enqueues and dequeues numbers, and empties the queue in the end; a second queue stays empty",
		Requests: queueRequests, Models: []string{atLeastOnce, exactlyOnce, fifo},
		Model: func(Params) string { return atLeastOnce },
		Ops:   func(p Params) gen.Generator { return &queueOps{key: busyQueue(p)} },
		Final: func(p Params, _ string) []FinalOp { return []FinalOp{{Op: gen.Op{F: "dequeue", Key: idleQueue(p)}}} },
		CatchUp: func(p Params) gen.Generator {
			enqueues := func(_ queued, nodes []string) []testRequest {
				return atEachNode(nodes, testsPerNode, 1, func(_, n int) gen.Op { return gen.Op{F: "enqueue", Key: busyQueue(p), Value: testValue(n)} })
			}
			return afterTests(p, enqueues, inRounds(queued.after, func(load queued, past rounds.Past) gen.Generator { return drainRound(p, load, past) }))
		},
		Variants: map[string][]system.Request{variant.LargeValues: largeValues(queueRequests[0], largeValue)},
		Checker:  queueChecker, Clients: queueChecker,
	}
}

func busyQueue(p Params) json.RawMessage { return histories.Encode(fmt.Sprint("k", p.FirstKey)) }
func idleQueue(p Params) json.RawMessage { return histories.Encode(fmt.Sprint("k", p.FirstKey+1)) }

// queueChecker returns the checker of p.Model. It gives no verdict on a client that mixes up the
// two queues.
func queueChecker(p Params) checker.Checker {
	once := p.Model == exactlyOnce || p.Model == fifo
	judge := classic.TotalQueue(classic.TotalQueueOptions{ExactlyOnce: &once, Destructive: once})
	if p.Model == fifo {
		judge = checker.All("queue", judge, linear.Linearizable(linear.Queue(), linear.Options{}))
	}
	idle := idleQueue(p)
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		for c := range h.Spans() {
			if c.Outcome == histories.OK && bytes.Equal(h.Key(c.Begin), idle) && !jsontext.Null(h.Value(c.End)) {
				return checker.Result{Checker: "queue", Verdict: checker.Unknown, Why: fmt.Sprintf(
					`op %d dequeued %.80s from the queue %s, which gets no elements. Make the client use a separate queue for each "key"`, c.End, h.Value(c.End), idle)}
			}
		}
		r := judge.Check(ctx, h)
		if p.Model == fifo { // total-queue skips the order, but the other part has judged it
			r.Unchecked = slices.DeleteFunc(r.Unchecked, func(what string) bool { return what == reason.QueueOrder })
		}
		return r
	})
}

// A loss shows only in elements that wait in the queue, and races of consumers need a queue that is
// nearly empty. So in each period of operations, the queue first fills up to a backlog, and is then
// emptied.
const queuePeriod, queueFilling, queueBacklog = 4000, 2500, 500

// queueOps is the endless generator of enqueues and dequeues.
type queueOps struct {
	key     json.RawMessage
	n       int // operations so far; also the next element
	backlog int // estimate of the elements in the queue
}

func (g *queueOps) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(uint64(g.n))
	enqueues := 0.25
	if g.n%queuePeriod < queueFilling && g.backlog < queueBacklog {
		enqueues = 0.7
	}
	op := gen.Op{F: "dequeue", Key: g.key}
	if ctx.At(0).Rand().Float64() < enqueues {
		op.F, op.Value = "enqueue", histories.Encode(g.n)
	}
	if filled := ctx.Fill(op); filled != nil {
		return filled, &queueOps{g.key, g.n + 1, g.backlog}, 0
	}
	return nil, g, 0
}

func (g *queueOps) Update(_ gen.Context, ev gen.Op) gen.Generator {
	switch {
	case ev.Type != histories.OK || !ev.Process.Client():
		return g
	case ev.F == "enqueue":
		return &queueOps{g.key, g.n, g.backlog + 1}
	case jsontext.Null(ev.Value):
		return &queueOps{g.key, g.n, 0}
	}
	return &queueOps{g.key, g.n, max(0, g.backlog-1)}
}

// deliveriesMax is the number of recovery times for which the drain waits while dequeues fail.
const deliveriesMax = 5

// drainRound returns the next round of the final drain, or nil if the drain is over. Every client
// takes part, since each may hold elements that its library has fetched ahead. Single dequeues keep
// the doubt small: one of unknown outcome removes at most one element.
func drainRound(p Params, load queued, past rounds.Past) gen.Generator {
	finals := past.Completions()
	d := drainIn(load, finals, busyQueue(p))
	// A broker may need time until it delivers the elements of a dead consumer again.
	// A failed dequeue may have taken the element once more. Its next delivery is awaited too, for a limited time.
	overdue := d.quiet >= p.Recovery && (d.unfailing >= p.Recovery || d.quiet >= deliveriesMax*p.Recovery || p.nearLimit(past))
	wasOverdue := overdue && slices.ContainsFunc(past.Latest, func(ev gen.Op) bool { return string(ev.Ext[catchup.Overdue]) == "true" })
	if stalled := d.quiet >= stallLimit(p) && !awaitsService(finals); d.empty && d.missing == 0 || wasOverdue && (d.empty || stalled) {
		return nil
	}
	noElement := func(done gen.Op) bool { return done.Type != histories.OK || jsontext.Null(done.Value) }
	dequeues := gen.Until(noElement, gen.Repeat(gen.Of(gen.Op{F: "dequeue", Key: busyQueue(p)})))
	return p.marked(past, overdue, gen.TimeLimit(time.Second, gen.EachThread(dequeues)))
}

// A drain is the progress of the final dequeues.
type drain struct {
	missing   int           // number of acknowledged elements that have not come out
	quiet     time.Duration // time for which the final dequeues have returned no new element
	empty     bool          // in that time some node has found the queue empty, and all others have too, or refuse
	unfailing time.Duration // time for which no final dequeue has failed
}

// queued is the summary of the load of a queue.
type queued struct {
	elements map[string]bool              // those that may be in the queue, and whether each was acknowledged
	sending  map[histories.Process]string // the element of each pending enqueue, whose completion may have any value
}

// elementOf returns the value of op as the history spells it. A client may return 7.0 for 7.
func elementOf(op gen.Op) string {
	value, _ := jsontext.Canon(op.Value)
	return string(value)
}

// after returns q after more events of the load.
func (q queued) after(events []gen.Op) queued {
	next := queued{map[string]bool{}, map[histories.Process]string{}}
	maps.Copy(next.elements, q.elements)
	maps.Copy(next.sending, q.sending)
	for _, ev := range events {
		switch {
		case ev.F == "enqueue" && ev.Type == histories.Invoke:
			element := elementOf(ev)
			next.sending[ev.Process], next.elements[element] = element, false
		case ev.F == "enqueue":
			next.completeEnqueue(ev)
		case ev.F == "dequeue" && ev.Type == histories.OK:
			delete(next.elements, elementOf(ev))
		}
	}
	return next
}

// completeEnqueue changes the maps of q by the completion of an enqueue.
func (q queued) completeEnqueue(done gen.Op) {
	element := q.sending[done.Process]
	delete(q.sending, done.Process)
	_, awaited := q.elements[element] // an element may come out before its enqueue completes
	switch {
	case done.Type == histories.OK && awaited:
		q.elements[element] = true
	case done.Type == histories.Fail:
		delete(q.elements, element)
	}
}

// drainIn returns the progress of the drain of the queue key, given the completions of the final operations.
func drainIn(load queued, finals []gen.Op, key json.RawMessage) (d drain) {
	left := maps.Clone(load.elements)
	foundEmpty, refuses := map[string]bool{}, map[string]bool{} // by node
	var now, failed, since, sinceLoad histories.Time            // of the latest dequeue, failure, new element, and new element of the load
	for _, op := range finals {
		if op.F != "dequeue" || !bytes.Equal(op.Key, key) {
			continue
		}
		isNull := jsontext.Null(op.Value)
		_, awaited := left[elementOf(op)]
		isNew := op.Type == histories.OK && awaited
		if isNew {
			delete(left, elementOf(op))
			clear(foundEmpty)
		}
		if isNew || len(refuses) == 0 {
			since = op.Time
		}
		if isNew && !isTestValue(elementOf(op)) || len(refuses) == 0 {
			sinceLoad = op.Time
		}
		if op.Type != histories.OK && !refused(op) {
			failed = op.Time
		}
		if op.Type == histories.OK && isNull {
			foundEmpty[op.Node] = true
		}
		refuses[op.Node], now = refused(op), op.Time
	}
	for element, acknowledged := range left { // the order makes no difference
		if acknowledged {
			d.missing++
		}
		if acknowledged && !isTestValue(element) { // it is no less overdue because a later element has come out
			since = sinceLoad
		}
	}
	d.quiet, d.unfailing, d.empty = (now - since).Duration(), (now - failed).Duration(), len(foundEmpty) > 0
	for node := range refuses {
		d.empty = d.empty && (foundEmpty[node] || refuses[node])
	}
	return d
}
