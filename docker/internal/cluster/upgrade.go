package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
)

// RecordVersions adds a record for each job and node that has a next version. It is called when the run begins.
func (cl *Cluster) RecordVersions() {
	s := cl.System()
	for i, n := range slices.Concat(s.Jobs, s.Nodes) {
		if n.Upgrade != nil {
			cl.Out.Put(rollout.Version{Name: n.Name, Job: i < len(s.Jobs), Version: upgrade.Version(n), Next: upgrade.NextVersion(n)}.Op(), 0)
		}
	}
}

// Current returns the declaration of the node in its present version.
func (m *ForeignNode) Current() system.Node {
	if m.upgraded.Load() {
		return upgrade.Next(m.Node)
	}
	return m.Node
}

// CreateNext creates the container of the node's next version, with the volumes of the previous one. The caller
// must have removed that container, and runs within m.WithContainer.
func (m *ForeignNode) CreateNext(ctx context.Context) error {
	b := m.blueprint
	b.node = upgrade.Next(b.node)
	if err := m.createFrom(ctx, b); err != nil {
		return err
	}
	if !m.upgraded.Swap(true) {
		m.cl.Out.Put(rollout.Version{Name: m.Name, Version: upgrade.NextVersion(m.Node)}.Op(), 0)
	}
	return nil
}

// nextLacksCommand reports whether a start has failed because the node's next image cannot execute its command. That is a
// defect of the new version, and counts as an exit with the returned code. Any other failed start may be the engine's fault.
func (m *Member) nextLacksCommand(ctx context.Context) (code int, ok bool) {
	const notExecutable, notFound = 126, 127
	if f, foreign := m.Guest.(*ForeignNode); !foreign || !f.upgraded.Load() {
		return 0, false
	}
	c, err := engine.InspectContainer(ctx, m.cl.Engine, m.NodeID)
	if err != nil || c.State.Status != container.StateCreated {
		return 0, false
	}
	return c.State.ExitCode, c.State.ExitCode == notExecutable || c.State.ExitCode == notFound
}

// logRefusal adds the engine's reason for a failed start to the node's log, from which explanations quote.
func (m *Member) logRefusal(reason error) {
	log, err := m.Guest.openLog()
	if err == nil {
		_, err = fmt.Fprintln(log, reason)
		err = errors.Join(err, log.Close())
	}
	if err != nil {
		m.cl.Fail(m.Errorf("%w", err))
	}
}

// migrations returns the jobs that have a next version. Each follows those on which it depends, directly or not.
func (cs *Companions) migrations() (ordered []*companion) {
	seen := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		if seen[name] {
			return
		}
		seen[name] = true
		n, _ := cs.cl.System().Node(name)
		c := cs.named(name)
		if c != nil {
			n = c.node
		}
		for _, d := range n.After {
			visit(d.Node)
		}
		if c != nil && n.Upgrade != nil {
			ordered = append(ordered, c)
		}
	}
	for _, c := range cs.all {
		visit(c.node.Name)
	}
	return ordered
}

// MigrationTime returns the longest time for which Migrate lets the jobs run.
func (cs *Companions) MigrationTime() (d time.Duration) {
	for _, c := range cs.migrations() {
		d += c.limit()
	}
	return d
}

// Migrate runs the jobs in their next version, one after the other, and stops at the first that fails. It returns the
// names of those that have ended with exit code 0. It must be called at most once.
func (cs *Companions) Migrate(ctx context.Context) (done []string, err error) {
	for _, c := range cs.migrations() {
		if err := c.runNext(ctx); err != nil {
			return done, err
		}
		cs.cl.Out.Put(rollout.Version{Name: c.node.Name, Job: true, Version: upgrade.NextVersion(c.node)}.Op(), 0)
		done = append(done, c.node.Name)
	}
	return done, nil
}

// runNext runs a job that has ended in a new container of its next version. The old container stays, since a node
// that rejoins its group may inherit files from it.
func (c *companion) runNext(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, c.limit())
	defer cancel()
	next := &companion{cl: c.cl, node: c.node, job: true, blueprint: c.blueprint, sidecar: c.sidecar, started: c.started, ready: c.ready}
	next.blueprint.node = upgrade.Next(c.blueprint.node)
	if err := next.create(ctx, c.cl.Name(engine.RoleCompanion, c.node.Name, rollout.Kind)); err != nil {
		return c.errorf("%w", err)
	}
	for {
		switch code, err := next.runOnce(ctx); {
		case err != nil && ctx.Err() != nil:
			return c.errorf("its next version has not succeeded within %v. Declare a longer boot time if it needs that", c.limit())
		case err != nil:
			return c.errorf("%w", err)
		case code == 0:
			return nil
		case !c.node.Restart || c.cl.Rest(ctx, RestartDelay) != nil:
			return c.errorf("its next version ended with exit code %d", code)
		}
	}
}
