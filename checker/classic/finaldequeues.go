package classic

import (
	"cmp"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// readFinalDequeues treats the dequeues that are marked as final as one drain of q. The drain has
// succeeded if each of their nodes has found the queue empty after the last new element came out.
// A node that leaves the queue to another one is exempt.
//
// A drain that was cut short has not succeeded. A broker may answer that the queue is empty, and
// deliver the elements of a dead consumer a moment later. The same holds if the last dequeue is provisional.
func (c *check) readFinalDequeues(q *queue, calls []histories.Span) {
	lastNew := none
	for _, e := range q.elements {
		if len(e.out) > 0 {
			lastNew = max(lastNew, e.out[0])
		}
	}
	var empty histories.Span
	cutShort := c.h.Completeness().Incomplete() && !finalsEnded(c.h)
	provisional := false
	foundEmpty, refused := map[string]bool{}, map[string]bool{} // by node
	for _, s := range calls {
		if c.h.F(s.Begin) != "dequeue" || !c.h.Final(s.Begin) {
			continue
		}
		cutShort, provisional = cutShort || s.End == never, catchup.Provisional(c.h, s.Begin)
		node := c.h.Node(s.Begin)
		refused[node] = s.Outcome == histories.Fail && c.h.Error(s.End) == records.NotLeader
		if s.Outcome == histories.OK && c.h.Value(s.End) == nil && s.End > lastNew {
			foundEmpty[node], empty = true, s
		}
	}
	if len(refused) == 0 {
		q.undrained = "the history has no drain and no final dequeues"
		return
	}
	if provisional && !cutShort {
		q.undrained = "elements still arrived at the time limit of the final dequeues (raise --recovery or lower --rate)"
		return
	}
	for _, node := range slices.Sorted(maps.Keys(refused)) {
		if !foundEmpty[node] && (!refused[node] || len(foundEmpty) == 0) {
			q.undrained = "the final dequeues never found the queue empty at " + cmp.Or(node, "its node")
			return
		}
	}
	if cutShort {
		q.undrained = "the history was cut short after the final dequeues began"
		return
	}
	q.drain = empty
}

// undrainedNode returns a node at which all drains failed, or "". Such a node may still hold
// elements, unless it leaves the queue to another one.
func (c *check) undrainedNode(calls []histories.Span) string {
	drained := map[string]bool{} // by node
	for _, s := range calls {
		if node := c.h.Node(s.Begin); node != "" && c.h.F(s.Begin) == "drain" {
			drained[node] = drained[node] || s.Outcome != histories.Fail || c.h.Error(s.End) == records.NotLeader
		}
	}
	for _, node := range slices.Sorted(maps.Keys(drained)) {
		if !drained[node] {
			return node
		}
	}
	return ""
}

// finalsEnded reports whether h has the record of a canary. A run sends those after its final operations.
func finalsEnded(h histories.History) bool {
	for i := h.Len() - 1; i >= 0 && !h.Process(i).Client(); i-- {
		if h.Process(i) == histories.World && h.F(i) == "canary" {
			return true
		}
	}
	return false
}
