package gossip

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
)

// A client is a process with its session at one node.
type client struct {
	process histories.Process
	node    int32
}

// checkWritesFollowReads reports a write whose ctx lacks a version that the same client had read
// at the same node. The write then does not replace that version, but becomes its sibling. See
// Terry, Demers, Petersen, Spreitzer, Theimer and Welch, "Session guarantees for weakly
// consistent replicated data", 1994. A crash of the node in between ends the session.
func (g *gossip) checkWritesFollowReads(k *key) {
	last := map[client]*answer{} // the latest read of each client
	for _, a := range k.answers {
		at := client{a.process, a.coordinator}
		if a.isRead {
			last[at] = a
			continue
		}
		r, w := last[at], a.version
		if r == nil || w == nil || w.seen == nil || w.dotReused || w.key != k || g.crashes.Of(g.replicas.Texts[a.coordinator], r.begin, a.op) < 0 {
			continue
		}
		for _, d := range r.live {
			if !w.replaces(d) && d != w.Dot {
				g.once("writes-follow-reads", w.Dot, g.replicas.Texts[a.coordinator], []int{r.op, a.op}, "%s wrote %s in op %d as if the client had not seen %s, which op %d had returned to this client", g.replicas.Texts[a.coordinator], w, a.op, g.name(d), r.op)
			}
		}
	}
}

// checkAcceptedTwice reports a value that a client wrote once, but that the node which it had
// asked accepted as two updates.
func (g *gossip) checkAcceptedTwice(k *key) {
	for _, log := range k.logs {
		first := map[string]*version{} // by value
		for _, v := range log.versions {
			begun := k.writesOf[v.value]
			if v.request != "" || v.deletes || v.dotReused || len(begun) != 1 || records.NodeOf(g.h, begun[0]) != v.who {
				continue
			}
			if o := first[v.value]; o == nil {
				first[v.value] = v
			} else {
				g.once("applied-twice", v.Dot, v.who, slices.Sorted(slices.Values([]int{begun[0], o.op, v.op})), "%s accepted %.80s twice, as %s (written in op %d) and as %s (written in op %d), but a client wrote it once, in op %d", v.who, v.value, o, o.op, v, v.op, begun[0])
			}
		}
	}
}
