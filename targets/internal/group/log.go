// Package group has the code that nodes of the targets fifo, causal and total share. In
// these targets, the nodes of a group broadcast messages to each other.
//
// # Records
//
// Nodes add the records bcast, deliver and held to the history, which docs/reference/generated/records.md describes.
// A node adds held when it restarts.
package group

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// Message is a message that a client has asked a node to broadcast.
type Message struct {
	ID    string          `json:"id"` // unique for ever, so that nodes recognize a message that they receive twice
	Value json.RawMessage `json:"v"`
}

// Content returns m. Entries of a Log embed a Message, and so have this method.
func (m Message) Content() Message { return m }

// Accepted returns the record that the node accepted m from a client. Write it in the same
// batch as m itself.
func (m Message) Accepted() node.Change { return record.Note(record.Broadcast(m)) }

// Log has the messages that a node has delivered, in this order. It has a copy on the node's
// disk. The zero Log is empty.
type Log[E interface{ Content() Message }] struct {
	kit.Log[E]
	known map[string]bool // IDs of the messages; nil until Has needs it
}

// Load reads the messages from disk when the node starts. It records their number if the
// node has run before. The caller must call env.Sync before other nodes or clients learn
// of the messages, as a crash may have left them unsynced.
func (l *Log[E]) Load(env *node.Env) {
	l.Log.Load(env)
	if env.Life > 1 {
		env.Batch(record.Note(record.BroadcastHeld{Len: l.Len()}))
	}
}

// Add appends e to the log in memory. The caller must write the returned changes to disk.
// They include the record that the node delivered e as message number seq.
func (l *Log[E]) Add(e E, seq int) []node.Change {
	m := e.Content()
	if l.known != nil {
		l.known[m.ID] = true
	}
	return []node.Change{l.Log.Add(e), record.Note(record.BroadcastDeliver{ID: m.ID, Seq: seq, Value: m.Value})}
}

// values returns the values of all messages as a JSON list.
func (l *Log[E]) values() json.RawMessage {
	list := append(make([]byte, 0, 2+8*l.Len()), '[')
	for i, e := range l.All() {
		if i > 0 {
			list = append(list, ',')
		}
		value, _ := e.Content().Value.MarshalJSON() // null, if it is nil
		list = append(list, value...)
	}
	return append(list, ']')
}

// Has reports whether the log has a message with this ID.
func (l *Log[E]) Has(id string) bool {
	if l.Len() <= shortLog {
		return slices.ContainsFunc(l.All(), func(e E) bool { return e.Content().ID == id })
	}
	if l.known == nil {
		l.known = make(map[string]bool, l.Len())
		for _, e := range l.All() {
			l.known[e.Content().ID] = true
		}
	}
	return l.known[id]
}

// shortLog is the length up to which Has needs no index. So Has never changes the state of a node
// in an exploration, which would count as another state.
const shortLog = 32

// Serve handles a client's request: it answers a read with the values of all messages, and
// passes a broadcast to the given function.
func (l *Log[E]) Serve(env *node.Env, r node.Request, broadcast func(*node.Env, node.Request)) {
	switch r.F {
	case "broadcast":
		broadcast(env, r)
	case "read":
		env.Reply(r, l.values())
	default:
		env.Fail(r, fmt.Sprintf("there is no operation %q", r.F))
	}
}
