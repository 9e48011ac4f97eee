package records

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// Unread returns the reason for a vacuous verdict if reads have ended in h, and none has succeeded.
// Otherwise it returns "". names are the operations that read.
func Unread(h histories.History, names ...string) string {
	last := -1
	for c := range h.Spans() {
		switch {
		case c.End == histories.Never || !slices.Contains(names, h.F(c.Begin)):
		case c.Outcome == histories.OK:
			return ""
		default:
			last = c.End
		}
	}
	if last < 0 {
		return ""
	}
	return fmt.Sprintf("no read succeeded, so no client has seen the state that the nodes recorded. The last one ended in op %d", last)
}
