package keyvalue

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/graph"
)

// The causal order is the transitive closure of session order and reads-from. With unique values,
// a history satisfies a causal model exactly if it has none of a few patterns (Bouajjani, Enea,
// Guerraoui and Hamza, "On Verifying Causal Consistency", POPL 2017):
//
//	CyclicCO         the causal order has a cycle
//	WriteCOInitRead  a read returns the initial value, but a write of its key precedes it
//	WriteCORead      another write of the key lies between a read and its source
//	CyclicCF         the causal order and the conflicts have a cycle; allowed by weak-causal
//
// A conflict orders a write before the source of a read, if the write has the same key and
// precedes that read. Each pattern is reported only if the history has none of a weaker model,
// and the last three only if the causal order has no cycle.

// judgeCausal decides the models causal and weak-causal.
func (c *check) judgeCausal() {
	c.requireUnique()
	if c.wants(causal) {
		c.judgeCausalAs(causal)
	} else {
		c.judgeCausalAs(weakCausal)
	}
}

// judgeCausalAs decides the model causal or weak-causal, and reports whether it found no anomaly
// of that model. Later calls do not report the same anomalies again.
func (c *check) judgeCausalAs(model string) bool {
	decided := c.causalJudged == model || c.causalJudged == causal || c.weakCausalBroken
	if !decided {
		c.searchCausal(model)
		c.causalJudged = model
	}
	return !slices.Contains(c.broken, weakCausal) && !slices.Contains(c.broken, model)
}

// searchCausal reports the patterns that a model forbids.
func (c *check) searchCausal(model string) {
	line, cycles := c.timeline()
	for _, members := range cycles {
		c.foundCausalCycle(members)
	}
	if line == nil {
		return
	}
	var order *arbitration
	if model == causal {
		order = line.arbitrate(c.ctx, c.budget()/stepsPerConflict)
		if order.outcome == agreed {
			return // convergence implies weak causal consistency
		}
	}
	stale := line.staleReads(c.ctx)
	for _, read := range stale {
		c.foundStaleRead(line.ops[read])
	}
	switch {
	case len(stale) > 0 || order == nil:
	case order.outcome == contradicted:
		for _, part := range order.graph.Cyclic(graph.Of(causalEdge, conflictEdge)) {
			c.foundDisagreement(line, part)
		}
	case order.outcome == exhausted:
		c.doubt = fmt.Sprintf("the reads order more than %d pairs of concurrent writes: raise the option budget, which is %d",
			order.most, c.options.Budget)
	}
}

// foundCausal notes one of the patterns.
func (c *check) foundCausal(kind, model string, last int32, tell func(*proof)) {
	c.weakCausalBroken = c.weakCausalBroken || model == weakCausal
	c.found(kind, last, func(p *proof) {
		p.casAsWrite = true
		tell(p)
	}, model)
}

// foundCausalCycle notes a strongly connected component of the causal order.
func (c *check) foundCausalCycle(members []int32) {
	// Session order follows the table, so a cycle returns to its first operation by reads-from.
	read := slices.Min(members)
	c.foundCausal("CyclicCO", weakCausal, c.ops[c.ops[read].source].end, func(p *proof) { p.tellCausalCycle(c.minimalCausalCycle(read)) })
}

func (c *check) foundStaleRead(read int32) {
	kind := "WriteCORead"
	if c.ops[read].source == fromInitial {
		kind = "WriteCOInitRead"
	}
	c.foundCausal(kind, weakCausal, c.ops[read].end, func(p *proof) { p.tellStaleRead(read) })
}

// foundDisagreement notes a strongly connected component of the causal order and the conflicts.
func (c *check) foundDisagreement(line *timeline, part *graph.Subgraph) {
	first := c.ops[line.ops[part.Vertices[0]]].end
	c.foundCausal("CyclicCF", causal, first, func(p *proof) {
		p.tellDisagreement(c.minimalCycle(c.ctx, line.cycleIn(c.table, part)))
	})
}
