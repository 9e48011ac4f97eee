package txn

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/graph"
)

// findCycles returns the cycles of the dependencies in b, at all levels.
func (c *check) findCycles(b *graph.Builder) cycles.Found {
	found := cycles.Find(c.ctx, b, c.txns, cycles.Options{Level: cycles.RealtimeLevel, Prefix: c.goal.extends(), Budget: c.o.Budget})
	for _, level := range found.Undecided {
		kind := cycles.GSingle.String() + level.Suffix()
		if c.goal.prohibited[kind] && !slices.Contains(c.undecided, kind) {
			c.undecided = append(c.undecided, kind)
		}
	}
	return found
}

// reportCycles adds the cycles as anomalies. Where one has a single anti-dependency, it also
// looks for the anomalies of visibility, which are special cases of that.
func (c *check) reportCycles(found cycles.Found) {
	var suspects []int32
	for _, cycle := range found.Cycles {
		c.cases.add(cycle.Kind(), c.lastOf(cycle.Steps), func(p *proof) { p.tellCycle(c.shorten(cycle), p.dependency) })
		if cycle.Type == cycles.GSingle && cycle.Level < cycles.RealtimeLevel {
			suspects = append(suspects, cycle.Component...)
		}
	}
	switch {
	case !c.goal.extends():
	case len(found.Undecided) > 0 || c.lists && c.goal.prohibited["causality-violation-process"] && len(suspects) > 0:
		// A component with a G-single is searched for no G-single-process, so the components
		// of those are not all known.
		c.nameVisibility(nil)
	case len(suspects) > 0:
		c.nameVisibility(suspects)
	}
}

// lastOf returns the last op of the transactions on a cycle.
func (t *table) lastOf(cycle []graph.Edge) (last int32) {
	for _, e := range cycle {
		last = max(last, t.txns[e.From].End)
	}
	return last
}

// shorten returns the steps of a cycle, in which one step replaces a dependency and the
// appends to the same list that follow it. The cycle keeps its type.
func (c *check) shorten(cycle cycles.Cycle) (steps []graph.Edge) {
	joins := func(a, b graph.Edge) bool {
		if !c.lists || b.Label != cycles.WW || a.Why != b.Why || a.From == b.To {
			return false
		}
		// If the appends of transactions interleave, the joined step may not hold.
		switch a.To = b.To; a.Label {
		case cycles.WW:
			return c.firstAppend(a.To, a.Why, c.mops[c.firstAppend(a.From, a.Why, 0)].pos) != none
		case cycles.RW:
			_, write := c.missedAppend(a)
			return write != none && cycle.Type != cycles.GNonadjacent && cycle.Type != cycles.G2
		}
		return false
	}
	for _, e := range cycle.Steps {
		if n := len(steps); n > 0 && joins(steps[n-1], e) {
			steps[n-1].To = e.To
		} else {
			steps = append(steps, e)
		}
	}
	if n := len(steps); n > 2 && joins(steps[n-1], steps[0]) {
		steps[n-1].To = steps[0].To
		return steps[1:]
	}
	return steps
}
