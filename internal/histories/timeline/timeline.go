// Package timeline says which faults, crashes and overload were in force in a history, for any node
// and time. Checkers, claims and explanations ask it, so that they all agree.
//
// A fault does not begin or end at a known instant, so it has two periods:
//
//   - It is possibly in force from the invocation of its injection. That lasts until its heal is
//     verified, its injection has certainly failed, or the harness records that all faults have healed.
//   - It is certainly in force from its verified injection until its heal begins.
//
// An excuse for the system under test needs only the first. A claim that a fault was tested needs the second.
//
// A node is down from the record of a crash to the record of its restart. An overload of the machine and a
// stall of the harness are periods of time, in which correct nodes respond late.
package timeline

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

// A Timeline has the faults, crashes and overload of one history. Callers must not modify it.
type Timeline struct {
	Faults   Faults              // in the order of their injection
	Crashes  []Crash             // in the order of the history
	Lives    Lives               // the same crashes, by node
	Restarts map[string][]int    // by node: indices of the records of its restarts, ascending
	Damage   corruption.Accounts // of the nodes whose files a fault has corrupted

	h       histories.History
	heals   []int        // indices of the heal records
	unnamed Faults       // injections without an id, which only a heal record can end
	foreign Periods[int] // faults of another tool's nemesis
	late    []lateness
}

// Of returns the timeline of h. It takes time in proportion to the length of h, so a caller with
// many questions should keep the result.
func Of(h histories.History) *Timeline {
	t := &Timeline{h: h, Lives: Lives{}, Restarts: map[string][]int{}}
	var nemesis []int
	var isNemesis []int8 // by negated process: 1 or -1 if known. Process.Nemesis takes a lock
	damaged := false
	for i := range h.Len() {
		p := h.Process(i)
		if p.Client() {
			continue
		}
		if int(-p) >= len(isNemesis) {
			isNemesis = append(isNemesis, make([]int8, int(-p)+1-len(isNemesis))...)
		}
		if isNemesis[-p] == 0 {
			if isNemesis[-p] = -1; p.Nemesis() {
				isNemesis[-p] = 1
			}
		}
		switch f := h.F(i); {
		case isNemesis[-p] > 0:
			nemesis = append(nemesis, i)
		case p == histories.World:
			t.readWorld(i)
		case f == histories.CrashRecord:
			t.readCrash(i)
		case f == histories.RestartRecord:
			t.Restarts[p.String()] = append(t.Restarts[p.String()], i)
		case f == corruption.DamageRecord:
			damaged = true
		}
	}
	for k := range t.Crashes {
		t.Crashes[k].To = next(t.Restarts[t.Crashes[k].Node], t.Crashes[k].From)
	}
	if len(nemesis) > 0 {
		t.readFaults(nemesis)
	}
	if damaged {
		t.Damage = corruption.Read(h)
	}
	return t
}

// next returns the first of the ascending indices that is greater than i, or histories.Never.
func next(indices []int, i int) int {
	if k, _ := slices.BinarySearch(indices, i+1); k < len(indices) {
		return indices[k]
	}
	return histories.Never
}

// lateness is an overload or a stall. Its record covers the time before it.
type lateness struct {
	record int
	length time.Duration
}

// readWorld reads op i, which is a record of the harness.
func (t *Timeline) readWorld(i int) {
	switch t.h.F(i) {
	case histories.HealRecord:
		t.heals = append(t.heals, i)
	case histories.LoadRecord:
		if l, err := histories.Decode[histories.Load](t.h.At(i)); err == nil && l.Overloaded() {
			t.late = append(t.late, lateness{i, l.For})
		}
	case histories.StallRecord:
		if s, err := histories.Decode[histories.Stall](t.h.At(i)); err == nil && s.For > 0 {
			t.late = append(t.late, lateness{i, s.For})
		}
	}
}

// Late returns the times in which the machine was overloaded or the harness stalled. clock is the
// method Time or Clock of the history.
func (t *Timeline) Late(clock func(op int) histories.Time) Periods[histories.Time] {
	var all []Period[histories.Time]
	for _, l := range t.late {
		all = append(all, Period[histories.Time]{clock(l.record).Add(-l.length), clock(l.record)})
	}
	return Union(all)
}

// LateBetween reports whether the machine was overloaded or the harness stalled at some time between
// two ops, or within margin before the first. If to is negative or histories.Never, it stands for the last op.
func (t *Timeline) LateBetween(from, to int, margin time.Duration) bool {
	if len(t.late) == 0 {
		return false
	}
	if to < 0 {
		to = histories.Never
	}
	return t.Late(t.h.Time).Overlaps(t.Time(from).Add(-margin), t.Time(to))
}

// Time returns the time of op i. An index after the last op, such as histories.Never, has the time of
// the last op. A negative index has the time 0.
func (t *Timeline) Time(i int) histories.Time {
	if i < 0 || t.h.Len() == 0 {
		return 0
	}
	return t.h.Time(min(i, t.h.Len()-1))
}

// Times returns the times of periods of ops, each prolonged by after.
func (t *Timeline) Times(ops Periods[int], after time.Duration) Periods[histories.Time] {
	var all []Period[histories.Time]
	for _, p := range ops {
		all = append(all, Period[histories.Time]{t.Time(p.From), t.Time(p.To).Add(after)})
	}
	return Union(all)
}
