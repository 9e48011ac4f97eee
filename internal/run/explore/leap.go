package explore

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/node"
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

// leapOf returns the leap of m. With Options.Horizon it has no ticks, since each timer is an event.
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

// quiet reports whether st is a tick that only sends messages and sets timers, its own among them.
// h is the host before the effects.
func quiet(st *step, effects []node.Effect, h *host) bool {
	periodic := false
	for _, e := range effects {
		switch {
		case e.Kind == node.SetTimer && e.Name == st.timer:
			periodic = e.After >= 0
		case e.Kind != node.Send && e.Kind != node.SetTimer && (e.Kind != node.Sync || len(h.disk.unsynced()) > 0):
			return false
		}
	}
	return st.kind == timer && periodic
}
