package object

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/catchup"
	"github.com/torture-harness/torture/internal/fact"
)

// A final read without the marks of package catchup has a deadline: what it lacks is an anomaly. The marked reads
// that follow it only tell whether the data came late.

// endAtDeadline moves the reads after the deadline from t.reads to t.later. It sorts their elements.
func (t *timelines) endAtDeadline() {
	marked := func(r setRead) bool { return catchup.Marked(t.h, r.begin) }
	if !slices.ContainsFunc(t.reads, func(r setRead) bool { return r.final && !marked(r) }) {
		return
	}
	for _, r := range t.reads {
		if marked(r) {
			slices.Sort(r.ids)
			t.later = append(t.later, r)
		}
	}
	t.reads = slices.DeleteFunc(slices.Clone(t.reads), marked)
}

// reportLost reports the element at position i, which the last read lacks. If it came after the deadline, or may
// still come, the report waits for outcomes.reportLate.
func (t *timelines) reportLost(i int, latency int64) {
	id, known, lacking := t.order[i], t.known[i], t.reads[t.absent[i]]
	name, arrival, mayCome := t.ids.Texts[id], -1, false
	for _, r := range t.later {
		if t.h.Node(r.begin) != t.h.Node(lacking.begin) {
			continue
		}
		_, has := slices.BinarySearch(r.ids, id)
		if mayCome = !r.final; !has {
			arrival = -1
		} else if arrival < 0 {
			arrival = r.end
		}
	}
	report := func() {
		t.Key, t.lost, t.lostLatency = t.key, t.lost+1, append(t.lostLatency, latency)
		ops, proof := []int{known, lacking.end}, t.Only(name, t.adds[id].begin).With(fact.Missing.Is(fact.Text(name)))
		if arrival < 0 && mayCome {
			t.Reportf("lost", ops, proof, "op %d lacks %s, %s; it may only be late, since others still arrived after the deadline that --recovery sets",
				lacking.end, name, t.evidence(known))
		} else if arrival < 0 {
			t.Reportf("lost", ops, proof, "op %d and all later reads lack %s, %s", lacking.end, name, t.evidence(known))
		} else {
			t.Reportf("lost", ops, proof, "op %d lacks %s, %s%s", lacking.end, name, t.evidence(known), cameLate(t.h, lacking.end, arrival))
		}
	}
	if arrival >= 0 || mayCome {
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
	return fmt.Sprintf("; it came late, in op %d, %v after the deadline that --recovery sets. Leave out that flag to wait for such data", having, after)
}
