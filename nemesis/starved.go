package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
)

// Many kinds compete for a small budget, and a kind's turn may pass while the budget is taken. A run
// without overtime would then end without that kind, and be vacuous.

// starves reports whether a third of the time limit of a paced schedule has passed without a fault of the
// disabling kind i. The kind then needs no turn, and goes before the others. Few kinds never starve.
func (s *schedule) starves(ctx gen.Context, i int) bool {
	r, l := s.rules, &s.states[i]
	if r.pace == nil || r.minOps == 0 || r.limit == 0 || len(r.kinds) <= groupMax || ctx.Time < r.start.Add(r.limit/3) {
		return false
	}
	return l.n == 0 && !l.Open && !l.spare && l.kind.Disabling() && !l.kind.hasSteps() && !s.trigger(l.kind).recorded()
}

// starvedFirst returns the kinds in due, with those that starve moved to the front.
func (s *schedule) starvedFirst(ctx gen.Context, due []int) []int {
	if s.rules.pace == nil {
		return due
	}
	var starved, others []int
	for _, i := range due {
		if s.starves(ctx, i) {
			starved = append(starved, i)
		} else {
			others = append(others, i)
		}
	}
	return slices.Concat(starved, others)
}

// yieldToStarved returns s with an early cure for each disabling fault whose kind has enough operations,
// if another kind starves.
func (s *schedule) yieldToStarved(ctx gen.Context) *schedule {
	starved := false
	for i := range s.rules.kinds {
		starved = starved || s.starves(ctx, i)
	}
	for i, k := range s.rules.kinds {
		if l := &s.states[i]; starved && l.Open && !l.Busy && !l.cut && k.Disabling() && s.exposure.EnoughDuring(string(k)) {
			s = s.cutShort(i)
		}
	}
	return s
}
