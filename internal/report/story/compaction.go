package story

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// compaction returns a sentence about a client's compaction at the revision of a skipped change, or "".
func (s *scene) compaction() string {
	revision, ok := fact.Revision.In(s.Facts)
	if !ok || s.traits().Measure != kinds.SkippedChanges {
		return ""
	}
	change := "write"
	if fact.Deleted.In(s.Facts) {
		change = "delete"
	}
	for call := range s.h.Spans() {
		before, _ := jsontext.Integer(s.h.Value(call.Begin))
		mayHaveCompacted := s.h.F(call.Begin) == "compact-before" && call.Outcome != histories.Fail && call.Begin < s.last
		if mayHaveCompacted && before == revision {
			return fmt.Sprintf("The skipped %s was the oldest change that the %s had to keep", change, s.request(call.Begin))
		}
	}
	return ""
}
