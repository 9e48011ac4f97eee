package gossip

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// judge reports versions that the replica should not have in v, a recorded state or a
// read, and versions that are missing there. The argument sum says which versions were
// replaced by those that the replica knew in v. The argument c has everything that it
// ever knew.
func (g *gossip) judge(k *key, v view, sum effect, c *replicaState) {
	for _, d := range v.live {
		g.checkReplaced(k, v, d, c.knowledge, ", as the replica knew")
	}
	if !v.hasContext || v.withoutDots {
		return
	}
	if sum.incomplete || v.incomplete || k.missingDots {
		g.incomplete++
	} else {
		g.checkComplete(k, v, sum, c.collected)
	}
	if !v.incomplete && !k.missingDots {
		g.checkConvergence(k, v)
	}
}

// checkReplaced reports the version d, which the state or read v still has, if a version
// in m replaces it. The argument why ends the message. It says why the replica should
// have dropped d, such as ", as the replica knew".
func (g *gossip) checkReplaced(k *key, v view, d causal.Dot, m knowledge, why string) {
	w, u := g.versions.of(d), g.replacementOf(k, d, m)
	where := g.replicas.Texts[v.replica]
	switch {
	case u == nil:
	case u.deletes && (w == nil || !w.deletes):
		g.once("resurrected-delete", d, where, []int{u.op, v.op}, "%s has %s in op %d, but op %d had deleted it%s", where, g.name(d), v.op, u.op, why)
	case u.replaces(d):
		g.once("unresolved-ancestor", d, where, []int{u.op, v.op}, "%s has %s in op %d, but op %d had replaced it%s", where, g.name(d), v.op, u.op, why)
	}
}

// replacementOf returns a version in m that replaces version d, or nil. If there are
// several, it prefers a delete.
func (g *gossip) replacementOf(k *key, d causal.Dot, m knowledge) *version {
	if g.lww {
		if w := g.versions.of(d); w != nil && m.effect.newest != nil && m.effect.newest.later(w) {
			return m.effect.newest
		}
		return nil
	}
	if d.N > causal.Entry(m.effect.replaced, int(d.Replica)) {
		return nil
	}
	var found *version
	for _, log := range k.logs {
		for _, u := range log.versions {
			if u.replaces(d) && m.versions.has(u.Dot) && (found == nil || u.deletes && !found.deletes) {
				found = u
			}
		}
	}
	return found
}

// checkComplete reports versions that are missing in v, a recorded state or a read. These
// are versions that the replica knew, without a newer version that replaces them. The
// argument sum says which versions the known ones replace. Versions in collected do not
// count, since the replica has garbage-collected them.
func (g *gossip) checkComplete(k *key, v view, sum effect, collected map[causal.Dot]bool) {
	check := func(w *version) {
		if w.N > causal.Entry(sum.replaced, int(w.Replica)) && !slices.Contains(v.live, w.Dot) && !collected[w.Dot] && !(v.hidesDeletes && w.deletes) {
			g.reportDropped(v, w, sum.newest)
		}
	}
	for replica, n := range v.versions.prefix {
		for _, w := range k.logs[replica].between(causal.Entry(sum.replaced, replica), n) {
			check(w)
		}
	}
	for _, d := range v.versions.extra {
		check(g.versions.of(d))
	}
}

// reportDropped reports that version w is missing in v, a state or read of a replica that
// knew it. If concurrent versions are all kept, the anomaly is dropped-sibling. If the
// last write wins, it depends on last, the newest version that the replica knew:
//   - lost-acknowledged-write: w is itself last, and a client got an acknowledgement.
//   - lost-to-seen: the writer of w had seen last, or another version made by the same
//     forwarded request as last.
//   - lost-to-concurrent: the writer of w had seen neither.
func (g *gossip) reportDropped(v view, w, last *version) {
	who, kind, why := g.replicas.Texts[v.replica], "lost-to-concurrent", "a concurrent update with a greater timestamp"
	switch {
	case !g.lww:
		g.once("dropped-sibling", w.Dot, who, []int{w.op, v.op}, "%s dropped %s (written in op %d), although it knows no version that replaces it; that showed in op %d", who, w, w.op, v.op)
		return
	case w == last:
		if w.acked >= 0 {
			g.once("lost-acknowledged-write", w.Dot, who, []int{w.acked, v.op}, "%s dropped %s (written in op %d), the newest version that it knows; that showed in op %d", who, w, w.acked, v.op)
		}
		return
	case w.replaces(last.Dot):
		kind, why = "lost-to-seen", "which its writer had seen, but which has a greater timestamp"
	case g.sawRequest(w, last):
		kind, why = "lost-to-seen", "a repetition of an older update with a newer timestamp"
	}
	g.once(kind, w.Dot, who, []int{last.op, w.op, v.op}, "%s dropped %s (written in op %d) in favour of %s (written in op %d), %s; that showed in op %d", who, w, w.op, last, last.op, why, v.op)
}

// sawRequest reports whether the writer of w had seen the effect of the forwarded request
// that made v. Several replicas may have applied that request, and each of them made a
// version.
func (g *gossip) sawRequest(w, v *version) bool {
	return slices.ContainsFunc(g.byRequest[v.request], func(o *version) bool { return o.key == v.key && w.replaces(o.Dot) })
}

// A firstView is the first recorded state or read of a replica that knew a certain set of
// updates. Later ones that know the same set must have the same current versions.
type firstView struct {
	op    int
	shown string
}

// shown returns the current versions in v as text, without deletes. If v is a read that
// does not name its versions, shown returns the values.
func (g *gossip) shown(v view) string {
	if v.withoutDots {
		return strings.Join(v.values, ",")
	}
	var live []string
	for _, d := range v.live {
		if w := g.versions.of(d); (w == nil || !w.deletes) && !g.tombstones[d] {
			live = append(live, g.name(d))
		}
	}
	slices.Sort(live)
	return strings.Join(slices.Compact(live), ",")
}

// checkConvergence reports the anomaly strong-convergence if the same updates led to
// different results. It compares v, a recorded state or a read, with the first one that
// included the same updates.
func (g *gossip) checkConvergence(k *key, v view) {
	known := binary.AppendUvarint(nil, uint64(k.id))
	for _, n := range v.versions.prefix {
		known = binary.AppendUvarint(known, uint64(n))
	}
	for _, d := range v.versions.extra {
		known = fmt.Appendf(known, " %s", g.name(d))
	}
	shown := g.shown(v)
	if before, is := g.byVersions[string(known)]; !is {
		g.byVersions[string(known)] = firstView{v.op, shown}
	} else if before.shown != shown {
		g.With(fact.Nodes.Are(g.replicas.Texts[v.replica])).
			Addf("strong-convergence", []int{before.op, v.op}, "%s has [%.80s] in op %d, but the same updates gave [%.80s] in op %d", g.replicas.Texts[v.replica], shown, v.op, before.shown, before.op)
	}
}
