package spread

import (
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A loss counts the acknowledged writes that the final reads of one node lack.
type loss struct {
	vanished    int // writes of keys that have their initial value again
	unexplained int // writes that neither lag nor a failover explains
	example     miss
}

// addLosses accounts for the last final read of one key at each node. writes are sorted by their ends.
func (t *Tracker) addLosses(writes []Call, reads []Read) {
	t.writes += len(writes)
	var counted []*node
	for _, r := range slices.Backward(reads) {
		if !t.Settled(int(r.Begin)) || slices.Contains(counted, t.nodeOf(r.Call)) {
			continue
		}
		n := t.nodeOf(r.Call)
		counted = append(counted, n)
		if mayBeLatest := r.Source != Initial && !t.acknowledged(r.Source); mayBeLatest {
			continue
		}
		for _, w := range writes {
			if w.Begin <= r.Source.End {
				continue
			}
			if r.Source == Initial {
				n.lost.vanished++
			}
			if t.hadTime(w) {
				n.lost.unexplained++
			}
			if n.lost.example == (miss{}) || w.End < n.lost.example.write.End {
				n.lost.example = miss{write: w, read: r.Call}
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

// lostWrites returns the reason for a vacuous verdict if the final reads of a node lack many old writes,
// and else "".
func (t *Tracker) lostWrites() string {
	for _, name := range slices.Sorted(maps.Keys(t.nodes)) {
		l := t.nodes[name].lost
		if mostVanished := l.vanished >= max(Enough, t.writes/2); mostVanished || l.unexplained >= Enough/2 {
			return fmt.Sprintf("the final reads%s lack %d or more acknowledged writes: op %d misses that of op %d. "+
				"A store that loses its data satisfies this model too, since reads may be stale", At(name), max(l.vanished, l.unexplained), l.example.read.End, l.example.write.End)
		}
	}
	return ""
}
