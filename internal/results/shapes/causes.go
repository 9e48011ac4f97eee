package shapes

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// causeOf returns what a skipped call must do to explain a.
func (j *judgement) causeOf(a checker.Anomaly) kinds.Cause {
	return kinds.CheckerNamed(j.Choice.Checker).Causes.Of(a.Kind)
}

// mayCause reports whether an operation of this name may do what an anomaly needs.
func (j *judgement) mayCause(name string, a checker.Anomaly) bool {
	if onlyReads(name) || among(confirming, name) {
		// A read of a log moves its consumer, and returns messages that then seem lost.
		return onlyReads(name) && j.w.Has("poll") && j.causeOf(a) == kinds.Removal
	}
	switch j.causeOf(a) {
	case kinds.Addition:
		return !among(removing, name)
	case kinds.Removal:
		return !among(adding, name)
	case kinds.Restart: // an update with an obscure name may be a delete, but only a read of nothing is a sign of that
		endsHold := j.w.Is(meaning.Locks) && hasWord(name, "release", "free", "expire")
		return hasWord(name, restarting...) && !endsHold || !among(overwriting, name) && slices.ContainsFunc(a.Ops, j.readsNothing)
	case kinds.NoUpdate:
		return false
	}
	return true
}

// readsNothing reports whether an op is a read that found no value, or the placeholder for none.
func (j *judgement) readsNothing(op int) bool {
	value := j.h.Value(max(op, j.h.Pair(op)))
	if part, n := jsontext.Parts(value); n > 0 { // a value with its key or version
		return kinds.Reads(j.h.F(op)) && (jsontext.Null(part[0]) || jsontext.Null(part[1]))
	}
	return kinds.Reads(j.h.F(op)) && (value == nil || isPlaceholder(value))
}
