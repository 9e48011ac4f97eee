package docker

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/internal/diskfault"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
)

// A fault of the kind disk makes the volatile disks of a foreign node slow, or makes their calls fail.
//
// A process may give up on such a disk, and then stays down until the cure. Many others stay up, but
// refuse writes until an operator restarts them, and no probe tells these from healthy ones. So the
// cure restarts each process that has seen a call fail.

const (
	// stallEcho is the time after the cure of a stall in which a process may still end because of it.
	// A process cannot complete its exit while one of its syncs is held.
	stallEcho = 2 * time.Second
	// firstCallWait is how long an injection waits for the first call that it affects.
	firstCallWait = 500 * time.Millisecond
)

// diskModel is Evidence.Model for all shapes.
const diskModel = "a failed write has no effect; a failed sync leaves its pages clean and unwritten, as on ext4"

// diskTrouble is the state of the faults of the kind disk at one node. Only settle changes it.
type diskTrouble struct {
	mu         sync.Mutex       // also held while the agent is asked, so that its counter matches fault
	fault      nemesis.Fault    // the one that the agent enacts; zero: none
	acked      volatile.Trouble // what the agent was last told
	before     int64            // the agent's counter of affected calls when fault began
	affected   map[string]int64 // calls under each fault that is over, by id
	spoiled    int              // the life that a fault has left with failed calls; 0: none since the last eviction
	failedLife int              // the value of spoiled before that eviction; lines of its log may still arrive
	stalled    int              // the last life that a fault has stalled
	stallEnd   time.Time        // of that fault
}

// diskFault returns the fault of the kind disk that acts at a node, or the zero Fault. Of several, it
// is the earliest.
func (ls leases) diskFault(node string) nemesis.Fault {
	if all := ledger.On(ls, node, nemesis.Disk); len(all) > 0 {
		return all[0]
	}
	return nemesis.Fault{}
}

// troubleOf returns the setting of the agent for a fault.
func troubleOf(f nemesis.Fault) volatile.Trouble {
	p := f.Params
	return volatile.Trouble{
		Delay: time.Duration(p.Delay), Stall: p.Shape == diskfault.Stall, FailWrites: p.Shape == diskfault.FailWrite,
		FailSyncs: p.Shape == diskfault.FailSync, Full: p.Shape == diskfault.Full, Once: p.Once, Files: p.File,
	}
}

// diskStep returns the next action that the faults ls require of the node's disks, or nil. The caller
// holds containerLock.
func (m *member) diskStep(ls leases) func(context.Context) error {
	t, f, want, s := &m.trouble, ls.diskFault(m.name), ls.intent(m.name), m.now()
	setting := troubleOf(f)
	// A process that waits for a held sync can neither be frozen nor shut down.
	if !diskfault.Fails(f.Params.Shape) && (want.paused || want.down && want.gently) {
		setting = volatile.Trouble{}
	}
	switch {
	case t.fault.ID != "" && t.fault.ID != f.ID:
		return m.repairDisk
	case t.spoiled > 0 && s != down:
		return func(ctx context.Context) error { return m.kill(ctx, diskfault.Repair) }
	case t.spoiled > 0:
		return m.evict
	case t.fault.ID != f.ID || t.acked != setting:
		return func(ctx context.Context) error { return m.setTrouble(ctx, f, setting) }
	}
	return nil
}

// repairDisk ends the current fault. A process that has seen a call fail is killed first, since it could
// hide a loss by rewriting its files on the repaired disk.
func (m *member) repairDisk(ctx context.Context) error {
	if diskfault.Fails(m.trouble.fault.Params.Shape) && m.now() != down {
		_, calls, err := m.awaitAffected(ctx, false)
		if err == nil && calls > 0 {
			err = m.kill(ctx, diskfault.Repair)
		}
		if err != nil {
			return err
		}
	}
	return m.setTrouble(ctx, nemesis.Fault{}, volatile.Trouble{})
}

func (m *member) askTrouble(ctx context.Context, r volatile.TroubleRequest) (*volatile.TroubleState, error) {
	answer, err := m.link.control(ctx, control.Request{Trouble: &r})
	if err != nil {
		return nil, m.errorf("disk: %w", err)
	}
	return &answer.Trouble, nil
}

