package linear

import "slices"

// breadthFirst decides whether calls are linearizable, by just-in-time linearization (Lowe,
// "Testing for linearizability", Concurrency and Computation 29(4), 2017).
//
// It goes through the begins and ends of calls in order of time, with all configurations that
// are possible. When a call ends, it must have taken effect. In configurations without its
// effect, open calls take effect in every possible order until this call has. If no
// configuration remains, the calls are not linearizable.
//
// These reductions keep the number of configurations small:
//
//   - Reads take effect as soon as the state allows, since waiting has no advantage.
//   - Of equal updates, the one that ends first takes effect first.
//   - Equal calls of unknown outcome are only counted.
//   - A configuration is dropped if another differs only by more reads or fewer optional calls.
//
// Calls that ended are no part of a configuration, and states that none has are forgotten. So
// where no call is open, the search is cut: only the possible states link it to the past.
type breadthFirst[S comparable, C any] struct {
	*plan[S, C]
	layout
	meter  *meter
	states *stateTable[S, C]

	now, next *configSet // before and after an event
	waiting   *configSet // configurations in which the call that ends has not taken effect
	from, to  config     // scratch space

	openReads   []int32
	openUpdates []int32  // sorted by end
	twins       []int    // for each of openUpdates: the place there of the previous equal call, or -1
	begun       []uint32 // for each slot of optional calls: how many have begun
	example     []int32  // for each such slot: one of its calls
	forgetAt    int      // bytes of states at which the unused ones are forgotten
}

// outcome is the result of a search for a legal order of the calls on an object.
type outcome[S comparable] struct {
	decided bool    // false if the budget was exceeded or the context ended
	stuck   int     // call that could not take effect before it ended; -1: the calls are linearizable
	states  []S     // possible states when the call stuck ended, at most statesMax
	order   []int32 // a linearization, if the depth-first search found one
}

// statesMax is the maximum number of possible states that the explanation of a violation lists.
const statesMax = 10

// forgetMin is the least memory of states, in bytes, that is worth a look for unused ones.
const forgetMin = 1 << 20

// sweep runs the breadth-first search. If width is not 0, it is the configSet's, and the search
// may miss an order; then it is not decided.
func (p *plan[S, C]) sweep(t *meter, width int) outcome[S] {
	l := newLayout(p.updates, p.reads, p.optional)
	set := func() *configSet { return &configSet{layout: l, meter: t, width: width} }
	s := &breadthFirst[S, C]{
		plan: p, layout: l, meter: t, states: newStateTable(p, t), now: set(), next: set(), waiting: set(),
		from: make(config, l.sum+1), to: make(config, l.sum+1),
		begun: make([]uint32, p.optional), example: make([]int32, p.optional), forgetAt: forgetMin,
	}
	s.now.reset(1)
	s.now.add(s.from)
	for _, e := range p.events {
		c := &p.calls[e.call]
		switch {
		case !s.allowed():
			return outcome[S]{}
		case e.begin:
			s.begin(e.call)
			continue
		case c.optional && !c.relaxed:
			s.lapse(c)
		case !s.end(e.call):
			return outcome[S]{}
		case s.next.len() == 0:
			return outcome[S]{decided: !s.now.narrowed && !s.next.narrowed && !s.waiting.narrowed, stuck: int(c.index), states: s.possible()}
		}
		s.now, s.next = s.next, s.now
		if s.states.bytes > s.forgetAt {
			s.forget()
		}
	}
	return outcome[S]{decided: true, stuck: -1}
}

func (s *breadthFirst[S, C]) allowed() bool {
	return s.meter.allows(s.states.bytes + s.now.bytes() + s.next.bytes() + s.waiting.bytes())
}

// bit returns the bit of a config that tells if a call has taken effect.
func (s *breadthFirst[S, C]) bit(call int32) int32 {
	c := &s.calls[call]
	switch {
	case c.optional: // it is alone in its slot, so the count is 0 or 1
		return 32 * (int32(s.counts) + c.slot)
	case c.reads:
		return int32(32*s.layout.reads) + c.slot
	}
	return 32 + c.slot
}

// begin adds a call to the open ones. A read takes effect at once where the state allows.
func (s *breadthFirst[S, C]) begin(call int32) {
	switch c := &s.calls[call]; {
	case c.optional:
		s.begun[c.slot]++
		s.example[c.slot] = call
	case c.reads:
		s.openReads = append(s.openReads, call)
		for i := range s.now.len() {
			if o := s.now.at(i); o != nil && s.states.step(int32(o[0]), call) != illegal {
				o.set(s.bit(call))
			}
		}
	default:
		i, _ := slices.BinarySearchFunc(s.openUpdates, c.end, func(o int32, end int) int { return s.calls[o].end - end })
		s.openUpdates = slices.Insert(s.openUpdates, i, call)
	}
}

// lapse ends an optional call, and frees its slot. If the call fades, the blank call's slot
// counts it from now on.
func (s *breadthFirst[S, C]) lapse(c *entry[C]) {
	s.begun[c.slot] = 0
	if c.fades {
		s.begun[0]++
		s.example[0] = s.pool
	}
	s.next.reset(s.now.len())
	for i := range s.now.len() {
		o := s.now.at(i)
		if o == nil {
			continue
		}
		count := &o[s.counts+int(c.slot)]
		if c.fades {
			o[s.counts] += *count
		} else {
			o[s.sum] -= *count
		}
		*count = 0
		s.next.add(o)
	}
}

