package torture

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/system"
)

// Client is the method Do of a system.Client as a function, with the same contract: see there
// for its results and errors. Drive calls it concurrently for different processes; each process
// has one call at a time.
//
// A Client is a system.Client, so a target's Connect can return it. The method Do of a
// system.Client that is safe for concurrent use can be passed to Drive.
type Client func(ctx context.Context, op histories.Op) (result any, err error)

// Do implements system.Client by calling c.
func (c Client) Do(ctx context.Context, op histories.Op) (result any, err error) { return c(ctx, op) }

// Close implements system.Client, and does nothing.
func (Client) Close() error { return nil }

// ErrNoEffect is system.ErrNoEffect: the operation had no effect, and never will.
var ErrNoEffect = system.ErrNoEffect

// Drive performs the operations of p's generator in real time, by concurrent calls of do,
// and returns the history for a checker. It ends when the generator is exhausted. If ctx
// ends first, Drive returns the history so far, as histories.Unfinished, with ctx's error.
//
// A broken client ends the run in the same way, with an error that wraps system.ErrBroken. That
// is also the error for a result that is not JSON, or that answers another transaction.
//
// In a bubble of testing/synctest, time is virtual.
func Drive(ctx context.Context, p run.Plan, do Client) (histories.History, error) {
	ctx, cancel := context.WithCancel(ctx)
	w := &driven{ctx: ctx, do: do, began: time.Now(), done: make(chan completion, p.Clients+len(p.Nemeses))}
	defer w.calls.Wait()
	defer cancel()
	var b histories.Builder
	err := run.Loop(ctx, p, w, b.Add)
	if err != nil {
		return b.History().WithCompleteness(histories.Unfinished), err
	}
	return b.History(), nil
}

// driven takes the place of a cluster in a run by Drive. It passes each operation to the
// caller's client function. It implements run.World, and has no nodes that it could
// observe.
type driven struct {
	ctx   context.Context
	do    Client
	began time.Time
	done  chan completion // has room for the result of every process
	calls sync.WaitGroup
}

// A completion is the result of system.Complete.
type completion struct {
	op     histories.Op
	broken error
}

func (*driven) Nodes() []string            { return nil }
func (*driven) Roles() []histories.Player  { return nil }
func (w *driven) Now() histories.Time      { return histories.Time(time.Since(w.began)) }
func (*driven) Stamp(*histories.Op)        {}
func (*driven) Heal(context.Context) error { return nil }
func (*driven) Close() error               { return nil }

func (w *driven) Invoke(op histories.Op) {
	w.calls.Go(func() {
		result, err := w.do(w.ctx, op)
		done, broken := system.Complete(op, result, err)
		if broken != nil {
			broken = fmt.Errorf("op %d: %w", op.Index, broken)
		}
		w.done <- completion{done, broken}
	})
}

func (w *driven) Wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	select {
	case c := <-w.done:
		return c.op, true, c.broken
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
		return c.op, true, c.broken
	case <-timer.C:
		return op, false, nil
	case <-ctx.Done():
		return op, false, ctx.Err()
	}
}