// setTrouble gives the agent the setting for f. If f is the zero Fault, it ends the current one.
func (m *member) setTrouble(ctx context.Context, f nemesis.Fault, setting volatile.Trouble) error {
	if m.w.cfg.Foreign == nil || m.w.cfg.Foreign.Writeback == "" {
		return m.errorf("disk: the cluster was started without volatile disks")
	}
	t := &m.trouble
	t.mu.Lock()
	defer t.mu.Unlock()
	if setting.Stall || setting.Delay > 0 {
		m.holds.Store(true)
	}
	state, err := m.askTrouble(ctx, volatile.TroubleRequest{Set: &setting})
	if err != nil {
		return err
	}
	if f.ID == "" {
		m.endTrouble(state.Affected - t.before)
		t.before = state.Affected
	}
	t.fault, t.acked = f, setting
	return nil
}

// endTrouble notes that the current fault is over, and has affected that many calls. The caller holds
// m.trouble.mu.
func (m *member) endTrouble(calls int64) {
	t := &m.trouble
	if t.affected == nil {
		t.affected = map[string]int64{}
	}
	switch t.affected[t.fault.ID] = calls; {
	case calls == 0:
	case diskfault.Fails(t.fault.Params.Shape):
		t.spoiled = m.currentLife()
	case t.fault.Params.Shape == diskfault.Stall:
		t.stalled, t.stallEnd = m.currentLife(), time.Now()
	}
}

// evict drops the pages of failed syncs from the cache, so that the next process reads what the disk holds.
func (m *member) evict(ctx context.Context) error {
	t := &m.trouble
	t.mu.Lock()
	defer t.mu.Unlock()
	_, err := m.askTrouble(ctx, volatile.TroubleRequest{Evict: true})
	if err == nil {
		t.failedLife, t.spoiled = t.spoiled, 0
	}
	return err
}

// diskExcuses reports whether the process with the number life has had a call fail, or is stalled. It may
// then end, and write fatal lines to its log. A disk that is only slow excuses nothing.
func (m *member) diskExcuses(ctx context.Context, life int) bool {
	t := &m.trouble
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case life == t.spoiled || life == t.failedLife || life == t.stalled && time.Since(t.stallEnd) < stallEcho:
		return true
	case t.fault.ID == "" || t.fault.Params.Shape == diskfault.Slow:
		return false
	}
	state, err := m.askTrouble(ctx, volatile.TroubleRequest{})
	return err == nil && state.Affected > t.before
}

// checkTrouble tests whether the node's disks are under f, and counts the calls that f has affected. If
// inForce is false, the disks must work and the node must answer. A node without a disk has no check.
func (m *member) checkTrouble(ctx context.Context, f nemesis.Fault, inForce bool) []nemesis.Check {
	if guest, ok := m.guest.(*foreign); !ok || len(guest.node.Data) == 0 {
		return nil
	}
	want := "a faulty disk (" + f.Params.Shape + ")"
	state, calls, err := m.awaitAffected(ctx, inForce)
	if err != nil {
		return []nemesis.Check{{Node: m.name, Want: "the agent answers", Got: err.Error()}}
	}
	got, seen := "the disk works", state.Now != volatile.Trouble{}
	if seen {
		got = fmt.Sprintf("the disk is faulty, and has affected %d calls so far", calls)
	}
	if inForce {
		return []nemesis.Check{verdict(m.name, "", want, got, state.Now == troubleOf(f), true)}
	}
	checks := []nemesis.Check{verdict(m.name, "", want, got, seen, false)}
	if seen {
		return checks
	}
	return append(checks, m.checkDown(ctx, f, false)...)
}

// awaitAffected returns the state of the disks, and the calls that their current fault has affected. If
// wait is true, it gives the node a moment to make such a call.
func (m *member) awaitAffected(ctx context.Context, wait bool) (state *volatile.TroubleState, calls int64, err error) {
	for giveUp := time.Now().Add(firstCallWait); ; time.Sleep(askEvery / 2) {
		m.trouble.mu.Lock()
		if state, err = m.askTrouble(ctx, volatile.TroubleRequest{}); err == nil {
			calls = state.Affected - m.trouble.before
		}
		m.trouble.mu.Unlock()
		if err != nil || !wait || calls > 0 || state.Now == (volatile.Trouble{}) || time.Now().After(giveUp) {
			return state, calls, err
		}
	}
}

// affectedBy returns the number of the system's calls that f has failed or held, after its cure.
func (w *World) affectedBy(f nemesis.Fault) (calls int64) {
	for _, name := range f.Targets {
		t := &w.byName[name].trouble
		t.mu.Lock()
		calls += t.affected[f.ID]
		t.mu.Unlock()
	}
	return calls
}
