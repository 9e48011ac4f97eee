package docker

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// injectTimeout and cureTimeout are the longest times that an injection and a cure
// take. A cure does not wait for injections.
const (
	injectTimeout = 20 * time.Second
	cureTimeout   = 15 * time.Second
)

// Kinds returns the kinds of faults that containers support for any target. Real systems can
// also be given nemesis.RealKinds. Doctor reports whether a Docker engine and its kernel
// support them too.
func Kinds() []nemesis.Kind { return slices.Clone(nemesis.Kinds) }

// nemesis begins to inject or cure a fault, or sends an administrative operation to a
// node. It returns at once, but the fault is active, or cured, from then on. So faults
// are ordered as their operations are. The operation completes when the effect, or its
// end, was observed at the victims.
func (w *World) nemesis(op histories.Op) {
	if op.Process == nemesis.Administrator {
		w.admin.administer(op)
		return
	}
	f, err := w.begin(op)
	if err != nil {
		op.Type, op.Error, op.Lamport = histories.Fail, err.Error(), 0
		w.cluster.Out.Put(op, 0)
		return
	}
	// A cure outlasts the wait for its victims, so that time is left to observe them.
	inject, timeout := op.F == histories.Inject, cureTimeout+recoveryLimit(w.slack)
	if inject {
		timeout = injectTimeout + w.slack
	}
	if f.Kind == nemesis.Upgrade && inject {
		timeout += w.cluster.Companions.MigrationTime()
	}
	if faultkind.Of(f.Kind).Damages && !inject {
		timeout += recoveryLimit(w.slack) // a victim that refuses to start is started once more
	}
	w.cluster.Working.Go(func() {
		struck, unstruck := w.points.awaitPoint(f, inject)
		ctx, cancel := context.WithTimeout(w.cluster.Ctx, timeout)
		defer cancel()
		begun := time.Now()
		e, err := w.enact(ctx, f, inject)
		e.Latency = w.latency(op, f)
		w.points.releaseTraps(f, struck)
		if err == nil {
			w.observe(ctx, f, inject, &e)
			w.points.addStrike(ctx, struck, &e)
			err = w.countToll(ctx, f, inject, &e)
		}
		if !inject && f.Erases() {
			w.firstStarts.resume(err == nil && e.Conclude().Verified)
		}
		err = errors.Join(unstruck, err)
		e.TimedOut = err != nil && (ctx.Err() != nil || errors.Is(err, context.DeadlineExceeded))
		w.mu.Lock()
		defer w.mu.Unlock()
		done := w.faults.Complete(op, e, err)
		w.cluster.Log.Debug(op.F, zap.String("fault", f.ID), zap.Duration("elapsed", time.Since(begun)), zap.Bool("verified", done[0].Type == histories.OK), zap.Error(err))
		for _, op := range done {
			w.cluster.Out.Put(op, 0)
		}
	})
}

// begin makes the fault of op active, or cured. The caller must then call enact, which
// changes the containers accordingly.
func (w *World) begin(op histories.Op) (nemesis.Fault, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f, err := w.firstStarts.admit(op, w.faults.Begin)
	if err != nil {
		return f, err
	}
	if op.F == histories.Inject {
		w.points.postpone(f)
		w.connections.forgetWitnesses(f.ID)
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
	return slices.Concat(w.cluster.Config.Far, w.points.fallen(w.faults.Enacted())), w.version, w.changed
}

// snapshot returns the active faults, including the permanent delays in Config.Far.
// version is the number of changes so far. calm reports whether all changes have been
// carried out.
func (w *World) snapshot() (ls leases, version uint64, calm bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Concat(w.cluster.Config.Far, w.points.fallen(w.faults.Active)), w.version, w.enacting == 0
}

// victims returns the nodes at which f is enacted. These are its targets, unless the run is sabotaged.
func (w *World) victims(f nemesis.Fault) (all []*cluster.Member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range w.faults.Struck(f) {
		all = append(all, w.cluster.ByName[name])
	}
	return all
}

// enact has the family of f adjust the containers, after f was injected or cured. It returns the
// evidence that the family has so far.
func (w *World) enact(ctx context.Context, f nemesis.Fault, inject bool) (nemesis.Evidence, error) {
	defer w.enacted()
	e := nemesis.Evidence{ID: f.ID, Kind: f.Kind}
	err := w.families[f.Kind].enact(ctx, f, inject, &e)
	return e, err
}

// countToll adds to e what f has cost a foreign system, if the family of f counts that.
func (w *World) countToll(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if c, ok := w.families[f.Kind].(tollCounter); ok && w.cluster.Config.Foreign != nil {
		return c.countToll(ctx, f, inject, e)
	}
	return nil
}

// latency returns the time since the event on which the injection op of f has fallen, or 0 if it had none.
func (w *World) latency(op histories.Op, f nemesis.Fault) histories.Duration {
	if t := f.Params.Trigger; op.F == histories.Inject && t != nil && t.Node != "" {
		return t.Late + histories.Duration(w.cluster.Now()-op.Time)
	}
	return 0
}

// Heal ends all active faults at once. It returns an error if a node does not answer
// afterwards. A node with a corrupted file need not answer, since it may refuse to run.
func (w *World) Heal(ctx context.Context) error {
	w.mu.Lock()
	w.faults.Active = nil
	w.change()
	w.mu.Unlock()
	defer w.enacted()
	return parallel.Each(w.cluster.Members, func(m *cluster.Member) error {
		if err := errors.Join(w.network.obey(ctx, m), w.connections.obey(ctx, m)); err != nil {
			return err
		}
		if err := w.settle(ctx, m); err != nil || m.State() != cluster.Running || w.corrupt.damaged(m) {
			return err
		}
		return m.Healthy(ctx)
	})
}
