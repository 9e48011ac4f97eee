package jobfiles

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
)

// AddHunt adds the result of a hunt. The commands in the runs of t must begin with Command.Program.
func (j *Files) AddHunt(h *hunt.Hunt, t *hunt.Tally) {
	if !j.Enabled() {
		return
	}
	j.job.Counts = [][2]string{{"first seed", fmt.Sprint(h.First)}}
	for _, c := range []struct {
		name string
		n    int
	}{{"seeds", t.Seeds}, {"valid", t.Valid}, {"invalid", t.Invalid}, {"vacuous", t.Vacuous}, {"unknown", t.Unknown}, {"failed", t.Failed}} {
		j.job.Counts = append(j.job.Counts, [2]string{c.name, fmt.Sprint(c.n)})
	}
	j.job.Counts = append(j.job.Counts, [2]string{"time", t.Elapsed.Round(time.Second).String()})
	j.job.Why, j.job.Output = whyUnproven(t), fmt.Sprintf("from seed %d on, in %v\n%s", h.First, t.Elapsed.Round(time.Millisecond), t)
	j.job.Cases = guaranteeCases(j.job.Class, h, j.job.Why)
	for _, seed := range t.Found {
		if seed.Error != "" { // torture itself failed, since the seed gave two histories
			continue
		}
		again := seed.Repeat
		if len(j.job.Repeat) == 0 {
			j.job.Why = fmt.Sprintf("seed %d: %s", seed.Seed, strings.Join(seed.Kinds, ", "))
			j.job.Repeat = append(j.job.Repeat, again)
		}
		o := keptRun(t, seed)
		if o == nil {
			continue
		}
		details := fmt.Sprintf("seed %d\nrepeat: %s\nrun: %s\n", seed.Seed, again, o.Run)
		story := o
		if o == t.Run && t.Shrunk != nil {
			story = t.Shrunk
			details += fmt.Sprintf("shrunk: %s\n", story.Run)
		}
		if o == t.Run {
			j.job.Repeat = append(j.job.Repeat, story.Repeat)
			j.job.Story = report.Story(story.Input())
			j.job.Output += "\n\nrepeat: " + again + "\n\n" + reportText(story.Input())
		}
		j.addBroken(report.Cases(j.job.Class, o.Input(), ""), report.Cases(j.job.Class, story.Input(), ""), details)
	}
	if reasons := slices.Concat(t.WhyFailed, t.WhyUnknown, t.WhyVacuous); len(j.job.Repeat) == 0 && j.job.Why != "" && len(reasons) > 0 {
		j.job.Repeat = []string{reasons[0].Repeat} // this run prints what to change
	}
}

// whyUnproven returns the reason why a hunt does not count as a test of the guarantees that
// held in it, such as an interrupt. It returns "" if the hunt does count.
func whyUnproven(t *hunt.Tally) string {
	reasons := slices.Concat(t.WhyFailed, t.WhyUnknown)
	if t.Valid == 0 {
		reasons = append(reasons, t.WhyVacuous...)
	}
	switch {
	case t.State == store.Interrupted:
		return fmt.Sprintf("interrupted after %s, %d of them valid", plural.Count(t.Seeds, "seed"), t.Valid)
	case len(reasons) > 0:
		return reasons[0].String()
	case t.Valid == 0:
		return "no seed was valid"
	}
	return ""
}

// guaranteeCases returns a passed test case for each guarantee that h tests, or a skipped
// one if unproven is not empty. A hunt keeps no results of valid seeds, so the names come
// from judging an empty history.
func guaranteeCases(class string, h *hunt.Hunt, unproven string) []report.Case {
	tr, err := run.NewTrial(h.Target, h.Base, nil)
	if err != nil {
		return nil // impossible: the hunt has run
	}
	cases := report.Cases(class, report.Input{Result: tr.Checker().Check(context.Background(), histories.History{})}, "")
	for i, c := range cases {
		cases[i] = report.Case{Class: c.Class, Name: c.Name}
		if unproven != "" {
			cases[i].Status, cases[i].Type, cases[i].Why = report.Skipped, "unproven", unproven
		}
	}
	return cases
}

// keptRun returns the run of a failing seed, or nil if the hunt did not keep it. Only the
// first failing seed has its history in memory. For the others, the anomalies have no
// operations.
func keptRun(t *hunt.Tally, s hunt.Seed) *conduct.Outcome {
	if t.Run != nil && t.Run.Run == s.Run {
		return t.Run
	}
	if s.Run == "" {
		return nil
	}
	b, err := os.ReadFile(store.Dir(s.Run).Path(store.ResultName))
	o := new(conduct.Outcome)
	if err != nil || json.Unmarshal(b, o) != nil {
		return nil
	}
	for i := range o.Result.Anomalies {
		o.Result.Anomalies[i].Ops = nil
	}
	return o
}

// addBroken adds the guarantees that one seed broke. found are the test cases of its run,
// and shrunk those of the shrunk run, whose texts are shorter and therefore preferred.
// details is printed before the text.
func (j *Files) addBroken(found, shrunk []report.Case, details string) {
	same := func(c report.Case) func(report.Case) bool {
		return func(other report.Case) bool { return other.Name == c.Name && other.Status == report.Broken }
	}
	for _, c := range found {
		if c.Status != report.Broken {
			continue
		}
		if i := slices.IndexFunc(j.job.Cases, same(c)); i >= 0 { // broken by an earlier seed too
			j.job.Cases[i].Text += "\n" + details + c.Why + "\n"
			continue
		}
		if i := slices.IndexFunc(shrunk, same(c)); i >= 0 {
			c = shrunk[i]
		}
		c.Text = details + "\n" + c.Text
		if i := slices.IndexFunc(j.job.Cases, func(other report.Case) bool { return other.Name == c.Name }); i >= 0 {
			j.job.Cases[i] = c
		} else { // for example the nodes' logs, which only a kept run has
			j.job.Cases = append(j.job.Cases, c)
		}
	}
}
