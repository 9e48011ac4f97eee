package workload

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// queueAccess is the accessFunc of queues. The loss of an element shows only if the element was still
// in the queue, so an acknowledged enqueue writes its element instead of the queue.
func queueAccess(op histories.Op) access {
	queue, element := string(op.Key), string(op.Value)
	switch {
	case op.F == "dequeue":
		return access{reads: []string{queue, element}}
	case op.Type == histories.OK:
		return access{writes: []string{element}}
	}
	return access{writes: []string{queue}}
}

// queueCounts sum up a history of a queue.
type queueCounts struct {
	acknowledged int // successful enqueues
	delivered    int // dequeues that returned an element
	missing      int // acknowledged elements that never came out
}

func countQueue(h histories.History) (c queueCounts) {
	var acknowledged []string
	out := keySet{}
	for s := range h.Spans() {
		switch {
		case s.Outcome != histories.OK:
		case h.F(s.Begin) == "enqueue":
			acknowledged = append(acknowledged, string(h.Value(s.Begin)))
		case !jsontext.Null(h.Value(s.End)):
			out[string(h.Value(s.End))] = true
			c.delivered++
		}
	}
	c.acknowledged = len(acknowledged)
	c.missing = len(slices.DeleteFunc(acknowledged, func(element string) bool { return out[element] }))
	return c
}

// adaptToMissingElements withdraws all claims about losses if the checker has excused some.
func adaptToMissingElements(e *evidence) {
	blamed := slices.ContainsFunc(e.Result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "lost" })
	if e.queue().missing > 0 && !blamed {
		e.traits.allows, e.traits.stricter = allSymptoms, guarantee{model: "at-least-once"}
	}
}

func (e *evidence) lostElements() (bool, string) {
	if e.traits.forbidden()&lostWrites == 0 {
		return false, e.advise("dequeues of unknown outcome excuse the missing ones: ", e.traits.stricter)
	}
	return e.queue().acknowledged > 0, longer
}

// deliveries returns the rule of a defect that needs two deliveries. It is forbidden by these
// models, of which the first is the weakest.
func deliveries(models ...string) rule {
	return func(e *evidence) (bool, string) {
		if !slices.Contains(models, e.Model) {
			return false, e.advise("", guarantee{model: models[0]})
		}
		return e.queue().delivered > 1, longer
	}
}

// overtaking needs a delivery while two acknowledged elements waited.
func (e *evidence) overtaking() (bool, string) {
	delivered, advice := deliveries("fifo")(e)
	waiting := 0
	return delivered && e.anyOp(0, e.h.Len(), histories.OK, func(i int) bool {
		switch {
		case e.h.F(i) == "enqueue":
			waiting++
		case !jsontext.Null(e.h.Value(i)):
			waiting--
			return waiting > 0
		}
		return false
	}), advice
}

// logAccess is the accessFunc of sends and polls.
func logAccess(op histories.Op) (a access) {
	var steps [][]json.RawMessage
	if json.Unmarshal(op.Value, &steps) != nil {
		return a
	}
	for _, step := range steps {
		switch {
		case len(step) < 3:
		case string(step[0]) == `"send"`:
			a.writes = append(a.writes, string(step[1]))
		default:
			a.reads = append(a.reads, string(step[1]))
		}
	}
	return a
}

// polledSends returns the rule of a defect that needs a successful operation with at least n sends,
// and a later poll of one of their logs.
func polledSends(n int) rule {
	return func(e *evidence) (bool, string) {
		return e.polledAfter(func(end int, sends []string) bool { return e.h.Type(end) == histories.OK && len(sends) >= n }), longer
	}
}

func (e *evidence) abortedPolls() (bool, string) {
	aborted := func(end int, _ []string) bool {
		return e.h.Error(end) == "aborted" && bytes.Contains(e.h.Value(e.h.Pair(end)), []byte(`["abort"]`))
	}
	return e.polledAfter(aborted), longer + `; answer an abort with the error "aborted"`
}

// polledAfter reports whether a poll of a log succeeded after an operation that has sent to this log,
// and that fits. fits gets the index of its completion, and the logs of its sends.
func (e *evidence) polledAfter(fits func(end int, sends []string) bool) bool {
	sent := keySet{}
	for i := range e.ops(0, e.h.Len(), histories.OK, histories.Fail) {
		if e.h.Pair(i) < 0 {
			continue
		}
		a := e.accessAt(e.h.Pair(i))
		if e.h.Type(i) == histories.OK && sent.hasAny(a.reads) {
			return true
		}
		if fits(i, a.writes) {
			sent.add(a.writes)
		}
	}
	return false
}
