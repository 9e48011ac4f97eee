package spread

import (
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A delivery is an element's way from the node that got it to a node that returned it.
type delivery struct {
	put, take int // indices of the ops
	from, to  string
}

// SplitQueue returns the reason for a vacuous verdict if a node has come to keep a queue of its own, and
// else "". Separate queues deliver all elements too, if each is drained. put and take name the operations,
// such as enqueue and dequeue, so the queue may also be a stack.
func SplitQueue(h histories.History, put, take string) string {
	all, nodes := deliveries(h, put, take), map[string]bool{}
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
			if here != wasHere && t.calm(d.take) {
				turns, since, wasHere = turns+1, d.put, here
			}
		}
		if turns >= Enough {
			return fmt.Sprintf("no element that was added from op %d on passed between %s and another node, although both sides delivered their own. "+
				"Nodes that do not replicate satisfy this model too: verify that they form one cluster", since, node)
		}
	}
	return ""
}

// deliveries returns those between named nodes, in the order of their puts.
func deliveries(h histories.History, put, take string) (all []delivery) {
	type element struct {
		key   int
		value string
	}
	puts := map[element]int{}
	for i := range h.Len() {
		switch {
		case h.Node(i) == "":
		case h.F(i) == put && h.Type(i) == histories.Invoke:
			puts[element{h.KeyID(i), string(h.Value(i))}] = i
		case h.F(i) == take && h.Type(i) == histories.OK:
			if e, known := puts[element{h.KeyID(i), string(h.Value(i))}]; known {
				all = append(all, delivery{e, i, h.Node(e), h.Node(i)})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b delivery) int { return a.put - b.put })
	return all
}
