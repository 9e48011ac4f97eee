// Package probe lets a workload's checker judge the results of the recovery check.
//
// A request of the probe is an ordinary operation of the load that no final read follows. So the checker runs twice.
// The history before the probe gets its whole verdict. The history with the probe counts as cut short, and only
// its anomalies matter: a write that nobody has read yet is neither lost nor late.
package probe

import (
	"context"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// Results is the property that this package checks, as results list it.
const Results = "the results of the recovery check"

const noVerdict = "the workload's checker has no verdict"

// A Checker is a workload's checker that also judges the recovery check. A run records the probe's results
// only for a checker of this type, so a user's checker never meets them.
type Checker struct {
	// Immediate means that the guarantee holds at any moment. No request of the probe can then make up for what a final
	// read lacks, so one check is enough for a valid history.
	Immediate bool

	plain checker.Checker
}

// Judging returns c as a Checker. c must report no anomaly that the missing end of a history could disprove.
func Judging(c checker.Checker) Checker {
	if judging, ok := c.(Checker); ok {
		return judging
	}
	return Checker{plain: c}
}

// Check returns the result for the part of h before the probe, unless only the probe shows an anomaly.
func (c Checker) Check(ctx context.Context, h histories.History) checker.Result {
	if catchup.FirstCanary(h) == h.Len() {
		return c.plain.Check(ctx, h)
	}
	if c.Immediate {
		if r := c.plain.Check(ctx, h); r.Verdict == checker.Valid {
			return listed(r)
		}
	}
	before, _ := catchup.BeforeCanaries(h)
	early := c.plain.Check(ctx, before)
	if early.Verdict == checker.Invalid {
		return Skipped(early, "an anomaly precedes it")
	}
	load, err := asLoad(h)
	if err != nil {
		return checker.Result{Checker: early.Checker, Why: err.Error()}
	}
	switch whole := c.plain.Check(ctx, load); {
	case whole.Verdict == checker.Invalid:
		return listed(withScopeOf(early, whole))
	case early.Verdict != checker.Valid:
		return Skipped(early, noVerdict)
	case gaveUp(whole), ctx.Err() != nil && whole.Verdict == checker.Unknown:
		return Skipped(whole, noVerdict)
	case c.Immediate && whole.Verdict == checker.Unknown: // the missing end cannot be the reason
		return Skipped(early, noVerdict)
	}
	return listed(early)
}

// withScopeOf returns the invalid result whole, with what early says about the properties that were checked or left
// open. The doubts of whole itself come from its missing end.
func withScopeOf(early, whole checker.Result) checker.Result {
	whole.Checked, whole.Unchecked, whole.Stats = early.Checked, early.Unchecked, maps.Clone(whole.Stats)
	delete(whole.Stats, reason.UndecidedStat)
	if why, ok := early.Stats[reason.UndecidedStat]; ok && whole.Stats != nil {
		whole.Stats[reason.UndecidedStat] = why
	}
	return whole
}

func listed(r checker.Result) checker.Result {
	r.Checked = append(slices.Clip(r.Checked), Results)
	return r
}

// Skipped returns r with a note that the results of the probe were not checked, and why.
func Skipped(r checker.Result, why string) checker.Result {
	r.Unchecked = append(slices.Clip(r.Unchecked), Results+": "+why)
	return r
}

// gaveUp reports whether a checker has stopped before it counted anything, as at a malformed result. A checker that
// only misses the end of its history has statistics.
func gaveUp(r checker.Result) bool {
	if len(r.Parts) > 0 {
		return slices.ContainsFunc(r.Parts, gaveUp)
	}
	return r.Verdict == checker.Unknown && r.Stats == nil
}

// asLoad returns h as a history that was cut short, in which the probe's requests are ordinary operations.
// A process begins a new session whenever the probe replaces its client. The checkers of transactions take each
// process for one session, so its later transactions get a new process.
func asLoad(h histories.History) (histories.History, error) {
	var b histories.Builder
	b.Grow(h.Len())
	sessions, last := map[histories.Process]histories.Process{}, histories.Process(0)
	for i := range h.Len() {
		if p := h.Process(i); p.Client() {
			last = max(last, p)
		}
	}
	for i, op := range h.All() {
		if catchup.IsCanary(h, i) {
			op.Final, op.Ext = false, maps.Clone(op.Ext)
			if op.Type == histories.Invoke && op.Ext[catchup.Reconnect] != nil {
				last++
				sessions[op.Process] = last
			}
			if session, renewed := sessions[op.Process]; renewed && op.F == "txn" {
				op.Process = session
			} else if renewed && op.Ext[catchup.Canary] != nil {
				op.Ext["session"] = histories.Encode("new " + session.String())
			}
			delete(op.Ext, catchup.Test)
			delete(op.Ext, catchup.Canary)
		}
		if err := b.Add(op); err != nil {
			return h, err
		}
	}
	return b.History().WithCompleteness(histories.Truncated), nil
}
