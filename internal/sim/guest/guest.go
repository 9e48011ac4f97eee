// Package guest is the interface between the simulator and a node that has a process of its own. Such a node needs
// more than package node offers: its process must follow the faults, and it has peers that are no nodes.
package guest

import (
	"encoding/json"
	"math/rand/v2"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// A Node is a simulated node with a process. The simulator recognizes it by these methods.
type Node interface {
	node.Node
	// Attach is called before Start.
	Attach(Host)
	// Latency returns the time that one message of the node takes, beyond the delay of its link.
	Latency(*rand.Rand) time.Duration
	// Pause is called when a fault suspends the node, and again when the node may go on.
	Pause(paused bool)
	// Crash is called when a fault has ended the node. No other method is called afterwards.
	Crash()
}

// A Host is the simulator, as one life of one Node sees it. Unlike the effects of node.Env, its methods act at once,
// and may be called while another node handles an event.
type Host interface {
	// Wake makes the node's timer with this name fire now, or at the end of a pause. After a crash it does nothing.
	Wake(timer string)
	// Answer completes a request to the node. After a crash it does nothing.
	Answer(request uint64, outcome histories.Type, value json.RawMessage, why string)
	// Carry takes an encoded message to or from a party outside the cluster, and calls arrive after delay. No fault
	// affects it. Messages between the same parties with the same delay keep their order.
	Carry(from, to string, message []byte, delay time.Duration, arrive func())
	// Record adds a record of the world to the history.
	Record(name string, value any)
	// Stop ends the run with a record about the node.
	Stop(record string, value any)
}
