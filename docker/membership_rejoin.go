package docker

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// equip lets the agent of a renewable node erase the files of any user.
func (mf *membershipFaults) equip(m *cluster.ForeignNode, host *container.HostConfig) {
	if m.Renewable() {
		host.CapAdd = append(host.CapAdd, "DAC_OVERRIDE", "FOWNER")
	}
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
// engine cannot change a container's variables. The node stays down until unpark. The caller runs within
// m.WithContainer.
func (mf *membershipFaults) renew(ctx context.Context, m *cluster.ForeignNode) error {
	mf.seats[m.Name].parked.Store(true)
	return mf.replace(ctx, m, histories.CrashRemoved, rejoining)
}

// replace is like renew, for any node that is Renewable. cause is the kind of the recorded crash, and adapt
// returns the settings of the new container.
func (mf *membershipFaults) replace(ctx context.Context, m *cluster.ForeignNode, cause string, adapt func(system.Node) system.Node) error {
	if s := m.State(); s == cluster.Running || s == cluster.Paused {
		if err := m.Kill(ctx, cause); err != nil {
			return err
		}
	}
	if err := cluster.Retry(ctx, func() error { return mf.w.clock.clocks[m.Name].agent.remove(ctx, mf.cluster) }); err != nil {
		return m.Errorf("remove the clock's agent: %w", err)
	}
	if err := cluster.Retry(ctx, func() error { return engine.RemoveContainer(ctx, mf.cluster.Engine, m.NodeID) }); err != nil {
		return m.Errorf("remove the container: %w", err)
	}
	if len(m.Node.Data) > 0 {
		if _, err := m.Link.Control(ctx, control.Request{Erase: cluster.DisksDir}); err != nil {
			return m.Errorf("erase the data directories: %w", err)
		}
		mf.w.corrupt.noteErasure(m.Member)
	}
	n, err := mf.cluster.Companions.Inherit(ctx, m.Node)
	if err != nil {
		return m.Errorf("%w", err)
	}
	return m.Create(ctx, adapt(n))
}

// unpark starts the process of a node that is out of its group, if it has none.
func (mf *membershipFaults) unpark(ctx context.Context, m *cluster.ForeignNode) error {
	if !mf.seats[m.Name].parked.Swap(false) && m.State() != cluster.Down {
		return nil
	}
	return mf.w.settle(ctx, m.Member)
}

// serves returns an error unless a node that returns to its group answers. A renewed node must also be
// ready, as after a first start, and its writes so far then survive a power loss.
func (mf *membershipFaults) serves(ctx context.Context, m *cluster.ForeignNode, renewed bool) error {
	if m.State() != cluster.Running {
		return errors.New("its process has ended")
	}
	if err := m.Alive(ctx, cluster.CallTimeout); err != nil || !renewed {
		return err
	}
	if p := m.Node.Ready; p != nil {
		if err := m.Ask(ctx, *p, cluster.CallTimeout); err != nil {
			return err
		}
	}
	return mf.w.power.syncDisks(ctx, m)
}
