// Package refusal finds refusals that nothing in a history explains.
//
// A workload declares errors that answer a request, such as key-in-use. Each states a fact about the
// system, so the history must have a possible cause for it. The rule of a refusal selects the
// occasions: the calls that have no such cause. [Judge] counts how many of them were refused.
//
// A system that retries a request internally may collide with its own first attempt. That explains a
// single refusal, but not a series of them. A series breaks no guarantee for certain, so its
// verdict is Unknown.
package refusal

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/system"
)

// Declared reports whether one of a workload's requests declares err as a right answer to the operation f.
func Declared(requests []system.Request, f, err string) bool {
	return slices.ContainsFunc(requests, func(r system.Request) bool { return r.F == f && slices.Contains(r.Refusals, system.NoEffect(err)) })
}

// limits has the least numbers of refusals that make a series, among a number of consecutive occasions.
// The smaller a share is, the more refusals it takes to tell it from an accident.
var limits = []struct{ refused, among int }{{3, 3}, {5, 50}, {10, 500}}

// settling is the time after a fault in which a system still retries more often than usual.
const settling = 2 * time.Second

// Judge returns the reason for an Unknown verdict if a series of the occasions failed with the error
// refusal, and else "". although is a clause about what all occasions have in common. Judge sorts them.
//
// Calls do not count if a fault or an overload may have caused retries. Concurrent refusals count
// as one, since one broken connection affects all calls in flight.
func Judge(h histories.History, refusal, although string, occasions []histories.Span) string {
	isRefused := func(c histories.Span) bool { return Is(h, c, refusal) }
	if !slices.ContainsFunc(occasions, isRefused) {
		return ""
	}
	t := timeline.Of(h)
	disturbed := timeline.Union(t.Times(t.Faulty(), settling), t.Times(t.Down(), settling), t.Late(h.Time))
	slices.SortFunc(occasions, func(a, b histories.Span) int { return a.Begin - b.Begin })
	var answered []histories.Span
	var refused []int // indices in answered
	for _, c := range occasions {
		switch {
		case c.Outcome != histories.OK && !isRefused(c), disturbed.Overlaps(h.Time(c.Begin), h.Time(c.End)):
		case c.Outcome == histories.OK:
			answered = append(answered, c)
		case len(refused) == 0 || answered[refused[len(refused)-1]].End < c.Begin:
			refused, answered = append(refused, len(answered)), append(answered, c)
		}
	}
	for i, first := range refused {
		for _, l := range limits {
			if last := i + l.refused - 1; last < len(refused) && refused[last]-first < l.among {
				op := answered[first].End
				return fmt.Sprintf("from op %d on, %d of %d calls of %s failed with %s, although %s. "+
					"Either the system refuses without cause, or the client reports another error as %[5]s",
					op, len(refused)-i, len(answered)-first, h.F(op), refusal, although)
			}
		}
	}
	return ""
}

// Is reports whether the call c failed with the error refusal.
func Is(h histories.History, c histories.Span, refusal string) bool {
	return c.Outcome == histories.Fail && h.Error(c.End) == refusal
}
