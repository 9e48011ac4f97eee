package docker

import (
	"context"
	"errors"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/system/upgrade"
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
	return upgrade.Override(n, n.Members.Rejoin.Command, n.Members.Rejoin.Env)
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
	if err := mf.w.removeContainer(ctx, m); err != nil {
		return err
	}
	err := m.RemoveCopies(ctx)
	if err != nil {
		return err
	}
	if len(m.Node.Data) > 0 {
		if _, err := m.Link.Control(ctx, control.Request{Erase: cluster.DisksDir}); err != nil {
			return m.Errorf("erase the data directories: %w", err)
		}
		mf.w.corrupt.noteErasure(m.Member)
	}
	n, err := mf.cluster.Companions.Inherit(ctx, m.Current())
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
