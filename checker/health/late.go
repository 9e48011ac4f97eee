package health

import (
	"cmp"
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
)

// lateShare says when Late excuses slow nodes: if the machine was overloaded for more
// than 1/lateShare of the run. Shorter overloads are normal. For example, five nodes that
// catch up after faults overload two processors for a seventh of a run.
const lateShare = 3

// Late returns a reason why correct nodes may have been slow in h: their machine was
// overloaded, or the harness itself made no progress. It returns "" if neither lasted for
// more than a third of the run.
func Late(h histories.History) string {
	if h.Len() == 0 {
		return ""
	}
	span := h.Time(h.Len() - 1).Duration()
	if l := histories.Overloaded(h); l.For > span/lateShare {
		sign := cmp.Or(overload.Waits(l), fmt.Sprintf("%.0f runnable threads on %d CPUs", l.Ready, l.Processors))
		return fmt.Sprintf("the machine was overloaded for %v of %v: %s", l.For.Round(100*time.Millisecond), span.Round(100*time.Millisecond), sign)
	}
	if stood, _ := histories.Stalls(h); stood > span/lateShare {
		return fmt.Sprintf("torture itself was delayed for %v of %v", stood.Round(100*time.Millisecond), span.Round(100*time.Millisecond))
	}
	return ""
}
