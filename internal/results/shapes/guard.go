// Package shapes makes sure that a checker has understood the history of a file.
//
// Other test suites give operations and fields their own names and shapes. A checker that skips
// them may miss a violation, and one that misreads them may invent one. A Guard replaces the
// names that are known, and withdraws a verdict that the remaining data could change. Where it
// can, it tries a flag before it suggests that flag.
//
// The checkers of a run need no Guard, since the run's workload defines its operations.
package shapes

import (
	"context"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/probe"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/meaning"
	"github.com/torture-harness/torture/internal/targets/workload"
)

// Guard is a checker that calls another one, and returns its verdict only if it has understood
// the history. Otherwise the verdict is Unknown, and its reason names the flags that help.
type Guard struct {
	Choice all.Choice
	// Foreign means that Choice names a user's checker, so the shapes of a built-in one with that name do not apply.
	Foreign bool
	// Make creates a checker, and Flags returns the flags that select one for the file.
	Make  func(all.Choice) (checker.Checker, error)
	Flags func(all.Choice) string
	// NoTuples means that the user has denied that the values are [key value] tuples.
	NoTuples bool
	// Brief saves the work for suggestions that change no verdict.
	Brief bool
}

// judgement is the result of a checker with all that is needed to question it.
type judgement struct {
	Guard
	ctx      context.Context
	w        meaning.Set
	original histories.History
	adapted
	result checker.Result
	// remedies follow the reason of a doubt. Each is a reason of its own, so that its flags end a line.
	remedies []reason.Reason
}

// offer returns why, the reason of a doubt, and notes the remedies among which the user must choose.
func (j *judgement) offer(why string, remedies ...string) string {
	for _, remedy := range remedies {
		j.remedies = append(j.remedies, reason.Reason{Why: remedy})
	}
	return why
}

// Check implements checker.Checker.
func (g Guard) Check(ctx context.Context, h histories.History) checker.Result {
	return checker.Safe(g.Choice.Checker, checker.Func(g.check)).Check(ctx, h)
}

func (g Guard) check(ctx context.Context, h histories.History) checker.Result {
	j := g.judge(ctx, h)
	if j.w.Ops == nil || ctx.Err() != nil {
		return j.result
	}
	for _, doubt := range []func() string{
		j.doubtOperations, j.doubtAdministration, j.doubtValues, j.doubtOutcomes, j.doubtPairs, j.doubtShapes,
		j.doubtInit, j.doubtSessions, j.doubtTuples, j.doubtNullBalances, j.doubtOwners, j.doubtTokens, j.doubtFields,
	} {
		why := doubt()
		if err := ctx.Err(); err != nil { // a trial may have ended early
			why, j.remedies = err.Error(), nil
		}
		if why != "" {
			return j.suggestUnquote(j.withdrawn(why))
		}
	}
	if !g.Brief {
		j.suggestInit()
	}
	return j.suggestUnquote(j.result)
}

// judge adapts h and passes it to the checker.
func (g Guard) judge(ctx context.Context, h histories.History) *judgement {
	j := &judgement{Guard: g, ctx: ctx, original: h}
	c, err := g.Make(g.Choice)
	w, known := workloadOf(g.Choice)
	if ofWorkload := known || workload.Guessed(g.Choice.Checker) != nil; ofWorkload && !g.Foreign {
		c = probe.Judging(c)
	}
	if g.Foreign || known && w.Is(meaning.JudgesRecords) && hasRecords(h) {
		w, known = meaning.Set{}, false
	}
	if err == nil && known {
		j.adapted, err = adapt(h, w)
		if err == nil && w.Is(meaning.JoinsKeys) {
			j.adaptPairs(g.NoTuples)
		}
		h = j.h
	}
	if err != nil {
		j.result = checker.Result{Checker: g.Choice.Checker, Why: err.Error()}
		return j
	}
	j.w, j.result = w, c.Check(ctx, h)
	if len(j.hidden) > 0 {
		j.result.Unchecked = append(j.result.Unchecked, "administrative operations: "+strings.Join(j.hidden, ", "))
	}
	if j.leftOut != "" {
		j.result.Unchecked = append(j.result.Unchecked, j.leftOut)
	}
	return j
}

// try returns the result of a checker for the history with further renames. It is Unknown if the
// values then have wrong shapes.
func (j *judgement) try(c all.Choice, rs Renames) checker.Result {
	return j.tryOn(c, rs, false)
}

// tryOn is try for a history whose values may be tuples.
func (j *judgement) tryOn(c all.Choice, rs Renames, independent bool) checker.Result {
	h := j.original
	if len(rs) > 0 || independent {
		var err error
		if h, _, err = rs.Apply(h, independent); err != nil {
			return checker.Result{}
		}
	}
	g := j.Guard
	g.Choice = c
	other := g.judge(j.ctx, h)
	if other.w.Ops == nil || other.valueless() != "" || other.misfit().why != "" {
		return checker.Result{}
	}
	return other.result
}

// decides reports whether a verdict says something about the system under test.
func decides(r checker.Result) bool {
	return r.Verdict == checker.Valid || r.Verdict == checker.Invalid
}

// withdrawn returns the result with the verdict Unknown. It keeps the checker's own reason for that
// verdict, or names the anomaly that is in doubt.
func (j *judgement) withdrawn(why string) checker.Result {
	r, reasons := j.result, append([]reason.Reason{{Why: why}}, j.remedies...)
	switch r.Verdict {
	case checker.Unknown:
		reasons = append(reason.Of(r.Why, r.Reasons), reasons...)
	case checker.Invalid:
		reasons = append(reasons, reason.Reason{Why: "taken as they are, the ops show " + r.Anomalies[0].Kind})
		fallthrough
	default:
		r = checker.Result{Checker: r.Checker, Unchecked: slices.Concat(r.Unchecked, r.Checked)}
	}
	r.Why, r.Reasons = reason.Fields(reasons...)
	return r
}

// otherWorkload returns the advice to use the checker that the operations suggest, or "" if
// there is none but the present one.
func (j *judgement) otherWorkload() string {
	w, err := Guess(j.original)
	if err != nil {
		return ""
	}
	registers, _ := workloadOf(all.Choice{Checker: "linearizable"})
	fitsToo := slices.ContainsFunc(w.Fits, func(c all.Choice) bool {
		other, _ := workloadOf(c)
		return slices.Equal(other.Ops, j.w.Ops) || j.w.Is(meaning.JoinsKeys) && slices.Equal(other.Ops, registers.Ops)
	})
	if _, err := j.Make(w.Fits[0]); fitsToo || err != nil {
		return ""
	}
	return "; the operations are those of " + w.Name + ": use " + j.Flags(w.Fits[0])
}

// Guess is all.Guess for a history that may have administrative operations, and the known names
// of other test suites.
func Guess(h histories.History) (all.Workload, error) {
	w, err := all.Guess(h)
	if err == nil && !slices.ContainsFunc(w.Fits, func(c all.Choice) bool { return strings.HasPrefix(c.Checker, "lock") }) {
		return w, nil
	}
	a, failed := adapt(h, meaning.Set{})
	if failed != nil || a.ofRun && a.token == "" { // the run's own checkers know its other operations
		return w, err
	}
	other, otherErr := all.Guess(a.h)
	if otherErr != nil {
		return w, err
	}
	return other, nil
}
