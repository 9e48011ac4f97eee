package spread

import (
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A loss counts the acknowledged writes that the final reads of one node lack.
type loss struct {
	vanished    lack // writes of keys that have their initial value again
	erased      lack // for each such key, one write that the node itself had returned
	unexplained lack // writes that neither lag nor a failover explains
	overdue     lack // writes for which the final reads have waited in vain
}

// A lack has a number of missing writes, and the earliest one.
type lack struct {
	writes int
	first  miss
}

func (l *lack) add(write, read Call) {
	if l.writes++; l.writes == 1 || write.End < l.first.write.End {
		l.first = miss{write: write, read: read}
	}
}

// lastReads returns the reads that no other read at their node follows.
func (t *Tracker) lastReads(reads []Read) []Read {
	lastBegin := map[*node]int32{}
	for _, r := range reads {
		lastBegin[t.nodeOf(r.Call)] = max(lastBegin[t.nodeOf(r.Call)], r.Begin)
	}
	return slices.DeleteFunc(slices.Clone(reads), func(r Read) bool { return r.End < lastBegin[t.nodeOf(r.Call)] })
}

// stalest returns the read with the oldest source for each node. The order of the reads has no effect on these sources.
func (t *Tracker) stalest(reads []Read) (byNode []Read) {
	for _, r := range reads {
		if i := slices.IndexFunc(byNode, func(other Read) bool { return t.nodeOf(other.Call) == t.nodeOf(r.Call) }); i < 0 {
			byNode = append(byNode, r)
		} else if r.Source.End < byNode[i].Source.End {
			byNode[i] = r
		}
	}
	return byNode
}

// withKnownSources returns the reads without those whose source has an unknown outcome, and may thus be the latest write.
func (t *Tracker) withKnownSources(reads []Read) []Read {
	return slices.DeleteFunc(reads, func(r Read) bool { return r.Source != Initial && !t.acknowledged(r.Source) })
}

// addLosses accounts for the last final read of one key at each node.
func (t *Tracker) addLosses(writes []Call, reads []Read) {
	t.writes += len(writes)
	var settled []Read
	for _, r := range reads {
		if t.Settled(int(r.Begin)) {
			settled = append(settled, r)
		}
	}
	for _, r := range t.stalest(t.withKnownSources(t.lastReads(settled))) {
		n := t.nodeOf(r.Call)
		for _, w := range writes {
			if w.Begin <= r.Source.End {
				continue
			}
			if r.Source == Initial {
				n.lost.vanished.add(w, r.Call)
			}
			if t.hadTime(w) {
				n.lost.unexplained.add(w, r.Call)
			}
		}
		if r.Source != Initial {
			continue
		}
		shownHere := func(earlier Read) bool {
			return earlier.End < r.Begin && t.acknowledged(earlier.Source) && t.nodeOf(earlier.Call) == n
		}
		if i := slices.IndexFunc(reads, shownHere); i >= 0 {
			n.lost.erased.add(reads[i].Source, r.Call)
		}
	}
}

// firstShown returns the first op that shows the source of r at the node of r.
func (t *Tracker) firstShown(reads []Read, r Read) int32 {
	first := r.End
	if r.Source != Initial && t.nodeOf(r.Source) == t.nodeOf(r.Call) {
		first = r.Source.End
	}
	for _, other := range reads {
		if other.Source == r.Source && t.nodeOf(other.Call) == t.nodeOf(r.Call) {
			first = min(first, other.End)
		}
	}
	return first
}

// addOverdue accounts for the overdue reads of one key, unless their node answered again before the next test request.
func (t *Tracker) addOverdue(writes []Call, reads []Read) {
	if !t.healed {
		return
	}
	batches := map[int][]Read{} // of final reads, by the number of test requests before them
	for _, r := range reads {
		if n := t.TestsBefore(int(r.Begin)); t.h.Final(int(r.Begin)) {
			batches[n] = append(batches[n], r)
		}
	}
	var overdue []Read
	shown := map[Call]bool{}
	for _, n := range slices.Sorted(maps.Keys(batches)) {
		for _, r := range t.lastReads(batches[n]) {
			if shown[r.Source] = true; catchup.IsOverdue(t.h, int(r.Begin)) {
				overdue = append(overdue, r)
			}
		}
	}
	for _, r := range t.stalest(t.withKnownSources(overdue)) {
		had := t.firstShown(reads, r)
		for _, w := range writes {
			precedes := func(other Read) bool {
				return other.Source == r.Source && other.End < w.Begin && t.h.Process(int(other.Begin)) == t.h.Process(int(w.Begin))
			}
			// A store without real time may order the writes of two nodes in either way, but all nodes must then agree.
			// Where they need not agree, w must have begun after this node had the source, or after its own process had read it.
			supersedes := t.Lists || r.Source == Initial || t.nodeOf(w) == t.nodeOf(r.Source) ||
				shown[w] && (!t.MayDiverge || had < w.Begin || t.WritesFollowReads && slices.ContainsFunc(reads, precedes))
			if supersedes && r.Source.End < w.Begin && w.End < r.Begin {
				t.nodeOf(r.Call).lost.overdue.add(w, r.Call)
			}
		}
	}
}

// acknowledged reports whether a write has succeeded. The End of any other write may lie outside of the history.
func (t *Tracker) acknowledged(write Call) bool {
	return write.End >= 0 && int(write.End) < t.h.Len() && t.h.Type(int(write.End)) == histories.OK
}

// hadTime reports whether an eighth of the load followed a write without a fault.
func (t *Tracker) hadTime(write Call) bool {
	until := int(write.End) + t.load/8
	return until < t.load && !t.faults.Overlaps(int(write.Begin), until)
}

// lostWrites returns a sentence if the final reads of a node lack writes that should have arrived, and else "".
func (t *Tracker) lostWrites() string {
	for _, name := range slices.Sorted(maps.Keys(t.nodes)) {
		l := t.nodes[name].lost
		if l.overdue.writes == 0 && l.erased.writes < enoughSettled && l.vanished.writes < max(Enough, t.writes/2) && l.unexplained.writes < Enough/2 {
			continue
		}
		most := slices.MaxFunc([]lack{l.overdue, l.vanished, l.unexplained, l.erased}, func(a, b lack) int { return a.writes - b.writes })
		return fmt.Sprintf("the final reads%s lack at least %s: op %d misses that of op %d. %s",
			At(name), plural.Count(most.writes, "acknowledged write"), most.first.read.End, most.first.write.End, LossAdvice)
	}
	return ""
}

// LossAdvice says why missing data is no anomaly.
const LossAdvice = "A store that loses its data satisfies this model too, since reads may be stale"
