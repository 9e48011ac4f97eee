//go:build linux

package agent

import (
	"context"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/volatile"
)

// traps are the crash points that the disks wait for, by the ids of their faults.
type traps struct {
	mu  sync.Mutex
	all map[string]*trap
}

type trap struct {
	*volatile.Trap
	disarmed chan struct{}
}

// serveGate performs a request about the gate of the disks. An agent that is sabotaged never freezes them.
func (a *agent) serveGate(ctx context.Context, r volatile.GateRequest) volatile.GateState {
	gate := &a.disks.gate
	var s volatile.GateState
	switch {
	case r.Count != nil:
		gate.Count(*r.Count)
	case r.Census:
		s.Census = new(gate.Census())
	case r.Arm != nil && !a.sabotaged:
		a.traps.arm(gate, r.Fault, *r.Arm)
	case r.Await:
		s.Hit = a.traps.await(ctx, r.Fault)
	case r.Freeze && !a.sabotaged:
		gate.Freeze()
		s.Hit = a.traps.disarm(gate, r.Fault)
	case r.Release > 0:
		gate.Release(r.Release)
	case r.Thaw:
		a.traps.disarm(gate, r.Fault)
		gate.Thaw()
	}
	s.Time, s.Frozen = time.Now(), gate.Frozen()
	return s
}

func (t *traps) arm(gate *volatile.Gate, fault string, p volatile.Point) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.all == nil {
		t.all = map[string]*trap{}
	}
	if t.all[fault] == nil { // else the request is a repetition
		t.all[fault] = &trap{gate.Arm(p), make(chan struct{})}
	}
}

// await returns the call at which the trap of a fault springs, or nil if it is disarmed first.
func (t *traps) await(ctx context.Context, fault string) *volatile.Hit {
	t.mu.Lock()
	armed := t.all[fault]
	t.mu.Unlock()
	if armed == nil {
		return nil
	}
	select {
	case <-armed.Sprung():
	case <-armed.disarmed:
	case <-ctx.Done():
	}
	return armed.Hit()
}

// disarm removes the trap of a fault, and returns the call at which it has sprung, or nil.
func (t *traps) disarm(gate *volatile.Gate, fault string) *volatile.Hit {
	t.mu.Lock()
	defer t.mu.Unlock()
	armed := t.all[fault]
	if armed == nil {
		return nil
	}
	delete(t.all, fault)
	gate.Disarm(armed.Trap)
	close(armed.disarmed)
	return armed.Hit()
}
