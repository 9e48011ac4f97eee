package jobfiles

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/report"
)

// foundMax is the number of failing seeds whose runs AddHunt reads, besides the examples of the groups. The
// text of a test case has no room for more.
const foundMax = 100

// AddHunt adds the result of a hunt or a merge. The commands in its runs must begin with Command.Program.
func (j *Files) AddHunt(r hunts.Result) {
	if !j.Enabled() {
		return
	}
	r = r.WithoutDrillCommands()
	j.job.Class, j.job.Counts, j.job.Why = r.Settings.Class, huntCounts(r), whyUnproven(r)
	j.job.Output = fmt.Sprintf("from seed %d on, in %v\n%s", r.Settings.First, r.Elapsed.Round(time.Millisecond), r)
	for _, name := range r.Settings.Guarantees {
		c := report.Case{Class: j.job.Class, Name: name}
		if j.job.Why != "" {
			c.Status, c.Type, c.Why = report.Skipped, "unproven", j.job.Why
		}
		j.job.Cases = append(j.job.Cases, c)
	}
	j.job.Unproven = r.Warning
	j.skipUnproven(r)
	j.skipKnown(r)
	j.addFound(r)
	j.addBugReports(r)
	j.job.Cases = slices.Concat(j.job.Cases, groupCases(r), caveatCases(r))
	if groups := r.GroupsText(); groups != "" {
		j.job.Story = strings.TrimSpace(groups+"\n\n"+j.job.Story) + "\n"
	}
	reasons := slices.Concat(r.WhyFailed, r.WhyUnknown)
	if len(r.VacuousFaults) > 0 && !r.MostlyVacuous() {
		reasons = append(reasons, r.VacuousFaults[0].Example)
	}
	if reasons = append(reasons, r.WhyVacuous...); len(j.job.Repeat) == 0 && j.job.Why != "" && len(reasons) > 0 && r.Problems == nil {
		j.job.Repeat = []string{reasons[0].Repeat} // this run prints what to change
	}
}

