// Package exact decides the verdict of a check that has found no anomaly, but has not proven the
// guarantee. Such a check has given up a search, or covers the guarantee only partly.
package exact

import (
	"maps"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Option is the option exact, for a struct of options to embed. The zero Option demands a proof.
type Option struct {
	Exact *bool `json:"exact"`
}

// Doc describes the option in a Declaration.
const Doc = "false to accept the verdict valid without a proof, in place of unknown"

// Findings is checker.Findings, or a type that embeds it.
type Findings interface {
	Undecided(why string)
	Result() checker.Result
}

// Result returns the result of f. doubt says why f would prove nothing without anomalies, and what the
// user can do about that. It is empty if the check was complete.
//
// A doubt turns Valid into Unknown, also after a permit has removed all anomalies. If the user
// has set the option to false, the verdict stays Valid, and Result.Unproven has the doubt.
func (o Option) Result(f Findings, doubt string) checker.Result {
	r := f.Result()
	switch {
	case doubt == "" || r.Verdict == checker.Unknown || r.Verdict == checker.Vacuous:
	case o.Exact == nil || *o.Exact:
		f.Undecided(reason.NotProven + doubt + ". To accept a history without a proof, check it with --option exact=false")
		r = f.Result()
	case r.Verdict == checker.Valid:
		stats := map[string]any{reason.WaivedStat: true}
		maps.Copy(stats, r.Stats)
		r.Unproven, r.Stats = doubt, stats
	}
	return r
}
