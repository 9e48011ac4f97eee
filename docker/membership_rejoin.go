package docker

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// renewable reports whether the node gets a new container after each removal from its group.
func (m *member) renewable() bool {
	n, _ := m.w.system().Node(m.name)
	return n.Members != nil && n.Members.Rejoin != nil
}

// rejoining returns n with the settings with which it rejoins its group.
func rejoining(n system.Node) system.Node {
	r := n.Members.Rejoin
	if r.Command != nil {
		n.Command = r.Command
	}
	n.Env = append(slices.DeleteFunc(slices.Clone(n.Env), func(old string) bool {
		name, _, _ := strings.Cut(old, "=")
		return slices.ContainsFunc(r.Env, func(given string) bool { return strings.HasPrefix(given, name+"=") })
	}), r.Env...)
	return n
}

// renew ends the process of a removed node, erases its data, and replaces its container, since the
// engine cannot change a container's variables. The node stays down until unpark. The caller holds
// m.containerLock.
func (m *foreign) renew(ctx context.Context) error {
	m.seat.parked.Store(true)
	if s := m.now(); s == running || s == paused {
		if err := m.kill(ctx, histories.CrashRemoved); err != nil {
			return err
		}
	}
	if err := retry(ctx, func() error { return engine.RemoveContainer(ctx, m.w.cli, m.nodeID) }); err != nil {
		return m.errorf("remove the container: %w", err)
	}
	if len(m.node.Data) > 0 {
		if _, err := m.link.control(ctx, control.Request{Erase: disksDir}); err != nil {
			return m.errorf("erase the data directories: %w", err)
		}
		m.noteErasure()
	}
	n, err := m.w.inherit(ctx, m.node)
	if err != nil {
		return m.errorf("%w", err)
	}
	return m.create(ctx, rejoining(n))
}

// unpark starts the process of a node that is out of its group, if it has none.
func (m *foreign) unpark(ctx context.Context) error {
	if !m.seat.parked.Swap(false) && m.now() != down {
		return nil
	}
	return m.settle(ctx)
}

// serves returns an error unless a node that returns to its group answers. A renewed node must also be
// ready, as after a first start, and its writes so far then survive a power loss.
func (m *foreign) serves(ctx context.Context, renewed bool) error {
	if m.now() != running {
		return errors.New("its process has ended")
	}
	if err := m.alive(ctx, callTimeout); err != nil || !renewed {
		return err
	}
	if p := m.node.Ready; p != nil {
		if err := m.ask(ctx, *p, callTimeout); err != nil {
			return err
		}
	}
	return m.syncDisks(ctx)
}
