package torture

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run/external"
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
	w := external.NewCalls(ctx, p.Clients+len(p.Nemeses), do.perform)
	defer w.Close()
	var b histories.Builder
	err := run.Loop(ctx, p, w, b.Add)
	if err != nil {
		return b.History().WithCompleteness(histories.Unfinished), err
	}
	return b.History(), nil
}

// perform implements external.Perform.
func (c Client) perform(ctx context.Context, op histories.Op) (histories.Op, error) {
	result, err := c(ctx, op)
	done, broken := system.Complete(op, result, err)
	if broken != nil {
		broken = fmt.Errorf("op %d: %w", op.Index, broken)
	}
	return done, broken
}
