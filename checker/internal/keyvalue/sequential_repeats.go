package keyvalue

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/polygraph"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// judgeInterleavings decides a history in which values repeat. It returns the method, or "" if
// the budget ends first.
func (c *check) judgeInterleavings(calls []access) string {
	steps := c.searchBudget()
	verdict := c.interleave(calls, &steps)
	if verdict == polygraph.Undecided {
		calls, verdict = c.refutedKey(calls)
	}
	switch verdict {
	case polygraph.Undecided:
		c.Undecided(reason.Independent(c.Stats, c.whyBeyondBudget("the calls", "write each value at most once to a key, or record the field version")))
		return ""
	case polygraph.Refuted:
		core := c.shrink(calls)
		c.found("nonsequential", c.ops[core[len(core)-1].op].end, func(p *proof) { p.refuteInterleavings(core) }, sequential)
	}
	return byInterleavings
}

// refutedKey returns the calls of a key that have no legal order by themselves, if it finds one.
// Otherwise the verdict is Undecided, since the legal orders of single keys may not fit together.
// Each key gets an equal share of the budget, and what the keys before it have left.
func (c *check) refutedKey(calls []access) ([]access, polygraph.Verdict) {
	byKey := make([][]access, len(c.keys))
	for _, a := range calls {
		byKey[c.ops[a.op].key] = append(byKey[c.ops[a.op].key], a)
	}
	steps := int64(0)
	for _, part := range byKey {
		steps += c.searchBudget() / int64(len(byKey))
		if len(part) < len(calls) && c.interleave(part, &steps) == polygraph.Refuted {
			return part, polygraph.Refuted
		}
	}
	return nil, polygraph.Undecided
}

// interleave returns whether some of the table's calls have a legal order. It subtracts its work
// from steps.
func (c *check) interleave(calls []access, steps *int64) polygraph.Verdict {
	const stepsPerCall = stepsPerState / 4 // for building the interleaver
	*steps -= stepsPerCall * int64(len(calls))
	if *steps < 0 || c.ctx.Err() != nil {
		return polygraph.Undecided
	}
	return c.newInterleaver(calls, steps).run()
}

// fitsOneLog reports whether the search with a timetable finds a legal order.
func (c *check) fitsOneLog(calls []access) bool {
	steps := c.searchBudget() / 2
	b := c.newInterleaver(calls, &steps)
	b.addTimetable(calls)
	return b.run() == polygraph.Satisfied
}

func (c *check) newInterleaver(calls []access, steps *int64) *interleaverBuilder {
	b := &interleaverBuilder{
		interleaver: &interleaver{ctx: c.ctx, stepsLeft: steps, visited: map[stateHash]struct{}{}},
		table:       c.table, keyOf: map[int32]int32{}, valueOf: map[int32]int32{}, classOf: map[effect]int32{}, lastMove: map[int32]int32{},
	}
	for _, a := range calls {
		b.add(a)
	}
	return b
}

// interleaverBuilder gives an interleaver its calls and its first state.
type interleaverBuilder struct {
	*interleaver
	table          *table
	keyOf, valueOf map[int32]int32 // the interleaver's numbers by those of the table
	classOf        map[effect]int32
	lastMove       map[int32]int32 // by session
	first          []int32         // the first move of each session
}

// add makes a call a move or a spare. Calls must come in the order of the table.
func (b *interleaverBuilder) add(a access) {
	o := &b.table.ops[a.op]
	key, known := b.keyOf[o.key]
	if !known {
		key = int32(len(b.holds))
		b.keyOf[o.key] = key
		b.holds = append(b.holds, none)
	}
	e := effect{key, b.value(key, a.needs), b.value(key, a.gives)}
	if e.gives != none {
		b.cells[e.gives].givers++
	}
	prev, follows := b.lastMove[o.session]
	if o.unsure {
		class := b.class(e)
		if follows {
			b.moves[prev].frees = append(b.moves[prev].frees, class)
		} else {
			b.changeReady(class, 1)
		}
		return
	}
	if e.needs != none {
		b.cells[e.needs].needed++
	}
	m := int32(len(b.moves))
	b.moves = append(b.moves, move{effect: e, begin: o.begin, end: o.end, next: none})
	b.lastMove[o.session] = m
	if follows {
		b.moves[prev].next = m
	} else {
		b.first = append(b.first, m)
	}
}

// value returns the interleaver's number for a value of the table.
func (b *interleaverBuilder) value(key, v int32) int32 {
	if v == none {
		return none
	}
	n, known := b.valueOf[v]
	if !known {
		n = int32(len(b.cells))
		b.valueOf[v] = n
		b.cells = append(b.cells, cell{waiter: none})
		if b.table.values[v].initial {
			b.hold(key, n)
		}
	}
	return n
}

