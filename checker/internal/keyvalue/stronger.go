package keyvalue

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/polygraph"
)

// provesStronger reports whether the history satisfies a model that implies the wanted ones. A
// stronger model leaves fewer orders open, so its search may end where that of a weaker one does
// not. Its anomalies say nothing about the wanted models, and are not reported.
func (c *check) provesStronger() bool {
	// Several guarantees must hold in one view, which convergence does not promise.
	causalSuffices := c.ambiguous == none && len(c.wanted) == 1 && stronger(causal, c.wanted[0])
	other := &check{Findings: checker.Find(Declaration()), table: c.table, ctx: c.ctx, options: c.options}
	switch {
	case causalSuffices && other.judgeCausalAs(causal) && other.doubt == "":
		c.Stats["follows-from"] = causal
	case other.provesSequential():
		c.Stats["follows-from"] = sequential
	default:
		return false
	}
	return true
}

// provesSequential reports whether decideSequential would find a legal order. It saves the work of
// explaining why there is none.
func (c *check) provesSequential() bool {
	calls := c.accesses()
	switch {
	case c.fitsVersions(calls), c.fitsRealTime(calls):
		return true
	case c.breaksCausality():
		return false
	case c.ambiguous != none && c.fitsOneLog(calls):
		return true
	}
	orders, err := polygraph.Decide(c.ctx, c.polygraph(calls))
	switch {
	case err != nil, orders.Verdict == polygraph.Refuted:
		return false
	case c.ambiguous == none:
		return orders.Verdict == polygraph.Satisfied
	}
	steps := c.searchBudget()
	return c.interleave(calls, &steps) == polygraph.Satisfied
}
