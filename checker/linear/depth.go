package linear

import (
	"cmp"
	"slices"
)

// depthFirst looks for a linearization, as Wing and Gong do ("Testing and verifying concurrent
// objects", JPDC 17, 1993), with Lowe's memory of visited configurations. Calls take effect as
// late as they can. For most valid histories it needs a few steps a call.
//
// It proves no violation, because it may miss an order. It remembers a configuration by a hash,
// and only counts its optional calls. It comes back to one only with fewer of them.
type depthFirst[S comparable, C any] struct {
	*plan[S, C]
	meter  *meter
	states *stateTable[S, C]
	seen   map[uint64]int32 // for each configuration: the least number of optional calls it had

	position
	// cells has what changes along a path, and trail how to undo that. A slot of reads or updates
	// has one cell: 1 + its call if that has yet to take effect, or else 0. A slot of optional
	// calls has two: 1 + one of its calls, and how many of them are left.
	cells   []int32
	trail   []change
	path    []move
	forks   []fork
	choices []int32
	ranked  []choice // scratch space
}

// position is the part of a configuration that is not in cells.
type position struct {
	done  uint64 // hash of the calls that took effect, without optional ones
	event int32  // next event
	state int32
	used  int32 // number of optional calls that took effect
}

type change struct{ cell, old int32 }

// move is a call that took effect before an event.
type move struct{ call, event int32 }

// fork is a configuration in which a call ends that has not taken effect.
type fork struct {
	position
	trail, path, choices int32 // lengths when the search came here
	tried                int8  // 1: the call that ends; 2: the others too, but for those in choices
}

// choice is a call that can take effect next. The lowest rank is tried first, then the lowest end.
type choice struct {
	call      int32
	rank, end int
}

func (p *plan[S, C]) newDepthFirst(t *meter) *depthFirst[S, C] {
	return &depthFirst[S, C]{plan: p, meter: t, states: newStateTable(p, t), seen: map[uint64]int32{}, cells: make([]int32, p.reads+p.updates+2*p.optional)}
}

// dive runs the depth-first search. The outcome is decided only if there is an order. exhausted
// reports whether more steps would not find one either.
func (p *plan[S, C]) dive(t *meter) (out outcome[S], exhausted bool) {
	d := p.newDepthFirst(t)
	for !d.advance() {
		key := d.done + mix(^uint64(d.state))
		t.steps += 8
		if used, seen := d.seen[key]; !seen || d.used < used {
			d.seen[key] = d.used
			t.visited++
			d.forks = append(d.forks, fork{position: d.position, trail: int32(len(d.trail)), path: int32(len(d.path)), choices: int32(len(d.choices))})
		}
		if !t.allows(d.states.bytes + 40*len(d.seen) + 40*cap(d.forks) + 8*cap(d.trail) + 4*cap(d.choices)) {
			return out, false
		}
		if !d.choose() {
			return out, true
		}
	}
	return outcome[S]{decided: true, stuck: -1, order: d.order()}, false
}

// cell returns the first cell of a call's slot.
func (d *depthFirst[S, C]) cell(c *entry[C]) int32 {
	switch {
	case c.optional:
		return int32(d.reads+d.updates) + 2*c.slot
	case c.reads:
		return c.slot
	}
	return int32(d.reads) + c.slot
}

func (d *depthFirst[S, C]) put(cell, value int32) {
	d.trail = append(d.trail, change{cell, d.cells[cell]})
	d.cells[cell] = value
}

// advance passes events until a call ends that has not taken effect. It reports whether it has
// passed all.
func (d *depthFirst[S, C]) advance() bool {
	for ; int(d.event) < len(d.events); d.event++ {
		d.meter.steps++
		e := d.events[d.event]
		c := &d.calls[e.call]
		switch cell := d.cell(c); {
		case c.optional && e.begin:
			d.offer(e.call)
		case c.optional:
			if c.fades && d.cells[cell+1] > 0 {
				d.offer(d.pool)
			}
			d.put(cell+1, 0)
		case !e.begin:
			if d.cells[cell] != 0 {
				return false
			}
		case c.reads && d.states.step(d.state, e.call) != illegal:
			d.record(e.call)
		default:
			d.put(cell, e.call+1)
		}
	}
	return true
}

// offer makes an optional call available.
func (d *depthFirst[S, C]) offer(call int32) {
	cell := d.cell(&d.calls[call])
	d.put(cell, call+1)
	d.put(cell+1, d.cells[cell+1]+1)
}

