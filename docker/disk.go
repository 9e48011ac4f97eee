package docker

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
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

// diskFaults is the family of slow and failing disks.
type diskFaults struct {
	inWorld
	troubles perNode[diskTrouble]
}

func (df *diskFaults) capability(k nemesis.Kind, a abilities) Capability {
	if a.volatile != nil {
		return Capability{Kind: k, Reason: a.volatile.Error()}
	}
	return Capability{Kind: k, OK: true, Reason: needsData}
}

func (df *diskFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, _ *nemesis.Evidence) error {
	return df.w.settleVictims(ctx, f, inject)
}

func (df *diskFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	return df.w.atTargets(f, func(m *cluster.Member, _ leases) []nemesis.Check {
		return df.checkTrouble(ctx, m, f, inForce)
	})
}

func (df *diskFaults) countToll(_ context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if inject {
		e.Model = diskModel
	} else {
		df.addEffects(f, e)
	}
	return nil
}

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

	spoiledBy string              // id of the last fault that has failed a call
	evicted   []control.LostFiles // what the eviction after that fault has dropped, by data directory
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

// step returns the next action that the faults ls require of the node's disks, or nil. The caller
// runs within m.WithContainer.
// The faults stop and pause let held syncs complete. Under kill and power, they never do.
func (df *diskFaults) step(m *cluster.Member, ls leases) func(context.Context) error {
	t, f, want, s := df.troubles[m.Name], ls.diskFault(m.Name), ls.intent(m.Name), m.State()
	setting := troubleOf(f)
	// A process that waits for a held sync can neither be frozen nor shut down.
	if !diskfault.Fails(f.Params.Shape) && (want.paused || want.down && want.gently) {
		setting = volatile.Trouble{}
	}
	switch {
	case t.fault.ID != "" && t.fault.ID != f.ID:
		return func(ctx context.Context) error { return df.repair(ctx, m) }
	case t.spoiled > 0 && s != cluster.Down:
		return func(ctx context.Context) error { return m.Kill(ctx, diskfault.Repair) }
	case t.spoiled > 0:
		return func(ctx context.Context) error { return df.evict(ctx, m) }
	case t.fault.ID != f.ID || t.acked != setting:
		return func(ctx context.Context) error { return df.setTrouble(ctx, m, f, setting) }
	}
	return nil
}

// repair ends the current fault. A process that has seen a call fail is killed first, since it could
// hide a loss by rewriting its files on the repaired disk.
func (df *diskFaults) repair(ctx context.Context, m *cluster.Member) error {
	if diskfault.Fails(df.troubles[m.Name].fault.Params.Shape) && m.State() != cluster.Down {
		_, calls, err := df.awaitAffected(ctx, m, false)
		if err == nil && calls > 0 {
			err = m.Kill(ctx, diskfault.Repair)
		}
		if err != nil {
			return err
		}
	}
	return df.setTrouble(ctx, m, nemesis.Fault{}, volatile.Trouble{})
}

func askTrouble(ctx context.Context, m *cluster.Member, r volatile.TroubleRequest) (*volatile.TroubleState, error) {
	answer, err := m.Link.Control(ctx, control.Request{Trouble: &r})
	if err != nil {
		return nil, m.Errorf("disk: %w", err)
	}
	return &answer.Trouble, nil
}

// setTrouble gives the agent the setting for f. If f is the zero Fault, it ends the current one.
func (df *diskFaults) setTrouble(ctx context.Context, m *cluster.Member, f nemesis.Fault, setting volatile.Trouble) error {
	if df.cluster.Config.Foreign == nil || df.cluster.Config.Foreign.Writeback == "" {
		return m.Errorf("disk: the cluster was started without volatile disks")
	}
	t := df.troubles[m.Name]
	t.mu.Lock()
	defer t.mu.Unlock()
	if setting.Stall || setting.Delay > 0 {
		m.Holds.Store(true)
	}
	state, err := askTrouble(ctx, m, volatile.TroubleRequest{Set: &setting})
	if err != nil {
		return err
	}
	if f.ID == "" {
		df.endTrouble(m, state.Affected-t.before)
		t.before = state.Affected
	}
	t.fault, t.acked = f, setting
	return nil
}

