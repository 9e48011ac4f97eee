package explore

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"reflect"
	"slices"
	"time"

	"github.com/torture-harness/torture/node"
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

// errTimed ends a search that has taken a node for one whose behaviour does not depend on
// time. The search begins again, with a clock for this node.
type errTimed struct{ node int }

func (e errTimed) Error() string { return fmt.Sprintf("node %d depends on time", e.node+1) }

// ticksMax is the number of successive timers that may change a node's state, before the
// node counts as one that measures time by its ticks.
const ticksMax = 6

// skew is the time between two steps of a probed node. It is longer than any timer, and not round.
const skew = 400*24*time.Hour + 1234567891

// dependsOnTime reports whether the step st, which has led from m to the machine to, shows
// that the node reads its clock or counts ticks. It repeats the node's life with other readings
// of the clock.
func (s *search) dependsOnTime(m *machine, st *step, effects []node.Effect, to *machine) bool {
	ticks := 0
	for p := to.past; p != nil && p.step.kind == timer; p = p.before {
		ticks++
	}
	p := m.revive(skew)
	skewed := p.do(st, nil)
	return ticks > ticksMax || !p.up || s.fingerprint(p) != to.memory || len(effects)+len(skewed) > 0 && !reflect.DeepEqual(effects, skewed)
}
