package docker

import (
	"context"
	"errors"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// settleVictims settles the victims of f, which was injected or cured. After a cure, it waits until they answer.
func (w *World) settleVictims(ctx context.Context, f nemesis.Fault, inject bool) error {
	return parallel.Each(w.victims(f), func(m *cluster.Member) error {
		if inject && faultkind.Of(f.Kind).Silences() {
			w.recovery.forget(m)
		}
		err := w.settle(ctx, m)
		if err == nil && !inject {
			w.recovery.awaitCured(ctx, m, f)
		}
		return err
	})
}

// settle starts, stops, pauses or resumes the node's process, and sets its clocks, as the
// active faults require. If the faults change meanwhile, it continues until the node's
// state matches the latest ones.
func (w *World) settle(ctx context.Context, m *cluster.Member) error {
	return m.WithContainer(ctx, func() error { return w.settleLocked(ctx, m) })
}

func (w *World) settleLocked(ctx context.Context, m *cluster.Member) error {
	var err error
	for refused := 0; ; {
		if m.StateUnknown && m.State() != cluster.Broken {
			if lookup := m.RefreshState(ctx); lookup != nil {
				return errors.Join(err, lookup)
			}
			m.StateUnknown = false
		}
		ls, _, changed := w.held()
		want := ls.intent(m.Name)
		switch s, diskStep := m.State(), w.disk.step(m, ls); {
		case s == cluster.Broken:
			return nil
		case diskStep != nil:
			err = diskStep(ctx)
		case w.power.due(m):
			err = w.power.cut(ctx, m)
		case want.down && s != cluster.Down && want.gently:
			w.power.stopping(ctx, m)
			err = w.process.stop(ctx, m, changed)
		case want.down && s != cluster.Down:
			err = m.Kill(ctx, "kill")
		case want.down, s == cluster.Down && ls.diskFault(m.Name).ID != "", s == cluster.Down && w.membership.parked(m):
			return nil
		case s == cluster.Down:
			err = m.Start(ctx)
		case !want.paused && s == cluster.Paused:
			err = m.Unpause(ctx)
		case s == cluster.Running && !w.clock.has(m, ls.clockSetting(m.Name)):
			err = w.clock.setClocks(ctx, m, ls.clockSetting(m.Name))
		case want.paused && s == cluster.Running:
			err = m.Pause(ctx)
		default:
			return nil
		}
		if err != nil {
			m.StateUnknown = true
			if refused++; refused == cluster.Attempts || ctx.Err() != nil {
				return err
			}
		}
	}
}

// restart starts the node's process again, unless a fault keeps it down.
func (w *World) restart(m *cluster.Member) {
	if w.cluster.Rest(w.cluster.Ctx, cluster.RestartDelay) != nil {
		return
	}
	if err := w.settle(w.cluster.Ctx, m); err != nil && w.cluster.Ctx.Err() == nil {
		w.cluster.Fail(err)
	}
}

// removeContainer removes the container of a node that is down, and leaves its volumes. The caller runs within
// m.WithContainer, and must create another one.
func (w *World) removeContainer(ctx context.Context, m *cluster.ForeignNode) error {
	if err := cluster.Retry(ctx, func() error { return w.clock.clocks[m.Name].agent.remove(ctx, w.cluster) }); err != nil {
		return m.Errorf("remove the clock's agent: %w", err)
	}
	if err := cluster.Retry(ctx, func() error { return engine.RemoveContainer(ctx, w.cluster.Engine, m.NodeID) }); err != nil {
		return m.Errorf("remove the container: %w", err)
	}
	return nil
}
