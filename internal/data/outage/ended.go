package outage

import "github.com/torture-harness/torture/histories"

// EndedByItself is the error of an operation at a node whose process has ended without a fault, and stays down. That
// is an anomaly already. No checker asks such a node to recover, so final operations need not wait for it.
const EndedByItself = histories.NotReceived + ": the node ended by itself"
