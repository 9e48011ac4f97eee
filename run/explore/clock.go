package explore

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"time"
)

// A node that reads its clock, or counts ticks, has a clock in its machine. With a common clock, the
// timers of all nodes fire in the order in which they are due. Otherwise each node's time passes by
// itself. The search tries only some of the infinitely many times, so it is not exhaustive.
//
// An election takes ten ticks, and a search with an event for each tick would never see one. So
// time leaps over quiet ticks, unless Options.Horizon is set. A leap stops at these times:
//
//   - the first tick that sends a new message
//   - the first timer that is not quiet
//   - without such a timer: the last tick that sends a new message, or that changes the node
//   - without any timer: an hour later, for a node that compares its clock with a deadline

const (
	leapMax  = 32        // most ticks of one node in a leap
	idleLeap = time.Hour // time that passes in a leap without timers; there are at most two
	never    = time.Duration(math.MaxInt64)
)

// A leap has the future of a machine to which only time happens.
type leap struct {
	ticks    []tick        // the quiet timers that fire first
	end      time.Duration // when the next timer after them is due
	loud     bool          // this timer is an event; otherwise ticks was only cut short
	changes  bool          // ticks was cut short, and has changed the memory of the node
	advances map[time.Duration]advance
}

type tick struct {
	timer string
	at    time.Duration
	sends []*inbox // nil if the tick before has sent the same
}

// An advance is the result of the ticks up to some time.
type advance struct {
	to    *machine
	ticks []tick
}

func (s *search) leapOf(m *machine) *leap {
	if m.leap != nil {
		return m.leap
	}
	l := &leap{end: never}
	m.leap = l
	t, set := m.next()
	if !set {
		return l
	}
	if s.Horizon > 0 {
		l.end, l.loud = t.due, t.due <= s.Horizon
		return l
	}
	s.gap("time leapt over quiet ticks, which --horizon tries one by one")
	var last []*inbox
	for p := s.process(m); ; t, _ = p.next() { // a quiet tick sets its timer again
		if l.end = t.due; len(l.ticks) == leapMax {
			l.changes = s.fingerprint(p) != m.memory
			return l
		}
		var out output
		before, st := p.host, step{node: m.node, kind: timer, timer: t.name, at: t.due}
		effects := p.do(&st, &out)
		if l.loud = !p.up || p.dice.used > 0 || !quiet(&st, effects, &before); l.loud {
			return l
		}
		next := tick{timer: t.name, at: t.due}
		if sends := s.bundle(out.sends); !slices.Equal(sends, last) {
			next.sends, last = sends, sends
		}
		l.ticks = append(l.ticks, next)
	}
}

// advance returns the result of letting the clock of m run until a time, which must not be
// later than the end of its leap.
func (s *search) advance(m *machine, until time.Duration) advance {
	l := s.leapOf(m)
	if a, known := l.advances[until]; known {
		return a
	}
	a := advance{ticks: l.ticks}
	if i := slices.IndexFunc(l.ticks, func(t tick) bool { return t.at > until }); i >= 0 {
		a.ticks = l.ticks[:i]
	}
	if a.ticks = thinned(a.ticks); len(a.ticks) == 0 {
		later := m.host
		later.clock = until
		a.to = s.intern(&later, m.memory, m.past)
	} else {
		p, past := s.process(m), m.past
		for _, t := range a.ticks {
			past = past.then(nil, t.step(m.node))
			p.do(&past.step, nil)
		}
		p.clock = until
		a.to = s.machineOf(p, past)
	}
	if l.advances == nil {
		l.advances = map[time.Duration]advance{}
	}
	l.advances[until] = a
	return a
}

// thinned returns the ticks of a leap with only the first and the last messages that they send. The
// others are lost. Heartbeats that differ only in their time would else multiply the states.
func thinned(ticks []tick) []tick {
	ticks = slices.Clone(ticks)
	var senders []int
	for i, t := range ticks {
		if t.sends != nil {
			senders = append(senders, i)
		}
	}
	for k := 1; k < len(senders)-1; k++ {
		ticks[senders[k]].sends = nil
	}
	return ticks
}

