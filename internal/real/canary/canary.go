// Package canary finds out whether a real system serves again after its faults. Final operations
// cannot show that: most of them only read, and each is repeated until it gets an answer.
//
// So the workload resumes after the final operations. Its requests are then called canaries. They
// come last, so that they overwrite no evidence. The history has each as one record of the world,
// which the checkers of the workload ignore.
//
// A [Phase] sends canaries until the system serves as well as before the first fault, or until its
// time is up. [Checker] applies the same rules to the recorded history.
//
// An application must also recover while its load goes on, before the final operations. [Phase.Prolong]
// sends these requests, which are called the aftermath.
package canary

import (
	"encoding/json"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Record is the name of a canary's record. The record has the node, the key and the error of the
// request, and its value is a Request.
const Record = "canary"

// Request describes a canary and its outcome.
type Request struct {
	F        string         `json:"f"`
	ReadOnly bool           `json:"read-only,omitempty"`
	Began    histories.Time `json:"began"`
	Outcome  string         `json:"outcome"` // ok, fail or info
	// Until is the end of the whole recovery time. Only a recovery read has it.
	Until histories.Time `json:"until,omitempty"`
}

// Options are the settings of a run that the rules depend on.
type Options struct {
	// Patience is the time within which the system must serve.
	Patience time.Duration
	// Answers are the errors that the workload declares as right answers, such as "held".
	Answers []string
	// Undeclared means that the workload has further such errors, which only its author knows.
	Undeclared bool
	// UnderLoad is the time after the last cure within which an application must serve its load. It is 0 for
	// any other system.
	UnderLoad time.Duration
	// MinOps is the least number of successes that shows such a recovery.
	MinOps int
}

// recordOf returns the record of a canary or a recovery read, given its invocation and its completion.
func recordOf(invoked, done histories.Op) histories.Op {
	name, r := Record, Request{F: invoked.F, ReadOnly: gen.ReadOnly(invoked), Began: invoked.Time, Outcome: done.Type.String()}
	if json.Unmarshal(invoked.Ext[untilField], &r.Until) == nil {
		name = ReadRecord
	}
	return histories.Op{
		Index: done.Index, Time: done.Time, Process: histories.World, Type: histories.Info, F: name,
		Node: invoked.Node, Key: invoked.Key, Error: done.Error,
		Value: histories.Encode(r),
	}
}

// Is reports whether op is the record of a canary.
func Is(op histories.Op) bool { return op.Process == histories.World && op.F == Record }

// reconnectField marks the invocations for which Reconnects is true.
const reconnectField = "reconnect"

// Reconnects reports whether the invocation op needs a new client. A client that never reconnects
// must not make its node look unrecovered.
func Reconnects(op histories.Op) bool { return op.Ext[reconnectField] != nil }
