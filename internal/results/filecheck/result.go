package filecheck

import (
	"bytes"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/report"
)

// Outcome is what Check has found out about a file.
type Outcome struct {
	Input  report.Input // for the reports; its Dir is Options.ReportDir
	Result Result
}

// Result is the result for a file, as --json prints it and result.json keeps it.
type Result struct {
	checker.Result
	Anomalies []Anomaly `json:"anomalies,omitempty"` // in place of those in Result
	Guess     *Guess    `json:"guess,omitempty"`
}

// Anomaly is an anomaly with what the command adds to it.
type Anomaly struct {
	checker.Anomaly
	Notes   []string        `json:"notes,omitempty"` // see report.Timeouts
	Minimal *report.Minimal `json:"minimal,omitempty"`
}

// newOutcome returns the outcome of a judged history. g is nil unless the checker was guessed.
func newOutcome(in report.Input, g *Guess) Outcome {
	if g != nil {
		in.Guess, in.Others = g.Workload+": "+g.Flags, g.Others
	}
	r := Result{Result: in.Result, Guess: g}
	for i, anomaly := range in.Result.Anomalies {
		a := Anomaly{Anomaly: anomaly, Notes: report.Timeouts(in, anomaly)}
		if in.Dir == "" {
			a.File = "" // the drawing is not saved
		}
		if i < len(in.Minimal) {
			a.Minimal = &in.Minimal[i]
		}
		r.Anomalies = append(r.Anomalies, a)
	}
	return Outcome{in, r}
}

// SaveReport writes result.json, report.html and the drawings of the checkers to the
// folder Options.ReportDir. Without such a folder it does nothing.
func (o Outcome) SaveReport() error { return saveReport(o.Input, o.Result) }

// saveReport writes the page about in and its drawings to in.Dir, and result as result.json.
func saveReport(in report.Input, result any) error {
	if in.Dir == "" {
		return nil
	}
	d := store.Dir(in.Dir)
	for name, content := range in.Result.Files {
		if err := d.SaveFile(name, content); err != nil {
			return err
		}
	}
	if err := d.Save(store.ResultName, result); err != nil {
		return err
	}
	var page bytes.Buffer
	if err := report.HTML(&page, in); err != nil {
		return err
	}
	return d.SaveFile(store.ReportName, page.Bytes())
}
