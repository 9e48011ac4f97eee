package shapes

import (
	"bytes"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// keepUnexplained reports whether the history has anomalies that no call of the unknown operations
// can explain. If so, the result becomes Invalid with only those.
func (j *judgement) keepUnexplained(unknownOps []*calls) bool {
	skipped := map[string][]histories.Span{}
	for _, c := range unknownOps {
		skipped[c.name] = []histories.Span{}
	}
	r, h := j.result, j.h
	c, err := j.Make(j.Choice)
	if err != nil {
		return false
	}
	if r.Verdict == checker.Unknown && j.otherWorkload() == "" { // some checkers refuse an operation that they lack
		if h, err = j.without(skipped); err != nil {
			return false
		}
		r = c.Check(j.ctx, h)
	}
	if r.Verdict != checker.Invalid {
		return false
	}
	for call := range j.h.Spans() {
		if f := j.h.F(call.Begin); skipped[f] != nil && call.Outcome != histories.Fail {
			skipped[f] = append(skipped[f], call)
		}
	}
	explained := func(a checker.Anomaly) bool { return j.mayExplain(skipped, a) }
	standing := slices.DeleteFunc(slices.Clone(r.Anomalies), explained)
	if len(standing) == 0 && len(r.Truncated) > 0 { // an unlisted anomaly may stand
		standing = checker.Permit(c, explained).Check(j.ctx, h).Anomalies
	}
	if len(standing) == 0 {
		return false
	}
	if slices.ContainsFunc(r.Anomalies, explained) {
		maps.DeleteFunc(r.Truncated, func(kind string, _ int) bool {
			return !slices.ContainsFunc(standing, func(a checker.Anomaly) bool { return a.Kind == kind })
		})
		r.Anomalies, r.Not, r.AlsoNot = standing, nil, nil
	}
	j.result = r
	return true
}

// without returns the history without some operations.
func (j *judgement) without(skipped map[string][]histories.Span) (histories.History, error) {
	h, _, err := rewrite(j.h, false, func(op *histories.Op) error {
		if op.Process.Client() && skipped[op.F] != nil {
			hide(op)
		}
		return nil
	})
	return h, err
}

// mayExplain reports whether an anomaly may be the effect of one of the skipped calls, which are
// listed by operation. The call must be able to cause that kind, to that object, and at that time.
//
// A call explains nothing if it failed, or if its name implies only reading or acknowledging. It is too
// late if it began after the anomaly ended. It is too early if it succeeded before the anomaly's first
// write, add or acquire began.
func (j *judgement) mayExplain(skipped map[string][]histories.Span, a checker.Anomaly) bool {
	// Some checkers take an unknown operation for a write. If a session has read that version
	// instead, it must not read an older one either.
	_, someGuarantees := OptionOf(j.Choice.Options, "guarantees")
	eitherWay := j.Choice.Checker == "session" && a.Kind == "read-your-writes" && !someGuarantees || a.Kind == "stale-read"
	if !eitherWay && slices.ContainsFunc(a.Ops, func(op int) bool { return skipped[j.h.F(op)] != nil }) {
		return true
	}
	from, to := j.period(a)
	for name, calls := range skipped {
		if j.mayCause(name, a) && slices.ContainsFunc(calls, func(call histories.Span) bool {
			untimed := call.Begin == call.End && (j.w.Is(meaning.JoinsKeys) || j.w.Has("txn")) // the file may list one session after another
			inTime := call.Begin <= to && (call.End >= from || call.Outcome != histories.OK)
			return (untimed || inTime) && j.mayTouch(call, a)
		}) {
			return true
		}
	}
	return false
}

// period returns the first and the last op between which an update must take effect to explain an anomaly.
func (j *judgement) period(a checker.Anomaly) (from, to int) {
	updated := slices.ContainsFunc(j.w.Ops, func(o meaning.Operation) bool { return !o.Observes() && j.of(o.Name).first >= 0 })
	if !updated || len(a.Ops) == 0 {
		return 0, histories.Never
	}
	begin := func(op int) int {
		if other := j.h.Pair(op); other >= 0 {
			return min(op, other)
		}
		return op
	}
	end := func(op int) int { return max(op, j.h.Pair(op)) }
	first := slices.Min(a.Ops)
	precedesOthers := !slices.ContainsFunc(a.Ops, func(op int) bool { return end(op) != end(first) && begin(op) < end(first) })
	if precedesOthers && j.h.Type(end(first)) == histories.OK && j.supersedes(j.h.F(first), a) {
		from = begin(first)
	}
	if fact.AtEnd.In(a.Facts) || j.w.Has("poll") && j.causeOf(a) == kinds.Removal {
		return from, histories.Never
	}
	for _, op := range a.Ops {
		to = max(to, end(op))
	}
	return from, to
}

// supersedes reports whether a successful call of f leaves earlier updates no part in an anomaly.
func (j *judgement) supersedes(f string, a checker.Anomaly) bool {
	switch f {
	case "write":
		return j.Choice.Checker == "linearizable"
	case "add", "enqueue":
		return j.causeOf(a) == kinds.Removal
	case "acquire":
		model, _ := OptionOf(j.Choice.Options, "model")
		return a.Kind == "mutual-exclusion" || model == "mutex"
	}
	return false
}

// mayTouch reports whether a call may change an object of an anomaly. A call with another key does
// not, unless its argument names that object too, as that of a move would.
func (j *judgement) mayTouch(call histories.Span, a checker.Anomaly) bool {
	own, argument := j.h.Key(call.Begin), j.h.Value(call.Begin)
	ofOneObject := among(adding, j.h.F(call.Begin)) || among(overwriting, j.h.F(call.Begin))
	return own == nil || len(a.Ops) == 0 || slices.ContainsFunc(a.Ops, func(op int) bool {
		key := bytes.Trim(j.h.Key(op), `":`)
		return len(key) == 0 || bytes.Equal(key, bytes.Trim(own, `":`)) || !ofOneObject && bytes.Contains(argument, key)
	})
}