// endTrouble notes that the current fault is over, and has affected that many calls. The caller holds
// the mutex of the node's diskTrouble.
func (df *diskFaults) endTrouble(m *cluster.Member, calls int64) {
	t := df.troubles[m.Name]
	if t.affected == nil {
		t.affected = map[string]int64{}
	}
	switch t.affected[t.fault.ID] = calls; {
	case calls == 0:
	case diskfault.Fails(t.fault.Params.Shape):
		t.spoiled, t.spoiledBy, t.evicted = m.Life(), t.fault.ID, nil
	case t.fault.Params.Shape == diskfault.Stall:
		t.stalled, t.stallEnd = m.Life(), time.Now()
	}
}

// evict drops the pages of failed syncs from the cache, so that the next process reads what the disk holds.
func (df *diskFaults) evict(ctx context.Context, m *cluster.Member) error {
	t := df.troubles[m.Name]
	t.mu.Lock()
	defer t.mu.Unlock()
	answer, err := m.Link.Control(ctx, control.Request{Trouble: &volatile.TroubleRequest{Evict: true}})
	if err != nil {
		return m.Errorf("disk: %w", err)
	}
	t.failedLife, t.spoiled, t.evicted = t.spoiled, 0, answer.Files
	return nil
}

// excuses reports whether the process with the number life has had a call fail, or is stalled. It may
// then end, and write fatal lines to its log. A disk that is only slow excuses nothing.
func (df *diskFaults) excuses(ctx context.Context, m *cluster.Member, life int) bool {
	t := df.troubles[m.Name]
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case life == t.spoiled || life == t.failedLife || life == t.stalled && time.Since(t.stallEnd) < stallEcho:
		return true
	case t.fault.ID == "" || t.fault.Params.Shape == diskfault.Slow:
		return false
	}
	state, err := askTrouble(ctx, m, volatile.TroubleRequest{})
	return err == nil && state.Affected > t.before
}

// checkTrouble tests whether the node's disks are under f, and counts the calls that f has affected. If
// inForce is false, the disks must work and the node must answer. A node without a disk
// gives no evidence of f, and only has to answer after the cure.
func (df *diskFaults) checkTrouble(ctx context.Context, m *cluster.Member, f nemesis.Fault, inForce bool) []nemesis.Check {
	if guest, ok := m.Guest.(*cluster.ForeignNode); !ok || len(guest.Node.Data) == 0 {
		if inForce {
			return nil
		}
		return df.w.process.checkDown(ctx, m, f, false)
	}
	want := "a faulty disk (" + f.Params.Shape + ")"
	state, calls, err := df.awaitAffected(ctx, m, inForce)
	if err != nil {
		return []nemesis.Check{{Node: m.Name, Want: "the agent answers", Got: err.Error()}}
	}
	got, seen := "the disk works", state.Now != volatile.Trouble{}
	if seen {
		got = fmt.Sprintf("the disk is faulty, and has affected %d calls so far", calls)
	}
	if inForce {
		return []nemesis.Check{verdict(m.Name, "", want, got, state.Now == troubleOf(f), true)}
	}
	checks := []nemesis.Check{verdict(m.Name, "", want, got, seen, false)}
	if seen {
		return checks
	}
	return append(checks, df.w.process.checkDown(ctx, m, f, false)...)
}

// awaitAffected returns the state of the disks, and the calls that their current fault has affected. If
// wait is true, it gives the node a moment to make such a call.
func (df *diskFaults) awaitAffected(ctx context.Context, m *cluster.Member, wait bool) (state *volatile.TroubleState, calls int64, err error) {
	t := df.troubles[m.Name]
	for giveUp := time.Now().Add(firstCallWait); ; time.Sleep(cluster.AskEvery / 2) {
		t.mu.Lock()
		if state, err = askTrouble(ctx, m, volatile.TroubleRequest{}); err == nil {
			calls = state.Affected - t.before
		}
		t.mu.Unlock()
		if err != nil || !wait || calls > 0 || state.Now == (volatile.Trouble{}) || time.Now().After(giveUp) {
			return state, calls, err
		}
	}
}

// addEffects adds to e, the evidence of the cure of f, the number of calls that f has failed or held,
// and the files that have lost data.
func (df *diskFaults) addEffects(f nemesis.Fault, e *nemesis.Evidence) {
	e.Affected = new(int64)
	for _, name := range f.Targets {
		t := df.troubles[name]
		t.mu.Lock()
		*e.Affected += t.affected[f.ID]
		if t.spoiledBy == f.ID {
			addLostFiles(df.cluster.Foreigner(name), t.evicted, e)
		}
		t.mu.Unlock()
	}
}
