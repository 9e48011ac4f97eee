package resilience

import "github.com/torture-harness/torture/internal/histories/record"

// These types are the values of the records by which callers report what they do. The packages
// retry and breaker in checker/pattern read them, and docs/reference/generated/records.md describes their fields.
type (
	// Attempt is the record attempt: attempt N of a call begins, from 0.
	Attempt = record.Attempt
	// AttemptEnd is the record attempt-end: the attempt ended with "ok" or an error.
	AttemptEnd = record.AttemptEnd
	// GaveUp is the record give-up: the call failed.
	GaveUp = record.RetryGiveUp
	// Decision is the record call: a breaker lets a call pass (admit), or not (reject).
	Decision = record.BreakerCall
	// Outcome is the record result: the call ended.
	Outcome = record.BreakerResult
)
