// Package group has the code that nodes of the targets fifo, causal and total share. In
// these targets, the nodes of a group broadcast messages to each other.
//
// # Records
//
// Nodes add the records bcast, deliver and held to the history, which docs/patterns.md describes.
// A node adds held when it restarts.
package group

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/record"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/kit"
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
	known  map[string]bool // IDs of the messages
	values []byte          // values as JSON with commas, ready for the answer to a read
}

// Load reads the messages from disk when the node starts. It records their number if the
// node has run before. The caller must call env.Sync before other nodes or clients learn
// of the messages, as a crash may have left them unsynced.
func (l *Log[E]) Load(env *node.Env) {
	l.Log.Load(env)
	for _, e := range l.All() {
		l.remember(e)
	}
	if env.Life > 1 {
		env.Batch(record.Note(record.BroadcastHeld{Len: l.Len()}))
	}
}

// Add appends e to the log in memory. The caller must write the returned changes to disk.
// They include the record that the node delivered e as message number seq.
func (l *Log[E]) Add(e E, seq int) []node.Change {
	l.remember(e)
	m := e.Content()
	return []node.Change{l.Log.Add(e), record.Note(record.BroadcastDeliver{ID: m.ID, Seq: seq, Value: m.Value})}
}

// remember adds e to the data that the log derives from its messages. It must be called for
// each of them, in their order.
func (l *Log[E]) remember(e E) {
	if l.known == nil {
		l.known = map[string]bool{}
	}
	m := e.Content()
	l.known[m.ID] = true
	if len(l.values) > 0 {
		l.values = append(l.values, ',')
	}
	value, _ := m.Value.MarshalJSON() // null, if it is nil
	l.values = append(l.values, value...)
}

// Has reports whether the log has a message with this ID.
func (l *Log[E]) Has(id string) bool { return l.known[id] }

// Serve handles a client's request: it answers a read with the values of all messages, and
// passes a broadcast to the given function.
func (l *Log[E]) Serve(env *node.Env, r node.Request, broadcast func(*node.Env, node.Request)) {
	switch r.F {
	case "broadcast":
		broadcast(env, r)
	case "read":
		env.Reply(r, json.RawMessage(slices.Concat([]byte("["), l.values, []byte("]"))))
	default:
		env.Fail(r, fmt.Sprintf("there is no operation %q", r.F))
	}
}
