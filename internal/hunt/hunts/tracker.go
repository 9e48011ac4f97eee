package hunts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/report/tracker"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// SmallRun returns the directory of a shrunk run of g, or "" if the hunt has none.
func (r Result) SmallRun(g Group) string {
	if g.Examination != nil {
		return g.Examination.ShrunkRun()
	}
	examined := func(other Group) bool { return other.Examination != nil } // the hunt's shrunk run then belongs to that find
	if r.Run != nil && r.Shrunk != nil && r.Run.Run == g.Run && !slices.ContainsFunc(r.Groups, examined) {
		return r.Shrunk.Run
	}
	return ""
}

// BugReport returns the text about g for an issue tracker. It describes the smallest run that shows g, and that
// open can read. Without such a run, the text has little more than a command. Commands begin with program.
// The text of a standstill is "", since that proves no defect.
func (r Result) BugReport(g Group, program string, open func(run string) (*conduct.Outcome, error)) string {
	if g.Standstill {
		return ""
	}
	find := tracker.Find{Command: g.Repeat}
	if strings.Contains(g.Repeat, " replay ") {
		find.Command = ""
		if o, err := open(g.Run); err == nil { // unlike a shrunk run, it has the command line of the test
			find.Command = realsystem.RunCommand(program, o.Manifest)
		}
	}
	for _, run := range []string{r.SmallRun(g), g.Run} {
		if run == "" {
			continue
		}
		o, err := open(run)
		if err != nil {
			continue
		}
		anomalies := symptom.In(o.History, o.Result.Anomalies).With(g.Key())
		if len(anomalies) == 0 && run == g.Run { // the stored result may lack the facts of the key
			anomalies = slices.DeleteFunc(slices.Clone(o.Result.Anomalies), func(a checker.Anomaly) bool { return a.Kind != g.Anomaly })
		}
		if len(anomalies) > 0 { // a shrunk run may lack them
			return report.BugReport(o.Input(), anomalies, find.Command, r.plainFrequency(g, run)...)
		}
	}
	find.Command, find.Frequency = g.Repeat, r.plainFrequency(g, g.Run)
	if r.Settings.Drills {
		find.Command = drill.OmitInCommandLine(find.Command)
	}
	return tracker.WithoutRun(find, r.Settings.Heading(g), g.Sentence)
}

// plainFrequency returns sentences on how often g shows, without torture's own terms. They are for a report about
// that run, and so name no faults of another one, whose nodes may differ.
func (r Result) plainFrequency(g Group, run string) []string {
	sentences := []string{fmt.Sprintf("It showed in %d of %s with random requests", g.Seeds, plural.Count(max(r.Seeds, g.Seeds), "test run"))}
	switch {
	case r.Settings.Soak: // the user may have injected faults
		sentences[0] += "."
	case g.Examination == nil && len(g.Faults) == 0:
		sentences[0] += ", at least once before any fault."
	default:
		sentences[0] += " and faults."
	}
	switch e := g.Examination; {
	case e == nil:
	case len(e.Faults) == 0 || e.Run == run:
		sentences = append(sentences, e.String())
	default:
		sentences = append(sentences, fmt.Sprintf("A replay with %s has shown it too.", plural.Count(len(e.Faults), "fault")))
	}
	return sentences
}
