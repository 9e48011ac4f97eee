package linear

import (
	"fmt"
	"slices"
	"strings"
)

// growth is a set without removes, which is also read as a whole.
type growth struct {
	part      []span[SetCall]
	init      []string
	byElement map[string]*arrival
}

// arrival is the moment at which an element enters a set that only grows.
type arrival struct {
	element  string
	add      int // the call that brings it about, or noCall for an initial element
	after    int // the call that began last of those that it cannot precede
	before   int // the call that ended first of those that it cannot follow, or noCall
	read     int // the smallest read that returned the element, or noCall
	earliest int // begin of the call after
	time     int // when it happens in the linearization
}

// bound is the call whose begin delays an arrival or a read most, with that arrival or read.
type bound struct {
	call    int
	arrival *arrival // nil if call is a read
}

// decideGrowth decides a set that only grows, in time linear in the size of its reads, after
// sorting. The calls on each element must be linearizable by themselves.
//
// Each read must contain all smaller ones. That orders the reads, and puts each arrival
// between two of them. It remains to compare this order with real time.
func decideGrowth(part []span[SetCall], init []string, members []*member, reads []int) (d decision, fits bool) {
	g := growth{part, init, make(map[string]*arrival, len(members)+len(init))}
	var arrived []*arrival
	for _, e := range init {
		a := &arrival{element: e, add: noCall, after: noCall, before: noCall, read: noCall, time: -1}
		g.byElement[e], arrived = a, append(arrived, a)
	}
	for _, m := range members {
		if a := g.arrivalOf(m); m.init == 0 && a.add != noCall {
			g.byElement[m.element] = a
		}
	}
	var t timetable
	for _, m := range members {
		for k, c := range m.moves {
			if c.observes && c.level == 0 {
				t.add(m.calls[k], c.begin)
			}
		}
	}
	// place gives a time to an arrival or read. Those of one layer have no order among themselves.
	now, latest := -1, bound{call: noCall}
	var layer []bound
	place := func(b bound, end int) (time int, ok bool) {
		layer = append(layer, b)
		return max(now, part[b.call].begin), end == noCall || part[end].end >= now
	}
	endLayer := func() {
		for _, b := range layer {
			if part[b.call].begin > now {
				now, latest = part[b.call].begin, b
			}
		}
		layer = layer[:0]
	}
	arrive := func(a *arrival) (ok bool) {
		a.time, ok = place(bound{a.after, a}, a.before)
		t.add(a.add, a.time)
		return ok
	}
	for _, k := range sortedBy(len(reads), func(k int) (int, bool) { return len(part[reads[k]].call.value), true }) {
		r, known := reads[k], len(arrived)
		var previous *arrival
		count := 0
		for e := range eachLine(part[r].call.value) {
			a := g.byElement[e]
			switch count++; {
			case a == nil:
				return d, false
			case a == previous:
				return g.violation(fmt.Sprintf("%s read %s twice", caller(part[r]), e), []int{r}, a), true
			case a.add != noCall && part[r].end < a.earliest:
				return g.violation(fmt.Sprintf("%s read %s before %s", caller(part[r]), e, g.absent(a)), []int{r, a.after}, a), true
			case a.read == noCall && a.add != noCall:
				a.read, arrived = r, append(arrived, a)
			}
			previous = a
		}
		if count < len(arrived) {
			return g.incomparable(r, arrived, known), true
		}
		if known < len(arrived) {
			endLayer()
			for _, a := range arrived[known:] {
				if !arrive(a) {
					return g.lateArrival(latest, a), true
				}
			}
			endLayer()
		}
		time, ok := place(bound{call: r}, r)
		if !ok {
			return g.lateRead(latest.call, r, arrived[len(arrived)-1]), true
		}
		t.add(r, time)
	}
	endLayer()
	for _, m := range members {
		a := g.byElement[m.element]
		if a != nil && a.read == noCall && a.before != noCall && !arrive(a) {
			return g.lateArrival(latest, a), true
		}
		for k, c := range m.moves {
			if c.observes && c.level == 1 && m.calls[k] != a.add {
				t.add(m.calls[k], max(c.begin, a.time))
			}
		}
	}
	return t.decision(), true
}

