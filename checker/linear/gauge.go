package linear

import (
	"container/heap"
	"slices"
)

// gauge is an object whose state is a level from 0 to top. Calls raise it by one, lower it by
// one, or observe it. Semaphores, unit counters and the elements of a set are gauges.
type gauge struct {
	init, top int64
	moves     []gaugeCall // one for each call
}

// gaugeCall is a call on a gauge.
type gaugeCall struct {
	begin, end int
	by         int8 // +1 or -1; 0 for a call that only observes
	// observes is true if the call needs a moment at which the gauge is at level. If by is
	// not 0 either, the call may bring that moment about, but need not.
	observes bool
	level    int64
}

// shift is a change of a gauge's level in a linearization.
type shift struct {
	call  int   // the call that took effect
	cause int   // the call that needed the change, and ended at that moment; often the same
	from  int64 // the level before
}

// shifted returns the calls that made the changes.
func shifted(shifts []shift) (calls []int) {
	for _, c := range shifts {
		calls = append(calls, c.call)
	}
	return calls
}

// sweep is the result of running the calls on a gauge.
type sweep struct {
	order  []int32
	shifts []shift
	stuck  int   // the first call that ended without a way to take effect, or noCall
	level  int64 // the level at the end
}

// run linearizes the calls lazily, in O(n log n) time. The level changes only when a call is
// about to end and needs that. Of the open calls that could change it, the one that ends
// first does.
//
// At every moment, any other linearization has made at least as many changes in each
// direction. So if the sweep is stuck, there is none. That argument fails if calls go in both
// directions and one of them both observes and moves.
func (g gauge) run() sweep {
	s := sweep{stuck: noCall, level: g.init, order: make([]int32, 0, len(g.moves))}
	done := make([]bool, len(g.moves))
	finish := func(i int32) {
		if !done[i] {
			done[i], s.order = true, append(s.order, i)
		}
	}
	waiting := map[int64][]int32{} // observers by level
	movers := [2]moverHeap{{moves: g.moves}, {moves: g.moves}}
	begins := sortedBy(len(g.moves), func(i int) (int, bool) { return g.moves[i].begin, true })
	for _, i := range sortedBy(len(g.moves), func(i int) (int, bool) { return g.moves[i].end, g.moves[i].end != never }) {
		due := &g.moves[i]
		for ; len(begins) > 0 && g.moves[begins[0]].begin <= due.end; begins = begins[1:] {
			switch m := &g.moves[begins[0]]; {
			case m.observes && m.level == s.level:
				finish(begins[0])
				continue
			case m.observes:
				waiting[m.level] = append(waiting[m.level], begins[0])
			}
			if by := g.moves[begins[0]].by; by != 0 {
				heap.Push(&movers[(by+1)/2], begins[0])
			}
		}
		for !done[i] {
			by := g.direction(due, s.level)
			h := &movers[(by+1)/2]
			for h.Len() > 0 && done[h.calls[0]] {
				heap.Pop(h)
			}
			if h.Len() == 0 {
				s.stuck = int(i)
				return s
			}
			s.shifts = append(s.shifts, shift{int(h.calls[0]), int(i), s.level})
			finish(h.calls[0])
			s.level += by
			for _, observer := range waiting[s.level] {
				finish(observer)
			}
			delete(waiting, s.level)
		}
	}
	return s
}

// direction returns the change of the level that m needs next: +1 or -1.
func (g gauge) direction(m *gaugeCall, level int64) int64 {
	switch {
	case m.observes && m.level > level, !m.observes && level == 0:
		return +1
	case m.observes, level == g.top:
		return -1
	}
	return int64(m.by)
}

// recent returns the last changes of a sweep, since the gauge last left its initial level.
// With their causes and the stuck call, they are not linearizable either. If earlier changes
// matter and are few, it returns all.
func (g gauge) recent(s sweep) []shift {
	if len(s.shifts) <= proofCallsMax && g.spent(s) {
		return s.shifts
	}
	for k, c := range slices.Backward(s.shifts) {
		if c.from == g.init {
			return s.shifts[k:]
		}
	}
	return nil
}

// spent reports whether an earlier change used a call that could otherwise have undone the
// last change in time for the stuck call.
func (g gauge) spent(s sweep) bool {
	last := g.moves[s.shifts[len(s.shifts)-1].call]
	return slices.ContainsFunc(s.shifts, func(c shift) bool {
		return g.moves[c.call].by != last.by && g.moves[c.call].end > last.begin
	})
}

// moverHeap has the open calls that can change a gauge in one direction. Those that must take
// effect come first, and among equals the one that ends first.
type moverHeap struct {
	moves []gaugeCall
	calls []int32
}

func (h *moverHeap) Len() int      { return len(h.calls) }
func (h *moverHeap) Swap(i, j int) { h.calls[i], h.calls[j] = h.calls[j], h.calls[i] }
func (h *moverHeap) Push(call any) { h.calls = append(h.calls, call.(int32)) }

func (h *moverHeap) Pop() any {
	h.calls = h.calls[:len(h.calls)-1]
	return nil
}

func (h *moverHeap) Less(i, j int) bool {
	a, b := &h.moves[h.calls[i]], &h.moves[h.calls[j]]
	if must := !a.observes && a.end != never; must != (!b.observes && b.end != never) {
		return must
	}
	return a.end < b.end || a.end == b.end && a.begin < b.begin
}
