package classify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/report"
)

const (
	labelWidth = 10  // of the first column
	lineWidth  = 110 // approximate width of a row
	reasonMax  = 600 // bytes of a reason
)

// Text returns the answer for a terminal: the headline, the models by their status, and a block for
// each counterexample. With a claimed model, its verdict comes first.
func (a Answer) Text(colour bool) string {
	var b strings.Builder
	if a.Family.Claimed != "" {
		fmt.Fprintf(&b, "%s  %s: ", strings.ToUpper(a.Verdict().String()), a.Family.Claimed)
	}
	fmt.Fprintln(&b, a.Headline())
	row(&b, "history", fmt.Sprintf("%s, %s", report.Plain(a.Workload, reasonMax), plural.Count(a.calls(), "operation")))
	row(&b, "satisfied", strings.Join(Names(a.With(Satisfied)), ", "))
	row(&b, "violated", strings.Join(Names(a.With(Violated)), ", "))
	a.reasons(&b, Undecided, "undecided")
	a.reasons(&b, Vacuous, "vacuous")
	a.reasons(&b, NotAsked, "not asked")
	row(&b, "unchecked", report.Plain(strings.Join(a.unchecked(), "; "), 4*reasonMax))
	for _, c := range a.Counterexamples {
		fmt.Fprintf(&b, "\nsmallest counterexample to %s:\n%s", a.refutedBy(c), a.evidence(c, colour))
	}
	return b.String()
}

// refutedBy returns the model of a counterexample, and how many stronger models it refutes too.
func (a Answer) refutedBy(c Counterexample) string {
	stronger := slices.DeleteFunc(a.With(Violated), func(s Standing) bool { return s.Name == c.Model || !a.Family.Includes(s.Name, c.Model) })
	if len(stronger) == 0 {
		return c.Model
	}
	return c.Model + ", and so to " + plural.Count(len(stronger), "stronger model")
}

func (a Answer) calls() (n int) {
	for range a.History.Spans() {
		n++
	}
	return n
}

// reasons writes the models that have a status, with one row for each reason.
func (a Answer) reasons(b *strings.Builder, status Status, label string) {
	for rest := a.With(status); len(rest) > 0; label = "" {
		why := rest[0].Why
		same := slices.DeleteFunc(slices.Clone(rest), func(s Standing) bool { return s.Why != why })
		rest = slices.DeleteFunc(rest, func(s Standing) bool { return s.Why == why })
		names := strings.Join(Names(same), ", ")
		if len(same) == len(a.Standings) {
			names = "all models"
		}
		row(b, label, names+": "+report.Plain(why, reasonMax))
	}
}

// row writes text behind a label, in as many lines as it takes. It writes nothing for no text.
func row(b *strings.Builder, label, text string) {
	line := fmt.Sprintf("%-*s", labelWidth, label)
	for i, word := range strings.Fields(text) {
		if i > 0 && len(line)+len(word) >= lineWidth {
			fmt.Fprintln(b, line)
			line = strings.Repeat(" ", labelWidth)
		}
		line += " " + word
	}
	if text != "" {
		fmt.Fprintln(b, line)
	}
}

// evidence returns a counterexample as check shows an anomaly.
func (a Answer) evidence(c Counterexample, colour bool) string {
	r := checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{c.Anomaly}}
	return report.Evidence(report.Input{History: a.History, Result: r, Minimal: []report.Minimal{c.Minimal}, Colour: colour})
}
