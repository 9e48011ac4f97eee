package record

import (
	"encoding/json"
	"time"
)

// Attempt records that a caller begins an attempt.
type Attempt struct {
	Call string        `json:"call" want:"nonzero"` // the name of the call
	N    int           `json:"n" want:"unjudged"`   // optional: the number of the attempt, from 0; not judged
	At   time.Duration `json:"at" want:"default"`   // optional: the caller's monotonic clock
}

// AttemptEnd records that the attempt ends.
type AttemptEnd struct {
	Attempt
	Result    string         `json:"result" want:"nonzero" alias:"error"` // "ok" or an error
	Retryable *bool          `json:"retryable,omitempty" want:"optional"` // optional: false if a retry would fail, too
	After     time.Duration  `json:"after,omitempty" want:"default"`      // optional: the delay that the dependency requests
	Wait      *time.Duration `json:"wait,omitempty" want:"default"`       // optional: the delay until the next attempt that the caller plans
}

// RetryGiveUp records that the caller reports an error to its client.
type RetryGiveUp struct {
	Call  string        `json:"call" want:"nonzero"`                  // the name of the call
	Error string        `json:"error" want:"optional" alias:"result"` // the error
	At    time.Duration `json:"at" want:"default"`                    // optional: the caller's monotonic clock
}

// RetrySuccess records that the caller reports a success to its client.
type RetrySuccess struct {
	Call string `json:"call" want:"nonzero"` // the name of the call
}

// Reply records that the dependency answers an attempt.
type Reply struct {
	Call  string        `json:"call" want:"nonzero"`             // the name of the call
	N     int           `json:"n,omitempty" want:"default"`      // optional: the number of the attempt, by default 0
	Error string        `json:"error,omitempty" want:"optional"` // optional: why the attempt had no effect
	After time.Duration `json:"after,omitempty" want:"default"`  // optional: the delay that the dependency requests
}

// RetryEffect records that a call takes effect at the dependency.
type RetryEffect struct {
	Call   string          `json:"call" want:"id"`         // the name of the call
	Value  json.RawMessage `json:"value" want:"optional"`  // optional: the value of the client's operation "call"
	Result int             `json:"result" want:"optional"` // optional: the result that this operation must return
}

func (Attempt) Name() string      { return "attempt" }
func (AttemptEnd) Name() string   { return "attempt-end" }
func (RetryGiveUp) Name() string  { return "give-up" }
func (RetrySuccess) Name() string { return "success" }
func (Reply) Name() string        { return "reply" }
func (RetryEffect) Name() string  { return "effect" }
