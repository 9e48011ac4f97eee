package hunt

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/torture-harness/torture/internal/results/conduct"
)

// one is held while a simulation runs in this process. There can be only one at a time,
// since it replaces the global crypto/rand.Reader for its nodes.
var one = make(chan struct{}, 1)

// spent is set once a simulated node's handler did not return. The handler runs until
// this process ends, which should do no further simulation.
var spent atomic.Bool

var errSpent = errors.New("an event handler of a simulated node did not return and is still running in this process, so no other simulation can start here. Restart the process")

// alone calls f while no other simulation of this package runs in this process.
func alone(ctx context.Context, f func()) error {
	select {
	case one <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-one }()
	if spent.Load() {
		return errSpent
	}
	f()
	return nil
}

// here is a worker in this process.
type here struct {
	conductor *conduct.Conductor
	before    *int // length of the previous history, to allocate the next
}

// Here returns a worker that simulates in this process, with the targets and limits of c.
// All such workers together simulate one seed at a time. After a seed whose node is
// stuck, Here returns an error.
func Here(c *conduct.Conductor) (Worker, error) {
	if spent.Load() {
		return nil, errSpent
	}
	return here{c, new(int)}, nil
}

func (h here) Simulate(ctx context.Context, r Request) (res Seed, err error) {
	err = alone(ctx, func() {
		res = simulateHere(ctx, h.conductor, r, *h.before)
		*h.before = res.Ops
		if h.conductor.Stuck {
			spent.Store(true)
		}
	})
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return res, err
}

func (here) Close() {}