// record notes that a call that is not optional took effect.
func (d *depthFirst[S, C]) record(call int32) {
	d.done += mix(uint64(call))
	d.path = append(d.path, move{call, d.event})
}

// choose returns to the last fork that has a call left to try, and lets it take effect. It
// returns false if there is none.
func (d *depthFirst[S, C]) choose() bool {
	for len(d.forks) > 0 {
		f := &d.forks[len(d.forks)-1]
		for _, c := range slices.Backward(d.trail[f.trail:]) {
			d.cells[c.cell] = c.old
		}
		d.position, d.trail, d.path = f.position, d.trail[:f.trail], d.path[:f.path]
		ending := d.events[d.event].call
		switch {
		case f.tried == 0:
			f.tried++
			if d.take(ending) {
				return true
			}
		case f.tried == 1:
			f.tried++
			d.rank(ending)
		case len(d.choices) > int(f.choices):
			call := d.choices[len(d.choices)-1]
			d.choices = d.choices[:len(d.choices)-1]
			if d.take(call) {
				return true
			}
		default:
			d.forks = d.forks[:len(d.forks)-1]
		}
	}
	return false
}

// rank adds to choices the calls that can take effect before the one that ends, the best last.
// The best are those after which it can follow at once. Optional calls are spared.
func (d *depthFirst[S, C]) rank(ending int32) {
	d.ranked = d.ranked[:0]
	consider := func(call int32, rank int) {
		next := d.states.step(d.state, call)
		if next == illegal || next == d.state && d.calls[call].optional {
			return
		}
		if d.states.step(next, ending) == illegal {
			rank += 2
		}
		d.ranked = append(d.ranked, choice{call, rank, d.calls[call].end})
	}
	for _, cell := range d.cells[d.reads:][:d.updates] {
		if cell != 0 && d.calls[cell-1].class != d.calls[ending].class {
			consider(cell-1, 0)
		}
	}
	for cell := d.reads + d.updates; cell < len(d.cells); cell += 2 {
		if d.cells[cell+1] > 0 {
			consider(d.cells[cell]-1, 1)
		}
	}
	d.meter.steps += len(d.cells)/4 + 4*len(d.ranked)
	slices.SortFunc(d.ranked, func(a, b choice) int {
		return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(b.end, a.end), cmp.Compare(b.call, a.call))
	})
	for i, c := range d.ranked {
		if i+1 == len(d.ranked) || d.calls[c.call].class != d.calls[d.ranked[i+1].call].class {
			d.choices = append(d.choices, c.call)
		}
	}
}

// take lets a call take effect, and then every read that the new state allows. It returns false
// if the call cannot take effect.
func (d *depthFirst[S, C]) take(call int32) bool {
	next := d.states.step(d.state, call)
	if next == illegal {
		return false
	}
	if d.needed != nil && next != d.state {
		d.meter.steps += 2
		if n := d.needed[d.states.all[d.state].state]; n.until > d.events[d.event].at || n.by != 0 && n.by != d.calls[call].index+1 {
			return false
		}
	}
	d.state = next
	if c := &d.calls[call]; c.optional {
		d.put(d.cell(c)+1, d.cells[d.cell(c)+1]-1)
		d.used++
		d.path = append(d.path, move{call, d.event})
	} else {
		d.put(d.cell(c), 0)
		d.record(call)
	}
	d.meter.steps += d.reads / 4
	for cell, read := range d.cells[:d.reads] {
		if read != 0 && d.states.step(next, read-1) != illegal {
			d.put(int32(cell), 0)
			d.record(read - 1)
		}
	}
	return true
}

// order returns the path as a linearization. Of optional calls that share a slot, it takes the
// one that came there first.
func (d *depthFirst[S, C]) order() []int32 {
	queues := make([][]int32, d.optional)
	order := make([]int32, len(d.path))
	passed := int32(0)
	for i, m := range d.path {
		for ; passed < m.event; passed++ {
			e := d.events[passed]
			switch c := &d.calls[e.call]; {
			case !c.optional:
			case e.begin:
				queues[c.slot] = append(queues[c.slot], c.index)
			default:
				if c.fades {
					queues[0] = append(queues[0], queues[c.slot]...)
				}
				queues[c.slot] = nil
			}
		}
		c := &d.calls[m.call]
		if order[i] = c.index; c.optional {
			order[i], queues[c.slot] = queues[c.slot][0], queues[c.slot][1:]
		}
	}
	return order
}
