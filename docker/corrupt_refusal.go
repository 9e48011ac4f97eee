package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/damage"
	"github.com/torture-harness/torture/internal/histories/corruption"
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
func (cf *corruptFaults) tryDamaged(ctx context.Context, m *cluster.Member, f nemesis.Fault) error {
	if h := cf.harmed(m); h.latest.Fault != f.ID || !h.onTrial {
		return nil
	}
	outcome, err := cf.judgeStart(ctx, m)
	cf.withHarm(m, func(h *harm, s *cluster.State) {
		if h.latest.Fault == f.ID {
			h.onTrial, h.outcome = false, outcome
		}
		if *s == cluster.Broken {
			cf.noteEnd(m, h.lastExit)
		}
	})
	return err
}

// judgeStart returns a phrase about the node's start with a damaged file, or "" if another fault has
// prevented or interrupted it.
func (cf *corruptFaults) judgeStart(ctx context.Context, m *cluster.Member) (outcome string, err error) {
	switch refused, err := cf.awaitStart(ctx, m); {
	case err != nil || !refused && m.State() != cluster.Running:
		return "", err
	case !refused:
		return "started with the damaged file", nil
	}
	if err := m.WithContainer(ctx, func() error { return cf.withdraw(ctx, m) }); err != nil {
		return "", err
	}
	if outcome = "refused (" + cf.harmed(m).lastExit + ")"; m.State() == cluster.Broken {
		return outcome + ", and stays down, since it may have sent data to a peer or a client", nil
	}
	return outcome + ", and got its undamaged files back", cf.w.settle(ctx, m)
}

// withdraw ends the process of a node that has refused to run, and restores its files if that is safe.
// Otherwise the node is broken afterwards. The caller runs within m.WithContainer.
// A restored node is judged like any other, and can be damaged again.
func (cf *corruptFaults) withdraw(ctx context.Context, m *cluster.Member) error {
	if s := m.State(); s == cluster.Running || s == cluster.Paused {
		if err := m.Kill(ctx, "kill"); err != nil {
			return err
		}
	}
	m.WithState(func(s *cluster.State) { *s = cluster.Broken })
	if !wasSilent(ctx, m) {
		return nil
	}
	if _, err := askCorrupter(ctx, m, damage.Request{Restore: true}); err != nil {
		return err
	}
	select {
	case <-m.LogSaved: // its complaints must be excused before the damage is gone
	case <-ctx.Done():
	}
	cf.withHarm(m, func(h *harm, s *cluster.State) {
		*s, h.exits, h.present = cluster.Down, 0, h.present-1
		cf.cluster.Roster.SetDamaged(m.Name, h.present > 0)
		cf.cluster.Out.Put(m.Op(corruption.RefusalRecord, corruption.Refusal{Fault: h.latest.Fault, How: h.lastExit, Restored: true}), 0)
	})
	return nil
}

// awaitStart waits until the node has answered for the time probation, or has refused to run. A
// silent node gets three times as long as its first start took. One that talks to its peers may be
// repairing its files, and gets as long as after any restart.
// The silent node gets at least cluster.DefaultRecovery, but never longer than one that talks.
func (cf *corruptFaults) awaitStart(ctx context.Context, m *cluster.Member) (refused bool, err error) {
	limit := recoveryLimit(m.Guest.Traits().Recovery)
	silentLimit := min(limit, max(cluster.DefaultRecovery, 3*m.FirstBoot))
	var answered time.Time // first answer of the process with the number life
	for begun, life := time.Now(), 0; ; {
		if halted, _ := cf.w.recovery.halted(m); halted || m.State() == cluster.Broken {
			return m.State() == cluster.Broken, nil
		}
		waited := time.Since(begun)
		switch now := m.Life(); {
		case m.State() != cluster.Running || m.Guest.Alive(ctx, time.Second) != nil:
			if life = 0; waited > limit || waited > silentLimit && wasSilent(ctx, m) {
				cf.withHarm(m, func(h *harm, _ *cluster.State) {
					h.lastExit = fmt.Sprintf("no answer within %v", waited.Truncate(time.Second))
				})
				return true, nil
			}
		case life != now:
			answered, life = time.Now(), now
		case time.Since(answered) >= probation:
			return false, nil
		}
		if err := cf.cluster.Rest(ctx, cluster.AskEvery); err != nil {
			return false, err
		}
	}
}

// wasSilent reports whether the node has certainly sent no data since its latest damage.
func wasSilent(ctx context.Context, m *cluster.Member) bool {
	r, err := askCorrupter(ctx, m, damage.Request{Spoke: true})
	return err == nil && !r.Spoke
}

// loops counts an exit of a node that restarts by its own policy. It reports whether the node is
// damaged, and keeps ending.
func (cf *corruptFaults) loops(m *cluster.Member) (looping bool) {
	cf.withHarm(m, func(h *harm, _ *cluster.State) {
		if time.Since(h.exited) > cluster.DefaultRecovery {
			h.exits = 0
		}
		h.exits, h.exited = h.exits+1, time.Now()
		looping = h.present > 0 && h.exits >= loopExits
	})
	return looping
}

// noteEnd notes that the node's process has ended by itself, as how says. The node has then failed,
// unless tryDamaged may still give it its files back. It runs within m.WithState.
func (cf *corruptFaults) noteEnd(m *cluster.Member, how string) {
	h := cf.harms[m.Name]
	h.lastExit = how
	if h.onTrial {
		return
	}
	cf.cluster.Roster.SetFailed(m.Name, true)
	if h.present > 0 {
		cf.cluster.Out.Put(m.Op(corruption.RefusalRecord, corruption.Refusal{Fault: h.latest.Fault, How: how}), 0)
	}
}

// staysDown reports whether the node is damaged, and is not expected to answer again.
func (cf *corruptFaults) staysDown(m *cluster.Member) bool {
	p := cf.cluster.Roster.Player(m.Name)
	return p.Damaged && p.Failed
}

// keptDownBy returns the id of the corruption that explains a failed observation of f at the named
// node, or nil. The node may have ended just now, so keptDownBy waits a moment for the record of that.
func (cf *corruptFaults) keptDownBy(ctx context.Context, f nemesis.Fault, node string) []string {
	m := cf.cluster.ByName[node]
	if m == nil || linked(f.Kind) || !cf.damaged(m) {
		return nil
	}
	for giveUp := time.Now().Add(probation); !cf.staysDown(m); {
		if time.Now().After(giveUp) || cf.cluster.Rest(ctx, cluster.AskEvery) != nil {
			return nil
		}
	}
	return []string{cf.harmed(m).latest.Fault}
}
