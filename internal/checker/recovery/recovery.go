// Package recovery is the test of whether a system serves again after its faults. It has two rules:
//
//   - A request that the system served earlier must be served again. This rule applies to each final
//     operation, at each node and in the system as a whole, and to each class of requests in a probe.
//   - The requests of a probe must not keep failing more often than they did before the first fault.
//
// A [Probe] is the workload of a real system, continued after the faults. Every real system is probed
// after its final operations, and those requests are called canaries. An application is also probed
// before them, without a pause after the last heal. A storm of retries is a metastable failure, which
// lives only while load is offered (Bronson et al., "Metastable Failures in Distributed Systems", HotOS 2021).
//
// An [Account] follows a history op by op, so that a run can end each probe as soon as it has a result.
// [Checker] judges the recorded history with the same Account.
//
// [Rounds] applies the second rule to the rounds of a soak.
//
// The text of an error has a meaning only if the client protocol or the workload declares it.
package recovery

import (
	"encoding/json"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Options are the settings of a run that the rules depend on.
type Options struct {
	// Nodes are the names of all nodes.
	Nodes []string
	// Recovery is the time that nodes may take after the last fault until they answer again.
	Recovery time.Duration
	// Refusals are, by node, the errors that answer a final operation.
	Refusals map[string][]string

	// Patience is the time after Recovery within which a real system must serve. It is 0 for any other
	// system, which is not probed and needs none of the following fields.
	Patience time.Duration
	// ReadOnly reports whether an invocation changes no data.
	ReadOnly func(histories.Op) bool
	// Declares reports whether the workload declares an error as a right answer to the operation f.
	Declares func(f, err string) bool
	// Undeclared means that the workload may have further such errors, which only its author knows.
	Undeclared bool
	// External means that torture did not start the system. It knows no faults then, and claims no recovery of nodes.
	External bool
	// UnderLoad is the time after the last heal within which an application must serve its load. It is 0 for
	// any other system.
	UnderLoad time.Duration
	// Rate is the number of requests per second that the user has asked for.
	Rate float64
	// MinOps is the least number of successes that shows such a recovery.
	MinOps int
}

// LimitedRate is the number of canaries per second once Probe.Limited is true.
const LimitedRate = 25

// The names of the records of requests that the checkers of the workload must not see. Each record has
// the node, the key and the error of the request, and its value is a Request.
const (
	// CanaryRecord is a request of the probe that follows the final operations.
	CanaryRecord = "canary"
	// ReadRecord is a recovery read, which tests whether the final operations can begin before Recovery is over.
	ReadRecord = "recovery-read"
)

// Request describes a canary or a recovery read, and its outcome.
type Request struct {
	F        string         `json:"f"`
	ReadOnly bool           `json:"read-only,omitempty"`
	Began    histories.Time `json:"began"`
	Outcome  string         `json:"outcome"` // ok, fail or info
	// Until is the end of the whole recovery time. Only a recovery read has it.
	Until histories.Time `json:"until,omitempty"`
	// Dequeued is the element that a successful dequeue has returned. Only this result is recorded,
	// since a dequeue removes the evidence that the system still had the element.
	Dequeued json.RawMessage `json:"dequeued,omitempty"`
}

// IsCanary reports whether op is the record of a canary.
func IsCanary(op histories.Op) bool { return op.Process == histories.World && op.F == CanaryRecord }

// End returns the end of the whole recovery time in a history with recovery reads, and else 0. No
// time limit of a later phase begins before it.
func End(h histories.History) histories.Time {
	for i := range h.Len() {
		if h.Process(i) == histories.World && h.F(i) == ReadRecord {
			return untilOf(h.At(i))
		}
	}
	return 0
}

func untilOf(record histories.Op) histories.Time {
	r, _ := histories.Decode[Request](record) // the record of another tool extends no limit
	return r.Until
}
