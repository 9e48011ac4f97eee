package record

import "time"

// BreakerCall records that the breaker decides about a call.
type BreakerCall struct {
	ID       string        `json:"id" want:"nonzero"`            // the name of the call
	Decision string        `json:"decision" want:"admit|reject"` // "admit" if the call passes, or "reject"
	At       time.Duration `json:"at" want:"default"`            // optional: the breaker's monotonic clock
}

// BreakerResult records that a call has ended.
type BreakerResult struct {
	ID      string        `json:"id" want:"nonzero"`                 // the name of the call
	OK      bool          `json:"ok" want:"default"`                 // whether it succeeded; false if it is missing
	Ignored bool          `json:"ignored,omitempty" want:"optional"` // optional: true if the result does not count, as it says nothing about the dependency
	At      time.Duration `json:"at" want:"default"`                 // optional: the breaker's monotonic clock
}

// BreakerState records that the breaker changes its state.
type BreakerState struct {
	From string        `json:"from" want:"CLOSED|OPEN|HALF_OPEN"` // "CLOSED", "OPEN" or "HALF_OPEN"
	To   string        `json:"to" want:"CLOSED|OPEN|HALF_OPEN"`   // the new one of these
	At   time.Duration `json:"at" want:"default"`                 // optional: the breaker's monotonic clock
}

// BreakerHit records that a call has arrived at the dependency.
type BreakerHit struct {
	ID string `json:"id" want:"nonzero"` // the name of the call
}

func (BreakerCall) Name() string   { return "call" }
func (BreakerResult) Name() string { return "result" }
func (BreakerState) Name() string  { return "state" }
func (BreakerHit) Name() string    { return "hit" }
