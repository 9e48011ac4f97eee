package docker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/host/wire"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
)

// Ports of a node in its own network namespace. The agents use the UDP port after
// peerPort for probes.
const (
	httpPort = 8000 // TCP port for clients and control requests
	peerPort = 7000 // TCP port for messages between nodes
)

// stopGrace is how long a node may take to end after SIGTERM. Tests change it.
var stopGrace = 5 * time.Second

// nodeCommand returns the arguments with which torture runs the named node in a
// container.
func (w *World) nodeCommand(name string) []string {
	var peers []string
	for _, m := range w.members {
		peers = append(peers, fmt.Sprintf("%s=%s:%d", m.name, m.ip, peerPort))
	}
	return []string{
		"node", "--target", w.cfg.Target, "--id", name, "--peers", strings.Join(peers, ","),
		"--data", engine.DataDir, "--http", fmt.Sprintf(":%d", httpPort), "--peer", fmt.Sprintf(":%d", peerPort),
		"--options", string(histories.Encode(w.cfg.Options)),
	}
}

func agentCommand() []string { return []string{"agent"} }

// clockSetting returns the clock faults in ls that affect the named node.
func (ls leases) clockSetting(node string) wire.ClockSetting {
	s := wire.ClockSetting{Leases: []wire.ClockFault{}}
	for _, l := range ledger.On(ls, node, nemesis.Clock) {
		p := l.Params
		s.Leases = append(s.Leases, wire.ClockFault{ID: l.ID, Shape: p.Shape, Offset: p.Offset, Period: p.Period, Drift: p.Drift})
	}
	return s
}

func equal(s, o wire.ClockSetting) bool { return slices.Equal(s.Leases, o.Leases) }
