// Package misconduct declares the record with which the simulator ends a run because a node's program is broken.
package misconduct

// Record is the name of the record. Its process is the world, its node is that of the program, and its value is a Failure.
const Record = "program-failed"

// A Failure is what a program has done wrong.
type Failure struct {
	Kind string `json:"kind"` // of the anomaly: one of Kinds
	What string `json:"what"` // a clause whose subject is the node, such as "exited with status 1"
}

// The kinds of failures.
const (
	Exit     = "program-exit"
	Protocol = "protocol-violation"
	Reply    = "malformed-reply"
	Loop     = "livelock"
)

// Kinds has all kinds of failures.
var Kinds = []string{Exit, Protocol, Reply, Loop}
