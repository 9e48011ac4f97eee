package store

import (
	"encoding/json"
	"time"
)

// Explored is an execution that torture explore has found. A replay performs its steps
// again.
type Explored struct {
	Steps []Step `json:"steps"`
	// Healed means that the run goes on after the steps: the faults end, and clients send their
	// final operations.
	Healed    bool     `json:"healed,omitempty"`
	Forbidden []string `json:"forbidden,omitempty"` // anomalies that count although the target permits them
}

// Step is one thing that happens to one node in an explored execution.
type Step struct {
	// Event is the number of the event to which the step belongs, from 1. It is 0 for first
	// starts, and for steps that only send messages and leave their node unchanged.
	Event int           `json:"event,omitempty"`
	Node  string        `json:"node"`
	Kind  string        `json:"kind"`         // start, request, receive, timer, wait or crash
	At    time.Duration `json:"at,omitempty"` // reading of the node's clock, ns

	F     string          `json:"f,omitempty"` // of a request, as are Key and Value
	Key   json.RawMessage `json:"key,omitempty"`
	Value json.RawMessage `json:"value,omitempty"`

	From    string `json:"from,omitempty"`    // sender of a received message
	Message string `json:"message,omitempty"` // its text
	Nth     int    `json:"nth,omitempty"`     // number of different messages with the same text that were sent on this link before

	Timer string `json:"timer,omitempty"` // name of a timer that fires

	Draws []int  `json:"draws,omitempty"` // number of the value of each random draw; missing ones are 0
	Seed  uint64 `json:"seed,omitempty"`  // if it is not 0, it decides the draws instead

	Crash *StepCrash `json:"crash,omitempty"` // nil: the node survives the step
}

// StepCrash is a crash during a Step.
type StepCrash struct {
	After int  `json:"after"`           // number of effects that took place
	Power bool `json:"power,omitempty"` // the node lost power; otherwise only its process died
	Lost  int  `json:"lost,omitempty"`  // number of unsynced batches that the power loss undid
}
