package gossip

import (
	"slices"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// checkUnrecorded reports acknowledged writes without a dot whose value no replica has accepted for the
// key. The other rules follow dots, and so would miss these. It needs the replicas' records of updates.
func (g *gossip) checkUnrecorded(k *key) {
	if !g.recordsUpdates {
		return
	}
	for _, a := range k.answers {
		if writeWithoutDot := !a.isRead && a.version == nil && len(a.values) > 0; writeWithoutDot && !k.recorded[a.values[0]] {
			replica := g.replicas.Texts[a.replica]
			g.With(fact.Nodes.Are(replica)).
				Addf("lost-acknowledged-write", []int{a.op}, "%s acknowledged the write of %.80s in op %d, but no replica recorded that update", replica, a.values[0], a.op)
		}
	}
}

// showsUpdate reports whether an update of the key has a dot, or a read returned a value.
func (k *key) showsUpdate() bool {
	return len(k.logs) > 0 || slices.ContainsFunc(k.answers, func(a *answer) bool { return a.isRead && len(a.values) > 0 })
}
