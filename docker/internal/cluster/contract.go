package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
)

// Ports of a node in its own network namespace. The agents use the UDP port after
// PeerPort for probes.
const (
	HTTPPort = 8000 // TCP port for clients and control requests
	PeerPort = 7000 // TCP port for messages between nodes
)

// StopGrace is how long a node may take to end after SIGTERM. Tests change it.
var StopGrace = 5 * time.Second

// nodeCommand returns the arguments with which torture runs the named node in a
// container.
func nodeCommand(cl *Cluster, name string) []string {
	var peers []string
	for _, m := range cl.Members {
		peers = append(peers, fmt.Sprintf("%s=%s:%d", m.Name, m.IP, PeerPort))
	}
	return []string{
		"node", "--target", cl.Config.Target, "--id", name, "--peers", strings.Join(peers, ","),
		"--data", engine.DataDir, "--http", fmt.Sprintf(":%d", HTTPPort), "--peer", fmt.Sprintf(":%d", PeerPort),
		"--options", string(histories.Encode(cl.Config.Options)),
	}
}

func AgentCommand() []string { return []string{"agent"} }
