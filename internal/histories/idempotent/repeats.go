package idempotent

import (
	"iter"
	"time"

	"github.com/torture-harness/torture/histories"
)

// A RepeatKind is a relation between two attempts of a request.
type RepeatKind int

const (
	AfterSuccess RepeatKind = iota // the earlier attempt had succeeded
	Concurrent                     // the attempts overlap, and the service answered both
	AfterUnknown                   // the earlier attempt had ended with an unknown outcome, and none had succeeded
	AtOtherNode                    // the earlier attempt succeeded, at another node
	MuchLater                      // the earlier attempt had succeeded at least LongAfter before

	RepeatKinds = iota // the number of kinds
)

// LongAfter is the least time from a success to a repeat of the kind MuchLater.
const LongAfter = 5 * time.Second

// String returns a phrase that follows the words "requests that are sent again".
func (k RepeatKind) String() string {
	return [...]string{"after a success", "during another attempt", "after an unknown outcome", "to another node", "long after the first attempt"}[k]
}

// A Repeat is an attempt that the service has answered, with an earlier one that may have taken effect.
// Only such a pair can show a second effect.
type Repeat struct {
	Kind           RepeatKind
	Earlier, Later Attempt
}

// Repeats returns the repeats of r, which belongs to h. An attempt has at most one of each kind, with
// the first earlier attempt that fits.
func (r *Request) Repeats(h histories.History) iter.Seq[Repeat] {
	return func(yield func(Repeat) bool) {
		firstSuccess := histories.Never
		for _, a := range r.Attempts {
			if a.Outcome == histories.OK {
				firstSuccess = min(firstSuccess, a.End)
			}
		}
		for i, later := range r.Attempts {
			if !later.Answered() {
				continue
			}
			var found [RepeatKinds]bool
			for _, earlier := range r.Attempts[:i] {
				for kind, holds := range relations(h, earlier, later, firstSuccess) {
					if holds && !found[kind] && !yield(Repeat{RepeatKind(kind), earlier, later}) {
						return
					}
					found[kind] = found[kind] || holds
				}
			}
		}
	}
}

// relations reports for each kind whether it holds between two attempts. The service has answered the later one.
func relations(h histories.History, earlier, later Attempt, firstSuccess int) [RepeatKinds]bool {
	over := earlier.End < later.Begin
	afterSuccess := over && earlier.Outcome == histories.OK
	eitherSucceeded := earlier.Outcome == histories.OK || later.Outcome == histories.OK
	return [...]bool{
		AfterSuccess: afterSuccess,
		Concurrent:   !over && earlier.Answered() && eitherSucceeded && firstSuccess > later.Begin,
		AfterUnknown: over && earlier.Outcome == histories.Info && firstSuccess > later.Begin,
		AtOtherNode:  earlier.Outcome == histories.OK && earlier.Node != later.Node,
		MuchLater:    afterSuccess && h.Time(later.Begin) >= h.Time(earlier.End).Add(LongAfter),
	}
}

// CountRepeats returns the number of repeats of each kind. l must be the Log of h.
func (l Log) CountRepeats(h histories.History) (counts [RepeatKinds]int) {
	for _, a := range l.Accounts {
		for _, r := range a.Requests {
			for repeat := range r.Repeats(h) {
				counts[repeat.Kind]++
			}
		}
	}
	return counts
}
