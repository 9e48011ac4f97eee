package checker

import (
	"context"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// Permit returns a checker that moves the anomalies of c for which allowed returns true
// to Result.Permitted. The verdict is the one that the history has without these
// anomalies.
func Permit(c Checker, allowed func(Anomaly) bool) Checker {
	return Func(func(ctx context.Context, h histories.History) Result {
		r := c.Check(ctx, h)
		var evidence []Anomaly
		for _, a := range r.Anomalies {
			if allowed(a) {
				r.Permitted = append(r.Permitted, a)
			} else {
				evidence = append(evidence, a)
			}
		}
		if len(evidence) < len(r.Anomalies) {
			r.Anomalies = evidence
			open := r.rejudge("", evidence)
			r.Checked = slices.DeleteFunc(r.Checked, func(s string) bool { return slices.Contains(open, s) })
			r.Unchecked = union(r.Unchecked, open)
		}
		return r
	})
}

// rejudge recomputes the verdicts of r and its parts after some anomalies were removed.
// The parameter evidence has the anomalies that remain. path says where r is in the whole
// Result, such as "register/linearizable". rejudge returns the properties that are no
// longer judged, because their checker's verdict became Unknown or Vacuous.
func (r *Result) rejudge(path string, evidence []Anomaly) (open []string) {
	if len(r.Parts) > 0 {
		for i := range r.Parts {
			part := &r.Parts[i]
			open = append(open, part.rejudge(strings.TrimPrefix(path+"/"+part.Checker, "/"), evidence)...)
		}
		r.conclude()
	} else if r.Verdict == Invalid && !slices.ContainsFunc(evidence, func(a Anomaly) bool { return a.Part == path }) {
		if r.Verdict, r.Why = r.otherwise, r.whyOtherwise; r.Verdict == Unknown && r.Why == "" {
			r.Verdict = Valid // the Result was not made by Findings, and has no anomalies left
		}
		if r.claimsTooMuch() {
			open = slices.Concat(r.Checked, r.judged)
		}
	}
	return open
}
