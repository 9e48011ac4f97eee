package jobfiles

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run/explore"
	"github.com/torture-harness/torture/report"
)

// AddSelftest adds the result of a selftest, with a test case for each planted bug. output is the
// text that the command prints about it.
func (j *Files) AddSelftest(s *hunt.Selftest, output string) {
	if !j.Enabled() {
		return
	}
	found, seeds := 0, 0
	for _, p := range s.Bugs {
		c := report.Case{Class: j.job.Class + "." + p.Target, Name: p.Bug}
		seeds += p.Seeds
		switch {
		case p.Error != "":
			c.Status, c.Type, c.Why, c.Text = report.Errored, "failed", p.Error, p.Error
		case p.Found:
			found++
		case p.Hidden != "":
			c.Status, c.Type, c.Why = report.Skipped, "hidden", "clients do not notice it: "+p.Hidden
		case !p.Tried:
			c.Status, c.Type, c.Why = report.Skipped, "unproven", "interrupted before it was found"
			j.job.Why = "interrupted: not every bug was tried"
		default:
			c.Status, c.Type, c.Why = report.Broken, "not-found", "not found within "+plural.Count(p.Seeds, "seed")
			if len(p.Kinds) > 0 {
				c.Why += "; other anomalies: " + strings.Join(p.Kinds, ", ")
			}
			c.Text = fmt.Sprintf("repeat: %s hunt %s --bug %s", j.command.Program, p.Target, p.Bug)
			if s.ClientsOnly {
				c.Text = fmt.Sprintf("repeat: %s selftest %s --clients-only", j.command.Program, p.Target)
			}
		}
		j.job.Cases = append(j.job.Cases, c)
	}
	if s.Verdict == checker.Vacuous {
		j.job.Why = "there is no planted bug"
	}
	j.job.Output = output
	j.job.Counts = [][2]string{{"planted bugs", fmt.Sprint(len(s.Bugs))}, {"found", fmt.Sprint(found)}, {"seeds", fmt.Sprint(seeds)}}
}

// AddExploredSelftest adds the result of selftest --explore, with a test case for each planted bug.
// output is the text that the command prints about it.
func (j *Files) AddExploredSelftest(s *explore.Selftest, output string) {
	if !j.Enabled() {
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
			c.Status, c.Type, c.Why = report.Broken, "not-found", "not found within "+plural.Count(p.Events, "event")
			c.Text = fmt.Sprintf("repeat: %s explore %s --bug %s", j.command.Program, p.Target, p.Bug)
		}
		j.job.Cases = append(j.job.Cases, c)
	}
	if s.Verdict == checker.Vacuous {
		j.job.Why = "there is no planted bug to explore"
	}
	j.job.Output = output
	j.job.Counts = [][2]string{{"planted bugs", fmt.Sprint(len(s.Bugs))}, {"found", fmt.Sprint(found)}}
}
