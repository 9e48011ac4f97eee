package conduct

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim"
)

// handlerPatience is how long, in real time, a handler of a simulated node may run. It is
// a thousand times the time of a slow handler on a busy machine.
const handlerPatience = 10 * time.Second

// handlerLooks is how often Loop looks at a running handler before it gives up. Loop
// counts looks instead of time, because time goes on while the process is stopped.
const handlerLooks = 10

var errStuck = errors.New("the run has ended already, because an event handler of a node did not return")

// Loop is run.Loop, but returns even if a handler of a simulated node does not. In that
// case the last record of the history names the node, and stuck is a message for the
// user; otherwise stuck is "". Go cannot end the handler's goroutine, which runs until
// the process ends: see Stuck.
func (c *Conductor) Loop(ctx context.Context, p run.Plan, world run.World, record func(histories.Op) error) (stuck string, err error) {
	w, ok := world.(*sim.World)
	if !ok {
		return "", run.Loop(ctx, p, world, record)
	}
	patience := cmp.Or(c.Handler, handlerPatience)
	g := &guard{world: w, record: record}
	over := make(chan error, 1)
	go func() { over <- run.Loop(ctx, p, w, g.note) }()
	tick := time.NewTicker(patience / handlerLooks)
	defer tick.Stop()
	interrupt, interrupted := ctx.Done(), false
	var step uint64
	for looks := 0; ; looks++ {
		select {
		case err := <-over:
			return "", err
		case <-interrupt:
			interrupt, interrupted, looks = nil, true, 0
			tick.Reset(time.Second / handlerLooks)
			continue
		case <-tick.C:
		}
		if _, _, now := w.Handling(); !interrupted && (now != step || now == 0) {
			step, looks = now, 0
		}
		switch {
		case looks < handlerLooks:
		case interrupted: // too soon to blame a node
			c.Stuck = true
			g.end()
			return "", ctx.Err()
		default:
			if node, handler := g.blame(step); node != "" {
				c.Stuck = true
				return fmt.Sprintf("livelock: %s has not returned from %s for %v of real time", node, handler, patience), g.err
			}
		}
	}
}

// guard passes ops from the loop to record, until the run ends because a node is stuck.
type guard struct {
	world  *sim.World
	record func(histories.Op) error

	mu   sync.Mutex
	next int            // index of the next op
	last histories.Time // time of the last op
	over bool           // later ops of the loop no longer belong to the run
	err  error          // of the last record
}

func (g *guard) note(op histories.Op) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.over {
		return errStuck
	}
	g.next, g.last = op.Index+1, op.Time
	return g.record(op)
}

// end makes guard reject all further ops.
func (g *guard) end() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.over = true
}

// blame records the node and handler that have been running since step number since, and
// rejects all further ops. If that handler has returned in the meantime, it records
// nothing and returns "".
func (g *guard) blame(since uint64) (node, handler string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	node, handler, step := g.world.Handling()
	if step != since {
		return "", ""
	}
	g.over = true
	g.err = g.record(histories.Op{
		Index: g.next, Time: g.last, Process: histories.World, Type: histories.Info, F: histories.LivelockRecord, Node: node,
		Value: histories.Encode(histories.Livelock{Handler: handler}),
	})
	return node, handler
}

// endless returns the node and handler in whose livelock h ended, or "".
func endless(h histories.History) string {
	if h.Len() == 0 {
		return ""
	}
	op := h.At(h.Len() - 1)
	var v histories.Livelock
	if op.Process != histories.World || op.F != histories.LivelockRecord || json.Unmarshal(op.Value, &v) != nil || v.Times > 0 {
		return ""
	}
	return op.Node + "'s " + v.Handler
}
