package linear

import (
	"fmt"
	"slices"
)

// twiceMost is the maximum number of writes for which a search asks whether they were applied twice.
const twiceMost = 8

// repeat is a write that may have taken effect twice: its value was read, then another
// one, and then its value again. The numbers are indices of calls.
type repeat struct{ write, first, other, again int }

// appliedTwice returns the proof that an update took effect twice, for calls that are not
// linearizable. They must be linearizable once that update may take effect a second time.
// The result is nil if there is no such update.
func (m Model[S, C]) appliedTwice(part []span[C], t *meter) *witness {
	if m.repeats == nil {
		return nil
	}
	for _, r := range m.repeats(part) {
		copied := part[r.write]
		copied.end = never
		var v verdict[S]
		t.within(t.left()/2, func() { v = m.decide(slices.Concat(part[:r.write+1], []span[C]{copied}, part[r.write+1:]), t) })
		if !v.valid() {
			continue
		}
		name := func(i int) string { return fmt.Sprintf("op %d (process %s)", part[i].op(), part[i].process) }
		return &witness{
			spans: []int{r.write, r.first, r.other, r.again},
			why: fmt.Sprintf("%s %s took effect twice: %s %s, then %s %s, and then %s %s", name(r.write), m.describe(part[r.write].call),
				name(r.first), m.describe(part[r.first].call), name(r.other), m.describe(part[r.other].call), name(r.again), m.describe(part[r.again].call)),
		}
	}
	return nil
}

// repeatedWrites returns the updates of a register that may have taken effect twice, in
// the order of their invocations, at most twiceMost. The value of such an update was written once. It was
// found before and after another value.
//
// The update must still have been open when that other value was found. Otherwise, a lost
// write explains the same results. The node that returned the other value must itself
// return the first one again. Otherwise, it can be a stale read at another node.
func repeatedWrites(part []span[RegisterCall], initial string) (all []repeat) {
	x := indexRegister(part, initial)
	finds := func(i int) bool { _, ok := part[i].call.finds(); return ok && !part[i].open() }
	// For each value: 1 + the call that ended first and the one that began last, among those that
	// found it. For each such call: 1 + the previous one.
	first, last, previous := make([]int32, len(x.writers)), make([]int32, len(x.writers)), make([]int32, len(part))
	for i := range part {
		if v := x.found[i]; finds(i) {
			if first[v] == 0 || part[i].end < part[first[v]-1].end {
				first[v] = int32(i + 1)
			}
			previous[i], last[v] = last[v], int32(i+1)
		}
	}
	// Many writes that stay open while their values are read for long would take quadratic time.
	steps := 1<<16 + 32*len(part)
	for i := range part {
		v := x.wrote[i]
		if part[i].call.reads() || x.writers[v] > 1 || first[v] == 0 {
			continue
		}
		from, until := part[first[v]-1].end, min(part[i].end, part[last[v]-1].begin)
	others:
		for k := int(first[v]); from < until && k < len(part) && part[k].begin < until; k++ {
			if steps--; steps < 0 {
				return all
			}
			if !finds(k) || part[k].begin <= from || part[k].end >= until || x.found[k] == v {
				continue
			}
			for again := last[v] - 1; again >= 0 && part[again].begin > part[k].end; again = previous[again] - 1 {
				if steps--; part[again].asked() == part[k].asked() {
					all = append(all, repeat{i, int(first[v] - 1), k, int(again)})
					break others
				}
			}
		}
		if len(all) == twiceMost {
			break
		}
	}
	return all
}
