package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// Maximum numbers of anomalies and faults in a story.
const (
	storyAnomalies = 3
	storyFaults    = 6
)

// Cases returns a test case for each checker of in.Result. A checker that combines others
// has no case itself. The cases have the names of the checkers, so they are the same in
// each nightly run.
//
// A case is Skipped if its guarantee was not proven. There are four reasons:
//
//   - Its checker had no verdict.
//   - Its checker found no anomaly, but its search was incomplete.
//   - Another checker found that too little happened (vacuous).
//   - The run was not completed. Then incomplete says why, else it is "".
func Cases(class string, in Input, incomplete string) []Case {
	all := leaves("", in.Result)
	unproven := incomplete
	for _, l := range all {
		if unproven == "" && l.Verdict == checker.Vacuous {
			unproven = l.Checker + ": " + l.Why
		}
	}
	var cases []Case
	for _, l := range all {
		c := Case{Class: class, Name: l.name(all), Type: l.Verdict.String(), Why: l.Why}
		found := slices.IndexFunc(in.Result.Anomalies, func(a checker.Anomaly) bool { return a.Part == l.path })
		switch {
		case l.Verdict == checker.Invalid && found >= 0:
			a := in.Result.Anomalies[found]
			c.Status, c.Type, c.Why, c.Text = Broken, a.Kind, a.Kind+": "+a.Why, storyOf(in, l.path)
		case l.Verdict != checker.Valid:
			c.Status, c.Why = Skipped, cmp.Or(l.Why, incomplete, "no verdict")
		case unproven != "":
			c.Status, c.Type, c.Why = Skipped, "unproven", unproven
		case l.Unproven != "":
			c.Status, c.Type, c.Why = Skipped, "unproven", l.Unproven
		default:
			c.Type = ""
		}
		c.Why = in.services().Annotate(c.Why)
		cases = append(cases, c)
	}
	return cases
}

// leaf is the result of a checker that does not combine others.
type leaf struct {
	path string // names of the combining checkers and its own, as in Anomaly.Part
	checker.Result
}

func leaves(path string, r checker.Result) (all []leaf) {
	if len(r.Parts) == 0 {
		return []leaf{{path, r}}
	}
	for _, part := range r.Parts {
		all = append(all, leaves(strings.TrimPrefix(path+"/"+part.Checker, "/"), part)...)
	}
	return all
}

// name returns the checker's name, or its path if several checkers in all have that name.
func (l leaf) name(all []leaf) string {
	same := 0
	for _, other := range all {
		if other.Checker == l.Checker {
			same++
		}
	}
	if same > 1 {
		return l.path
	}
	return l.Checker
}

// Story returns the first anomalies of a run that broke a guarantee, with an explanation, their
// operations and the last faults before them. It has about 70 lines at most. For any other run, it
// returns "".
func Story(in Input) string {
	if shown := withoutStats(in.Result).Anomalies; in.Result.Verdict == checker.Invalid && len(shown) > 0 {
		return storyOf(in, shown[0].Part)
	}
	return ""
}

// storyOf is like Story, for the anomalies that the checker at path found.
func storyOf(in Input, path string) string {
	var b strings.Builder
	in.Colour = false
	t := text{Writer: &b, in: in}
	var mine []checker.Anomaly
	for _, a := range in.Result.Anomalies {
		if a.Part == path {
			mine = append(mine, a)
		}
	}
	t.explanation(explain(in, mine))
	fmt.Fprintln(t)
	last := histories.Time(-1)
	for i, a := range oneOfEachKindFirst(asEvidence(in, mine)) {
		if i == storyAnomalies {
			fmt.Fprintf(&b, "… and %s\n", number(len(mine)-i)+" more")
			break
		}
		t.anomaly(a, i == 0 && len(a.Ops) > 0)
		for _, op := range a.Ops {
			if op >= 0 && op < in.History.Len() {
				last = max(last, in.History.Time(op))
			}
		}
	}
	before := slices.DeleteFunc(in.faults(), func(f fault) bool { return !f.Effective || f.From > last })
	if len(before) == 0 {
		return b.String()
	}
	fmt.Fprintln(&b, "earlier faults")
	if more := len(before) - storyFaults; more > 0 {
		fmt.Fprintf(&b, "  … %s before these\n", plural(more, "fault"))
		before = before[more:]
	}
	tw := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, f := range before {
		fmt.Fprintf(tw, "  %s to %s\t%s\t%s\n", seconds(f.From), seconds(f.To), f.Kind, cmp.Or(f.Victims, clip(f.Params, textValue)))
	}
	tw.Flush()
	return b.String()
}
