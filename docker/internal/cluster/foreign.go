package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// foreignProbePort and the next port carry the agents' probes of links. They lie above the
// ports that Linux assigns to connections, so that no packet of the system has them.
const foreignProbePort = 61790

// standInPort is the TCP port at which the agent accepts connections for a node without a port. With
// it, torture finds the node's address, and verifies faults of kind client.
const standInPort = foreignProbePort + 1

// ForeignNode is the guest for a node of a Foreign system.
type ForeignNode struct {
	*Member
	Node      system.Node
	Settings  container.HostConfig // of the node's container, without mounts; equipAgent sets them
	started   event                // the first process has started
	listening event                // the probe Alive has succeeded
	ready     event                // so has the probe Ready
	finished  atomic.Bool          // the last process has ended by itself with exit code 0
	mounts    string               // directory of the engine's machine in which the agent mounts volatile disks; "": none
	probing   sync.Mutex           // held during a probe for the leader, so that no older answer replaces a newer one
	refused   bool                 // the log has a wrong answer to that probe; guarded by probing
	log       *fatalLog
	blueprint blueprint // of the present container; guarded by containerLock
	upgraded  atomic.Bool

	awaited atomic.Pointer[probeWait] // nil: the start waits for no probe of this node
}

func newForeign(m *Member, n system.Node) *ForeignNode {
	return &ForeignNode{Member: m, Node: n, log: newFatalLog(m, n.FatalLogs), started: newEvent(), listening: newEvent(), ready: newEvent()}
}

func (m *ForeignNode) Traits() Traits {
	n := m.Node
	return Traits{
		port: cmp.Or(n.Port, standInPort), ports: n.Ports, names: n.Names(), StopSignal: cmp.Or(n.StopSignal, "SIGTERM"),
		Grace: n.GraceTime(), Recovery: n.BootTime(),
		Mute: !n.Alive.Speaks(), Apart: n.Port == 0 || cmp.Or(n.Alive.Port, n.Port) != n.Port,
	}
}

func (m *ForeignNode) greet(ctx context.Context, h agent.Hello) error {
	h.Peer, h.Foreign, h.Guard = foreignProbePort, true, engine.AdministersNetwork(m.Settings)
	_, err := m.Link.Ask(ctx, agent.Request{Hello: &h})
	return err
}

// Create creates the node's container, with its disks and files. n is a result of Companions.Inherit.
func (m *ForeignNode) Create(ctx context.Context, n system.Node) (err error) {
	host, disks := m.Settings, m.volumes()
	f := m.cl.Storage.planFiles(m.cl.Name(m.Name), n, disks, &host)
	if err := f.fillVolumes(ctx, nil); err != nil {
		return m.Errorf("%w", err)
	}
	if m.mounts != "" {
		if disks, err = m.MountVolatile(ctx); err != nil {
			return err
		}
	}
	host.Mounts = slices.Concat(disks, host.Mounts)
	return m.createFrom(ctx, f.blueprint())
}

// RemoveCopies removes the node's copies of mounted directories, with all that it has written there. It must follow the
// removal of the container. The next Create makes new copies.
func (m *ForeignNode) RemoveCopies(ctx context.Context) error {
	for _, name := range m.blueprint.copies {
		err := Retry(ctx, func() error { return engine.IgnoreNotFound(m.cl.Engine.VolumeRemove(ctx, name, false)) })
		if err != nil {
			return m.Errorf("remove the volume %s: %w", name, err)
		}
	}
	return nil
}

// createFrom creates the node's container, whose volumes must have their content.
func (m *ForeignNode) createFrom(ctx context.Context, b blueprint) error {
	m.blueprint = b
	if err := m.createNode(ctx, containerConfig(b.node, m.cl.Config.Nodes), &b.host); err != nil {
		return err
	}
	if err := m.cl.Storage.CopyFiles(ctx, m.NodeID, b.rootFiles); err != nil {
		return m.Errorf("%w", err)
	}
	return nil
}

func (m *ForeignNode) saveRecords(context.Context) error { return nil }

// drain has nothing to save, since a foreign node keeps no records.
func (m *ForeignNode) drain(context.Context) (uint64, error) { return 0, nil }

func (m *ForeignNode) crashKind(_, code int, planned string) string {
	const killed, terminated = 128 + 9, 128 + 15
	m.finished.Store(planned == "" && code == 0)
	switch {
	case planned != "":
		return planned
	case code == killed || code == terminated:
		return histories.CrashExternal
	}
	return fmt.Sprintf("exit %d", code)
}
