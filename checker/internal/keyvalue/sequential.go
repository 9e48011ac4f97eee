package keyvalue

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/polygraph"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// The methods that can decide sequential consistency, as the statistic decided-by names them.
const (
	byVersions      = "versions"
	byRealTime      = "real-time order of the writes"
	byCausality     = "causality"
	byWriteOrders   = "search of write orders"
	byInterleavings = "search of interleavings"
)

// judgeSequential decides sequential consistency: one order of all calls respects each session,
// and in it each read returns the latest write of its key (Lamport, IEEE Transactions on
// Computers C-28(9), 1979).
func (c *check) judgeSequential() {
	c.doubt = "" // a proof of this model is one of all others, and without a proof it has its own doubt
	if method := c.decideSequential(); method != "" {
		c.Stats["decided-by"] = method
	}
}

// decideSequential returns the method that decided, or "". The question is NP-complete even
// with unique values (Gibbons and Korach, SIAM Journal on Computing 26(4), 1997), so cheap
// methods that often suffice come first. Causal memory cannot prove a history valid, so only a
// history that is invalid or undecided pays for it. Its anomalies are easier to read than those
// of a search.
func (c *check) decideSequential() string {
	calls := c.accesses()
	switch {
	case c.invalid():
		c.judgeCausalAs(causal)
		return byCausality
	case c.fitsVersions(calls):
		return byVersions
	case c.fitsRealTime(calls):
		return byRealTime
	case c.breaksCausality():
		return byCausality
	case c.ambiguous != none && c.fitsOneLog(calls):
		return byInterleavings
	}
	// The search of write orders ignores the reads with several possible sources.
	orders, err := polygraph.Decide(c.ctx, c.polygraph(calls))
	switch {
	case err != nil:
		c.Undecided(err.Error())
		return ""
	case orders.Verdict == polygraph.Satisfied && c.ambiguous == none:
		return byWriteOrders
	case orders.Verdict != polygraph.Satisfied && c.breaksCausalMemory():
		return byCausality
	case orders.Verdict == polygraph.Refuted:
		c.found("nonsequential", c.ops[slices.Max(orders.Core)].end, func(p *proof) { p.refuteWriteOrders(orders) }, sequential)
		return byWriteOrders
	case c.ambiguous == none:
		c.Undecided(reason.Independent(c.Stats, c.whyBeyondBudget("the writes", "record the field version")))
		return ""
	}
	return c.judgeInterleavings(calls)
}

// breaksCausality reports whether the history has an anomaly of the model causal. If that search
// exceeds its budget, the verdict does not become Unknown, since a later method may decide.
func (c *check) breaksCausality() bool {
	defer func(before string) { c.doubt = before }(c.doubt)
	return !c.judgeCausalAs(causal)
}

// searchBudget returns the number of steps that each search of this model may take.
func (c *check) searchBudget() int64 {
	const stepsPerHistory, stepsPerOp = 800_000, 12
	return int64(min(c.options.Budget, budgetMax)) * (stepsPerHistory + stepsPerOp*int64(len(c.ops)))
}

// whyBeyondBudget returns the reason of an Unknown verdict after a search for an order of what.
func (c *check) whyBeyondBudget(what, remedy string) string {
	return fmt.Sprintf("sequential consistency is not decided: the search for an order of %s exceeded its budget of %d steps. Raise it with --option budget=%d, or %s",
		what, c.searchBudget(), 8*min(c.options.Budget, budgetMax/8), remedy)
}

// access is a call as one atomic step. A read needs a value, a write gives one, and a cas does
// both.
type access struct {
	op           int32 // for a cas, its write
	needs, gives int32 // indices in table.values, or none
}

// accesses returns the calls of the table in its order.
func (t *table) accesses() []access {
	calls := make([]access, 0, len(t.ops))
	for i := range t.len() {
		switch o := &t.ops[i]; {
		case o.write && o.cas:
			calls = append(calls, access{i, t.ops[i-1].value, o.value})
		case o.write:
			calls = append(calls, access{i, none, o.value})
		case !o.cas:
			calls = append(calls, access{i, o.value, none})
		}
	}
	return calls
}

// firstHalf returns the read of a cas, given its write. It returns any other operation itself.
func (t *table) firstHalf(i int32) int32 {
	if t.ops[i].cas {
		return i - 1
	}
	return i
}

// prevCall returns the access.op of the call that precedes a in its session, or none.
func (t *table) prevCall(a access) int32 { return t.ops[t.firstHalf(a.op)].prev }
