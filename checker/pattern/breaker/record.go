package breaker

import "time"

// States of a breaker.
const (
	closed   = "CLOSED"
	open     = "OPEN"
	halfOpen = "HALF_OPEN"
)

// An event is a record of a breaker or of the dependency, in the form that all rules share.
type event struct {
	op int    // its index in the history
	by string // the node
	at time.Duration

	id       string // of the call
	admitted bool
	ok       bool
	ignored  bool
	from, to string
}
