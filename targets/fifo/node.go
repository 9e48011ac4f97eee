// Package fifo implements FIFO broadcast: all nodes of a group deliver the messages of each
// sender in the order in which it sent them.
//
// It follows Hadzilacos and Toueg, "A modular approach to fault-tolerant broadcasts and
// related problems", Cornell TR 94-1425, 1994. Senders number their messages, and nodes
// deliver them by number. Package group has this algorithm, as causal broadcast extends it.
//
// With the flag by=tcp, messages have no numbers. Each node has a connection to each other
// node, which keeps their order. A message is lost if the connection ends before it arrives.
//
// # Records
//
// Nodes add the records of package group to the history. With by=tcp they also add disconnect.
//
// This package is part of torture's implementation, and is not meant for users.
package fifo

import (
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/group"
)

// Messages is the codec of the messages between nodes.
var Messages = group.Messages(segment{}, ack{})

// New returns a node of the group.
func New(o node.Options) node.Node {
	if o.Flag("by") == "tcp" {
		return &streamer{bug: o.Bug, in: map[node.ID]incoming{}, out: map[node.ID]outgoing{}}
	}
	return group.NewFIFO(o)
}

// entry is a message in the log of a streamer.
type entry struct{ group.Message }

// NeverChangedInMemory implements reload.Immutable.
func (entry) NeverChangedInMemory() {}

// streamer is a node that relies on its connections for the order of messages, and for their
// arrival.
type streamer struct {
	bug string
	log group.Log[entry]
	in  map[node.ID]incoming // connections from other nodes
	out map[node.ID]outgoing // connections to other nodes
	// opened is the number of connections that this process has opened.
	opened uint64
}

func (m *streamer) Start(env *node.Env) {
	m.log.Load(env)
	env.Sync() // also writes that a crash left unsynced
	if env.Life > 1 {
		for _, p := range env.Peers {
			m.disconnect(env, p) // the connections ended with the process
		}
	}
	env.After(tick, "tick")
}

func (m *streamer) Request(env *node.Env, r node.Request) {
	m.log.Serve(env, r, m.broadcast)
}

// broadcast delivers a client's message at this node, and passes it to all connections.
func (m *streamer) broadcast(env *node.Env, r node.Request) {
	e := group.Message{ID: kit.Name(env, r), Value: r.Value}
	env.Batch(append([]node.Change{e.Accepted()}, m.log.Add(entry{e}, m.log.Len())...)...)
	env.Sync()
	env.Reply(r, r.Value, node.Ext{Name: "id", Value: e.ID})
	for _, p := range env.Peers {
		if p != env.ID {
			m.write(env, p, e)
		}
	}
}

// deliver appends messages from a connection to the log.
func (m *streamer) deliver(env *node.Env, all []group.Message) {
	var changes []node.Change
	for _, e := range all {
		changes = append(changes, m.log.Add(entry{e}, m.log.Len())...)
	}
	env.Batch(changes...)
	env.Sync() // before clients read them
}

func (m *streamer) Receive(env *node.Env, from node.ID, message any) {
	switch message := message.(type) {
	case segment:
		m.receive(env, from, message)
	case ack:
		m.acknowledged(env, from, message)
	}
}

func (m *streamer) Timer(env *node.Env, _ string) {
	for _, p := range env.Peers {
		m.retransmit(env, p)
	}
	env.After(tick, "tick")
}
