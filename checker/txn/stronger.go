package txn

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/exact"
)

// fallbacks are the models that are tried if a search exceeds its budget. Sessions and real time
// leave fewer orders of the writes open, so the search of a stronger model is often much shorter.
var fallbacks = []string{
	"strict-serializable", "strong-session-serializable", "strong-snapshot-isolation", "strong-session-snapshot-isolation",
	"serializable", "snapshot-isolation",
}

// undecidedFallbacksMax is the number of fallbacks that may exceed their budgets too. It bounds the
// time for a history that no model decides.
const undecidedFallbacksMax = 2

// provenStronger returns a proven model that implies the goal, if the check of the goal itself was
// incomplete. Otherwise it returns "".
func (c *check) provenStronger() string {
	open := (c.doubt != "" || len(c.undecided) > 0) && !c.invalid()
	if !open || c.auxiliary || !c.goal.extends() {
		return ""
	}
	undecided := 0
	for _, model := range fallbacks {
		if undecided == undecidedFallbacksMax || !c.goal.weakerThan(model) || c.rulesOut(model) {
			continue
		}
		if c.untimed && c.goal.excludes[model]["G0-realtime"] {
			continue // without real time, the model asks the same as that of sessions
		}
		other := c.checkOf(model)
		other.auxiliary = true
		switch other.judge(c.h, c.lists).Verdict {
		case checker.Valid:
			return model
		case checker.Unknown:
			undecided++
		}
	}
	return ""
}

// weakerThan reports whether a model prohibits all that g does, and more.
func (g goal) weakerThan(model string) bool {
	for kind := range g.prohibited {
		if !g.excludes[model][kind] {
			return false
		}
	}
	return len(g.excludes[model]) > len(g.prohibited)
}

// proves reports whether the history certainly satisfies a model. The model may be empty.
func (c *check) proves(model string) bool {
	return model != "" && !c.rulesOut(model) && c.checkOf(model).judge(c.h, c.lists).Verdict == checker.Valid
}

// rulesOut reports whether an anomaly was found that a model prohibits.
func (c *check) rulesOut(model string) bool {
	return c.cases.has(func(kind string) bool { return c.goal.excludes[model][kind] })
}

// checkOf returns a new check of another model, whose verdict is Valid only with a proof.
func (c *check) checkOf(model string) *check {
	o := c.o
	o.Model, o.Models, o.Anomalies, o.Exact, o.exact = model, nil, nil, true, exact.Option{}
	g, _ := newGoal(o)
	return newCheck(c.ctx, c.d, o, g)
}
