package broadcast

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// checkProgress reports each node that did not get a message in time from the nodes in contact
// with it, even if the sender was out of contact.
func (g *group) checkProgress(h histories.History) {
	if g.deliveries == 0 || g.o.Volatile { // volatile logs lack the deliveries of earlier processes
		return
	}
	t := progress.Of(g.Findings, "spread of messages during faults", h, g.nodes.Names, g.o.Progress)
	if t == nil {
		return
	}
	for n := range g.members {
		waits := g.waits(t, n, h.Len()-1)
		if id := slices.IndexFunc(waits, func(w progress.Wait) bool { return w.Total > g.o.Progress }); id >= 0 {
			w := waits[id]
			g.With(fact.Nodes.Are(g.nodes.Names[n])).
				Addf("stalled", []int{w.Since}, "%s did not get %s during %v of contact with %s, which had delivered it in op %d",
					g.nodes.Names[n], g.ids.Name(int32(id)), w.Longest.Round(time.Millisecond), g.nodes.Names[w.Peer], w.Since)
		}
		if g.o.Connections {
			g.checkDisconnects(h, t, n)
			g.checkCutOff(t, n)
		}
	}
}

// waits returns, by message, how long node n waited for it in contact with nodes that had it.
// The history ends with op last.
//
// A peer passes on its log in order, and a long backlog takes its time. So the time with a peer
// counts only once n has all messages that come earlier in that peer's log.
func (g *group) waits(t *progress.Timeline, n, last int) []progress.Wait {
	waits := make([]progress.Wait, len(g.messages))
	for p, peer := range g.members {
		earlier := 0 // op by which n had the earlier messages
		for k, id := range peer.log {
			if p == n || g.o.Connections && g.messages[id].sender != int32(p) {
				continue
			}
			until := last
			if at := g.members[n].positionOf(id); at > 0 {
				until = g.members[n].ops[at-1]
			}
			if g.o.Connections {
				ends := peer.ended[g.nodes.Names[n]]
				if e, _ := slices.BinarySearch(ends, g.messages[id].op); e < len(ends) {
					until = min(until, ends[e])
				}
			}
			waits[id].Add(p, peer.ops[k], t.Together(max(peer.ops[k], earlier), until, p, n))
			earlier = max(earlier, until)
		}
	}
	return waits
}

const (
	// acksMin is the number of acknowledgements of which at least one arrives in time. A calm link
	// loses or holds up at most one in ten.
	acksMin = 8
	// ackGap is the least time between two deliveries that have an acknowledgement each.
	ackGap = 5 * time.Millisecond
)

// checkDisconnects reports connections to node n that their senders gave up although they worked.
// The record of a disconnect excuses lost messages, so the receiver's deliveries must bear it out.
func (g *group) checkDisconnects(h histories.History, t *progress.Timeline, n int) {
	receiver, patience := g.members[n], g.o.Patience
	for p, peer := range g.members {
		for _, end := range peer.ended[g.nodes.Names[n]] {
			if patience == 0 || !t.Throughout(end, patience, p, n) {
				continue
			}
			// The last third of the time is left for the acknowledgements to arrive.
			earliest, latest := h.Clock(end).Add(-patience*9/10), h.Clock(end).Add(-patience/3)
			k, _ := slices.BinarySearch(receiver.ops, end)
			var acks []int
			for k--; k >= 0 && h.Clock(receiver.ops[k]) >= earliest; k-- {
				if op := receiver.ops[k]; g.messages[receiver.log[k]].sender == int32(p) && h.Clock(op) <= latest {
					acks, latest = append(acks, op), h.Clock(op).Add(-ackGap)
				}
			}
			if len(acks) >= acksMin {
				g.With(fact.Nodes.Are(g.nodes.Names[n])).
					Addf("misclassified", []int{acks[0], end}, "%s gave up its connection to %s in op %d, although it had carried %d deliveries within the last %v, such as op %d",
						g.nodes.Names[p], g.nodes.Names[n], end, len(acks), patience, acks[0])
			}
		}
	}
}

// checkCutOff reports a standstill if all peers gave up their connections to node n without a fault,
// and n delivered no message of theirs afterwards. The model excuses every message that n then lacks.
func (g *group) checkCutOff(t *progress.Timeline, n int) {
	receiver, name := g.members[n], g.nodes.Names[n]
	heard := 0 // the last delivery of a peer's message
	for k, id := range receiver.log {
		if g.messages[id].sender != int32(n) {
			heard = receiver.ops[k]
		}
	}
	for p, peer := range g.members {
		unexplained := func(end int) bool { return end > heard && t.Throughout(end, g.o.Patience, p, n) }
		if p != n && !slices.ContainsFunc(peer.ended[name], unexplained) {
			return
		}
	}
	if len(g.members) > 2 && g.o.Patience > 0 { // a single connection can end by chance
		g.Stalled(fmt.Sprintf("%s delivered no message of a peer after op %d, and all connections to it ended without a fault: that excuses any loss", name, heard))
	}
}
