package keyvalue

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/plural"
)

// visitsPerStep is the number of nodes that views may visit for one step of the budget. The default
// budget then suffices for about 2,000 sessions that each see the whole history.
const visitsPerStep = 8

// guarantees returns the names of the session guarantees among the rules.
func (r viewRules) guarantees() (names []string) {
	for i, name := range guarantees {
		if r.has(1 << i) {
			names = append(names, name)
		}
	}
	return names
}

// rulesOf returns the rules of a model, or 0 if views do not decide it.
func rulesOf(model string) viewRules {
	switch i := slices.Index(guarantees, model); {
	case i >= 0:
		return 1 << i
	case model == pram:
		return pramRules
	case model == causalMemory:
		return memoryRules
	}
	return 0
}

// judgeCausalMemory decides the model causal-memory.
func (c *check) judgeCausalMemory() {
	c.requireUnique()
	if undecided := c.searchCausalMemory(); undecided != "" {
		c.doubt = undecided
	}
}

// breaksCausalMemory reports the anomalies of causal memory, unless judgeCausalMemory has done so. It
// then reports whether the history has an anomaly of any model.
func (c *check) breaksCausalMemory() bool {
	if !c.wants(causalMemory) {
		c.searchCausalMemory()
	}
	return c.invalid()
}

// searchCausalMemory reports the anomalies of causal memory: those of weak causal consistency, or
// else the two patterns of happened-before. If it could not judge all reads, it returns the reason.
// It must be called only once.
func (c *check) searchCausalMemory() (undecided string) {
	if !c.judgeCausalAs(weakCausal) {
		return ""
	}
	return c.reportViolations(c.views(c.ctx, memoryRules), memoryRules, (*violation).pattern)
}

// judgeGuarantees decides PRAM and the session guarantees. Those that are wanted must hold in one view.
func (c *check) judgeGuarantees() {
	c.requireUnique()
	var rules viewRules
	named := slices.DeleteFunc(slices.Clone(c.wanted), func(model string) bool { return model == causalMemory || rulesOf(model) == 0 })
	for _, model := range named {
		rules = rules.with(rulesOf(model))
	}
	if len(named) > 1 {
		c.Looked("that " + plural.List(named, "and") + " hold together")
	}
	v := c.views(c.ctx, rules)
	if v.cyclic {
		c.judgeCausalAs(weakCausal) // reports the cycles, and nothing else
		c.broken = append(c.broken, writesFollowReads)
		return
	}
	undecided := c.reportViolations(v, 0, (*violation).guarantee)
	if undecided != "" {
		c.doubt = undecided
	} else if !c.invalid() && c.ambiguous == none {
		c.lookBeyond(rules)
	}
}

// reportViolations notes an anomaly for each of the first sessions without a view. Each explanation
// uses the rules in given, and as few others as it can. If reportViolations could not judge all
// reads, it returns the reason.
func (c *check) reportViolations(v *views, given viewRules, kindOf func(*violation) string) (undecided string) {
	budget := c.budget() * visitsPerStep
	var reported [][]int32
	for s := range v.withoutView(budget) {
		if len(reported) == checker.CasesMax {
			c.Skipped(fmt.Sprintf("the sessions after the first %d with an anomaly", checker.CasesMax))
			return ""
		}
		found := v.violationIn(s, given)
		if found == nil { // the context has ended
			return c.who(s.ops[0]) + " has no view, but the search for a proof stopped"
		}
		if slices.ContainsFunc(reported, func(ops []int32) bool { return slices.Equal(ops, found.origin) }) {
			continue
		}
		reported = append(reported, found.origin)
		tell := func(p *proof) { viewTeller{p, found, given == memoryRules}.tell() }
		c.found(kindOf(found), c.ops[slices.Max(found.origin)].end, tell, c.brokenBy(found)...)
	}
	switch {
	case v.stopped(budget):
		return fmt.Sprintf("the views of the %d sessions take too many steps: raise the option budget, which is %d", len(c.sessions), c.options.Budget)
	case v.unjudged != none:
		return fmt.Sprintf("op %d is a cas of unknown outcome that took effect, and %s went on after it: end a session at such a call",
			c.ops[v.unjudged].end, c.who(v.unjudged))
	}
	return ""
}

// brokenBy returns the models that a violation breaks, each taken by itself.
func (c *check) brokenBy(found *violation) []string {
	return slices.DeleteFunc(Models(), func(model string) bool { return rulesOf(model) == 0 || !found.small.breaks(c.ctx, rulesOf(model)) })
}

// pattern returns the kind of a violation of causal memory.
func (f *violation) pattern() string {
	if f.small.ops[f.wrong].source == fromInitial {
		return "WriteHBInitRead"
	}
	return "CyclicHB"
}

// guarantee returns the kind of a violation of PRAM or of session guarantees. If it takes several
// guarantees to break it, the kind is the one that describes what the reader saw.
func (f *violation) guarantee() string {
	switch {
	case f.rules.has(ownReadsFirst):
		return "PRAM-violation"
	case f.rules.has(sourcesFirst):
		return writesFollowReads
	case f.rules == writesInOrder, f.rules.has(writesInOrder) && len(f.small.keys) > 1:
		return monotonicWrites
	case f.rules.has(readsInOrder):
		return monotonicReads
	}
	return readYourWrites
}

// lookBeyond judges a valid history again, with monotonic reads and monotonic writes added to the
// rules. Without the first a session may lose a value that it has read, and without the second its
// writes may take effect in any order. Users often take both for granted, so the result says what
// they would change. The verdict stays.
func (c *check) lookBeyond(rules viewRules) {
	more := (readsInOrder | writesInOrder) &^ rules
	if more == 0 {
		return
	}
	v, budget := c.views(c.ctx, rules.with(more)), c.budget()*visitsPerStep
	for s := range v.withoutView(budget) {
		if found := v.violationIn(s, rules); found != nil {
			c.Skipped(fmt.Sprintf("op %d, which is stale if the system also promises %s (--option models=%s)",
				c.ops[found.origin[found.wrong]].end, plural.List((found.rules&^rules).guarantees(), "and"), strings.Join(found.rules.guarantees(), ",")))
		}
		return
	}
	if v.stopped(budget) || v.unjudged != none {
		c.Skipped("reads that are stale only if the system also promises " + plural.List(more.guarantees(), "and"))
	} else {
		c.Looked("the same together with " + plural.List(more.guarantees(), "and"))
	}
}
