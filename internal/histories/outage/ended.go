package outage

import "github.com/torture-harness/torture/histories"

// EndedByItself is the error of an operation at a node whose process has ended without a fault, and stays down. That
// is an anomaly already. No checker asks such a node to recover, so final operations need not wait for it.
const EndedByItself = histories.NotReceived + ": the node ended by itself"

// These are the errors of an operation that a built-in client has not sent, since the run has reached its limit of
// connections. Hanging writes use these up, so such a read says nothing about the reads of the system.
const (
	TooManyConnections        = "too-many-connections"
	TooManyWaitingConnections = "too-many-waiting-connections"
)
