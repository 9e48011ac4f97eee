// Package spread finds stores that have stopped to commit or to replicate. A model without real
// time allows a read to be stale for ever, so such a store satisfies it. Its history is vacuous.
//
// A correct store may lag, or be partitioned. Stale answers are therefore evidence only in the final
// phase, or if they last for a good part of the history while no fault is in force.
package spread

import (
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// Enough is the number of unseen writes that are more than an accident.
const Enough = 20

// A Timeline tells the times of a history at which a correct store may be behind.
type Timeline struct {
	h      histories.History
	load   int      // number of ops before the final phase
	rested bool     // the final phase began after all faults, and after a pause
	faults []period // disjoint and ascending
}

// A period has the indices of its first and its last op.
type period struct{ from, to int }

// TimelineOf returns the Timeline of h.
func TimelineOf(h histories.History) Timeline {
	end := checker.EndingOf(h)
	t := Timeline{h: h, load: end.From, rested: rested(h, end)}
	for _, v := range h.Intervals() {
		p := period{v.Inject, v.Over}
		if v.Over < 0 {
			p.to = h.Len()
		}
		if last := len(t.faults) - 1; last >= 0 && p.from <= t.faults[last].to {
			t.faults[last].to = max(t.faults[last].to, p.to)
		} else {
			t.faults = append(t.faults, p)
		}
	}
	if t.faults == nil {
		t.faults = foreignFaults(h)
	}
	return t
}

// pauseMin is the least time without load after which replicas are expected to have caught up.
const pauseMin = histories.Time(time.Second)

// rested reports whether h has a final phase that follows all faults and a pause. A history without
// times is taken to have the pause.
func rested(h histories.History, end checker.Ending) bool {
	if !end.Judged || end.From == h.Len() {
		return false
	}
	load := end.From - 1
	for load >= 0 && !h.Process(load).Client() {
		load--
	}
	return load < 0 || h.Time(end.From) == 0 || h.Time(end.From)-h.Time(load) >= pauseMin
}

// cures are the beginnings of the names by which the nemeses of Jepsen end a fault.
var cures = []string{"stop", "heal", "resume", "restart", "reset"}

// foreignFaults returns the periods from any operation of a nemesis to the next one that ends a fault.
func foreignFaults(h histories.History) (faults []period) {
	for i := range h.Len() {
		if !h.Process(i).Nemesis() {
			continue
		}
		ends := slices.ContainsFunc(cures, func(name string) bool { return strings.HasPrefix(h.F(i), name) })
		switch inForce := len(faults) > 0 && faults[len(faults)-1].to == h.Len(); {
		case inForce && ends:
			faults[len(faults)-1].to = i
		case !inForce && !ends:
			faults = append(faults, period{i, h.Len()})
		}
	}
	return faults
}

// Settled reports whether op i is a final operation, after all faults and the time for recovery.
func (t Timeline) Settled(i int) bool { return t.rested && t.h.Final(i) }

// Lasts reports whether the ops between two indices are a quarter of the history. Those during faults
// do not count.
func (t Timeline) Lasts(from, to int) bool {
	ops := to - from
	for _, p := range t.faults {
		ops -= max(0, min(to, p.to)-max(from, p.from))
	}
	return ops >= t.h.Len()/4
}

// calm reports whether no fault was in force at op i.
func (t Timeline) calm(i int) bool {
	next := sort.Search(len(t.faults), func(k int) bool { return t.faults[k].to >= i })
	return next == len(t.faults) || i < t.faults[next].from
}

// At returns words such as " at n1", or "" for a history that names no nodes.
func At(node string) string {
	if node == "" {
		return ""
	}
	return " at " + node
}
