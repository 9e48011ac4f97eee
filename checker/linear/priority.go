package linear

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// PriorityQueue returns the model of a priority queue of whole numbers, initially empty:
// enqueue(n) and dequeue() → the least n, or null if the queue is empty.
//
// If the elements are distinct, a violation of UnorderedQueue proves one of this model without a search.
func PriorityQueue() Model[string, ObjectCall] { return priorityQueueFrom(nil) }

func declarePriorityQueue() NamedModel {
	return NamedModel{
		Name:    "priority-queue",
		Doc:     "enqueue n, dequeue → the least n; null if it is empty",
		Example: "--option init=[1,2]",
		checker: modelByName(PriorityQueue),
	}
}

// priorityQueueFrom returns the model of a priority queue with initial elements.
func priorityQueueFrom(init []string) Model[string, ObjectCall] {
	m := queueOf("priority-queue", stepPriority, nil, nil).model(init)
	// Each order that a priority queue allows is one of an unordered queue too.
	overdrawn, unordered := m.evident, queueOf("unordered-queue", stepUnordered, replayUnordered, decideUnordered).model(init)
	m.evident = func(part []span[ObjectCall]) *witness {
		if d, fits := unordered.fast(part); fits {
			return d.found
		}
		return overdrawn(part)
	}
	decode := m.Decode
	m.Decode = func(c histories.Call) (ObjectCall, error) {
		o, err := decode(c)
		if _, ok := jsontext.Integer([]byte(o.arg)); o.f == "enqueue" && !ok {
			err = fmt.Errorf("op %d (enqueue): value %s: want a whole number of 64 bits", c.Invoke.Index, o.arg)
		}
		return o, err
	}
	m.withInit = func(raw json.RawMessage) (Model[string, ObjectCall], error) {
		held, ok := sortedElements(raw)
		for _, e := range held {
			_, whole := jsontext.Integer([]byte(e))
			ok = ok && whole
		}
		if !ok {
			return m, fmt.Errorf("init %s: want whole numbers, such as [1,2]", raw)
		}
		return priorityQueueFrom(held), nil
	}
	return m
}

// stepPriority is the Step of a priority queue. The state is sorted by number.
func stepPriority(s string, c ObjectCall) (string, bool) {
	if c.f != "enqueue" {
		return stepQueue(s, c)
	}
	at, _ := findLine(s, c.arg, func(a, b string) int {
		x, _ := jsontext.Integer([]byte(a))
		y, _ := jsontext.Integer([]byte(b))
		return cmp.Compare(x, y)
	})
	return s[:at] + c.arg + "\n" + s[at:], true
}
