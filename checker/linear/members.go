package linear

import (
	"fmt"
	"slices"
)

// member has the calls on one element of a set, as a gauge from 0 (absent) to 1 (present).
type member struct {
	gauge
	element string
	calls   []int // index of each move among all calls on the set
}

// decideSet decides a set in O(n log n) time. Without reads of the whole set, its elements are
// independent. With such reads, fits is false unless the set only grows.
//
// An add or remove without a result may or may not have changed the set. If an element has
// such a call, and both adds and removes, fits is false unless the sweep finds a linearization.
func decideSet(part []span[SetCall], init []string) (d decision, fits bool) {
	members, reads := membersOf(part, init)
	fits = true
	t := make(timetable, 0, len(part))
	for _, m := range members {
		switch s := m.run(); {
		case s.stuck == noCall:
			now := -1
			for _, k := range s.order {
				now = max(now, m.moves[k].begin)
				t.add(m.calls[k], now)
			}
		case m.exact():
			return m.explain(part, s), true
		default:
			fits = false
		}
	}
	if len(reads) == 0 {
		return t.decision(), fits
	}
	if slices.ContainsFunc(part, func(s span[SetCall]) bool { return s.call.f == "remove" }) {
		return d, false
	}
	return decideGrowth(part, init, members, reads)
}

// membersOf groups the calls by element. reads are the calls that read the whole set.
func membersOf(part []span[SetCall], init []string) (members []*member, reads []int) {
	byElement := map[string]*member{}
	for i := range part {
		s := &part[i]
		if s.call.f == "read" {
			reads = append(reads, i)
			continue
		}
		m := byElement[s.call.value]
		if m == nil {
			m = &member{gauge: gauge{top: 1}, element: s.call.value}
			if _, held := slices.BinarySearch(init, m.element); held {
				m.init = 1
			}
			byElement[m.element], members = m, append(members, m)
		}
		m.calls, m.moves = append(m.calls, i), append(m.moves, moveOf(s))
	}
	return members, reads
}

// moveOf returns a call on an element as a move of its gauge.
func moveOf(s *span[SetCall]) gaugeCall {
	m := gaugeCall{begin: s.begin, end: s.end}
	if s.call.f == "contains" || s.call.result == "false" {
		if m.observes = true; s.call.found() {
			m.level = 1
		}
		return m
	}
	if m.by, m.observes = -1, s.call.result == "" && !s.open(); s.call.f == "add" {
		m.by, m.level = +1, 1
	}
	return m
}

// exact reports whether the calls on the element are surely not linearizable if gauge.run finds
// no order for them. That holds unless there are both adds and removes, and one of them
// succeeded without a result, so that it may have left the set unchanged.
func (m *member) exact() bool {
	var up, down, either bool
	for _, c := range m.moves {
		up, down, either = up || c.by > 0, down || c.by < 0, either || c.by != 0 && c.observes
	}
	return !(up && down && either)
}

// explain returns the violation at which a sweep is stuck.
func (m *member) explain(part []span[SetCall], s sweep) decision {
	stuck := part[m.calls[s.stuck]]
	found, needs, did := "present", "add", "removed"
	if s.level == 1 {
		found, needs, did = "absent", "remove", "added"
	}
	why := fmt.Sprintf("%s %s found it %s, but ", caller(stuck), stuck.call, found)
	calls := []int{m.calls[s.stuck]}
	if len(s.shifts) == 0 {
		if m.init == 1 {
			why += "the set initially held it, and "
		}
		return violation(fmt.Sprintf("%sno %s of %s can have taken effect by then", why, needs, m.element), calls...)
	}
	for _, c := range m.recent(s) {
		calls = append(calls, m.calls[c.call], m.calls[c.cause])
	}
	last := s.shifts[len(s.shifts)-1]
	why += fmt.Sprintf("op %d had %s it", part[m.calls[last.call]].op(), did)
	if last.cause != last.call {
		why += fmt.Sprintf(", as op %d saw", part[m.calls[last.cause]].op())
	}
	if m.spent(s) {
		return violation(fmt.Sprintf("%s, and each %s that could come between them is needed for an earlier call", why, needs), calls...)
	}
	return violation(fmt.Sprintf("%s, and no %s came between them", why, needs), calls...)
}
