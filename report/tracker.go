package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/tracker"
	"github.com/torture-harness/torture/report/story"
)

// trackerCalls is the maximum number of calls in a bug report.
const trackerCalls = 16

// BugReport returns a text in Markdown about an anomaly of find, for the issue tracker of the system under test.
// It returns "" unless in is an invalid run with such an anomaly. A checked file is no run.
func BugReport(in Input, find tracker.Find) string {
	result := withoutStats(in.Result)
	anomalies := find.Anomalies
	if anomalies == nil {
		anomalies = result.Anomalies
	}
	if result.Verdict != checker.Invalid || in.ofFile() || len(anomalies) == 0 {
		return ""
	}
	h, a := in.History, asEvidence(in, anomalies)[0]
	r := tracker.Report{
		Find: find, Manifest: in.Manifest, History: h, Dir: in.Dir, Replay: in.Command, Anomaly: a, Story: explain(in, anomalies),
		Others: kindCounts(result, result.Anomalies), Schedule: story.Schedule(storyRun(in), a), Models: models(h),
	}
	r.Anomaly.Part = cmp.Or(a.Part, result.Checker)
	calls, words := callsOf(h, a), wordsOf(a.Why+" "+strings.Join(a.Steps, " "))
	r.MoreCalls = max(0, len(calls)-trackerCalls)
	calls = calls[:len(calls)-r.MoreCalls]
	slices.SortFunc(calls, func(a, b histories.Span) int { return cmp.Compare(a.Begin, b.Begin) })
	for _, c := range calls {
		r.Calls = append(r.Calls, tracker.Call{Span: c, Op: citedOp(a, c), Text: callText(h, c, words)})
	}
	return r.Markdown()
}
