package hunt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Counted returns s with the verdict that it has in a hunt. known is as Hunt.Known, and may be nil.
//
// A seed whose symptoms are all known gets its verdict Otherwise, or else the mark Known. A seed
// whose anomalies are known, but not its standstills, is unknown.
func (s Seed) Counted(known func(Seed) bool) Seed {
	const apart = "apart from its known finds, "
	if s.Known = false; s.Error != "" || known == nil || s.Verdict != checker.Invalid && !s.StoodStill() {
		return s
	}
	violations := s
	violations.Symptoms = nil
	var reasons []string
	for _, symptom := range s.Symptoms {
		if symptom.Standstill {
			reasons = append(reasons, symptom.Cause+": "+symptom.Sentence)
		} else {
			violations.Symptoms = append(violations.Symptoms, symptom)
		}
	}
	switch allKnown := known(s); {
	case allKnown && s.Otherwise == nil:
		s.Known = true
	case allKnown:
		s.Verdict, s.Why = *s.Otherwise, apart+cmp.Or(s.WhyOtherwise, s.Why)
	case s.Verdict == checker.Invalid && s.StoodStill() && known(violations):
		if s.Otherwise != nil {
			reasons = append(reasons, s.Why)
		}
		s.Verdict, s.Why = checker.Unknown, apart+strings.Join(reasons, "; ")
	}
	return s
}

// setOtherwise sets Otherwise and its reason, for a seed with symptoms and the result r. No symptom explains why another
// checker could not decide, but an outage or a standstill explains why too little happened. A low number of operations
// alone does not count, since they have sufficed for an anomaly.
func (res *Seed) setOtherwise(r checker.Result) {
	if r.Verdict == checker.Unknown { // its reasons include those of its parts, and those of the rules of verdicts
		if res.WhyOtherwise = besidesStandstills(r); res.WhyOtherwise != "" {
			res.Otherwise = new(checker.Unknown)
		}
		return
	}
	hadOutage := res.StoodStill() || slices.ContainsFunc(res.Kinds, func(kind string) bool { return kinds.TraitsOf(kind).Outage })
	lacksMore := func(a checker.Anomaly) bool { return a.Part == "stats" && !kinds.TooFew(a.Kind) }
	if !slices.ContainsFunc(r.Anomalies, lacksMore) {
		r.Parts = slices.DeleteFunc(slices.Clone(r.Parts), func(p checker.Result) bool { return p.Checker == "stats" && p.Verdict == checker.Vacuous })
	}
	if reasons := reasonsFor(checker.Unknown, r); reasons != nil {
		res.Otherwise, res.Why = new(checker.Unknown), strings.Join(reasons, "; ")
	} else if reasons := reasonsFor(checker.Vacuous, r); reasons != nil && !hadOutage {
		res.Otherwise, res.Why = new(checker.Vacuous), strings.Join(reasons, "; ")
	}
}

// reasonsFor returns the reason of each single checker in r that has the verdict v. A checker with anomalies
// may also have been unable to decide. A standstill is left out, since it is a symptom.
func reasonsFor(v checker.Verdict, r checker.Result) (reasons []string) {
	if len(r.Parts) == 0 && r.Verdict == v {
		why := besidesStandstills(r)
		if why == "" && r.Why != "" {
			return nil
		}
		return []string{r.Checker + ": " + why}
	}
	if why, ok := r.Stats[reason.UndecidedStat].(string); ok && v == checker.Unknown && r.Verdict == checker.Invalid {
		return []string{r.Checker + ": " + why}
	}
	for _, part := range r.Parts {
		reasons = append(reasons, reasonsFor(v, part)...)
	}
	return reasons
}
