package object

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A final read without the marks of package catchup has a deadline: what it lacks is an anomaly. The marked reads
// that follow it only tell whether the data came late.

// reportLost reports the element at position i, which a read lacks. If it came after the deadline, or may
// still come, the report waits for outcomes.reportLate.
func (t *timelines) reportLost(i int, g gap) {
	id, known, lacking := t.order[i], t.known[i], t.reads[g.read]
	name, there := t.ids.Texts[id], noRead
	if t.present[i] != noRead {
		there = t.reads[t.present[i]].begin
	}
	var latency int64
	if there < lacking.begin {
		latency = t.latency(there, known)
	}
	report := func() {
		t.Key, t.lost, t.lostLatency = t.key, t.lost+1, append(t.lostLatency, latency)
		ops, proof := []int{known, lacking.end}, t.Only(name, t.adds[id].begin).With(fact.Missing.Is(fact.Text(name)))
		switch node := t.h.Node(lacking.begin); {
		case g.mayCome:
			t.Reportf("lost", ops, proof, "op %d lacks %s, %s; it may only be late, since others still arrived after the deadline that --recovery sets",
				lacking.end, name, t.evidence(known))
		case g.arrival != noRead:
			t.Reportf("lost", ops, proof, "op %d lacks %s, %s%s", lacking.end, name, t.evidence(known), cameLate(t.h, lacking.end, g.arrival))
		case t.heldUntil == nil || t.heldUntil[i] < lacking.begin:
			t.Reportf("lost", ops, proof, "op %d and all later reads lack %s, %s", lacking.end, name, t.evidence(known))
		default:
			holder := "a concurrent read"
			if t.h.Node(t.h.Pair(t.heldUntil[i])) != node {
				proof, holder = proof.With(fact.LostAtNode.Holds()), "another node"
			}
			t.Reportf("lost", ops, proof, "op %d and all later reads%s lack %s, %s; %s returns it", lacking.end, spread.At(node), name, t.evidence(known), holder)
		}
	}
	if g.late() {
		t.late = append(t.late, report)
	} else {
		report()
	}
}

// reportLate reports the elements that have only missed the deadline. If others are gone, these count as stale
// instead, since a backlog would hide the loss.
func (s *outcomes) reportLate() {
	if s.lost > 0 {
		s.stale += len(s.late)
		return
	}
	for _, report := range s.late {
		report()
	}
}

// cameLate returns the end of a sentence about data that the read lacking missed, and the read having returned.
func cameLate(h histories.History, lacking, having int) string {
	after := (h.Time(having) - h.Time(lacking)).Duration().Round(time.Second / 10)
	if catchup.IsOverdue(h, h.Pair(lacking)) {
		return fmt.Sprintf("; it came only after further writes, in op %d", having)
	}
	return fmt.Sprintf("; it came late, in op %d, %v after the deadline that --recovery sets. Leave out that flag to wait for such data", having, after)
}
