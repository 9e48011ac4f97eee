package health

import (
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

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
