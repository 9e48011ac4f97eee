package broadcast

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
)

// weigh withholds the verdict Valid if the reads of h show too few deliveries. It is for histories
// without records of deliveries. Before the final phase a read may lack any message, so a node that
// drops them all breaks no rule.
func (c *clientLogs) weigh(h histories.History) {
	spread.Collections(h, "broadcast", "read").Stalled(h).Report(c)
	switch {
	case len(c.reads) == 0:
		c.Vacuous("nothing was delivered, and no read succeeded")
	case !slices.ContainsFunc(c.reads, func(r clientRead) bool { return len(r.ids) > 0 }):
		c.Vacuous("nothing was delivered: no read returned a message")
	default:
		c.Vacuous(c.unreached(h))
	}
	if !c.end.Judged || !slices.ContainsFunc(c.reads, func(r clientRead) bool { return r.final }) {
		c.Skipped("whether every message reaches every node: no final read succeeded after the faults")
	}
}

// unreached returns a sentence if no read returned a message of another node, although some read
// began after such a message was acknowledged. Otherwise it returns "".
func (c *clientLogs) unreached(h histories.History) string {
	last := c.reads[0]
	for _, r := range c.reads {
		if slices.ContainsFunc(r.ids, func(id int32) bool { return c.sent[id].node != r.node }) {
			return ""
		}
		if r.begin > last.begin {
			last = r
		}
	}
	for s := range h.Spans() {
		acknowledgedBefore := h.F(s.Begin) == "broadcast" && s.Outcome == histories.OK && s.End < last.begin
		if acknowledgedBefore && records.NodeOf(h, s.Begin) != last.node {
			return fmt.Sprintf("no read returned a message of another node: op %d at %s still lacked that of op %d", last.end, last.node, s.End)
		}
	}
	return ""
}
