package cluster

import (
	"regexp"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
)

// Config describes a cluster in containers.
type Config struct {
	RunID   string   // the run's id, unique on the engine; the containers' names contain it
	Dir     string   // the run's directory; the files of a node are in nodes/NODE
	Nodes   []string // names of the nodes
	Roles   []string // declared role of each node, such as voter; nil: none
	Target  string   // name of the system under test
	Options node.Options
	// Foreign is set if the nodes are not torture's own.
	Foreign *Foreign
	// Timeout is how long a client waits for an answer. Then its operation completes as
	// info. 0 means 1 s.
	Timeout time.Duration
	Primary string // role of a node that leads, such as leader
	// Members is the operation that returns the members of a node's group. It is "" if
	// the target has no such operation.
	Members string
	// CPUs limits the processor time of each node: 0.5 is half a processor. 0 means no
	// limit.
	CPUs float64
	// Far are delays of links that simulate distance. They work like faults that are
	// never cured.
	Far []nemesis.Fault
	// Binary is the path of a build of the running program for Linux. If it is "", the
	// containers use the running program. If that cannot run there, docker.New builds another
	// one.
	Binary string
	// Publish is the address of the engine's machine at which clients reach the nodes. An
	// unspecified address, such as 0.0.0.0, stands for all addresses of that machine. If
	// Publish is "", it is the address of the engine, or loopback if the engine is on
	// this machine.
	Publish string
	Log     *zap.Logger // nil: no log
	// Say, if not nil, is called with messages for the user, such as the reason for a
	// long wait.
	Say func(string)
	// Records, if not nil, is called with each line of the nodes' records as it arrives.
	// Calls may be concurrent, and must not keep the line.
	Records func(node string, line []byte)
	// Program is the command with which the user starts torture, quoted for a shell.
	// Error messages suggest commands that begin with it. "" means torture.
	Program string
	// LogPatterns match lines of the nodes' logs that must be kept when a log exceeds its limit.
	LogPatterns []*regexp.Regexp
	// Triggers are events on which faults fall. The world adds a histories.TriggerRecord for each new
	// leader and each matching line that they name.
	Triggers []nemesis.Trigger
	// Sabotage prevents faults from working as requested, to test that torture notices.
	Sabotage ledger.Sabotage
}

// Foreign describes the cluster of a system that was not written for torture.
type Foreign struct {
	System system.System // a result of docker.Resolve, with the nodes of Config.Nodes
	// Connect returns the clients, unless the system's client program runs in a container. Requests are
	// those of the workload, for such a program.
	Connect  system.Connect
	Requests []system.Request
	Workload string
	Clients  int // number of clients that are connected before the run begins
	// First is an operation that changes nothing. It must succeed at some node before docker.New returns.
	First histories.Op
	// AskAll makes docker.New await an answer to First from each node that serves clients. A node that
	// gives none, and resembles no node that does, is an error.
	AskAll bool
	// Writeback is the model of the disks. If it is "", the cluster cannot lose power, and its
	// agents need fewer privileges.
	Writeback system.Writeback
	Seed      uint64 // decides which unsynced writes survive
	// SyncTime is the time of each sync of a node that serves. It needs a Writeback.
	SyncTime time.Duration
	// Corrupt gives the agents the privileges to damage the nodes' files.
	Corrupt bool
	// Clocks allows faults of kind clock. docker.New then returns an error if the engine cannot enact them.
	Clocks bool
	// Connections gives the agents the privileges to break TCP connections, and to stop a node's output for the trigger send.
	Connections bool
}

// Kinds of sabotage that concern the agents. The ledger carries out the others.
const (
	SabotageLiar      ledger.Sabotage = "liar"      // agents acknowledge requests, and ignore them
	SabotagePowerless ledger.Sabotage = "powerless" // agents lack the Linux capabilities that they need
)
