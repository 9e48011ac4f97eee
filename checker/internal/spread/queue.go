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

// SplitQueue returns a Finding if a node keeps a queue of its own. Separate queues deliver all elements too, if
// each is drained. put and take name the operations, such as enqueue and dequeue, so the queue may also be a stack.
func SplitQueue(h histories.History, put, take string) Finding {
	all, nodes := deliveries(h, put, take), map[string]bool{}
	for _, d := range all {
		nodes[d.from] = true
	}
	if len(nodes) < 2 {
		return Finding{}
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
			return t.Standstill(fmt.Sprintf("no element that was added from op %d on passed between %s and another node, although both sides delivered their own. "+
				"Nodes that do not replicate satisfy this model too: verify that they form one cluster", since, node))
		}
	}
	return Finding{}
}

// A supply has the puts of one value at one node, without those that failed.
type supply struct {
	node   string
	latest int // index of the latest put
	left   int // number of puts whose element has not been taken
}

// deliveries returns the deliveries between named nodes, in the order of their puts.
func deliveries(h histories.History, put, take string) (all []delivery) {
	type element struct {
		key   int
		value string
	}
	supplies := map[element][]supply{}
	for i := range h.Len() {
		node, isPut := h.Node(i), h.F(i) == put
		if node == "" || !isPut && h.F(i) != take {
			continue
		}
		if end := h.Pair(i); isPut && end > i && h.Type(end) == histories.Fail {
			continue
		}
		e := element{h.KeyID(i), string(h.Value(i))}
		byNode := supplies[e]
		own := slices.IndexFunc(byNode, func(s supply) bool { return s.node == node })
		switch {
		case isPut && h.Type(i) == histories.Invoke && own < 0:
			supplies[e] = append(byNode, supply{node, i, 1})
		case isPut && h.Type(i) == histories.Invoke:
			byNode[own].latest = i
			byNode[own].left++
		case !isPut && h.Type(i) == histories.OK && len(byNode) > 0:
			from := &byNode[source(byNode, own)]
			from.left = max(0, from.left-1)
			all = append(all, delivery{from.latest, i, from.node, node})
		}
	}
	slices.SortStableFunc(all, func(a, b delivery) int { return a.put - b.put })
	return all
}

// source returns the index of the supply that a take uses. own is the index for the take's node, or -1.
// The take gets an element of its own node if one is left, and else one of another node. If none is left, the
// queue has delivered an element again, and that counts as coming from the latest put.
func source(supplies []supply, own int) int {
	if own >= 0 && supplies[own].left > 0 {
		return own
	}
	latest := 0
	for k, s := range supplies {
		if s.left > 0 {
			return k
		}
		if s.latest > supplies[latest].latest {
			latest = k
		}
	}
	return latest
}
