package docker

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/nemesis"
)

// upgradeFaults is the family of the steps of an upgrade. An injection shuts its victims down and replaces their
// containers. Its cure is then a restart, which includes the wait for their health.
type upgradeFaults struct {
	inWorld
	migration sync.Once
	migrated  []string              // the jobs that have succeeded in their next version
	failure   atomic.Pointer[error] // of the migration
}

func (uf *upgradeFaults) capability(k nemesis.Kind, _ abilities) Capability {
	return Capability{Kind: k, OK: true}
}

// prepare tries the health checks of a system that has a next version, while no fault can disturb them.
func (uf *upgradeFaults) prepare(ctx context.Context) error {
	if uf.cluster.Config.Foreign == nil || !upgrade.Declared(uf.cluster.Config.Foreign.System) {
		return nil
	}
	return parallel.Each(uf.cluster.Foreigners(), func(m *cluster.ForeignNode) error {
		_, err := uf.w.gate.try(ctx, m)
		return err
	})
}

func (uf *upgradeFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if f.Params.Wait {
		if err := uf.passGate(ctx, f, inject); err != nil {
			return err
		}
	}
	switch shape := f.Params.Shape; {
	case shape == rollout.Migrate && !inject:
		e.Checks = append(e.Checks, nemesis.Check{Want: "nothing to undo", Got: "a migration stays", OK: true})
		return nil
	case shape == rollout.Migrate:
		return uf.migrate(ctx, e)
	case shape == rollout.Replace && inject:
		// A schedule may lack the migration, as a shrunk one does. The next version of a node still relies on it.
		if err := uf.migrate(ctx, e); err != nil {
			return err
		}
		return uf.replaceVictims(ctx, f, e)
	}
	return uf.w.settleVictims(ctx, f, inject)
}

// passGate does the part of Params.Wait in the injection or the cure of f. A failed migration ends the run only
// in the cure, so that the history has the error of the injection.
func (uf *upgradeFaults) passGate(ctx context.Context, f nemesis.Fault, inject bool) error {
	if failure := uf.failure.Load(); failure != nil && !inject {
		uf.cluster.Out.Put(rollout.Stop{Why: (*failure).Error()}.Op(), 0)
		return nil
	}
	return parallel.Each(uf.w.victims(f), func(m *cluster.Member) error {
		if inject {
			return uf.w.gate.prepare(ctx, uf.cluster.Foreigner(m.Name))
		}
		if err := uf.w.settle(ctx, m); err != nil {
			return err
		}
		return uf.w.gate.await(ctx, uf.cluster.Foreigner(m.Name), f.ID)
	})
}

// migrate runs the jobs in their next version, unless an earlier call has done that. It adds their results to e.
func (uf *upgradeFaults) migrate(ctx context.Context, e *nemesis.Evidence) error {
	uf.migration.Do(func() {
		var err error
		if uf.migrated, err = uf.cluster.Companions.Migrate(ctx); err == nil {
			return
		}
		if uf.failure.Store(&err); uf.cluster.Ctx.Err() == nil {
			uf.cluster.Config.Say("the migration has failed, so no node is upgraded: " + err.Error())
		}
	})
	for _, job := range uf.migrated {
		e.Checks = append(e.Checks, nemesis.Check{Node: job, Want: "its next version succeeds", Got: "exit code 0", OK: true})
	}
	if failure := uf.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// replaceVictims gives each victim of f a container of its next version, and adds the engine's view of each target to e.
// The image alone would prove nothing, since both versions may have the same one.
func (uf *upgradeFaults) replaceVictims(ctx context.Context, f nemesis.Fault, e *nemesis.Evidence) error {
	before := map[string]string{}
	for _, name := range f.Targets {
		if n, _ := uf.cluster.System().Node(name); n.Upgrade == nil {
			return fmt.Errorf("node %s has no next version", name)
		}
		c, err := engine.InspectContainer(ctx, uf.cluster.Engine, uf.cluster.ByName[name].NodeID)
		if err != nil {
			return err
		}
		before[name] = c.ID
	}
	if err := uf.w.settleVictims(ctx, f, true); err != nil {
		return err
	}
	if err := parallel.Each(uf.w.victims(f), func(m *cluster.Member) error {
		return m.WithContainer(ctx, func() error { return uf.replace(ctx, uf.cluster.Foreigner(m.Name)) })
	}); err != nil {
		return err
	}
	for _, name := range f.Targets {
		m := uf.cluster.Foreigner(name)
		c, err := engine.InspectContainer(ctx, uf.cluster.Engine, m.NodeID)
		if err != nil {
			return err
		}
		want, got := "a new container of the image "+shortImageID(upgrade.Next(m.Node).Image.ID), "a new container of the image "+shortImageID(c.Image)
		if c.ID == before[name] {
			got = "the old container"
		}
		e.Checks = append(e.Checks, nemesis.Check{Node: name, Want: want, Got: got, OK: got == want})
	}
	return nil
}

// replace exchanges the container of a node that is down. An error ends the run, since the node may be left
// without a container. The caller runs within m.WithContainer.
func (uf *upgradeFaults) replace(ctx context.Context, m *cluster.ForeignNode) error {
	if m.State() != cluster.Down { // a node that has crashed for good keeps its version
		return nil
	}
	err := uf.w.removeContainer(ctx, m)
	if err == nil {
		err = m.CreateNext(ctx)
	}
	if err != nil && uf.cluster.Ctx.Err() == nil {
		uf.cluster.Fail(err)
	}
	return err
}

func shortImageID(id string) string { return fmt.Sprintf("%.12s", strings.TrimPrefix(id, "sha256:")) }

func (uf *upgradeFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	return uf.w.process.observations(ctx, f, inForce)
}
