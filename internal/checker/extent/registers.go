package extent

import (
	"cmp"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// registers has the writes that reads of registers have missed. A read misses a write that began after its
// own value was written, and that was known before the read began.
// The write counts as lost if that read follows a crash or is final, and no later read returns it. A newer write can hide a
// loss.
type registers struct {
	h       histories.History
	line    *timeline.Timeline
	byKey   map[int]*register
	updates []*update       // in the order of their invocations
	serving map[string]bool // the nodes to which clients sent requests

	losing, lagging int // the reads that show an acknowledged write to be lost, and those that only lag behind one
	missed          bool
	lost            Damage
	atNode          map[string]Damage
}

// A register has the calls on one key.
type register struct {
	byValue map[string][]*update // in the order of their invocations
	// known has the acknowledged updates, and shown the others that a call has found. Both are sorted by update.known.
	known, shown []*update
	sightings    []sighting     // in the order of their invocations
	lastFound    map[string]int // by value: the invocation of its last sighting
}

// An update is a call that leaves a value in a register.
type update struct {
	histories.Span
	value   string
	known   int      // the first op which shows that it took effect, or histories.Never
	settled int      // the greatest known of this update and the earlier ones with its value
	newest  *update  // the one that began last, among those up to this one in register.known
	undone  bool     // a read has missed it, and it is gone
	lacking []string // the nodes whose last final read misses it, while another node's does not
}

// A sighting is a call that found a value in a register.
type sighting struct {
	histories.Span
	value string
}

func readRegisters(h histories.History, line *timeline.Timeline) *registers {
	all := &registers{h: h, line: line, byKey: map[int]*register{}, serving: map[string]bool{}, atNode: map[string]Damage{}}
	var inOrder []*register
	for c := range h.Spans() {
		all.serving[h.Node(c.Begin)] = true
		value, ok := written(h, c.Begin)
		if !ok {
			continue
		}
		r := all.byKey[h.KeyID(c.Begin)]
		if r == nil {
			r = &register{byValue: map[string][]*update{}, lastFound: map[string]int{}}
			all.byKey[h.KeyID(c.Begin)], inOrder = r, append(inOrder, r)
		}
		u := &update{Span: c, value: value, known: histories.Never}
		r.byValue[value], all.updates = append(r.byValue[value], u), append(all.updates, u)
	}
	for c := range h.Spans() {
		r := all.byKey[h.KeyID(c.Begin)]
		if r == nil { // the key may be a set, whose reads are too large to copy
			continue
		}
		if value, ok := found(h, lastOp(c)); ok {
			r.sightings, r.lastFound[value] = append(r.sightings, sighting{c, value}), c.Begin
		}
	}
	all.date()
	for _, r := range inOrder {
		all.compare(r)
	}
	all.measure()
	return all
}

// written returns the value that the call invoked by op i leaves in a register. ok is false if it is no update.
func written(h histories.History, i int) (value string, ok bool) {
	switch f := h.F(i); f {
	case "write":
		return jsontext.Text(h.Value(i)), true
	case "delete":
		return "null", true
	case "cas":
		part, n := jsontext.Parts(h.Value(i))
		return jsontext.Text(part[1]), n == 2
	}
	return "", false
}

// found returns the value that op i found in a register. ok is false unless it completes a successful read or cas.
func found(h histories.History, i int) (value string, ok bool) {
	switch f := h.F(i); {
	case h.Type(i) != histories.OK || !h.Process(i).Client():
	case f == "read":
		return jsontext.Text(h.Value(i)), true
	case f == "cas":
		part, n := jsontext.Parts(h.Value(invocation(h, i)))
		return jsontext.Text(part[0]), n == 2
	}
	return "", false
}

// date finds out from when each update is known to have taken effect.
func (all *registers) date() {
	for _, r := range all.byKey { // the registers are independent, so their order has no effect
		for _, s := range r.sightings {
			if same := r.byValue[s.value]; len(same) == 1 && s.value != "null" && same[0].Begin < s.End {
				same[0].known = min(same[0].known, s.End)
			}
		}
	}
	latest := map[*update]int{} // by the first update of each value
	for _, u := range all.updates {
		r := all.byKey[all.h.KeyID(u.Begin)]
		if u.Outcome == histories.OK {
			u.known, r.known = u.End, append(r.known, u)
		} else if u.known != histories.Never {
			r.shown = append(r.shown, u)
		}
		first := r.byValue[u.value][0]
		if u.Outcome != histories.Fail || u.known != histories.Never {
			latest[first] = max(latest[first], u.known)
		}
		u.settled = latest[first]
	}
}

// source returns the op by which the value of s had been written, or histories.Never if that is open.
func (r *register) source(s sighting) int {
	same := r.byValue[s.value]
	if n := sort.Search(len(same), func(i int) bool { return same[i].Begin > s.End }); n > 0 {
		return same[n-1].settled
	}
	if s.value == "null" {
		return -1
	}
	return histories.Never
}

// before returns the updates of a list that were known before op i.
func before(updates []*update, i int) []*update {
	return updates[:sort.Search(len(updates), func(n int) bool { return updates[n].known > i })]
}

// newestMissed returns the acknowledged update that began last among those which s misses, or nil.
func (r *register) newestMissed(s sighting) *update {
	if known := before(r.known, s.Begin); len(known) > 0 && known[len(known)-1].newest.Begin > r.source(s) {
		return known[len(known)-1].newest
	}
	return nil
}

// eachMissed calls mark with the updates of a list that s misses, the latest first, until it returns false.
func (r *register) eachMissed(updates []*update, s sighting, mark func(*update) bool) {
	source := r.source(s)
	for _, u := range slices.Backward(before(updates, s.Begin)) {
		if u.known < source || u.Begin > source && !mark(u) {
			return
		}
	}
}

// compare marks the updates of r that its sightings miss.
func (all *registers) compare(r *register) {
	for _, updates := range [][]*update{r.known, r.shown} {
		slices.SortStableFunc(updates, func(a, b *update) int { return cmp.Compare(a.known, b.known) })
	}
	for i, u := range r.known {
		if u.newest = u; i > 0 && r.known[i-1].newest.Begin > u.Begin {
			u.newest = r.known[i-1].newest
		}
	}
	undo := func(u *update) (fresh bool) {
		fresh, u.undone = !u.undone, true
		return fresh
	}
	var finals []sighting // each node's last one
	for _, s := range r.sightings {
		if catchup.AtRest(all.h, s.Begin) {
			finals = append(slices.DeleteFunc(finals, func(old sighting) bool { return all.h.Node(old.Begin) == all.h.Node(s.Begin) }), s)
		}
		r.eachMissed(r.shown, s, undo)
		u := r.newestMissed(s)
		all.missed = all.missed || u != nil
		switch {
		case u == nil:
		case r.lastFound[u.value] > s.Begin:
			all.lagging++
		case catchup.AtRest(all.h, s.Begin) || all.mayHaveForgotten(all.h.Node(s.Begin), u.Begin, s.End):
			all.losing++
			r.eachMissed(r.known, s, undo)
		}
	}
	if !slices.ContainsFunc(finals, func(s sighting) bool { return r.newestMissed(s) == nil }) {
		return
	}
	for _, s := range finals {
		r.eachMissed(r.known, s, func(u *update) bool {
			u.lacking = append(u.lacking, all.h.Node(s.Begin))
			return true
		})
	}
}

// mayHaveForgotten reports whether the node crashed between two ops, or a service did that only nodes use.
// Without a crash, a read that misses a write may only be stale.
func (all *registers) mayHaveForgotten(node string, from, to int) bool {
	for name, crashes := range all.line.Lives { // the order has no effect on the result
		if (name == node || !all.serving[name]) && next(crashes, from) < to {
			return true
		}
	}
	return false
}

// measure sums up the marks of the updates.
func (all *registers) measure() {
	owed := slices.DeleteFunc(slices.Clone(all.updates), func(u *update) bool { return u.Outcome != histories.OK })
	slices.SortStableFunc(owed, func(a, b *update) int { return cmp.Compare(a.End, b.End) })
	measure := func(missing func(*update) bool) Damage {
		fates := make([]fate, len(owed))
		for i, u := range owed {
			fates[i] = fate{op: u.End, missing: missing(u)}
		}
		return lossOf(all.h, Writes, fates)
	}
	if all.losing > all.lagging {
		all.lost = measure(func(u *update) bool { return u.undone })
	}
	for _, u := range owed {
		for _, node := range u.lacking {
			if _, measured := all.atNode[node]; !measured {
				d := measure(func(u *update) bool { return slices.Contains(u.lacking, node) })
				d.Shape, d.Node = OneNode, node
				all.atNode[node] = d
			}
		}
	}
}

// damage returns the damage of which the anomaly a is a part. If reads miss acknowledged writes, a vanished
// value of an unacknowledged one is only a further case of that.
func (all *registers) damage(a checker.Anomaly) Damage {
	for _, op := range slices.Backward(a.Ops) {
		_, isSighting := found(all.h, op)
		if d, lacks := all.atNode[all.h.Node(invocation(all.h, op))]; isSighting && lacks {
			return d
		}
	}
	if all.missed {
		return all.lost
	}
	return all.dirty(a)
}

// dirty returns the damage of the shape Unacknowledged, if a call of the anomaly a found such a value.
func (all *registers) dirty(a checker.Anomaly) Damage {
	ops := slices.Sorted(slices.Values(a.Ops))
	var best *update
	dirty := DirtyRead{Gone: -1}
	for n, op := range ops {
		value, ok := found(all.h, op)
		r := all.byKey[all.h.KeyID(invocation(all.h, op))]
		if !ok || r == nil || len(r.byValue[value]) != 1 {
			continue
		}
		u := r.byValue[value][0]
		if u.Outcome == histories.OK || u.known > op {
			continue
		}
		gone := slices.IndexFunc(ops[n:], func(later int) bool {
			other, ok := found(all.h, later)
			call := histories.Span{Begin: invocation(all.h, later), End: later}
			disagree := all.h.Final(op) && all.h.Node(invocation(all.h, op)) != all.h.Node(call.Begin) // the first node keeps the value
			return ok && !disagree && other != value && op < call.Begin && r.lastFound[value] < later && r.source(sighting{call, other}) < op
		})
		if gone >= 0 {
			best, dirty = u, DirtyRead{value, lastOp(u.Span), op, ops[n+gone]}
		} else if best == nil && u.Outcome == histories.Fail {
			best, dirty = u, DirtyRead{value, u.End, op, -1}
		}
	}
	if best == nil {
		return Damage{}
	}
	d := Damage{Shape: Unacknowledged, Unit: Writes, From: best.Begin, To: dirty.Read, Dirty: dirty}
	for _, u := range all.updates {
		if u == best || u.undone || u.Outcome == histories.Fail && u.known != histories.Never {
			d.Missing++
		}
	}
	return d
}
