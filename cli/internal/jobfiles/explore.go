package jobfiles

import (
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/explore"
	"github.com/torture-harness/torture/report"
)

// AddExploration adds the result of explore, as one test case. output is the text that the command
// prints about it. kept is the run with the violation, or nil. Its commands must begin with
// Command.Program.
func (j *Files) AddExploration(e *explore.Result, output string, kept *conduct.Outcome) {
	if !j.Enabled() {
		return
	}
	c := report.Case{Class: j.job.Class, Name: "all executions with " + e.Bounds.String()}
	switch e.Verdict {
	case checker.Invalid:
		c.Status, c.Type, c.Why, c.Text = report.Broken, e.Anomalies[0].Kind, e.Anomalies[0].Why, output
	case checker.Unknown, checker.Vacuous:
		c.Status, c.Type, c.Why = report.Skipped, "unproven", e.Why
	}
	j.job.Cases, j.job.Why, j.job.Output = []report.Case{c}, e.Why, output
	j.job.Counts = [][2]string{{"states", fmt.Sprint(e.States)}, {"depth", fmt.Sprint(e.Depth)}}
	if kept != nil {
		j.job.Story, j.job.Repeat = report.Story(kept.Input()), []string{kept.Repeat}
		j.addBugReport(kept, "")
	}
}
