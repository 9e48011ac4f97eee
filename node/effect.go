package node

import (
	"encoding/json"
	"time"
)

// EffectKind is the kind of an Effect. It determines which of the Effect's fields are in
// use.
type EffectKind uint8

const (
	// Send sends a message. In the Effect, Body is the encoded message and To its
	// receiver. The network may lose, duplicate, delay and reorder it.
	Send EffectKind = iota + 1
	// Answer answers a client's request. In the Effect, Req is the number of the request.
	// If OK is true, the operation took effect. Then Value is its result, and Ext has
	// further fields that the history stores with it. If OK is false, the operation never
	// took effect and never will, and Error has the reason.
	Answer
	// SetTimer sets a timer. In the Effect, Name is the timer's name, and After the
	// duration on the node's clock until it fires. It replaces a timer of the same name.
	// A negative After removes the timer.
	SetTimer
	// Write applies the list Changes of the Effect to the disk atomically. Before the
	// next Sync a power loss can undo them. The death of the process alone cannot.
	Write
	// Sync makes all earlier writes durable before any later effect happens. A write can
	// also contain notes, which are records for the history. Sync adds them to the
	// history.
	Sync
	// Record adds a record to the history. In the Effect, Name is the record's operation
	// name and Value its value. A later crash or power loss does not remove the record.
	Record
	// Role announces that the node now plays a role, such as leader. In the Effect, Name
	// is the role, and Term the term since which the node plays it.
	Role
)

// Effect is an action that a node requests, such as sending a message. The simulator
// performs it or, in a container, the program that runs the node. One struct serves all
// kinds instead of an interface, because a simulation performs millions of effects.
type Effect struct {
	Kind    EffectKind
	OK      bool
	To      ID
	Name    string
	Req     uint64
	Term    uint64
	After   time.Duration
	Body    []byte
	Value   json.RawMessage
	Error   string
	Ext     map[string]json.RawMessage
	Changes []Change
}

// Change is one change in a write to a node's disk: it stores a value under a key, or
// deletes the key. It can also be a note. A note leaves the disk as it is, and adds a
// record to the history: see Note.
type Change struct {
	Kind  ChangeKind
	Key   string // disk key; for a note, which adds a record to the history, the record's operation name
	Value []byte // encoded value; for a note, which adds a record to the history, the record's value as JSON
}

// ChangeKind is the kind of a Change. Its numbers are stored on disk and must not change.
type ChangeKind uint8

const (
	PutChange ChangeKind = iota
	DeleteChange
	NoteChange
)

// Put returns the change that stores value under key, in the form that Marshal defines.
func Put(key string, value any) Change { return Change{Key: key, Value: Marshal(value)} }

// Del returns the change that deletes key.
func Del(key string) Change { return Change{Kind: DeleteChange, Key: key} }

// Note returns a change that adds a record to the history, where checkers read it. The
// parameter f is the record's operation name, as in Jepsen. Pass the note to Env.Batch
// together with the disk changes that the record describes.
//
// The record appears only when these changes are durable. So it never claims more than
// the disk holds:
//
//   - The record appears once, at the first Sync after the write.
//   - If the process dies before that Sync, the record appears at the first Sync of the
//     next process.
//   - If a power loss undoes the changes, the record never appears.
//
// For example, a member of a group delivers message 7:
//
//	env.Batch(node.Put("log/7", m), node.Note("deliver", 7))
//	env.Sync()
func Note(f string, value any) Change {
	return Change{Kind: NoteChange, Key: f, Value: validJSON("note", f, value)}
}

// Ext is a named field that a history stores beside the value of an answer.
type Ext struct {
	Name  string
	Value any
}
