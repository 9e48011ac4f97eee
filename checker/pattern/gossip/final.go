package gossip

import (
	"maps"
	"math"
	"slices"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// A finalVector is the answer of a replica to the client operation named final. It says
// how many updates of each replica the answering one ever knew, over all keys.
type finalVector struct {
	op   int     // index of the op with the answer
	seen []int64 // by replica: how many of its updates are known
}

// judgesEnd reports whether all replicas must be equal at the end of the history. One of
// these must hold:
//   - All faults ended before the final phase, in which clients read the final state.
//   - There is no final phase, and all faults ended.
//   - The history has no operations of clients.
func (g *gossip) judgesEnd() bool { return g.end.Judged || g.end.From == g.h.Len() && !g.uncured }

// updatedSince reports whether the op with index from, or a later one, records or
// acknowledges an update of the key.
func (k *key) updatedSince(from int) bool { return k.lastUpdate >= from }

// finish judges the key at the end of the history. All replicas must have the same
// versions. They must know all updates that were acknowledged before the final phase, in
// which clients read the final state.
func (g *gossip) finish(k *key) {
	everything := versionSet{prefix: slices.Repeat([]int64{math.MaxInt64}, len(g.replicas.Texts))}
	views := g.finalViews(k)
	g.ended = g.ended || len(views) > 0
	if !g.judgesEnd() {
		return
	}
	for _, v := range views {
		if v.hasContext {
			g.checkLost(k, v)
		}
		for _, d := range v.live {
			g.checkReplaced(k, v, d, knowledge{everything, k.collected}, ", and a replica has garbage-collected the delete")
		}
	}
	if k.updatedSince(g.from) {
		g.updatedLate++
		return
	}
	first := map[bool]view{}
	for _, v := range views {
		if w, is := first[v.withoutDots]; !is {
			first[v.withoutDots] = v
		} else if a, b := g.shown(w), g.shown(v); a != b {
			g.With(fact.Nodes.Are(g.replicas.Texts[w.replica], g.replicas.Texts[v.replica])).With(fact.AtEnd.Holds()).
				Addf("divergence", []int{w.op, v.op}, "%s and %s differ at the end: [%.80s] in op %d, and [%.80s] in op %d", g.replicas.Texts[w.replica], g.replicas.Texts[v.replica], a, w.op, b, v.op)
		}
	}
}

// finalViews returns the versions of the key that each replica had at the end: those that
// it recorded then, and those that the final reads returned. A replica that answered the
// client operation final, but recorded nothing about the key, had no versions of it.
func (g *gossip) finalViews(k *key) []view {
	views := slices.Clone(k.finals)
	for _, replica := range slices.Sorted(maps.Keys(g.finalVectors)) {
		if !slices.ContainsFunc(views, func(v view) bool { return v.replica == replica }) {
			h := g.finalVectors[replica]
			v := view{op: h.op, replica: replica, hasContext: true}
			v.versions, v.incomplete = g.normalize(k, slices.Clone(h.seen), nil)
			views = append(views, v)
		}
	}
	for _, a := range k.answers {
		if a.final {
			views = append(views, a.view)
		}
	}
	return views
}

// checkLost reports the anomaly lost-acknowledged-write for each update that a replica
// did not know at the end. The argument v is its final state, or a read of it. Only
// updates count that were acknowledged before clients began to read the final state.
func (g *gossip) checkLost(k *key, v view) {
	for _, log := range k.logs {
		for _, w := range log.versions {
			if w.acked >= 0 && w.acked < g.from && !w.dotReused && !v.versions.has(w.Dot) && !k.replica(v.replica).collected[w.Dot] {
				g.reportLost(v, w)
			}
		}
	}
}

// reportLost reports that the final state or read v does not know the acknowledged version
// w, unless the loss of w was reported before.
func (g *gossip) reportLost(v view, w *version) {
	const kind = "lost-acknowledged-write"
	if who := g.replicas.Texts[v.replica]; g.firstReport(kind, w.Dot) {
		g.With(fact.Nodes.Are(who)).With(fact.IDs.Are(g.name(w.Dot))).With(fact.AtEnd.Holds()).
			Addf(kind, []int{w.acked, v.op}, "%s does not know %s at the end (op %d), but op %d had acknowledged it", who, g.name(w.Dot), v.op, w.acked)
	}
}