// end puts into next the configurations that are possible after a call has ended. It returns
// false if the budget is exceeded.
func (s *breadthFirst[S, C]) end(call int32) bool {
	s.next.reset(s.now.len())
	s.waiting.reset(s.now.len())
	ending := s.bit(call)
	for i := range s.now.len() {
		if c := s.now.at(i); c != nil {
			if s.calls[call].relaxed && !c.has(ending) {
				s.next.add(c)
			}
			copy(s.to, c)
			s.keep(ending)
		}
		if !s.allowed() {
			return false
		}
	}
	if s.waiting.len() > 0 {
		s.findTwins()
	}
	for i := 0; i < s.waiting.len(); i++ {
		if c := s.waiting.at(i); c != nil {
			copy(s.from, c)
			if !s.expand(ending) {
				return false
			}
		}
	}
	if c := &s.calls[call]; c.relaxed {
		s.begun[c.slot] = 0
		return true
	}
	open := &s.openUpdates
	if s.calls[call].reads {
		open = &s.openReads
	}
	s.meter.steps += len(*open) / 8
	*open = slices.DeleteFunc(*open, func(o int32) bool { return o == call })
	return true
}

// findTwins links each open update to the previous one that is equal to it.
func (s *breadthFirst[S, C]) findTwins() {
	s.twins = s.twins[:0]
	for i, call := range s.openUpdates {
		k := i - 1
		for k >= 0 && s.calls[s.openUpdates[k]].class != s.calls[call].class {
			k--
		}
		s.meter.steps += (i - k) / 8
		s.twins = append(s.twins, k)
	}
}

// expand lets each call that can take effect in the configuration from do so. It returns false
// if the budget is exceeded.
func (s *breadthFirst[S, C]) expand(ending int32) bool {
	state := int32(s.from[0])
	for i, call := range s.openUpdates {
		if s.from.has(s.bit(call)) || s.waits(i) {
			continue
		}
		if next := s.states.step(state, call); next != illegal {
			copy(s.to, s.from)
			s.to.set(s.bit(call))
			if !s.reach(next, ending) {
				return false
			}
		}
	}
	for slot, begun := range s.begun {
		if s.from[s.counts+slot] == begun {
			continue
		}
		if next := s.states.step(state, s.example[slot]); next != illegal && next != state {
			copy(s.to, s.from)
			s.to[s.counts+slot]++
			s.to[s.sum]++
			if !s.reach(next, ending) {
				return false
			}
		}
	}
	s.meter.steps += (len(s.openUpdates) + len(s.begun)) / 4
	return s.allowed()
}

// waits reports whether an update that equals openUpdates[i] and ends earlier has yet to take
// effect in the configuration from.
func (s *breadthFirst[S, C]) waits(i int) bool {
	for i = s.twins[i]; i >= 0; i = s.twins[i] {
		s.meter.steps++
		if !s.from.has(s.bit(s.openUpdates[i])) {
			return true
		}
	}
	return false
}

// reach gives the configuration to a new state, lets every read take effect that it allows, and
// keeps the result. It returns false if the budget is exceeded.
func (s *breadthFirst[S, C]) reach(state, ending int32) bool {
	s.to[0] = uint32(state)
	s.meter.steps += len(s.openReads) / 4
	for _, call := range s.openReads {
		if bit := s.bit(call); !s.to.has(bit) && s.states.step(state, call) != illegal {
			s.to.set(bit)
		}
	}
	s.keep(ending)
	return s.allowed()
}

// keep adds the configuration to to next if the call that ends has taken effect in it, and to
// waiting otherwise.
func (s *breadthFirst[S, C]) keep(ending int32) {
	if !s.to.has(ending) {
		s.waiting.add(s.to)
		return
	}
	if s.to.unset(ending); int(ending/32) >= s.counts {
		s.to[s.sum]--
	}
	s.next.add(s.to)
}

// forget drops the states that no configuration has.
func (s *breadthFirst[S, C]) forget() {
	old := s.states.all
	s.states.reset()
	for i := range s.now.len() {
		if c := s.now.at(i); c != nil {
			c[0] = uint32(s.states.number(old[c[0]].state, old[c[0]].history))
		}
	}
	s.forgetAt = max(forgetMin, 4*s.states.bytes)
}

// possible returns the states of the current configurations, at most statesMax.
func (s *breadthFirst[S, C]) possible() (all []S) {
	for i := 0; i < s.now.len() && len(all) < statesMax; i++ {
		if c := s.now.at(i); c != nil && !s.m.among(all, s.states.all[c[0]].state) {
			all = append(all, s.states.all[c[0]].state)
		}
	}
	return all
}

// among reports whether all has the state s.
func (m Model[S, C]) among(all []S, s S) bool {
	if m.Equal == nil {
		return slices.Contains(all, s)
	}
	return slices.ContainsFunc(all, func(o S) bool { return m.Equal(o, s) })
}
