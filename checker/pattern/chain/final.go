package chain

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// finish judges the end of the history, when clients read the final state. Nodes of the
// last chain must have every entry that any of them had before that phase. Every running
// node must be back in the chain.
func (c *check) finish() {
	end := checker.EndingOf(c.h)
	if end.From == c.h.Len() || !end.Judged || len(c.chains) == 0 {
		c.Skipped("chain at the end: there is no final phase after the last fault was healed")
		return
	}
	last := c.chains[len(c.chains)-1]
	if last.record > end.From {
		c.Skipped("chain at the end: it changed during the final phase")
		return
	}
	c.checkRejoin(end, last)
	if c.unrecorded > 0 {
		return // no entries are on record
	}
	c.Looked("equality of all logs at the end")
	for k, n := range last.members {
		if c.logs[n].down {
			c.Skipped("log of " + c.nodes.Names[n] + " at the end: the node was down")
		} else if before := last.members[max(k-1, 0)]; k > 0 && !c.logs[before].down {
			c.reportMissing(end.From, before, n, true)
			c.reportMissing(end.From, n, before, false)
		}
	}
}

// reportMissing reports the first entry that node a had and that node b lacks at the end.
// Only entries count that were appended before the op with index from, where clients
// began to read the final state. The two are neighbours in the chain, and behind is set
// if b is the successor of a.
func (c *check) reportMissing(from int, a, b int32, behind bool) {
	p, m := c.logs[a], c.logs[b]
	for _, seq := range p.positions {
		e := p.entries.Get(seq)
		if e.record == 0 || e.record > from || !m.lacks(seq, e) {
			continue
		}
		if other := m.entries.Get(seq); other.record > 0 {
			c.With(fact.AtEnd.Holds()).
				Addf("no-convergence", []int{e.record - 1, other.record - 1}, "%s has %s at log position %d (op %d), but %s has %s there at the end (op %d)",
					c.nodes.Names[a], c.entryName(e.op), seq, e.record-1, c.nodes.Names[b], c.entryName(other.op), other.record-1)
		} else if behind && c.precedesLink(e, a, b) {
			c.With(fact.Nodes.Are(c.nodes.Names[b])).With(fact.AtEnd.Holds()).
				Addf("lost-inflight", []int{e.record - 1}, "%s never got entry %d (%s): %s appended it in op %d, before %[1]s became its successor",
					c.nodes.Names[b], seq, c.ops.Name(e.op), c.nodes.Names[a], e.record-1)
		} else {
			c.With(fact.Nodes.Are(c.nodes.Names[b])).With(fact.AtEnd.Holds()).
				Addf("no-convergence", []int{e.record - 1}, "%s never got entry %d (%s), which %s appended in op %d", c.nodes.Names[b], seq, c.ops.Name(e.op), c.nodes.Names[a], e.record-1)
		}
		return
	}
}

// checkRejoin reports running nodes that were once in a chain but are not in the last
// one. The option Rejoin is the time that they have to come back after the last fault. If
// clients began to read the final state before that time was over, nothing is judged.
func (c *check) checkRejoin(end checker.Ending, last chainEpoch) {
	if c.Rejoin == 0 {
		return
	}
	if c.h.Time(end.From)-c.h.Time(max(end.Healed, 0)) < histories.Time(c.Rejoin) {
		c.Skipped("return of nodes to the chain: the final phase began too soon after the last fault was healed")
		return
	}
	c.Looked("return of every node to the chain")
	for n, m := range c.logs {
		if m.down || slices.Contains(last.members, int32(n)) {
			continue
		}
		for _, e := range slices.Backward(c.chains) {
			if slices.Contains(e.members, int32(n)) {
				c.With(fact.Nodes.Are(c.nodes.Names[n])).
					Addf("no-rejoin", []int{e.record, last.record}, "%s is up but not back in the chain: it was in that of epoch %d (op %d), but is not in the last, of epoch %d (op %d)",
						c.nodes.Names[n], e.epoch, e.record, last.epoch, last.record)
				break
			}
		}
	}
}
