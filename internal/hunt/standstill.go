package hunt

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/report"
)

// standstills returns a symptom for each checker in r that has no verdict because the system stood still.
func standstills(h histories.History, r checker.Result) []Symptom {
	all := standstillsBelow(nil, r)
	if len(all) == 0 {
		return nil
	}
	faults := faultsBefore(checker.Anomaly{}, timeline.Of(h).Faults)
	for i := range all {
		all[i].Faults = faults
	}
	return all
}

// standstillsBelow returns the standstills of the parts of r, or else that of r. path has the names of r and the
// parts around it, and is empty for the whole result.
func standstillsBelow(path []string, r checker.Result) (all []Symptom) {
	if r.Verdict != checker.Unknown && r.Verdict != checker.Invalid {
		return nil
	}
	for _, part := range r.Parts {
		all = append(all, standstillsBelow(append(slices.Clip(path), part.Checker), part)...)
	}
	reasons := reason.Of(r.Why, r.Reasons)
	if i := slices.IndexFunc(reasons, isStandstill); i >= 0 && len(all) == 0 {
		if len(path) == 0 {
			path = []string{r.Checker}
		}
		cause := strings.Join(slices.Compact(slices.Clone(path)), "/")
		return []Symptom{{Anomaly: reason.Standstill, Standstill: true, Cause: cause, Sentence: report.Plain(reasons[i].Why, sentenceMax)}}
	}
	return all
}

func isStandstill(r reason.Reason) bool { return r.Code == reason.Standstill }

// besidesStandstills returns the sentences of the other reasons of r, or "" if it has none.
func besidesStandstills(r checker.Result) string {
	why, _ := reason.Fields(slices.DeleteFunc(slices.Clone(reason.Of(r.Why, r.Reasons)), isStandstill)...)
	return why
}

// StoodStill reports whether some symptom of s is a standstill.
func (s Seed) StoodStill() bool {
	return slices.ContainsFunc(s.Symptoms, func(symptom Symptom) bool { return symptom.Standstill })
}
