package cli

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/explore"
)

// addExploration adds the result of explore, as one test case. kept is the run with the
// violation, or nil.
func (j *jobFiles) addExploration(e exploration, kept *conduct.Outcome) {
	if !j.enabled() {
		return
	}
	var b bytes.Buffer
	e.print(&b)
	c := report.Case{Class: j.job.Class, Name: "all executions with " + e.Bounds.String()}
	switch e.Verdict {
	case checker.Invalid:
		c.Status, c.Type, c.Why, c.Text = report.Broken, e.Anomalies[0].Kind, e.Anomalies[0].Why, b.String()
	case checker.Unknown, checker.Vacuous:
		c.Status, c.Type, c.Why = report.Skipped, "unproven", e.Why
	}
	j.job.Cases, j.job.Why, j.job.Output = []report.Case{c}, e.Why, b.String()
	j.job.Counts = [][2]string{{"states", fmt.Sprint(e.States)}, {"depth", fmt.Sprint(e.Depth)}}
	if kept != nil {
		j.job.Story, j.job.Repeat = report.Story(kept.Input()), []string{e.Repeat}
	}
}

// addExploredSelftest adds the result of selftest --explore, with a test case for each planted bug.
func (j *jobFiles) addExploredSelftest(s *explore.Selftest) {
	if !j.enabled() {
		return
	}
	found := 0
	for _, p := range s.Bugs {
		c := report.Case{Class: j.job.Class + "." + p.Target, Name: p.Bug}
		switch {
		case p.Error != "":
			c.Status, c.Type, c.Why, c.Text = report.Errored, "failed", p.Error, p.Error
		case p.Found:
			found++
		case p.Beyond != "":
			c.Status, c.Type, c.Why = report.Skipped, "beyond", "it is beyond a search: "+p.Beyond
		case !p.Tried:
			c.Status, c.Type, c.Why = report.Skipped, "unproven", "interrupted before it was found"
			j.job.Why = "interrupted: not every bug was tried"
		default:
			c.Status, c.Type, c.Why = report.Broken, "not-found", "not found within "+count(p.Events, "event")
			c.Text = fmt.Sprintf("repeat: %s explore %s --bug %s", j.torture, p.Target, p.Bug)
		}
		j.job.Cases = append(j.job.Cases, c)
	}
	if s.Verdict == checker.Vacuous {
		j.job.Why = "there is no planted bug to explore"
	}
	var b strings.Builder
	printExploredSelftest(&b, s, j.torture)
	j.job.Output = b.String()
	j.job.Counts = [][2]string{{"planted bugs", fmt.Sprint(len(s.Bugs))}, {"found", fmt.Sprint(found)}}
}
