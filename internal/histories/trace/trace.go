// Package trace describes the messages and the disk accesses of a simulated run, which its history lacks.
// Worlds produce them, and the report draws them.
package trace

import (
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/histories"
)

// FileName is the name of the trace in a run's directory. The file has one Event in each line.
const FileName = "trace.jsonl"

// EventsMax is the number of events that the file keeps. They are the last ones of the run.
const EventsMax = 20_000

// The kinds of events.
const (
	Send    = "send"
	Deliver = "deliver"
	Drop    = "drop"
	Write   = "write" // to the disk's cache
	Sync    = "sync"
)

// An Event is one step of a node or of the network.
type Event struct {
	Time histories.Time `json:"time"`
	Ops  int            `json:"ops"` // number of ops of the history that precede the event
	Kind string         `json:"kind"`
	Node string         `json:"node"` // the sender, for all events of a message

	To      string `json:"to,omitempty"`
	Message int    `json:"message,omitempty"` // number of the message, from 1
	Text    string `json:"text,omitempty"`    // of Send: the message's type and content

	// Of Drop: Fault is the id of the fault that has dropped the message, and Why the cause if there is no fault.
	Fault string `json:"fault,omitempty"`
	Why   string `json:"why,omitempty"`
}

// textMax is the largest size of Event.Text.
const textMax = 200

// Text returns Event.Text for a decoded message of the type with that name.
func Text(name string, message any) string {
	if s, ok := message.(fmt.Stringer); ok {
		return Clip(s.String())
	}
	if content, err := json.Marshal(message); err == nil && string(content) != "{}" {
		name += " " + string(content)
	}
	return Clip(name)
}

// Clip shortens a text to the size of Event.Text.
func Clip(text string) string {
	for i := range text {
		if i > textMax {
			return text[:i] + "…"
		}
	}
	return text
}
