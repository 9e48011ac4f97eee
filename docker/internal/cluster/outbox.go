package cluster

import (
	"sync"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// An Outbox is a queue of completions and records, from which the run's loop takes them.
// It has no limit, so adding to it never blocks.
type Outbox struct {
	now   func() histories.Time
	clock *runclock.Clock

	mu    sync.Mutex
	ops   []histories.Op
	head  int
	ready chan struct{} // holds a token if the queue may have an op
}

func newOutbox(clock *runclock.Clock, now func() histories.Time) *Outbox {
	return &Outbox{now: now, clock: clock, ready: make(chan struct{}, 1)}
}

// Put adds op to the queue, and sets its time to now. If op has no Lamport time, it gets
// one that is greater than after. after is the Lamport time of the latest event that op
// depends on.
func (o *Outbox) Put(op histories.Op, after uint64) {
	o.mu.Lock()
	op.Time = o.now()
	if op.Lamport == 0 {
		o.clock.Observe(after)
		op.Lamport = o.clock.Stamp()
	}
	o.ops = append(o.ops, op)
	o.mu.Unlock()
	select {
	case o.ready <- struct{}{}:
	default:
	}
}

// Take removes the first op and returns it. The result is false if the queue is empty.
func (o *Outbox) Take() (histories.Op, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.head == len(o.ops) {
		return histories.Op{}, false
	}
	op := o.ops[o.head]
	o.ops[o.head] = histories.Op{}
	if o.head++; o.head == len(o.ops) {
		o.ops, o.head = o.ops[:0], 0
	}
	return op, true
}
