package gossip

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// checkStale reports reads that lack an update which another replica had acknowledged
// before the read began. Final reads are left out. An update does not count if it was
// replaced by an acknowledged one, or by one that the replica knew. A delete counts only
// if the read returned a version that the delete replaces.
func (g *gossip) checkStale(k *key) {
	var acked effect
	var upTo []int64 // by replica: its newest acknowledged version
	records.Successions(k.answers, func(a *answer) {
		if w := a.version; w != nil && !w.dotReused {
			acked, upTo = acked.and(w.effect()), causal.Union(upTo, w.Vector())
		}
	}, func(a *answer) {
		if upTo == nil || !a.hasContext || a.final || a.incomplete || k.missingDots {
			return
		}
		sum := g.effectOf(k, a.versions).and(acked)
		if sum.incomplete {
			return
		}
		if w := g.missingVersion(k, a, sum, upTo); w != nil {
			g.With(fact.Nodes.Are(g.replicas.Texts[a.replica])).With(fact.IDs.Are(w.String())).
				Addf("stale-read", []int{w.acked, a.op}, "%s returned %s to a read in op %d. The read missed update %s, which had been acknowledged in op %d, before the read began", g.replicas.Texts[a.replica], g.value(a), a.op, w, w.acked)
		}
	})
}

// missingVersion returns an acknowledged version that the read a should have returned, or
// nil if a is not stale. A read need not return a version that a newer one has replaced:
// sum has those replaced by acknowledged versions, or by versions that the answering
// replica knew. upTo has, for each replica, the number of its newest acknowledged
// version.
func (g *gossip) missingVersion(k *key, a *answer, sum effect, upTo []int64) *version {
	is := func(w *version) bool {
		return w.Replica != a.replica && w.acked >= 0 && w.acked < a.begin && !w.dotReused && !a.versions.has(w.Dot) &&
			(!w.deletes || slices.ContainsFunc(a.live, func(d causal.Dot) bool { return g.lww || w.replaces(d) }))
	}
	if g.lww {
		if is(sum.newest) {
			return sum.newest
		}
		return nil
	}
	for replica, n := range upTo {
		known := max(causal.Entry(a.versions.prefix, replica), causal.Entry(sum.replaced, replica))
		for _, w := range slices.Backward(k.logs[replica].between(known, n)) {
			if is(w) {
				return w
			}
		}
	}
	return nil
}
