package explore

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/node"
)

// An input identifies a step among those of one machine. Its index is that of the operation
// in the menu, of the timer, or the id of the message.
type input struct {
	kind  kind
	index uint32
}

// An outcome is one result of a step at a machine. A step has several if the node draws
// random numbers, or crashes on the way.
type outcome struct {
	id      uint32
	step    step
	to      *machine
	sends   []*inbox // one for each receiver
	entries []entry
	marks   []mark // one for each entry
	quiet   bool   // see the function quiet
	pure    bool   // it only sends messages, and leaves the machine unchanged
}

// mayViolate reports whether a valid history may become invalid by o, which may be nil. A mere
// invocation cannot do that. Nor can a crash, since the step without it has all its other ops.
// Such histories are still judged, with the next step and with their healing.
func (o *outcome) mayViolate() bool {
	return o != nil && o.step.crash == nil && slices.ContainsFunc(o.entries, func(e entry) bool { return e.op.Type != histories.Invoke })
}

// outcomes returns the outcomes of an input at m.
func (s *search) outcomes(m *machine, in input) []*outcome {
	all, known := m.outcomes[in]
	if known || s.err != nil {
		return all
	}
	st, survived := s.stepOf(m, in), 0
	for more := true; more; {
		var d dice
		all, d = s.try(m, st, all)
		s.noteDraws(d)
		st.luck, more = st.luck.after(d.used)
	}
	for _, o := range all {
		survived += bit(o.step.crash == nil)
	}
	if survived >= faces {
		s.gap("the random draws of a step have %d results or more, and may have others", faces)
	}
	if m.outcomes == nil {
		m.outcomes = map[input][]*outcome{}
	}
	m.outcomes[in] = all
	return all
}

func (s *search) noteDraws(d dice) {
	switch {
	case d.entropy:
		s.gap("nodes read crypto/rand, and got one value each time")
	case d.used > drawsMax:
		s.gap("a step makes more than %d random draws, and the later ones got one value", drawsMax)
	case d.pinned:
		s.gap("random timeouts got one value")
	}
	s.drawn = s.drawn || d.used > 0
}

func (s *search) stepOf(m *machine, in input) step {
	st := step{node: m.node, kind: in.kind, at: m.clock}
	switch in.kind {
	case request:
		st.op = &s.menu(m)[in.index]
	case receive:
		st.message = s.messages[in.index]
	case timer:
		t := m.timers[in.index]
		if st.timer = t.name; s.timed[m.node] {
			st.at = max(m.clock, t.due)
		}
	}
	return st
}

// try runs the node's handler for st, and adds the outcomes that all lacks. It also returns
// what the node has drawn.
func (s *search) try(m *machine, st step, all []*outcome) ([]*outcome, dice) {
	var out output
	if st.kind == crash {
		return s.crashes(m, m.host, st, 0, out, all), dice{}
	}
	p := s.process(m)
	effects := p.handle(&st, &out)
	ticks := p.up && quiet(&st, effects, &p.host)
	mayCrash := p.up && p.life <= s.Faults && s.mortal[p.node]
	for i := range effects {
		if mayCrash && s.crashMatters(&effects[i]) {
			all = s.crashes(m, p.host, st, i, out, all)
		}
		p.perform(&effects[i], &out)
	}
	to := s.machineOf(p, m.past.then(&m.host, st))
	if !s.timed[m.node] && p.up && s.dependsOnTime(m, &st, effects, to) {
		s.stop(errTimed{m.node})
	}
	pure := to == m && len(out.entries) == 0
	all = s.add(all, &outcome{step: st, to: to, quiet: ticks, pure: pure}, out)
	if mayCrash && (!pure || s.without&fewerCrashes != 0) { // otherwise a crash after the step is the same
		all = s.crashes(m, p.host, st, len(effects), out, all)
	}
	return all, p.dice
}

// crashMatters reports whether a crash just before the effect e can lead to a history that a
// crash just after it cannot. It cannot if e sends a message, since the network may lose that,
// or if e sets a timer.
func (s *search) crashMatters(e *node.Effect) bool {
	return s.without&fewerCrashes != 0 || e.Kind != node.Send && e.Kind != node.SetTimer
}

// crashes adds the outcomes in which the node crashes after some effects of st. h and out
// are the result of these effects.
func (s *search) crashes(m *machine, h host, st step, after int, out output, all []*outcome) []*outcome {
	ways := []store.StepCrash{{After: after}}
	if unsynced := len(h.disk.unsynced()); s.power && unsynced > 0 { // otherwise the node cannot tell a power loss from a kill
		for kept := range unsynced + 1 {
			ways = append(ways, store.StepCrash{After: after, Power: true, Lost: unsynced - kept})
		}
	}
	for _, way := range ways {
		down, seen := h, output{out.sends, slices.Clone(out.entries)}
		st.crash = &way
		down.crash(&way, &seen)
		all = s.add(all, &outcome{step: st, to: s.intern(&down, digest{}, nil)}, seen)
	}
	return all
}

// add completes o with its output, and appends it to all unless all has its equal.
func (s *search) add(all []*outcome, o *outcome, out output) []*outcome {
	o.sends, o.entries = s.bundle(out.sends), slices.Clip(out.entries)
	o.marks = s.marksOf(o.entries)
	if slices.ContainsFunc(all, func(e *outcome) bool {
		return e.to == o.to && slices.Equal(e.sends, o.sends) && slices.Equal(e.marks, o.marks)
	}) {
		return all
	}
	o.id = uint32(len(s.outcomeByID))
	s.outcomeByID = append(s.outcomeByID, o)
	return append(all, o)
}
