package docker

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/nemesis"
)

// recoveryLimit returns the time after which a node has failed if it should answer within d.
func recoveryLimit(d time.Duration) time.Duration { return d * 3 / 2 }

// recoveries waits for nodes to answer after cures.
type recoveries struct {
	inWorld
	mu    sync.Mutex
	since perNode[time.Time] // when a cure began to wait for the node; zero: none waits
}

// awaitCured waits for a victim of the cured fault f, unless another fault keeps it from running.
func (rc *recoveries) awaitCured(ctx context.Context, m *cluster.Member, f nemesis.Fault) {
	if m.State() == cluster.Running {
		rc.await(ctx, m, f.Targets...)
		m.Guest.RefreshRole(ctx) // the next fault may be drawn at once
	}
}

// await waits until the node answers after a cure. It returns early if another fault halts
// the node. The evidence shows whether the node answers.
//
// The wait has one limit for all attempts to cure: one and a half times the time that the guest may
// take. After that the node counts as failed, until it answers.
//
// victims are all nodes of the cure. If one of them has ended for good, the node may wait for that peer
// for ever. It then gets only twice the time of its first start. It does not count as failed after that, and
// the run's recovery time still follows. Only beside a damaged peer can the cure still succeed, so there the
// node gets at least the default recovery time.
// Each wait lasts at least cluster.CallTimeout.
func (rc *recoveries) await(ctx context.Context, m *cluster.Member, victims ...string) {
	rc.mu.Lock()
	since := rc.since[m.Name]
	if since.IsZero() {
		*since = time.Now()
	}
	giveUp := since.Add(recoveryLimit(m.Guest.Traits().Recovery))
	alone := 2 * m.FirstBoot
	if slices.ContainsFunc(victims, func(name string) bool { return rc.cluster.Roster.Player(name).Damaged }) {
		alone = max(alone, cluster.DefaultRecovery)
	}
	giveUpAlone := since.Add(alone)
	rc.mu.Unlock()

	limited, cancel := context.WithTimeout(ctx, max(time.Until(giveUp), cluster.CallTimeout))
	defer cancel()
	go func() {
		defer cancel()
		rc.awaitHalt(limited, m)
	}()
	go func(wait time.Duration) {
		for rc.cluster.Rest(limited, wait) == nil && !rc.anyBroken(victims) {
			wait = cluster.AskEvery
		}
		cancel()
	}(max(time.Until(giveUpAlone), cluster.CallTimeout))
	if m.Healthy(limited) == nil {
		rc.recovered(m)
		return
	}
	if halted, _ := rc.halted(m); halted {
		rc.forget(m)
	} else if time.Now().After(giveUp) {
		rc.cluster.Roster.SetFailed(m.Name, true)
	}
}

// awaits reports whether the node has not answered since a cure began to wait for it.
func (rc *recoveries) awaits(node string) bool {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	return !rc.since[node].IsZero()
}

// anyBroken reports whether one of the named nodes has ended for good.
func (rc *recoveries) anyBroken(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return rc.cluster.ByName[name].State() == cluster.Broken })
}

// recovered notes that the node has answered after a cure.
func (rc *recoveries) recovered(m *cluster.Member) {
	rc.forget(m)
	// WithState keeps the process's end from being recorded between the test and the update.
	m.WithState(func(s *cluster.State) { rc.cluster.Roster.SetFailed(m.Name, *s == cluster.Broken) })
}

// forget gives the node its whole time to answer after the next cure.
func (rc *recoveries) forget(m *cluster.Member) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	*rc.since[m.Name] = time.Time{}
}

// halted reports whether the active faults keep the node down or paused, or its disk faulty. changed is
// closed at their next change.
func (rc *recoveries) halted(m *cluster.Member) (_ bool, changed <-chan struct{}) {
	ls, _, changed := rc.w.held()
	want := ls.intent(m.Name)
	return want.down || want.paused || ls.diskFault(m.Name).ID != "", changed
}

// awaitHalt waits until a fault keeps the node down or paused, or until ctx ends.
func (rc *recoveries) awaitHalt(ctx context.Context, m *cluster.Member) {
	for halted, changed := rc.halted(m); !halted; halted, changed = rc.halted(m) {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
