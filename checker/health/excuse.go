package health

import (
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/timeline"
	"github.com/torture-harness/torture/internal/judge/overload"
)

// LateFor reports whether late nodes can be the cause of a, an anomaly in h of a kind that reports
// slow nodes. They can only if the machine was overloaded, or the harness stood still, at the time
// of the anomaly. They never explain an anomaly for which h shows another cause. Examples are a fault that
// the engine refused, one that another fault blocked, one under which no operation succeeded at all, and a crash loop.
// Each call takes time in proportion to the length of h.
func LateFor(h histories.History, a checker.Anomaly) bool {
	return overload.Explains(h, timeline.Of(h), a.Kind, a.Ops)
}

// quoteRefusal returns the error of the first refused injection of a kind of fault, after a colon, or "".
func quoteRefusal(h histories.History, kind string) string {
	for _, a := range overload.Attempts(h, timeline.Of(h), "fault-not-verified:"+kind) {
		if a.Refused {
			first, _, _ := strings.Cut(a.Error, "\n") // each victim has a line
			return ": " + first
		}
	}
	return ""
}
