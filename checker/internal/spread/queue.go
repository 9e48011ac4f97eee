package spread

import (
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A delivery is an element's way from the node at which a client put it to a node at which a client took it.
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

// deliveries returns those between named nodes, in the order of their puts. Several puts may have the
// same value. A take then gets an element of its own node, as long as that node has one left.
func deliveries(h histories.History, put, take string) (all []delivery) {
	type element struct {
		key   int
		value string
	}
	// A supply has the puts of an element at one node.
	type supply struct {
		node         string
		latest, left int // index of the latest put; number of puts that no take at this node has used
	}
	supplies := map[element][]supply{}
	for i := range h.Len() {
		isPut, isTake := h.F(i) == put && h.Type(i) == histories.Invoke, h.F(i) == take && h.Type(i) == histories.OK
		if h.Node(i) == "" || !isPut && !isTake {
			continue
		}
		e, node := element{h.KeyID(i), string(h.Value(i))}, h.Node(i)
		byNode := supplies[e]
		own := slices.IndexFunc(byNode, func(s supply) bool { return s.node == node })
		switch {
		case isPut && own < 0:
			supplies[e] = append(byNode, supply{node, i, 1})
		case isPut:
			byNode[own].latest = i
			byNode[own].left++
		case own >= 0 && (byNode[own].left > 0 || len(byNode) == 1): // a queue may deliver an element again
			byNode[own].left = max(0, byNode[own].left-1)
			all = append(all, delivery{byNode[own].latest, i, node, node})
		case len(byNode) > 0:
			var other supply
			for k, s := range byNode {
				if k != own && s.latest >= other.latest {
					other = s
				}
			}
			all = append(all, delivery{other.latest, i, other.node, node})
		}
	}
	slices.SortStableFunc(all, func(a, b delivery) int { return a.put - b.put })
	return all
}