func (t tick) step(node int) step { return step{node: node, kind: timer, timer: t.timer, at: t.at} }

// passTime yields the events in which time passes for some nodes, which share a clock.
func (s *search) passTime(from *state, nodes nodeSet, yield func(*state, event)) {
	end, loud, changes := never, nodeSet(0), false
	for n := range s.each(nodes) {
		l := s.leapOf(s.machines[from.machines[n]])
		if l.end < end {
			end, loud = l.end, 0
		}
		if l.end == end && l.loud {
			loud |= 1 << n
		}
		changes = changes || l.changes
	}
	stop := func(at time.Duration) {
		t, changed := s.advanced(from, nodes, at)
		s.echo(&t, changed)
		yield(&t, event{waits: nodes, until: at})
	}
	first, last := s.news(from, nodes, end)
	if first != never {
		stop(first)
	}
	switch now := s.machines[from.machines[bits.TrailingZeros8(uint8(nodes))]].clock; {
	case loud != 0:
		s.fire(from, nodes, loud, end, yield)
	case first < last:
		stop(last)
	case first == never && changes:
		stop(max(now, end-time.Millisecond))
	case end == never && now < cmp.Or(s.Horizon, 2*idleLeap) && s.up(from, nodes):
		stop(cmp.Or(s.Horizon, now+idleLeap))
	}
}

// up reports whether one of some nodes is up.
func (s *search) up(t *state, nodes nodeSet) bool {
	for n := range s.each(nodes) {
		if s.machines[t.machines[n]].up {
			return true
		}
	}
	return false
}

// fire yields the events in which time passes for some nodes until end, when the timer of a loud one fires.
func (s *search) fire(from *state, nodes, loud nodeSet, end time.Duration, yield func(*state, event)) {
	t, changed := s.advanced(from, nodes, end)
	for n := range s.each(loud) {
		m := s.machines[t.machines[n]]
		due, _ := m.next()
		for _, o := range s.outcomes(m, input{timer, uint32(slices.Index(m.timers, due))}) {
			// A quiet timer is loud only because it draws. With a common clock it must still fire,
			// or time would stand still.
			if idle := o.quiet && s.sent(from, o.sends); !idle || s.common || s.Horizon > 0 {
				s.apply(&t, changed, event{o, nodes, end}, yield)
			}
		}
	}
}

// news returns the times of the first and the last tick before end that send a message which the
// network of t lacks. Without one, first is never.
func (s *search) news(t *state, nodes nodeSet, end time.Duration) (first, last time.Duration) {
	first = never
	for n := range s.each(nodes) {
		for _, tick := range s.leapOf(s.machines[t.machines[n]]).ticks {
			if tick.at < end && (tick.at < first || tick.at > last) && !s.sent(t, tick.sends) {
				first, last = min(first, tick.at), max(last, tick.at)
			}
		}
	}
	return first, last
}

// advanced returns the state in which the clocks of some nodes have run until a time, and the
// nodes whose machine or inbox is new.
func (s *search) advanced(from *state, nodes nodeSet, until time.Duration) (t state, changed nodeSet) {
	t, changed = *from, nodes
	for n := range s.each(nodes) {
		a := s.advance(s.machines[from.machines[n]], until)
		t.machines[n] = a.to.id
		for _, tick := range a.ticks {
			changed |= s.send(&t, tick.sends)
		}
	}
	return t, changed
}

// each yields the indices of the nodes in a set.
func (s *search) each(nodes nodeSet) func(yield func(int) bool) {
	return func(yield func(int) bool) {
		for n := range s.ids {
			if nodes&(1<<n) != 0 && !yield(n) {
				return
			}
		}
	}
}
