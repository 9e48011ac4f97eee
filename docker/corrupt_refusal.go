package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/docker/internal/damage"
	"github.com/torture-harness/torture/internal/corruption"
	"github.com/torture-harness/torture/nemesis"
)

// A damaged node may refuse to run: its process ends, keeps restarting, or never answers. If it
// has sent no data to anybody since the damage, it gets its files back, and the cluster cannot tell
// this from a longer kill. Any other node may have voted or acknowledged a write, so it stays down.

const (
	// probation is how long a damaged node must keep running after its first answer. Many systems
	// listen before they read their files.
	probation = time.Second
	// loopExits is the number of exits after which a damaged node is not restarted by its own policy.
	loopExits = 3
)

// tryDamaged waits until the node runs after the cure of f, or has refused to.
func (m *member) tryDamaged(ctx context.Context, f nemesis.Fault) error {
	if h := m.harmed(); h.latest.Fault != f.ID || !h.onTrial {
		return nil
	}
	outcome, err := m.judgeStart(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.harm.latest.Fault == f.ID {
		m.harm.onTrial, m.harm.outcome = false, outcome
	}
	if m.state == broken {
		m.noteEnd(m.harm.lastExit)
	}
	return err
}

// judgeStart returns a phrase about the node's start with a damaged file, or "" if another fault has
// prevented or interrupted it.
func (m *member) judgeStart(ctx context.Context) (outcome string, err error) {
	switch refused, err := m.awaitStart(ctx); {
	case err != nil || !refused && m.now() != running:
		return "", err
	case !refused:
		return "started with the damaged file", nil
	}
	if err := m.withContainer(ctx, func() error { return m.withdraw(ctx) }); err != nil {
		return "", err
	}
	if outcome = "refused (" + m.harmed().lastExit + ")"; m.now() == broken {
		return outcome + ", and stays down, since it may have sent data to a peer or a client", nil
	}
	return outcome + ", and got its undamaged files back", m.settle(ctx)
}

// withdraw ends the process of a node that has refused to run, and restores its files if that is safe.
// Otherwise the node is broken afterwards. The caller holds m.containerLock.
func (m *member) withdraw(ctx context.Context) error {
	if s := m.now(); s == running || s == paused {
		if err := m.kill(ctx, "kill"); err != nil {
			return err
		}
	}
	m.mu.Lock()
	m.state = broken
	m.mu.Unlock()
	if !m.wasSilent(ctx) {
		return nil
	}
	if _, err := m.askCorrupter(ctx, damage.Request{Restore: true}); err != nil {
		return err
	}
	select {
	case <-m.logSaved: // its complaints must be excused before the damage is gone
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	h := &m.harm
	m.state, h.exits, h.present = down, 0, h.present-1
	m.w.setDamaged(m.name, h.present > 0)
	m.w.out.put(m.op(corruption.RefusalRecord, corruption.Refusal{Fault: h.latest.Fault, How: h.lastExit, Restored: true}), 0)
	return nil
}

// awaitStart waits until the node has answered for the time probation, or has refused to run. A
// silent node gets three times as long as its first start took. One that talks to its peers may be
// repairing its files, and gets as long as after any restart.
func (m *member) awaitStart(ctx context.Context) (refused bool, err error) {
	m.mu.Lock()
	limit := recoveryLimit(m.guest.traits().recovery)
	silentLimit := min(limit, max(recovery, 3*m.firstBoot))
	m.mu.Unlock()
	var answered time.Time // first answer of the process with the number life
	for begun, life := time.Now(), 0; ; {
		if halted, _ := m.halted(); halted || m.now() == broken {
			return m.now() == broken, nil
		}
		waited := time.Since(begun)
		switch now := m.currentLife(); {
		case m.now() != running || m.guest.alive(ctx, time.Second) != nil:
			if life = 0; waited > limit || waited > silentLimit && m.wasSilent(ctx) {
				m.mu.Lock()
				defer m.mu.Unlock()
				m.harm.lastExit = fmt.Sprintf("no answer within %v", waited.Truncate(time.Second))
				return true, nil
			}
		case life != now:
			answered, life = time.Now(), now
		case time.Since(answered) >= probation:
			return false, nil
		}
		if err := m.w.rest(ctx, askEvery); err != nil {
			return false, err
		}
	}
}

// wasSilent reports whether the node has certainly sent no data since its latest damage.
func (m *member) wasSilent(ctx context.Context) bool {
	r, err := m.askCorrupter(ctx, damage.Request{Spoke: true})
	return err == nil && !r.Spoke
}

// loops counts an exit of a node that restarts by its own policy. It reports whether the node is
// damaged, and keeps ending.
func (m *member) loops() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.harm.exited) > recovery {
		m.harm.exits = 0
	}
	m.harm.exits, m.harm.exited = m.harm.exits+1, time.Now()
	return m.harm.present > 0 && m.harm.exits >= loopExits
}

// noteEnd notes that the node's process has ended by itself, as how says. The node has then failed,
// unless tryDamaged may still give it its files back. The caller holds m.mu.
func (m *member) noteEnd(how string) {
	if m.harm.lastExit = how; m.harm.onTrial {
		return
	}
	m.w.setFailed(m.name, true)
	if m.harm.present > 0 {
		m.w.out.put(m.op(corruption.RefusalRecord, corruption.Refusal{Fault: m.harm.latest.Fault, How: how}), 0)
	}
}

// staysDown reports whether the node is damaged, and is not expected to answer again.
func (m *member) staysDown() bool {
	for _, p := range m.w.Roles() {
		if p.Node == m.name {
			return p.Damaged && p.Failed
		}
	}
	return false
}

// keptDownBy returns the id of the corruption that explains a failed observation of f at the named
// node, or nil. The node may have ended just now, so keptDownBy waits a moment for the record of that.
func (w *World) keptDownBy(ctx context.Context, f nemesis.Fault, node string) []string {
	m := w.byName[node]
	if m == nil || linked(f.Kind) || m.harmed().present == 0 {
		return nil
	}
	for giveUp := time.Now().Add(probation); !m.staysDown(); {
		if time.Now().After(giveUp) || w.rest(ctx, askEvery) != nil {
			return nil
		}
	}
	return []string{m.harmed().latest.Fault}
}
