package docker

import (
	"context"
	"slices"
	"time"
)

// recovery is how long a node may take to answer again after a cure. Tests change it.
var recovery = 10 * time.Second

// recoveryLimit returns the time after which a node has failed if it should answer within d.
func recoveryLimit(d time.Duration) time.Duration { return d * 3 / 2 }

// awaitRecovery waits until the node answers after a cure. It returns early if another fault halts
// the node. The evidence shows whether the node answers.
//
// The wait has one limit for all attempts to cure: one and a half times the time that the guest may
// take. After that the node counts as failed, until it answers.
//
// victims are all nodes of the cure. If one of them has ended for good, the cure cannot succeed, and
// the node may wait for that peer for ever. It then gets only twice the time of its first start.
func (m *member) awaitRecovery(ctx context.Context, victims ...string) {
	m.mu.Lock()
	if m.awaited.IsZero() {
		m.awaited = time.Now()
	}
	giveUp := m.awaited.Add(recoveryLimit(m.guest.traits().recovery))
	giveUpAlone := m.awaited.Add(max(recovery, 2*m.firstBoot))
	m.mu.Unlock()

	limited, cancel := context.WithTimeout(ctx, max(time.Until(giveUp), callTimeout))
	defer cancel()
	go func() {
		defer cancel()
		m.awaitHalt(limited)
	}()
	go func(wait time.Duration) {
		for m.w.rest(limited, wait) == nil && !m.w.anyBroken(victims) {
			wait = askEvery
		}
		cancel()
	}(max(time.Until(giveUpAlone), callTimeout))
	if m.healthy(limited) == nil {
		m.recovered()
		return
	}
	if halted, _ := m.halted(); halted {
		m.forgetRecovery()
	} else if time.Now().After(giveUp) {
		m.w.setFailed(m.name, true)
	}
}

// anyBroken reports whether one of the named nodes has ended for good.
func (w *World) anyBroken(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return w.byName[name].now() == broken })
}

// recovered notes that the node has answered after a cure.
func (m *member) recovered() {
	m.mu.Lock() // so that the end of the process cannot come in between
	defer m.mu.Unlock()
	m.awaited = time.Time{}
	m.w.setFailed(m.name, m.state == broken)
}

// forgetRecovery gives the node its whole time to answer after the next cure.
func (m *member) forgetRecovery() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.awaited = time.Time{}
}

// halted reports whether the active faults keep the node down or paused, or its disk faulty. changed is
// closed at their next change.
func (m *member) halted() (_ bool, changed <-chan struct{}) {
	ls, _, changed := m.w.held()
	want := ls.intent(m.name)
	return want.down || want.paused || ls.diskFault(m.name).ID != "", changed
}

// awaitHalt waits until a fault keeps the node down or paused, or until ctx ends.
func (m *member) awaitHalt(ctx context.Context) {
	for halted, changed := m.halted(); !halted; halted, changed = m.halted() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// setFailed stores whether a node is not expected to serve again.
func (w *World) setFailed(name string, failed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.Index(w.cfg.Nodes, name); w.players[i].Failed != failed {
		w.players = slices.Clone(w.players) // generators may still use the old slice
		w.players[i].Failed = failed
	}
}
