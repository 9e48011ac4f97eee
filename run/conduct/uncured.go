package conduct

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/timeline"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
)

// noFinalPhase is the reason that checkers give if no final operation follows a verified cure.
const noFinalPhase = "there is no final phase after the last cure"

// explainUncured adds to r why cures were not verified. If h has final operations, that is also the
// true reason for the checks that were skipped for lack of them.
func explainUncured(r *checker.Result, h histories.History) {
	last := ""
	for _, v := range timeline.Of(h).Faults {
		if v.CuredWell || v.Over < 0 {
			continue
		}
		last = fmt.Sprintf("the cure of %s was not verified (%s)", v.ID, cureFailure(h.At(v.Over)))
		if i := slices.IndexFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "fault-not-cured:"+v.Kind }); i >= 0 {
			appendClause(r, i, fmt.Sprintf("; after %s, %s", v.ID, cureFailure(h.At(v.Over))))
		}
	}
	if last == "" || checker.EndingOf(h).From == h.Len() {
		return
	}
	for i, skipped := range r.Unchecked {
		r.Unchecked[i] = strings.Replace(skipped, noFinalPhase, last, 1)
	}
}

// cureFailure returns the first failed check of each node in the completion of a cure, or else its error.
func cureFailure(done histories.Op) string {
	const longest = 120
	e, _ := histories.Decode[nemesis.Evidence](done) // without evidence, the error remains
	var nodes, seen []string
	for _, c := range e.Checks {
		if strings.HasSuffix(c.Got, context.DeadlineExceeded.Error()) {
			c.Got = "not observed in time" // the rest is the address of a request
		}
		if !c.OK && !slices.Contains(nodes, c.Node) {
			nodes, seen = append(nodes, c.Node), append(seen, c.Node+": "+report.Plain(c.Got, longest))
		}
	}
	if len(seen) == 0 {
		return report.Plain(done.Error, longest)
	}
	return strings.Join(seen, "; ")
}
