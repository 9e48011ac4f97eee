package classify

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/report"
)

// Answer is all that the command has found out about a history.
type Answer struct {
	Classification
	History         histories.History
	File            string           // the name of the history, or ""
	Workload        string           // a phrase, such as "transactions over lists"
	Counterexamples []Counterexample // for each model of WeakestViolated
	Skipped         []string         // parts of the history that no checker saw
	ReportDir       string           // folder of the report, or ""
}

// Counterexample is the smallest anomaly that was found for a model.
type Counterexample struct {
	Model string `json:"-"`
	checker.Anomaly
	Minimal report.Minimal `json:"minimal"`
}

// Headline returns the answer in one sentence.
func (c Classification) Headline() string {
	strongest, violated := Names(c.Strongest()), Names(c.WeakestViolated())
	satisfies := "the history satisfies " + plural.List(strongest, "and")
	if len(slices.DeleteFunc(slices.Clone(strongest), func(name string) bool { return !isSessionGuarantee(name) })) > 1 {
		satisfies += ", each by itself" // all four in one view would be causal memory
	}
	open := Names(slices.Concat(c.With(Undecided), c.unimplied(Vacuous)))
	var line string
	switch {
	case len(strongest) > 0 && len(violated) > 0:
		line = satisfies + ", but not " + plural.List(violated, "or")
	case len(strongest) > 0:
		line = satisfies
	case len(violated) > 0 && len(open) == 0:
		line = "the history satisfies no model"
	case len(violated) > 0:
		line = "the history violates " + plural.List(violated, "and")
	default:
		return "no model is decided"
	}
	switch len(open) {
	case 0:
		return line
	case 1:
		return line + "; " + open[0] + " is undecided"
	}
	return line + "; " + plural.Count(len(open), "model") + " are undecided"
}

// Why returns the reason for a verdict that is not Valid, or else "".
func (c Classification) Why() string {
	if c.Verdict() == checker.Valid {
		return ""
	}
	for _, s := range c.Standings {
		matters := s.Name == c.Family.Claimed || c.Family.Claimed == "" && s.Status != NotAsked
		if matters && s.Why != "" {
			return s.Name + ": " + s.Why
		}
	}
	return c.Headline()
}

// unchecked returns what the answer does not cover.
func (a Answer) unchecked() (all []string) {
	for _, s := range a.Strongest() {
		for _, phrase := range s.Result.Unchecked {
			if !slices.Contains(all, phrase) {
				all = append(all, phrase)
			}
		}
	}
	all = append(all, a.Skipped...)
	if a.Family.Lacks != "" {
		all = append(all, a.Family.Lacks)
	}
	return all
}

// Document is an Answer as --json prints it and result.json keeps it.
type Document struct {
	Verdict         checker.Verdict `json:"verdict"`
	Why             string          `json:"why,omitempty"`
	Claimed         string          `json:"model,omitempty"`
	Workload        string          `json:"workload"`
	Strongest       []string        `json:"strongest"`
	WeakestViolated []string        `json:"not"` // as in checker.Result
	Models          []Entry         `json:"models"`
	Unchecked       []string        `json:"unchecked,omitempty"`
}

// Entry is one model of a Document.
type Entry struct {
	Name           string          `json:"name"`
	Status         Status          `json:"status"`
	Why            string          `json:"why,omitempty"`
	From           string          `json:"follows-from,omitempty"`
	Counterexample *Counterexample `json:"counterexample,omitempty"`
}

// Document returns the answer for programs.
func (a Answer) Document() Document {
	d := Document{
		Verdict: a.Verdict(), Why: a.Why(), Claimed: a.Family.Claimed, Workload: a.Workload,
		Strongest: Names(a.Strongest()), WeakestViolated: Names(a.WeakestViolated()), Unchecked: a.unchecked(),
	}
	for _, s := range a.Standings {
		d.Models = append(d.Models, Entry{s.Name, s.Status, s.Why, s.From, a.counterexampleOf(s.Name)})
	}
	return d
}

// counterexampleOf returns the counterexample that was sought for a model, or nil.
func (a Answer) counterexampleOf(model string) *Counterexample {
	if i := slices.IndexFunc(a.Counterexamples, func(c Counterexample) bool { return c.Model == model }); i >= 0 {
		return &a.Counterexamples[i]
	}
	return nil
}

// Page returns the answer for report.HTML. Each model is a part of the result, and each
// counterexample one of its anomalies.
func (a Answer) Page() report.Input {
	r := checker.Result{Checker: a.Headline(), Verdict: a.Verdict(), Checked: Names(a.With(Satisfied)), Unchecked: a.unchecked(), Files: map[string][]byte{}}
	in := report.Input{History: a.History, Dir: a.ReportDir, File: a.File}
	for _, s := range a.Standings {
		part := checker.Result{Checker: s.Name, Verdict: s.Status.verdict(), Why: s.Why}
		if s.From != "" {
			part.Why = "follows from " + s.From
		}
		r.Parts = append(r.Parts, part)
		if c := a.counterexampleOf(s.Name); c != nil {
			anomaly := c.Anomaly
			anomaly.Part, anomaly.Why = s.Name, "not "+s.Name+": "+anomaly.Why
			if anomaly.File != "" {
				r.Files[anomaly.File] = s.Result.Files[strings.TrimPrefix(anomaly.File, s.Name+"-")]
			}
			r.Anomalies, in.Minimal = append(r.Anomalies, anomaly), append(in.Minimal, c.Minimal)
		}
	}
	in.Result = r
	return in
}

// Cases returns a test case of a class for each model. A violated model is a failure only if it
// makes the verdict Invalid: most stores promise less than the strongest model.
func (a Answer) Cases(class string) (cases []report.Case) {
	failed := a.Verdict() == checker.Invalid
	for _, s := range a.Standings {
		c := report.Case{Class: class, Name: s.Name, Status: report.Skipped, Type: string(s.Status), Why: s.Why}
		switch s.Status {
		case Satisfied:
			c.Status, c.Type = report.Passed, ""
		case Violated:
			proof := a.Counterexamples[slices.IndexFunc(a.Counterexamples, func(c Counterexample) bool { return a.Family.Includes(s.Name, c.Model) })]
			c.Why = proof.Kind + ": " + proof.Why
			if failed && a.Family.Includes(cmp.Or(a.Family.Claimed, s.Name), s.Name) {
				c.Status, c.Type, c.Text = report.Broken, proof.Kind, a.evidence(proof, false)
			}
		}
		cases = append(cases, c)
	}
	return cases
}
