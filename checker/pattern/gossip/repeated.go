package gossip

import (
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// An executor is a replica that applies requests forwarded by other nodes. It must not apply a
// request twice.
type executor struct {
	held    map[causal.Dot]bool       // all versions that it has had
	applied map[string]appliedRequest // by name: requests whose versions it has had since its last crash
	newest  []int64                   // by replica: number of the newest version that it has had
}

// An appliedRequest is a forwarded request, with the version that it made.
type appliedRequest struct {
	version *version
	op      int     // index of the first state record of the replica that has the version
	before  []int64 // executor.newest before that record
}

// checkRepeated reports the replica that recorded the state v if it applied a forwarded
// request twice. That can restore a value which was replaced in between. A replica may
// forget a request in a crash, or after as many further updates as the option Remembers
// allows.
func (g *gossip) checkRepeated(v view) {
	r := g.executors[v.replica]
	if r == nil {
		r = &executor{held: map[causal.Dot]bool{}, applied: map[string]appliedRequest{}}
		g.executors[v.replica] = r
	}
	known := r.newest
	for _, d := range v.live {
		known = causal.Union(known, d.Vector())
		w := g.versions.of(d)
		if r.held[d] || w == nil || w.request == "" || w.dotReused {
			continue
		}
		r.held[d] = true
		if was, is := r.applied[w.request]; is && d.Replica == v.replica && g.remembers(v.op, was.before) {
			g.once("applied-twice", d, w.who, []int{was.version.op, was.op, w.op}, "%s applied the request %s twice: it had %s (written in op %d) by op %d, but made %s in op %d", w.who, w.request, was.version, was.version.op, was.op, w, w.op)
		}
		r.applied[w.request] = appliedRequest{w, v.op, r.newest}
	}
	r.newest = known
}

// remembers reports whether a replica still had to recognise a repeated request when it
// recorded its state in op i. The argument known has the newest version of each replica
// that it knew before it applied the request. After as many further updates as the option
// Remembers says, it may forget the request.
func (g *gossip) remembers(i int, known []int64) bool {
	covered, ok := g.replicas.Vector(recordreader.Again[record.GossipState](g.reader, i).Covered)
	var learnt int64
	for replica, n := range covered {
		learnt += max(0, n-causal.Entry(known, replica))
	}
	return ok && covered != nil && learnt < int64(g.Remembers)
}

// checkRequestNames reports a value that a client wrote once, but that replicas applied
// as two requests. A node that forwards a request gives it a name, and must repeat it
// under the same name. Otherwise replicas cannot recognise the repetition.
func (g *gossip) checkRequestNames(k *key) {
	first := map[string]*version{} // by value
	for _, log := range k.logs {
		for _, v := range log.versions {
			if v.request == "" || v.deletes || v.dotReused || len(k.writesOf[v.value]) != 1 {
				continue
			}
			if o := first[v.value]; o == nil {
				first[v.value] = v
			} else if o.request != v.request {
				g.once("applied-twice", v.Dot, v.who, []int{min(o.op, v.op), max(o.op, v.op)}, "a client wrote %.80s once, but it was applied as two requests: %s as %s (written in op %d), and %s as %s (written in op %d)", v.value, o.request, o, o.op, v.request, v, v.op)
			}
		}
	}
}
