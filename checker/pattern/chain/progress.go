package chain

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// copied is the number of updates that a node must be able to copy in the time Options.Progress.
const copied = 10_000

// checkProgress reports nodes that stay outside of the chain for too long, although they are in
// contact with all of its nodes and with the node that defines it. Other nodes may be down.
func (c *check) checkProgress() {
	t := progress.Of(c.Findings, "return of nodes to the chain during faults", c.h, c.nodes.Names, c.Progress)
	if t == nil || len(c.chains) == 0 {
		return
	}
	limit := c.Progress + c.Progress*time.Duration(len(c.ops.Texts))/copied
	for k, e := range c.chains {
		until := c.h.Len() - 1
		if k+1 < len(c.chains) {
			until = c.chains[k+1].record
		}
		needed := []int{int(c.nodes.Of(c.h.Process(e.record)))}
		for _, n := range e.members {
			needed = append(needed, int(n))
		}
		for _, n := range c.chains[0].members {
			if slices.Contains(e.members, n) {
				continue
			}
			if waited := t.Together(e.record, until, append(needed, int(n))...); waited > limit {
				c.With(fact.Nodes.Are(c.nodes.Names[n])).
					Addf("stalled", []int{e.record}, "%s stayed outside of the chain of epoch %d (op %d) during %v of contact with all of its nodes and with %s",
						c.nodes.Names[n], e.epoch, e.record, waited.Round(time.Millisecond), c.h.Process(e.record))
			}
		}
	}
}
