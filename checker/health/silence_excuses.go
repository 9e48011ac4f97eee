package health

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// gaveUp returns the invocations of the requests that their nodes gave up after a timeout. The checker
// retry judges whether they had the right to.
//
// A record give-up explains one request. That is the latest one which began before the call's first
// attempt, was still open, and ended without an answer or with the error timeout.
func gaveUp(h histories.History) map[int]bool {
	type call struct{ node, name string }
	callOf := func(i int) call { return call{h.Process(i).String(), string(jsontext.Field(h.Value(i), "call"))} }
	explained, firstAttempt := map[int]bool{}, map[call]int{}
	waiting := map[string][]int{} // by node: invocations that a record may still explain
	for i := range h.Len() {
		switch {
		case h.Process(i).Client():
			if end := h.Pair(i); end > i && (h.Type(end) == histories.Info || h.Error(end) == "timeout") {
				waiting[h.Node(i)] = append(waiting[h.Node(i)], i)
			}
		case h.F(i) == "attempt":
			c := callOf(i)
			if _, known := firstAttempt[c]; !known {
				firstAttempt[c] = i
			}
		case h.F(i) == "give-up" && string(jsontext.Field(h.Value(i), "error")) == `"timeout"`:
			c := callOf(i)
			began, known := firstAttempt[c]
			if !known {
				began = i
			}
			open := slices.DeleteFunc(waiting[c.node], func(begin int) bool { return h.Pair(begin) < i || explained[begin] })
			waiting[c.node] = open
			if k, _ := slices.BinarySearch(open, began); k > 0 {
				explained[open[k-1]] = true
			}
		}
	}
	return explained
}

// connections has, by node and peer, the connections that the peer's restarts have ended, in
// ascending order.
type connections [][][]staleConnection

// A staleConnection may be in use from a peer's restart to the node's first success that began after it.
type staleConnection struct {
	from, to int            // indexes of ops
	noticed  histories.Time // by this time, a request has shown the node that it has ended; 0: none has
}

// connectionsOf returns the connections to those nodes that are needed.
func connectionsOf(h histories.History, restarts map[string][]int, nodes []string, needed func(node string) bool) connections {
	c := make(connections, len(nodes))
	for n := range c {
		c[n] = make([][]staleConnection, len(nodes))
		for peer, name := range nodes {
			if n == peer || !needed(name) {
				continue
			}
			for _, i := range restarts[name] {
				c[n][peer] = append(c[n][peer], staleConnection{from: i, to: h.Len()})
			}
		}
	}
	for s := range h.Spans() {
		n := slices.Index(nodes, h.Node(s.Begin))
		if n < 0 || s.Outcome != histories.OK {
			continue
		}
		for _, toPeer := range c[n] {
			if last := lastEnded(toPeer, s.Begin); last != nil {
				last.to = min(last.to, s.End)
			}
		}
	}
	return c
}

// lastEnded returns the last of the connections that ended before op, or nil.
func lastEnded(all []staleConnection, op int) *staleConnection {
	k, _ := slices.BinarySearchFunc(all, op, func(s staleConnection, op int) int { return s.from - op })
	if k == 0 {
		return nil
	}
	return &all[k-1]
}

// mayBeStale reports whether the node may have sent an unanswered request on a connection that had
// ended. The request began with op, at the given time. The caller must pass requests in order.
//
// The peer resets the connection at the first such request. So a restart explains only that request,
// and those that begin before a prompt reset has arrived: within half a second.
func (c connections) mayBeStale(node, op int, at histories.Time) bool {
	for _, toPeer := range c[node] {
		last := lastEnded(toPeer, op)
		if last == nil || op >= last.to {
			continue
		}
		if last.noticed == 0 {
			last.noticed = at.Add(prompt)
		}
		if at < last.noticed {
			return true
		}
	}
	return false
}
