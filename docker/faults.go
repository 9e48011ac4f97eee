package docker

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// injectTimeout and cureTimeout are the longest times that an injection and a cure
// take. A cure does not wait for injections.
const (
	injectTimeout = 20 * time.Second
	cureTimeout   = 15 * time.Second
)

// Kinds returns the kinds of faults that containers support for any target. Real systems can
// also be given nemesis.StorageKinds. Doctor reports whether a Docker engine and its kernel
// support them too.
func Kinds() []nemesis.Kind { return slices.Clone(nemesis.Kinds) }

// nemesis begins to inject or cure a fault, or sends an administrative operation to a
// node. It returns at once, but the fault is active, or cured, from then on. So faults
// are ordered as their operations are. The operation completes when the effect, or its
// end, was observed at the victims.
func (w *World) nemesis(op histories.Op) {
	if op.Process == nemesis.Administrator {
		w.administer(op)
		return
	}
	f, err := w.begin(op)
	if err != nil {
		op.Type, op.Error, op.Lamport = histories.Fail, err.Error(), 0
		w.out.put(op, 0)
		return
	}
	// A cure outlasts the wait for its victims, so that time is left to observe them.
	inject, timeout := op.F == histories.Inject, cureTimeout+recoveryLimit(w.slack)
	if inject {
		timeout = injectTimeout + w.slack
	}
	if f.Kind == nemesis.Corrupt && !inject {
		timeout += recoveryLimit(w.slack) // a victim that refuses to start is started once more
	}
	w.working.Go(func() {
		struck, unstruck := w.awaitPoint(f, inject)
		ctx, cancel := context.WithTimeout(w.ctx, timeout)
		defer cancel()
		begun := time.Now()
		e, err := w.enact(ctx, f, inject)
		e.Latency = w.latency(op, f)
		if err == nil && !f.Kind.Petitions() {
			w.observe(ctx, f, inject, &e)
			w.addStrike(ctx, struck, &e)
			err = w.countToll(ctx, f, inject, &e)
		}
		err = errors.Join(unstruck, err)
		w.mu.Lock()
		defer w.mu.Unlock()
		done := w.faults.Complete(op, e, err)
		w.log.Debug(op.F, zap.String("fault", f.ID), zap.Duration("elapsed", time.Since(begun)), zap.Bool("verified", done[0].Type == histories.OK), zap.Error(err))
		for _, op := range done {
			w.out.put(op, 0)
		}
	})
}

// begin makes the fault of op active, or cured. The caller must then call enact, which
// changes the containers accordingly.
func (w *World) begin(op histories.Op) (nemesis.Fault, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f, err := w.faults.Begin(op)
	if err != nil {
		return f, err
	}
	if op.F == histories.Inject {
		w.postpone(f)
	}
	w.change()
	return f, nil
}

// change announces that the active faults have changed, so that containers are
// adjusted. The caller must hold w.mu, and must later call enacted, even if the
// adjustment fails.
func (w *World) change() {
	w.version++
	w.enacting++
	close(w.changed)
	w.changed = make(chan struct{})
}

// enacted announces that the containers were adjusted to a change of faults, or that
// this has failed.
func (w *World) enacted() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.enacting--
}

// held returns the faults that should affect the containers now, including the
// permanent delays in Config.Far. version is the number of changes so far, and changed
// is closed at the next change.
func (w *World) held() (ls leases, version uint64, changed <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Concat(w.cfg.Far, w.fallen(w.faults.Enacted())), w.version, w.changed
}

// enact adjusts the containers to the active faults, after f was injected or cured.
// After a cure, it waits until the victims answer again. For faults that consist of
// administrative operations, the result also contains the evidence.
func (w *World) enact(ctx context.Context, f nemesis.Fault, inject bool) (nemesis.Evidence, error) {
	defer w.enacted()
	e := nemesis.Evidence{ID: f.ID, Kind: f.Kind}
	if f.Kind == nemesis.Clock && w.cfg.Foreign != nil {
		e.Model = clockModel
	}
	switch {
	case f.Kind.Petitions() && w.cfg.Foreign != nil:
		var err error
		e.Checks, err = w.awaitCommands(ctx, f, inject)
		return e, err
	case f.Kind.Petitions():
		e.Checks = w.awaitAccepted(ctx, f, inject)
		return e, nil
	case f.Kind == nemesis.Corrupt:
		if inject {
			e.Model = corruptModel
		}
		return e, w.enactCorruption(ctx, f, inject)
	case faultkind.Of(f.Kind).Silences() || f.Kind == nemesis.Clock:
		return e, parallel.Each(w.faults.Struck(f), func(name string) error {
			m := w.byName[name]
			if inject && f.Kind != nemesis.Clock {
				m.forgetRecovery()
			}
			err := m.settle(ctx)
			if err == nil && !inject && m.now() == running {
				m.awaitRecovery(ctx, f.Targets...)
				m.guest.refreshRole(ctx) // the next fault may be drawn at once
			}
			return err
		})
	}
	var uncounted error
	if inject {
		uncounted = w.markDropped(ctx, f)
	}
	return e, errors.Join(uncounted, parallel.Each(w.members, func(m *member) error { return m.obey(ctx) }))
}

// Heal ends all active faults at once. It returns an error if a node does not answer
// afterwards.
func (w *World) Heal(ctx context.Context) error {
	w.mu.Lock()
	w.faults.Active = nil
	w.change()
	w.mu.Unlock()
	defer w.enacted()
	return parallel.Each(w.members, func(m *member) error {
		if err := m.obey(ctx); err != nil {
			return err
		}
		if err := m.settle(ctx); err != nil || m.now() != running {
			return err
		}
		return m.healthy(ctx)
	})
}