// arrivalOf returns the bounds that the calls on an element put on its arrival. It is brought
// about by the add that says so, or else by the add that began first.
func (g growth) arrivalOf(m *member) *arrival {
	a := &arrival{element: m.element, add: noCall, after: noCall, before: noCall, read: noCall}
	for k, c := range m.moves {
		i := m.calls[k]
		if c.by > 0 && (a.add == noCall || g.part[i].call.result == "true") {
			a.add = i
		}
		switch {
		case c.level == 0 && (a.after == noCall || c.begin > g.part[a.after].begin):
			a.after = i
		case c.level == 1 && c.end != never && (a.before == noCall || c.end < g.part[a.before].end):
			a.before = i
		}
	}
	if a.after == noCall || a.add != noCall && g.part[a.add].begin > g.part[a.after].begin {
		a.after = a.add
	}
	if a.after != noCall {
		a.earliest = g.part[a.after].begin
	}
	return a
}

// has reports whether a read returned the element.
func (g growth) has(read int, a *arrival) bool {
	_, found := findLine(g.part[read].call.value, a.element, strings.Compare)
	return found
}

// incomparable returns the violation that a read lacks an element of a read that is no larger.
// That read and smaller ones returned the first known arrivals.
func (g growth) incomparable(read int, arrived []*arrival, known int) decision {
	lacks := arrived[slices.IndexFunc(arrived, func(a *arrival) bool { return !g.has(read, a) })]
	r := caller(g.part[read])
	if lacks.add == noCall {
		return g.violation(fmt.Sprintf("%s read the set without %s, which it initially held", r, lacks.element), []int{read}, lacks)
	}
	extra := arrived[known]
	return g.violation(fmt.Sprintf("%s read %s but not %s, and %s read %[3]s but not %[2]s: neither element can have been added first",
		r, extra.element, lacks.element, caller(g.part[lacks.read])), []int{read, lacks.read}, lacks, extra)
}

// present returns a clause about the call after which an element is surely in the set.
func (g growth) present(a *arrival) string {
	if s := g.part[a.before]; s.call.f != "add" || s.call.result == "false" {
		return fmt.Sprintf("op %d had found %s", s.op(), a.element)
	}
	return fmt.Sprintf("op %d had added %s", g.part[a.before].op(), a.element)
}

// absent returns a clause about the call before which an element is surely not in the set.
func (g growth) absent(a *arrival) string {
	if a.after != a.add {
		return fmt.Sprintf("op %d found %s absent", g.part[a.after].op(), a.element)
	}
	return fmt.Sprintf("op %d began to add %s", g.part[a.after].op(), a.element)
}

// lateArrival returns the violation that the reads put an arrival after something that began
// when the element was already in the set.
func (g growth) lateArrival(b bound, a *arrival) decision {
	if b.arrival == nil {
		return g.violation(fmt.Sprintf("%s read the set without %s, but %s before that read began", caller(g.part[b.call]), a.element, g.present(a)), []int{b.call, a.before}, a)
	}
	r := b.arrival.read
	return g.violation(fmt.Sprintf("%s read %s but not %s, although %s before %s", caller(g.part[r]), b.arrival.element, a.element, g.present(a), g.absent(b.arrival)),
		[]int{r, a.before, b.call}, a, b.arrival)
}

// lateRead returns the violation that a read ended before a smaller one began. newest is the last
// arrival that it returned.
func (g growth) lateRead(smaller, read int, newest *arrival) decision {
	return g.violation(fmt.Sprintf("%s read the set without %s, but %s had read %[2]s before that read began",
		caller(g.part[smaller]), newest.element, caller(g.part[read])), []int{smaller, read}, newest)
}

// violation returns a violation by the given calls and the adds of the given elements. Its
// support has the adds of all other elements that these calls read.
func (g growth) violation(why string, calls []int, elements ...*arrival) decision {
	for _, a := range elements {
		calls = append(calls, a.add)
	}
	d := violation(why, calls...)
	for _, i := range d.found.spans {
		if g.part[i].call.f != "read" {
			continue
		}
		for e := range eachLine(g.part[i].call.value) {
			if a := g.byElement[e]; a != nil && a.add != noCall && !slices.Contains(calls, a.add) {
				d.found.support = append(d.found.support, a.add)
			}
		}
	}
	d.found.support = slices.Compact(slices.Sorted(slices.Values(d.found.support)))
	return d
}
