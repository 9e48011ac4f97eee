package sim

import "github.com/torture-harness/torture/histories"

// An agenda is a priority queue of future events. The earliest comes first, and of
// events at the same time, the one that was scheduled first. It is a 4-ary heap of
// small keys that refer to a slab of events, because a heap moves its elements and
// events are large.
type agenda struct {
	heap []slot
	slab []event
	free []int32 // unused indices of slab
	seq  uint64  // number of events added so far; decides the order of events at the same time
}

// A slot is the entry of one event in the heap of an agenda. i is the index of the
// event in agenda.slab.
type slot struct {
	at  histories.Time
	seq uint64
	i   int32
}

// before reports whether the event of a comes before that of b.
func (a slot) before(b slot) bool { return a.at < b.at || a.at == b.at && a.seq < b.seq }

// next returns the time of the first event. ok is false if there is none.
func (a *agenda) next() (at histories.Time, ok bool) {
	if len(a.heap) == 0 {
		return 0, false
	}
	return a.heap[0].at, true
}

// push adds ev, which happens at the given time.
func (a *agenda) push(at histories.Time, ev event) {
	var i int32
	if n := len(a.free); n > 0 {
		i, a.free = a.free[n-1], a.free[:n-1]
		a.slab[i] = ev
	} else {
		i = int32(len(a.slab))
		a.slab = append(a.slab, ev)
	}
	a.heap = append(a.heap, slot{at, a.seq, i})
	a.seq++
	a.up(len(a.heap) - 1)
}

// pop removes the first event, and returns it with its time. There must be one.
func (a *agenda) pop() (histories.Time, event) {
	top := a.heap[0]
	n := len(a.heap) - 1
	a.heap[0] = a.heap[n]
	a.heap = a.heap[:n]
	if n > 1 {
		a.down(0)
	}
	ev := a.slab[top.i]
	a.slab[top.i] = event{}
	a.free = append(a.free, top.i)
	return top.at, ev
}

// hasten moves events to an earlier time: those that are due after at, and for which
// match reports true. They keep their order.
func (a *agenda) hasten(at histories.Time, match func(*event) bool) {
	for i := range a.heap {
		if s := &a.heap[i]; s.at > at && match(&a.slab[s.i]) {
			s.at = at
		}
	}
	for i := len(a.heap) / 4; i >= 0 && len(a.heap) > 0; i-- {
		a.down(i)
	}
}

// up restores the order of the heap after heap[i] has become earlier, or was added: it
// moves the entry towards the root.
func (a *agenda) up(i int) {
	s := a.heap[i]
	for i > 0 {
		p := (i - 1) / 4
		if !s.before(a.heap[p]) {
			break
		}
		a.heap[i] = a.heap[p]
		i = p
	}
	a.heap[i] = s
}

// down restores the order of the heap after heap[i] has become later: it moves the
// entry away from the root.
func (a *agenda) down(i int) {
	s, n := a.heap[i], len(a.heap)
	for {
		c := 4*i + 1
		if c >= n {
			break
		}
		least := c
		for k := c + 1; k < min(c+4, n); k++ {
			if a.heap[k].before(a.heap[least]) {
				least = k
			}
		}
		if !a.heap[least].before(s) {
			break
		}
		a.heap[i] = a.heap[least]
		i = least
	}
	a.heap[i] = s
}
