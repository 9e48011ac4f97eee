package filecheck

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Incompleteness returns a clause that says why a history of completeness c lacks ops, or "" if it
// is not known to lack any.
func Incompleteness(c histories.Completeness) string {
	const lead = "the history is incomplete: "
	switch {
	case !c.Incomplete():
		return ""
	case c == histories.Unfinished:
		return lead + "torture was killed while it wrote the history, or has not finished yet"
	case c == histories.Truncated:
		return lead + "it has fewer ops than torture wrote"
	case store.State(c) == store.Killed:
		return lead + "its run was killed, or has lost its result.json"
	case store.State(c) == store.Failed:
		return lead + "torture failed before the end of its run"
	}
	return fmt.Sprintf(lead+"its run was %.40s", c)
}

// allowForMissingOps returns r, the result for the file of j, with a verdict that holds although
// the file may be incomplete. The missing ops may have had an anomaly, so the file is never valid.
func (judge *Judge) allowForMissingOps(j job, r checker.Result) checker.Result {
	c := j.info.Completeness
	if !c.Incomplete() {
		if j.history.Len() == 0 && r.Verdict == checker.Valid { // a run that is killed before its first op leaves no mark
			r.Verdict, r.Why = checker.Vacuous, "the history has no ops"
		}
		return r
	}
	why := Incompleteness(c)
	if r.Verdict != checker.Invalid {
		if c == histories.Truncated {
			why += fmt.Sprintf(". To judge this part alone, remove the field %s from its first op", histories.OpsMark)
		}
		r.Verdict, r.Why = checker.Unknown, strings.TrimSuffix(why+"; "+r.Why, "; ")
		return r
	}
	if judge.mayFakeAnomalies(j) && len(r.Anomalies) > 0 {
		why = fmt.Sprintf("%s. That may be the cause of the anomaly %s, which only the run's directory can tell: pass it to %s check", why, r.Anomalies[0].Kind, judge.Program)
		return checker.Result{Checker: r.Checker, Why: why}
	}
	r.Unchecked = append(r.Unchecked, "the missing ops, since "+why)
	return r
}

// mayFakeAnomalies reports whether the way in which j's incomplete history ended can look like an
// anomaly. A run may have failed because its client was broken. A run in containers that was
// killed may have a node's record of an effect, but not another node's record of its cause.
func (judge *Judge) mayFakeAnomalies(j job) bool {
	switch store.State(j.info.Completeness) {
	case store.Failed:
		return true
	case store.Interrupted, store.Disturbed: // the cluster was removed in order
		return false
	}
	if !judge.Checkers.LooksAtRecords(j.choice.Checker) {
		return false
	}
	for i := range j.history.Len() {
		if j.history.Lamport(i) > 0 { // only containers have this clock
			return true
		}
	}
	return false
}
