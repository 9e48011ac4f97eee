package spread

import (
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A delivery is an element's way from the node of its enqueue to that of a dequeue.
type delivery struct {
	enqueue, dequeue int
	from, to         string
}

// SplitQueue returns the reason for a vacuous verdict if a node has come to keep a queue of its own, and
// else "". Separate queues deliver all elements too, if each is drained.
func SplitQueue(h histories.History) string {
	all, nodes := deliveries(h), map[string]bool{}
	for _, d := range all {
		nodes[d.from] = true
	}
	if len(nodes) < 2 {
		return ""
	}
	t := TimelineOf(h)
	for _, node := range slices.Sorted(maps.Keys(nodes)) {
		// Both sides must take turns, since a leader and its successor may each deliver only their own elements.
		turns, since, wasHere := 0, 0, false
		for _, d := range slices.Backward(all) {
			here := d.from == node
			if here != (d.to == node) {
				break
			}
			if here != wasHere && t.calm(d.dequeue) {
				turns, since, wasHere = turns+1, d.enqueue, here
			}
		}
		if turns >= Enough {
			return fmt.Sprintf("no element that was enqueued from op %d on passed between %s and another node, although both sides delivered their own. "+
				"Nodes that do not replicate satisfy this model too: verify that they form one cluster", since, node)
		}
	}
	return ""
}

// deliveries returns those between named nodes, in the order of their enqueues.
func deliveries(h histories.History) (all []delivery) {
	type element struct {
		key   int
		value string
	}
	enqueues := map[element]int{}
	for i := range h.Len() {
		switch {
		case h.Node(i) == "":
		case h.F(i) == "enqueue" && h.Type(i) == histories.Invoke:
			enqueues[element{h.KeyID(i), string(h.Value(i))}] = i
		case h.F(i) == "dequeue" && h.Type(i) == histories.OK:
			if e, known := enqueues[element{h.KeyID(i), string(h.Value(i))}]; known {
				all = append(all, delivery{e, i, h.Node(e), h.Node(i)})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b delivery) int { return a.enqueue - b.enqueue })
	return all
}
