package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/internal/report/tracker"
)

// trackerCalls is the maximum number of calls in a bug report.
const trackerCalls = 16

// BugReport returns a text in Markdown about one defect, for the issue tracker of the system under test. It returns ""
// unless in is an invalid run. A checked file is no run. The text omits the commands of a drill.
//
// anomalies are those of the run that belong to the defect; nil stands for all. command starts the test anew without
// the run's directory; if it is "", the run's manifest may have one. frequency has sentences on how often the defect
// shows, and on the faults that it needs.
func BugReport(in Input, anomalies []checker.Anomaly, command string, frequency ...string) string {
	result := withoutStats(in.Result)
	if anomalies == nil {
		anomalies = result.Anomalies
	}
	if result.Verdict != checker.Invalid || in.ofFile() || len(anomalies) == 0 {
		return ""
	}
	in.Manifest, in.History = drill.OmitInManifest(in.Manifest), drill.OmitInHistory(in.History)
	if in.Manifest.Drill != nil {
		in.Command, command = drill.OmitInCommandLine(in.Command), drill.OmitInCommandLine(command)
	}
	h, a := in.History, asEvidence(in, anomalies)[0]
	r := tracker.Report{
		Find: tracker.Find{Frequency: frequency, Command: command}, Manifest: in.Manifest, History: h, Dir: in.Dir, Replay: in.Command,
		Anomaly: a, Story: explain(in, anomalies), Others: kindCounts(result, result.Anomalies), Schedule: story.Schedule(storyRun(in), a), Models: models(h),
	}
	r.Anomaly.Part, r.Shape = cmp.Or(a.Part, result.Checker), extent.NewIndex(h, anomalies).Of(a).Shape
	calls, words := callsOf(h, a), wordsOf(a.Why+" "+strings.Join(a.Steps, " "))
	r.MoreCalls = max(0, len(calls)-trackerCalls)
	calls = calls[:len(calls)-r.MoreCalls]
	slices.SortFunc(calls, func(a, b histories.Span) int { return cmp.Compare(a.Begin, b.Begin) })
	for _, c := range calls {
		r.Calls = append(r.Calls, tracker.Call{Span: c, Op: citedOp(a, c), Text: callText(h, c, words)})
	}
	return r.Markdown()
}
