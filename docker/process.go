package docker

import (
	"context"
	"fmt"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// processFaults is the family of kill, stop and pause. Its only state is that of the containers.
type processFaults struct{ inWorld }

// pauseNeeds follows the error of an engine that cannot pause a container.
const pauseNeeds = "A pause needs the cgroup freezer. Start a rootless engine as a systemd user service on cgroup v2, or use a rootful one"

func (pf *processFaults) capability(k nemesis.Kind, a abilities) Capability {
	if k == nemesis.Pause && a.pause != nil {
		return Capability{Kind: k, Reason: strings.Join(strings.Fields(a.pause.Error()), " ") + ". " + pauseNeeds}
	}
	return Capability{Kind: k, OK: true}
}

func (pf *processFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, _ *nemesis.Evidence) error {
	return pf.w.settleVictims(ctx, f, inject)
}

func (pf *processFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	return pf.w.atTargets(f, func(m *cluster.Member, _ leases) []nemesis.Check {
		if f.Kind == nemesis.Pause {
			return pf.checkPaused(ctx, m, inForce)
		}
		return pf.checkDown(ctx, m, f, inForce)
	})
}

// stop asks the node's process to end, and waits for that. It kills the process after
// its grace period, or as soon as the active faults no longer ask for a graceful stop. changed
// is closed when the active faults change.
func (pf *processFaults) stop(ctx context.Context, m *cluster.Member, changed <-chan struct{}) error {
	exited := m.ExpectExit("stop")
	m.CountCalls(ctx, false)
	if err := pf.cluster.Engine.ContainerKill(ctx, m.NodeID, m.Guest.Traits().StopSignal); err != nil && !cerrdefs.IsConflict(err) {
		return m.Errorf("stop: %w", err)
	}
	if m.State() == cluster.Paused {
		// A paused process handles the signal only after it is resumed. Some engines have
		// already resumed it, so the error is ignored.
		_ = pf.cluster.Engine.ContainerUnpause(ctx, m.NodeID)
		m.SetState(cluster.Running)
	}
	grace := time.NewTimer(m.Guest.Traits().Grace)
	defer grace.Stop()
	for {
		select {
		case <-exited:
			return nil
		case <-changed:
			var ls leases
			ls, _, changed = pf.w.held()
			if want := ls.intent(m.Name); want.down && want.gently {
				continue
			}
		case <-grace.C:
		case <-ctx.Done():
			return m.Errorf("stop: %w", ctx.Err())
		}
		return m.Kill(ctx, "stop")
	}
}

// patience returns how long to wait for a node that should be silent if inForce is true, and
// else should answer. A node that has just come back may be busy.
func patience(inForce bool) time.Duration {
	if inForce {
		return cluster.SilenceTimeout
	}
	return cluster.CallTimeout
}

// answers returns an error unless the node answers. inForce means that it should be silent.
func (pf *processFaults) answers(ctx context.Context, m *cluster.Member, inForce bool) error {
	err := m.Guest.Alive(ctx, patience(inForce))
	if err == nil && !inForce {
		pf.w.recovery.recovered(m)
	}
	return err
}

// checkDown tests whether f has ended the node's process, so that the node does not
// answer. If inForce is false, the node must run and answer.
func (pf *processFaults) checkDown(ctx context.Context, m *cluster.Member, f nemesis.Fault, inForce bool) []nemesis.Check {
	if !inForce {
		pf.w.recovery.await(ctx, m, f.Targets...)
	}
	c, err := engine.InspectContainer(ctx, pf.cluster.Engine, m.NodeID)
	if err != nil {
		return []nemesis.Check{{Node: m.Name, Want: "the engine answers", Got: err.Error()}}
	}
	answer := pf.answers(ctx, m, inForce)
	got := c.State.Status
	if !c.State.Running {
		got += fmt.Sprintf(" with code %d", c.State.ExitCode)
	}
	if answer == nil {
		got += ", answers"
	} else {
		got += ", does not answer"
	}
	down := !c.State.Running && answer != nil
	switch {
	case !inForce:
		down = !c.State.Running || answer != nil
	case m.State() == cluster.Broken:
		got, down = got+", and ended by itself", false
	case f.Kind == nemesis.Kill:
		down = down && c.State.ExitCode == wire.ExitKilled
	case f.Kind == nemesis.Stop && c.State.ExitCode == wire.ExitKilled:
		t := m.Guest.Traits()
		got, down = fmt.Sprintf("%s, and did not end by itself within %v after %s", got, t.Grace, t.StopSignal), false
	}
	return []nemesis.Check{verdict(m.Name, "", faultkind.WantDown, got, down, inForce)}
}

// checkPaused tests whether the container is paused, and the node does not answer. If
// inForce is false, the node must run and answer.
func (pf *processFaults) checkPaused(ctx context.Context, m *cluster.Member, inForce bool) []nemesis.Check {
	if !inForce {
		pf.w.recovery.await(ctx, m)
	}
	c, err := engine.InspectContainer(ctx, pf.cluster.Engine, m.NodeID)
	if err != nil {
		return []nemesis.Check{{Node: m.Name, Want: "the engine answers", Got: err.Error()}}
	}
	answer := pf.answers(ctx, m, inForce)
	got := c.State.Status + ", does not answer"
	if answer == nil {
		got = c.State.Status + ", answers"
	}
	seen := c.State.Paused && answer != nil
	if m.Guest.Traits().Mute {
		got, seen = c.State.Status+" according to the engine; the node has no probe that it must answer", c.State.Paused
	}
	if !inForce {
		seen = c.State.Paused || answer != nil
	}
	return []nemesis.Check{verdict(m.Name, "", faultkind.WantPaused, got, seen, inForce)}
}
