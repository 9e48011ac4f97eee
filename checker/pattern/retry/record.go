package retry

import "time"

// An event is a caller's record about one of its calls, in the form that all rules share.
type event struct {
	op   int // its index in the history
	node int // number of the caller
	call string
	at   time.Duration // the caller's clock

	result    string        // of an attempt, or the error of a given-up call
	permanent bool          // the dependency says that a retry would fail, too
	after     time.Duration // delay that the dependency requests
	wait      time.Duration // planned delay until the next attempt, if planned is set
	planned   bool
}