// huntCounts returns the columns of the summary's table.
func huntCounts(r hunts.Result) [][2]string {
	counts := [][2]string{{"first seed", fmt.Sprint(r.Settings.First)}}
	for _, c := range []struct {
		name  string
		n     int
		shown bool
	}{
		{"shards", r.Shards, r.Shards > 0}, {"seeds", r.Seeds, true}, {"valid", r.Valid, true}, {"invalid", r.Invalid, true},
		{"known", r.Known, r.Settings.Known != nil}, {"vacuous", r.Vacuous, true}, {"unknown", r.Unknown, true}, {"failed", r.Failed, true},
		{"valid but unproven", r.Unproven, r.Unproven > 0}, {"second tries", r.SecondTries, r.SecondTries > 0},
	} {
		if c.shown {
			counts = append(counts, [2]string{c.name, fmt.Sprint(c.n)})
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(r.Excused)) {
		counts = append(counts, [2]string{"not counted because of overload or delays of torture: " + kind, fmt.Sprint(r.Excused[kind])})
	}
	reached, never := r.Reached.Phrases()
	if reached != "" {
		counts = append(counts, [2]string{"events seen", reached})
	}
	if never != "" {
		counts = append(counts, [2]string{"events never seen", never})
	}
	if faults := r.NeverRanText(); faults != "" {
		counts = append(counts, [2]string{"faults not tested (never injected, or no effect seen)", faults})
	}
	if r.Settings.Soak {
		counts = append(counts, [2]string{"unchecked", r.Unchecked})
	}
	return append(counts, [2]string{"time", r.Elapsed.Round(time.Second).String()})
}

// addFound adds the guarantees that the failing seeds of r broke, and the story of the first.
func (j *Files) addFound(r hunts.Result) {
	examples := map[uint64]bool{}
	for _, g := range r.Groups {
		for _, e := range g.Examples() {
			examples[e.Seed] = true
		}
	}
	for i, seed := range r.Found {
		if seed.Error != "" || i >= foundMax && !examples[seed.Seed] { // with an error, the seed gave two histories
			continue
		}
		if r.Settings.Soak && seed.Run == "" { // the soak has kept other rounds with its anomalies
			continue
		}
		again := seed.Repeat
		if len(j.job.Repeat) == 0 {
			j.job.Why = fmt.Sprintf("seed %d: %s", seed.Seed, strings.Join(seed.Kinds, ", "))
			j.job.Repeat = append(j.job.Repeat, again)
		}
		o := j.keptRun(r, seed.Run)
		if o == nil {
			j.doubt(seed.Seed)
			continue
		}
		details := fmt.Sprintf("seed %d\nrepeat: %s\nrun: %s\n", seed.Seed, again, o.Run)
		story := o
		if o == r.Run && r.Shrunk != nil {
			story = r.Shrunk
			details += fmt.Sprintf("shrunk: %s\n", story.Run)
		}
		told := public(story.Input())
		if o == r.Run {
			j.job.Repeat = slices.Compact(append(j.job.Repeat, told.Command))
			j.job.Story = report.Story(told)
			j.job.Output += "\n\nrepeat: " + again + "\n\n" + reportText(told)
		}
		j.addBroken(report.Cases(j.job.Class, public(o.Input()), ""), report.Cases(j.job.Class, told, ""), details)
	}
}

// addBugReports adds the finds of r to the summary, each with its text for a tracker.
func (j *Files) addBugReports(r hunts.Result) {
	if j.Summary == "" {
		return
	}
	open := func(run string) (*conduct.Outcome, error) {
		return hunts.OpenRun(run, j.command.Program, j.command.Limits)
	}
	for _, g := range r.Groups {
		if g.Standstill {
			continue
		}
		notes := g.LabelledLines()
		if g.Examination != nil {
			notes = append(notes, g.Examination.String())
		}
		if small := r.SmallRun(g); small != "" {
			notes = append(notes, "shrunk run: "+small)
		}
		j.reports.Add(r.Status(g)+": "+r.Settings.Heading(g), notes, func() string { return r.BugReport(g, j.command.Program, open) })
	}
}

// doubt marks all guarantees that have passed as unproven, since the run of an invalid seed is missing.
func (j *Files) doubt(seed uint64) {
	for i, c := range j.job.Cases {
		if c.Status == report.Passed {
			why := fmt.Sprintf("seed %d has broken some guarantee, and its run is missing", seed)
			j.job.Cases[i].Status, j.job.Cases[i].Type, j.job.Cases[i].Why = report.Skipped, "unproven", why
		}
	}
}

// skipUnproven marks the guarantees whose search was incomplete in some seed. If such a checker has no
// test case of its own, it marks them all.
func (j *Files) skipUnproven(r hunts.Result) {
	if len(r.WhyUnproven) == 0 {
		return
	}
	j.job.Unproven = fmt.Sprintf("in %d of %s, such as %s", r.Unproven, plural.Count(r.Valid, "valid seed"), r.WhyUnproven[0])
	for name := range r.UnprovenBy {
		hasCase := slices.Contains(r.Settings.Guarantees, name)
		for i, c := range j.job.Cases {
			if c.Status == report.Passed && (c.Name == name || !hasCase) {
				j.job.Cases[i].Status, j.job.Cases[i].Type, j.job.Cases[i].Why = report.Skipped, "unproven", "not proven "+j.job.Unproven
			}
		}
	}
}

// caveatCases returns skipped test cases for the warning, a soak, its drills, the second tries and each excused kind of anomaly.
// CI systems list test cases, but few show the output of a suite.
func caveatCases(r hunts.Result) (cases []report.Case) {
	skip := func(name, kind, why string) {
		cases = append(cases, report.Case{Class: r.Settings.Class, Name: name, Status: report.Skipped, Type: kind, Why: why})
	}
	if r.Warning != "" {
		skip("valid seeds", "unproven", r.Warning)
	}
	if r.Settings.Soak {
		skip(r.Unchecked, "unchecked", hunts.SoakCaveat)
	}
	if r.Settings.Drills {
		skip("the fault itself", "unchecked", hunts.DrillCaveat)
	}
	if len(r.WhySecondTry) > 0 {
		skip("second tries", "second-try", fmt.Sprintf("%d with a second try, such as %s", r.SecondTries, r.WhySecondTry[0]))
	}
	for _, kind := range slices.Sorted(maps.Keys(r.Excused)) {
		skip("excused "+kind, "excused", "the machine was overloaded in "+plural.Count(r.Excused[kind], "seed")+" with this anomaly")
	}
	return cases
}

// skipKnown marks the guarantees that known defects broke or left undecided, since these have not passed.
func (j *Files) skipKnown(r hunts.Result) {
	for _, g := range r.Groups {
		if !g.Known {
			continue
		}
		for _, example := range g.Examples() {
			if o := j.keptRun(r, example.Run); o != nil {
				j.skipAffected(o, g.Entry)
			} else {
				j.doubt(example.Seed)
			}
		}
	}
}

// skipAffected marks the guarantees that the run o broke or left undecided as known, under the line entry.
func (j *Files) skipAffected(o *conduct.Outcome, entry string) {
	for _, ofRun := range report.Cases(j.job.Class, o.Input(), "") {
		i := slices.IndexFunc(j.job.Cases, func(c report.Case) bool { return c.Name == ofRun.Name })
		switch {
		case i < 0:
		case ofRun.Status == report.Broken:
			j.job.Cases[i].Status, j.job.Cases[i].Type, j.job.Cases[i].Why = report.Skipped, "known", "a known defect breaks it: "+entry
		case ofRun.Type == checker.Unknown.String() && j.job.Cases[i].Status == report.Passed:
			j.job.Cases[i].Status, j.job.Cases[i].Type, j.job.Cases[i].Why = report.Skipped, "known", "a known defect leaves it undecided: "+entry
		}
	}
}

// groupCases returns a test case for each group and each absent entry of a hunt with --known.
func groupCases(r hunts.Result) (cases []report.Case) {
	if r.Settings.Known == nil {
		return nil
	}
	for _, g := range r.Groups {
		heading := r.Settings.Heading(g) // several finds may share it
		c := report.Case{Class: r.Settings.Class, Name: heading + " [" + strings.Join(g.Lines(), "; ") + "]", Status: report.Broken, Type: r.Status(g)}
		c.Why = r.Status(g) + ": " + heading + ", " + r.Frequency(g)
		c.Text = strings.TrimLeft(fmt.Sprintf("%s\nseed %d\nrepeat: %s\nrun: %s\n%s\n", g.Sentence, g.Seed, g.Repeat, g.Run, strings.Join(g.LabelledLines(), "\n")), "\n")
		if g.Known { // it has the same name in a hunt in which it is absent
			c.Name, c.Status = g.Entry, report.Skipped
		} else if g.Standstill {
			c.Status = report.Errored
		}
		cases = append(cases, c)
	}
	for _, entry := range r.Absent {
		why := "absent: no seed showed it. If it is repaired, remove its line. Otherwise check the spelling of its kinds"
		cases = append(cases, report.Case{Class: r.Settings.Class, Name: entry, Status: report.Skipped, Type: "absent", Why: why})
	}
	return cases
}

// whyUnproven returns the reason why a hunt does not count as a test of the guarantees that
// held in it, such as an interrupt. It returns "" if the hunt does count.
func whyUnproven(r hunts.Result) string {
	reasons := slices.Concat(r.WhyFailed, r.WhyUnknown)
	if r.Valid+r.Known == 0 {
		reasons = append(reasons, r.WhyVacuous...)
	}
	switch {
	case len(r.Problems) > 0:
		return strings.Join(r.Problems, "; ")
	case r.State == store.Interrupted:
		return fmt.Sprintf("interrupted after %s, %d of them valid", plural.Count(r.Seeds, "seed"), r.Valid)
	case r.Shortfall != nil:
		return r.Shortfall.String()
	case len(reasons) > 0:
		return reasons[0].String()
	case r.Stalled != "":
		return r.Stalled
	case r.Valid+r.Known == 0:
		return "no seed was valid"
	case 2*r.Vacuous > r.Seeds:
		return fmt.Sprintf("%d of %d seeds were vacuous", r.Vacuous, r.Seeds)
	case len(r.VacuousFaults) > 0:
		f := r.VacuousFaults[0]
		return fmt.Sprintf("all %d seeds with %s faults were vacuous. To get a verdict, %s. The reason of %s", f.Seeds, f.Kind, f.Remedy(), f.Example)
	}
	return ""
}

// Guarantees returns the names of the test cases of a trial. A hunt keeps no results of valid seeds, so
// the names come from judging an empty history.
func Guarantees(tr *run.Trial) (names []string) {
	for _, c := range report.Cases("", report.Input{Result: tr.Checker().Check(context.Background(), histories.History{})}, "") {
		names = append(names, c.Name)
	}
	return names
}

// keptRun returns the run of a failing seed in dir, or nil if the hunt did not keep it. Only the
// first failing seed has its history in memory. For the others, the anomalies have no
// operations.
func (j *Files) keptRun(r hunts.Result, dir string) *conduct.Outcome {
	if r.Run != nil && r.Run.Run == dir {
		return r.Run
	}
	if dir == "" {
		return nil
	}
	o, err := hunts.ReadOutcome(dir, j.command.Program)
	if err != nil {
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
