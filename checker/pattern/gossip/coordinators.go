package gossip

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker/internal/causal"
)

// addUnknownRead notes a read of which the history does not show what it returned. The
// argument coordinator is the node that forwarded the read. From then on, it may have
// seen any version. The argument begin is the index of the read's invocation.
func (k *key) addUnknownRead(coordinator int32, begin int) {
	if first, is := k.unknownReads[coordinator]; !is || begin < first {
		k.unknownReads[coordinator] = begin
	}
}

// checkCoordinators reports acknowledged versions that a coordinator replaced without having
// seen them. A coordinator forwards requests and stores nothing. It has seen the versions that
// reads returned through it, and those that it wrote. A read counts from its invocation, as the
// coordinator may get the answer long before the client.
func (g *gossip) checkCoordinators(k *key) {
	if g.lww { // versions are replaced by timestamp
		return
	}
	begun := 0
	shown := map[int32]versionSet{}   // by coordinator: versions that reads returned through it
	writtenBy := map[*version]int32{} // the coordinator that wrote the version
	for _, a := range k.answers {
		if a.version != nil {
			writtenBy[a.version] = a.coordinator
		}
	}
	for _, w := range slices.SortedFunc(slices.Values(k.answers), func(a, b *answer) int { return cmp.Compare(a.op, b.op) }) {
		for ; begun < len(k.answers) && k.answers[begun].begin < w.op; begun++ {
			if a := k.answers[begun]; a.isRead {
				shown[a.coordinator] = shown[a.coordinator].and(a.versions)
			}
		}
		first, unknown := k.unknownReads[w.coordinator]
		if w.version == nil || w.version.dotReused || w.version.key != k || g.served[w.coordinator] || g.recorders[w.coordinator] || unknown && first < w.op {
			continue
		}
		g.forwarded++
		had := shown[w.coordinator]
		for replica, log := range k.logs {
			for _, v := range log.between(causal.Entry(had.prefix, replica), causal.Entry(w.version.seen, replica)) {
				if by, is := writtenBy[v]; v.acked >= 0 && !v.dotReused && !had.has(v.Dot) && !(is && by == w.coordinator) {
					g.once("lost-to-concurrent", v.Dot, g.replicas.Texts[w.coordinator], []int{v.acked, w.op}, "%s replaced %s in op %d without having read it, but op %d had acknowledged it", g.replicas.Texts[w.coordinator], v, w.op, v.acked)
				}
			}
		}
		had.prefix = causal.Union(had.prefix, w.version.seen) // reports each version once
		shown[w.coordinator] = had
	}
}
