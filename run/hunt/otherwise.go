package hunt

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/kinds"
	"github.com/torture-harness/torture/internal/reason"
)

// outages are the kinds of anomalies by which nodes stop serving.
var outages = slices.Concat(kinds.Names("panics"), kinds.Names("logs"), kinds.Names("recovery"), kinds.Names("availability"),
	[]string{"livelock", "no-progress", "stalled"})

// setOtherwise sets Otherwise and Why of an invalid seed with the result r. No anomaly explains why a checker could not
// decide, but an outage explains why too little happened. A low number of operations alone does not count, since
// they have sufficed for an anomaly.
func (res *Seed) setOtherwise(r checker.Result) {
	hadOutage := slices.ContainsFunc(res.Kinds, func(kind string) bool { return slices.Contains(outages, kind) })
	lacksMore := func(a checker.Anomaly) bool { return a.Part == "stats" && !strings.HasPrefix(a.Kind, "few-operations") }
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
// may also have been unable to decide.
func reasonsFor(v checker.Verdict, r checker.Result) (reasons []string) {
	if len(r.Parts) == 0 && r.Verdict == v {
		return []string{r.Checker + ": " + r.Why}
	}
	if why, ok := r.Stats[reason.UndecidedStat].(string); ok && v == checker.Unknown && r.Verdict == checker.Invalid {
		return []string{r.Checker + ": " + why}
	}
	for _, part := range r.Parts {
		reasons = append(reasons, reasonsFor(v, part)...)
	}
	return reasons
}
