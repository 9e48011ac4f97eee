package docker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// Foreign describes the cluster of a system that was not written for torture.
type Foreign struct {
	System system.System // a result of Resolve, with the nodes of Config.Nodes
	// Connect returns the clients, unless the system's client program runs in a container. Requests are
	// those of the workload, for such a program.
	Connect  system.Connect
	Requests []system.Request
	Workload string
	Clients  int // number of clients that are connected before the run begins
	// First is an operation that changes nothing. It must succeed at some node before New returns.
	First histories.Op
	// AskAll makes New await an answer to First from each node that serves clients. A node that
	// gives none, and resembles no node that does, is an error.
	AskAll bool
	// Writeback is the model of the disks. If it is "", the cluster cannot lose power, and its
	// agents need fewer privileges.
	Writeback system.Writeback
	Seed      uint64 // decides which unsynced writes survive
	// Corrupt gives the agents the privileges to damage the nodes' files.
	Corrupt bool
	// Clocks allows faults of kind clock. New then returns an error if the engine cannot enact them.
	Clocks bool
}

// foreignProbePort and the next port carry the agents' probes of links. They lie above the
// ports that Linux assigns to connections, so that no packet of the system has them.
const foreignProbePort = 61790

// standInPort is the TCP port at which the agent accepts connections for a node without a port. With
// it, torture finds the node's address, and verifies faults of kind client.
const standInPort = foreignProbePort + 1

// foreign is the guest for a node of a Foreign system.
type foreign struct {
	*member
	node      system.Node
	settings  container.HostConfig                // of the node's container, without mounts; equipAgent sets them
	started   event                               // the first process has started
	listening event                               // the probe Alive has succeeded
	ready     event                               // so has the probe Ready
	finished  atomic.Bool                         // the last process has ended by itself with exit code 0
	mounts    string                              // directory of the engine's machine in which the agent mounts volatile disks; "": none
	lost      atomic.Int64                        // unsynced bytes that the last power loss discarded
	lostNames atomic.Pointer[[]control.LostNames] // of the last power loss, by data directory
	probing   sync.Mutex                          // held during a probe for the leader, so that no older answer replaces a newer one
	refused   bool                                // the log has a wrong answer to that probe; guarded by probing
	writes    writeCount
	log       *fatalLog
	clock     clockAgent

	awaited atomic.Pointer[probeWait] // nil: the start waits for no probe of this node
}

func newForeign(m *member, n system.Node) *foreign {
	return &foreign{member: m, node: n, log: newFatalLog(m, n.FatalLogs), started: newEvent(), listening: newEvent(), ready: newEvent()}
}

func (m *foreign) traits() traits {
	n := m.node
	return traits{
		port: cmp.Or(n.Port, standInPort), ports: n.Ports, names: n.Names(), stopSignal: cmp.Or(n.StopSignal, "SIGTERM"),
		grace: n.GraceTime(), recovery: n.BootTime(),
		mute: !n.Alive.Speaks(), apart: n.Port == 0 || cmp.Or(n.Alive.Port, n.Port) != n.Port,
	}
}

func (m *foreign) greet(ctx context.Context, h agent.Hello) error {
	h.Peer, h.Foreign, h.Guard = foreignProbePort, true, engine.AdministersNetwork(m.settings)
	_, err := m.link.ask(ctx, agent.Request{Hello: &h})
	return err
}

// create creates the node's container, with its disks and files. n is a result of World.inherit.
func (m *foreign) create(ctx context.Context, n system.Node) (err error) {
	host, disks := m.settings, m.volumes()
	f := m.w.planFiles(m.w.name(m.name), n, disks, &host)
	if err := f.fillVolumes(ctx, nil); err != nil {
		return m.errorf("%w", err)
	}
	if m.mounts != "" {
		if disks, err = m.mountVolatile(ctx); err != nil {
			return err
		}
	}
	host.Mounts = slices.Concat(disks, host.Mounts)
	if err := m.createNode(ctx, containerConfig(n, m.w.cfg.Nodes), &host); err != nil {
		return err
	}
	if err := f.fillRoot(ctx, m.nodeID); err != nil {
		return m.errorf("%w", err)
	}
	return nil
}

// drain has nothing to save, since a foreign node keeps no records.
func (m *foreign) drain(context.Context) (uint64, error) { return 0, nil }

func (m *foreign) crashKind(life, code int, planned string) string {
	const killed, terminated = 128 + 9, 128 + 15
	m.finished.Store(planned == "" && code == 0)
	switch {
	case planned != "":
		return planned
	case code != killed && m.removalExplains(life):
		m.seat.parked.Store(true)
		return histories.CrashRemoved
	case restarts(m.node, code) && !m.loops():
		return histories.CrashSupervised
	case code == killed || code == terminated:
		return histories.CrashExternal
	}
	return fmt.Sprintf("exit %d", code)
}