// class returns the index of the class of the spares with an effect.
func (b *interleaverBuilder) class(e effect) int32 {
	i, known := b.classOf[e]
	if !known {
		i = int32(len(b.spares))
		b.classOf[e] = i
		b.spares = append(b.spares, spareClass{effect: e})
		b.cells[e.gives].spares = append(b.cells[e.gives].spares, i)
		if e.needs != none {
			b.cells[e.needs].neededBySpare = true
		}
	}
	return i
}

// run brings each session to its first call that cannot take place at once, and searches from there.
func (b *interleaverBuilder) run() polygraph.Verdict {
	for i, class := range b.spares {
		if b.cells[class.gives].neededBySpare {
			b.feeders = append(b.feeders, int32(i))
		}
	}
	b.frontier, b.remaining = make([]int32, len(b.moves)/32+1), int32(len(b.moves))
	for _, m := range b.first {
		b.proceed(m)
	}
	b.trail = nil
	return b.search(0)
}

// shrink returns few of the given calls that have no legal order either. It removes ever smaller
// runs of calls, as delta debugging does, and last each value with all calls that use it.
func (c *check) shrink(calls []access) []access {
	steps := c.searchBudget()
	adopt := func(fewer []access) {
		share := min(steps, c.searchBudget()/16) // so that one hard attempt does not end the shrinking
		steps -= share + int64(len(calls))
		if len(fewer) < len(calls) && c.interleave(fewer, &share) == polygraph.Refuted {
			calls = fewer
		}
		steps += share // what the attempt has left
	}
	for before := 0; before != len(calls) && steps > 0; {
		before = len(calls)
		for size := len(calls) / 2; size > 0; size /= 2 {
			for end := len(calls); end > 0 && steps > 0; end = min(end-size, len(calls)) {
				adopt(withoutRun(calls, max(0, end-size), end))
			}
		}
		for i := len(calls) - 1; i >= 0 && steps > 0; i = min(i, len(calls)) - 1 {
			if calls[i].gives != none {
				adopt(withoutValue(calls, calls[i].gives))
			}
		}
	}
	return calls
}

// withoutRun removes calls[from:to], except those that give a value which a remaining call needs.
// A legal order stays legal without the removed calls. So if the rest has no legal order, the
// whole history has none.
func withoutRun(calls []access, from, to int) []access {
	needed := map[int32]bool{}
	for _, a := range slices.Concat(calls[:from], calls[to:]) {
		needed[a.needs] = true
	}
	delete(needed, none)
	for before := 0; before != len(needed); {
		before = len(needed)
		for _, a := range calls[from:to] {
			if a.needs != none && needed[a.gives] {
				needed[a.needs] = true
			}
		}
	}
	kept := slices.DeleteFunc(slices.Clone(calls[from:to]), func(a access) bool { return !needed[a.gives] })
	return slices.Concat(calls[:from], kept, calls[to:])
}

// withoutValue removes the calls that need or give a value. If a cas is among them, its new value
// goes too, for the reason that withoutRun gives.
func withoutValue(calls []access, value int32) []access {
	gone := map[int32]bool{value: true}
	for before := 0; before != len(gone); {
		before = len(gone)
		for _, a := range calls {
			if a.gives != none && gone[a.needs] {
				gone[a.gives] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(calls), func(a access) bool { return gone[a.needs] || gone[a.gives] })
}

// refuteInterleavings explains calls that have no legal order. There is no single cycle to tell,
// so it lists the calls of each session.
func (p *proof) refuteInterleavings(core []access) {
	const mostListed = 24
	var ops, reads []int32
	for _, a := range core {
		ops = append(ops, a.op)
		if a.needs != none {
			reads = append(reads, p.firstHalf(a.op))
		}
	}
	p.needs(ops...)
	p.sayNoOrder(reads)
	if len(core) <= mostListed {
		p.listSessions(ops)
	}
	p.stepf("each interleaving of the excerpt's %s has a read or cas that does not find its value, and no other call wrote these values",
		plural.Count(len(core), "call"))
}

// listSessions adds a sentence for each session, with its calls among ops.
func (p *proof) listSessions(ops []int32) {
	var sentences []string
	place := map[int32]int{} // by session
	for _, i := range ops {
		did := p.did(i)
		if p.ops[i].cas {
			did = "read " + p.valueName(i-1) + " and " + did
		}
		if at, known := place[p.ops[i].session]; known {
			sentences[at] += ", then " + did
		} else {
			place[p.ops[i].session] = len(sentences)
			sentences = append(sentences, p.who(i)+" "+did)
		}
	}
	p.steps = append(p.steps, sentences...)
}
