// Package tcpfault breaks single TCP connections of a node, regardless of their protocol. A Tracker
// sees each packet before the kernel delivers it, and decides whether it passes. So the node needs no
// proxy and no change of its addresses. Package agent connects the Tracker to the kernel.
//
// The *caller* of a connection is the end that has opened it, and the *server* is the other end.
package tcpfault

import (
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// A Rule is one fault of the node's connections.
type Rule struct {
	Fault string       `json:"fault"` // the fault's id
	Kind  nemesis.Kind `json:"kind"`  // reset, reply-loss or blackhole
	// Probability is the chance that a message resets its connection, or that a reply is lost.
	Probability float64 `json:"probability,omitempty"`
	// Silent means that the caller of a lost reply hears nothing more. Otherwise its connection is reset.
	Silent bool `json:"silent,omitempty"`
	// Callers limits the rule to the connections that the node has accepted from these peers, or from
	// nemesis.Clients. If it is nil, the rule applies to all connections of the node.
	Callers []string `json:"callers,omitempty"`
}

// Rules are all faults of a node's connections. An agent ignores a lower Version than that in force.
type Rules struct {
	Version uint64 `json:"version"`
	All     []Rule `json:"all,omitempty"`
}

// A Trap stops the node's output just after the node has sent data to a peer, so that a crash can fall there.
type Trap struct {
	Fault string   `json:"fault"`
	To    []string `json:"to,omitempty"` // nil: any peer
}

// A Probe is a test of one kind of fault. The agent that gets it is the caller, and another agent is the server.
type Probe struct {
	Kind    nemesis.Kind `json:"kind"`
	Address string       `json:"address"` // IPv4 address of the server
	// Held names a connection that stays open between requests. If it is "", the probe opens a new one.
	Held string        `json:"held,omitempty"`
	Wait time.Duration `json:"wait,omitempty"` // for the reply, in ns
}

// An Outcome is the result of a Probe.
type Outcome struct {
	Delivered bool  `json:"delivered,omitempty"` // the server has read the request
	Reply     Reply `json:"reply,omitempty"`
}

// Reply says what the caller of a Probe has got in return.
type Reply string

// The values of Reply.
const (
	Answered Reply = "an answer"
	Reset    Reply = "a reset"
	Silence  Reply = "silence"
)

// A Request asks an agent for one action. Exactly one field is set.
type Request struct {
	// Serve makes the agent answer probes from now on.
	Serve bool   `json:"serve,omitempty"`
	Rules *Rules `json:"rules,omitempty"`
	// Toll requests the connections that the fault with this id has broken.
	Toll string `json:"toll,omitempty"`
	// Hold opens the connection Probe.Held, and Try performs a probe.
	Hold *Probe `json:"hold,omitempty"`
	Try  *Probe `json:"try,omitempty"`
	Arm  *Trap  `json:"arm,omitempty"`
	// Await waits until the trap of the fault with this id has sprung, or is released.
	Await string `json:"await,omitempty"`
	// Release removes the trap of the fault with this id.
	Release string `json:"release,omitempty"`
}

// A Response has the result of a Request.
type Response struct {
	Tolls   []Toll  `json:"tolls,omitempty"`
	Outcome Outcome `json:"outcome,omitzero"`
	// SentTo is the result of Await: the peer whose message has sprung the trap, or "".
	SentTo string `json:"sent-to,omitempty"`
}
