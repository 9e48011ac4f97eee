package external

import (
	"context"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Calls is a run.World that passes each operation to a function, in real time. It has no nodes
// that it could observe or disturb.
type Calls struct {
	ctx     context.Context
	cancel  context.CancelFunc
	do      Perform
	began   time.Time
	done    chan completion
	records chan histories.Op // of the world; it has no buffer
	calls   sync.WaitGroup
}

// Perform returns the completion of op. An error ends the run after the completion is recorded.
type Perform func(ctx context.Context, op histories.Op) (histories.Op, error)

type completion struct {
	op  histories.Op
	err error
}

// NewCalls returns a world whose time begins now. At most the given number of operations may be
// in progress at once. They get a context that ends with ctx, or in Close.
func NewCalls(ctx context.Context, concurrent int, do Perform) *Calls {
	w := &Calls{do: do, began: time.Now(), done: make(chan completion, concurrent), records: make(chan histories.Op)}
	w.ctx, w.cancel = context.WithCancel(ctx)
	return w
}

func (*Calls) Nodes() []string            { return nil }
func (*Calls) Roles() []histories.Player  { return nil }
func (w *Calls) Now() histories.Time      { return histories.Time(time.Since(w.began)) }
func (*Calls) Stamp(*histories.Op)        {}
func (*Calls) Heal(context.Context) error { return nil }

// Close cancels the operations in progress, and waits for their end.
func (w *Calls) Close() error {
	w.cancel()
	w.calls.Wait()
	return nil
}

func (w *Calls) Invoke(op histories.Op) {
	w.calls.Go(func() {
		done, err := w.do(w.ctx, op)
		w.done <- completion{done, err}
	})
}

// record returns when Wait has returned op, or when the world is closed.
func (w *Calls) record(op histories.Op) {
	select {
	case w.records <- op:
	case <-w.ctx.Done():
	}
}

func (w *Calls) Wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	select {
	case c := <-w.done:
		return c.op, true, c.err
	case op = <-w.records:
		return op, true, nil
	default:
	}
	left := (until - w.Now()).Duration()
	if left <= 0 {
		return op, false, nil
	}
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case c := <-w.done:
		return c.op, true, c.err
	case op = <-w.records:
		return op, true, nil
	case <-timer.C:
		return op, false, nil
	case <-ctx.Done():
		return op, false, ctx.Err()
	}
}
