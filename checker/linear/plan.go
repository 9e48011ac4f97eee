package linear

import (
	"cmp"
	"reflect"
	"slices"
)

// entry is a call as a search sees it.
type entry[C any] struct {
	call       C
	begin, end int
	index      int32 // of the call in its part

	// An optional call need not take effect, and cannot after its end. If it fades, it can still
	// take effect then, but does the same as the plan's blank call.
	optional, fades bool
	// An optional call is tried only when another call ends, so its end must be that of the last
	// call that it can serve. That does not hold if it is relaxed: it was not optional before.
	// Only the breadth-first search knows such calls.
	relaxed bool

	reads bool  // it never changes the state
	class int32 // the same for equal calls
	// slot is the call's place in a configuration while it is open. Reads, updates and optional
	// calls have separate slots. Equal optional calls without an end share one.
	slot int32
}

// plan is the input of a search: calls, and their begins and ends in order of time.
type plan[S comparable, C any] struct {
	m     Model[S, C]
	calls []entry[C]

	// blank is what calls that fade do in the end.
	blank C
	// needed has states that arise once only, and that calls need.
	needed map[S]need

	events                   []event
	reads, updates, optional int   // numbers of slots
	pool                     int32 // index in calls of the blank call, if a call fades
}

// need says how a state must end. An order that leaves it otherwise has no future.
type need struct {
	until int   // begin of the last call that needs the state
	by    int32 // 1 + the index in its part of the update that must end it, or 0
}

// event is the begin or the end of a call.
type event struct {
	at    int // index of the op
	call  int32
	begin bool
}

// entries returns the calls of part for a search.
func entries[C any](part []span[C]) []entry[C] {
	all := make([]entry[C], len(part), len(part)+1)
	for i, s := range part {
		all[i] = entry[C]{call: s.call, begin: s.begin, end: s.end, index: int32(i), optional: s.open()}
	}
	return all
}

// newPlan returns the plan for a search of calls, which it changes. If reduce is set, the model
// may simplify them. The verdict stays the same then, but the states may not be real ones.
func newPlan[S comparable, C any](m Model[S, C], calls []entry[C], reduce bool, t *meter) *plan[S, C] {
	t.steps += 32 * len(calls)
	p := &plan[S, C]{m: m, calls: calls}
	if reduce && m.reduce != nil {
		m.reduce(p)
	}
	p.events = make([]event, 0, 2*len(p.calls))
	for i, c := range p.calls {
		p.events = append(p.events, event{c.begin, int32(i), true})
		if c.end != never {
			p.events = append(p.events, event{c.end, int32(i), false})
		}
	}
	// A call of one op begins before it ends. An optional call outlasts the call that it serves.
	rank := func(e event) int {
		switch {
		case e.begin:
			return 0
		case p.calls[e.call].optional:
			return 2
		}
		return 1
	}
	slices.SortFunc(p.events, func(a, b event) int {
		if a.at != b.at {
			return cmp.Compare(a.at, b.at)
		}
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.call, b.call))
	})
	fades := slices.ContainsFunc(p.calls, func(c entry[C]) bool { return c.fades })
	if fades {
		p.pool = int32(len(p.calls))
		p.calls = append(p.calls, entry[C]{call: p.blank, end: never, optional: true})
	}
	p.classify()
	p.allot(fades)
	return p
}

// classify gives equal calls the same class.
func (p *plan[S, C]) classify() {
	classes := [2]map[any]int32{{}, {}}
	for i := range p.calls {
		c := &p.calls[i]
		c.reads, c.class = p.m.Reads != nil && p.m.Reads(c.call), int32(i)
		key, ok := asKey(c.call)
		if !ok {
			continue
		}
		of := classes[0]
		if c.optional {
			of = classes[1]
		}
		if class, known := of[key]; known {
			c.class = class
		} else {
			of[key] = c.class
		}
	}
}

// asKey returns v as the key of a map. ok is false if v cannot be compared.
func asKey(v any) (key any, ok bool) {
	if _, plain := v.(RegisterCall); plain || v == nil {
		return v, true
	}
	return v, reflect.ValueOf(v).Comparable()
}

// allot gives each call its slot. The slot of a call that has ended is used again.
func (p *plan[S, C]) allot(fades bool) {
	var free [3][]int32
	counts := [3]*int{&p.reads, &p.updates, &p.optional}
	shared := map[int32]int32{} // slots by class
	if fades {
		shared[p.calls[p.pool].class], p.optional = 0, 1
	}
	for _, e := range p.events {
		c := &p.calls[e.call]
		kind := 1
		if c.optional {
			kind = 2
		} else if c.reads {
			kind = 0
		}
		if !e.begin {
			free[kind] = append(free[kind], c.slot)
			continue
		}
		if slot, ok := shared[c.class]; ok && c.end == never {
			c.slot = slot
			continue
		}
		if n := len(free[kind]); n > 0 {
			c.slot, free[kind] = free[kind][n-1], free[kind][:n-1]
		} else {
			c.slot = int32(*counts[kind])
			*counts[kind]++
		}
		if c.end == never {
			shared[c.class] = c.slot
		}
	}
}
