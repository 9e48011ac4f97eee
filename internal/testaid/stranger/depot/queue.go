package main

import (
	"encoding/json"
	"slices"
	"time"
)

// forgetsAcks is the defect of a queue that delivers every tenth element twice.
const forgetsAcks = "forgets-acks"

// redeliveryTime is the time after which a queue delivers an unacknowledged element again.
const redeliveryTime = 300 * time.Millisecond

func init() {
	services["queue"] = service{start: startQueues, defects: []string{forgetsAcks}}
}

// A queue delivers each element at least once. The next request of a process acknowledges the
// element that the process got last.
type queue struct {
	waiting   []json.RawMessage
	delivered []delivery // not acknowledged yet
	enqueues  int
}

type delivery struct {
	element json.RawMessage
	process int
	at      time.Time
}

func startQueues() machine {
	queues := map[string]*queue{}
	return func(r request) answer {
		if queues[string(r.Key)] == nil {
			queues[string(r.Key)] = &queue{}
		}
		q := queues[string(r.Key)]
		q.delivered = slices.DeleteFunc(q.delivered, func(d delivery) bool { return d.process == r.Process })
		if r.F == "enqueue" {
			q.enqueue(r.Value)
			return ok(nil)
		}
		return ok(q.dequeue(r))
	}
}

func (q *queue) enqueue(element json.RawMessage) {
	q.waiting = append(q.waiting, element)
	if q.enqueues++; q.enqueues%10 == 0 && *defect == forgetsAcks {
		q.waiting = append(q.waiting, element)
	}
}

// dequeue returns the next element, or nil.
func (q *queue) dequeue(r request) (element json.RawMessage) {
	switch {
	case len(q.delivered) > 0 && r.Now.Sub(q.delivered[0].at) > redeliveryTime:
		element, q.delivered = q.delivered[0].element, q.delivered[1:]
	case len(q.waiting) > 0:
		element, q.waiting = q.waiting[0], q.waiting[1:]
	default:
		return nil
	}
	q.delivered = append(q.delivered, delivery{element, r.Process, r.Now})
	return element
}
