package explore

import (
	"bytes"
	"slices"

	"github.com/torture-harness/torture/histories/store"
)

// A move is a step on the way to a state.
type move struct {
	step
	event int      // see store.Step
	sends []*inbox // nil for the steps of an opening
	echo  bool     // the step is pure, and only there for its messages
}

// stepsTo returns the steps that lead to t. The search has not kept them, so stepsTo expands the
// states on the way again.
func (s *search) stepsTo(t *state) []store.Step {
	states := []*state{t}
	for t.parent != opened {
		t = s.visited.at(t.parent)
		states = append(states, t)
	}
	slices.Reverse(states)

	var moves []move
	now, events := state{machines: t.machines}, 0
	for n := range s.ids {
		now.inboxes[n] = s.inboxOf(n, nil).id
	}
	for _, st := range s.openings[s.outcomeByID[t.by]] {
		m := move{step: st}
		if st.kind != start || st.crash != nil {
			m.event, events = 1, 1
		}
		if st.kind == start && st.luck.seed == 0 {
			m.sends = s.firstSends(st)
		}
		moves = append(moves, m)
		s.send(&now, m.sends)
	}
	for i, to := range states[1:] {
		moves = append(moves, s.echoMoves(&now)...)
		events++
		for _, m := range s.movesOf(states[i], s.eventBetween(states[i], to)) {
			m.event = events
			moves = append(moves, m)
			s.send(&now, m.sends)
		}
		now.machines = to.machines
	}
	return s.stored(s.withoutNeedlessEchoes(moves))
}

// firstSends returns the messages of a node's first start.
func (s *search) firstSends(st step) []*inbox {
	var out output
	(&process{host: host{world: s.world, node: st.node}}).do(&st, &out)
	return s.bundle(out.sends)
}

func (s *search) eventBetween(from, to *state) (found event) {
	seen := false
	s.successors(from, func(t *state, e event) {
		if !seen && t.same(to) && (e.outcome == nil || e.outcome.id == to.by) {
			found, seen = e, true
		}
	})
	return found
}

// movesOf returns the steps of an event in the state from, in the order of their times.
func (s *search) movesOf(from *state, e event) (moves []move) {
	for n := range s.each(e.waits) {
		m := s.machines[from.machines[n]]
		for _, t := range s.advance(m, e.until).ticks {
			moves = append(moves, move{step: t.step(n), sends: t.sends})
		}
	}
	slices.SortStableFunc(moves, func(a, b move) int { return int(a.at - b.at) })
	for n := range s.each(e.waits) {
		if s.common || e.outcome == nil {
			moves = append(moves, move{step: step{node: n, kind: wait, at: e.until}})
		}
	}
	if o := e.outcome; o != nil {
		moves = append(moves, move{step: o.step, sends: o.sends})
	}
	return moves
}

// echoMoves adds to the network of t all messages that nodes can send without changing their state,
// as the method echo does. It also returns the steps that send them, since a counterexample must
// list these steps. Each of them sends a message that t lacked.
func (s *search) echoMoves(t *state) (moves []move) {
	for round, had := 0, -1; had < len(moves) && round < echoesMax*len(s.ids); round++ {
		had = len(moves)
		for n := range s.ids {
			m := s.machines[t.machines[n]]
			for in := range s.inputs(m, s.inboxes[t.inboxes[n]]) {
				for _, o := range s.outcomes(m, in) {
					if o.pure && s.send(t, o.sends) != 0 {
						moves = append(moves, move{step: o.step, sends: o.sends, echo: true})
					}
				}
			}
		}
	}
	return moves
}

// withoutNeedlessEchoes removes the echoes that are not the first to send a message that arrives.
func (s *search) withoutNeedlessEchoes(moves []move) []move {
	sender := map[uint32]int{} // index of the first move that sends each message
	for i, m := range slices.Backward(moves) {
		for _, b := range m.sends {
			for _, id := range b.messages {
				sender[id] = i
			}
		}
	}
	needed := map[int]bool{}
	for i, m := range slices.Backward(moves) {
		if m.echo && !needed[i] {
			moves = slices.Delete(moves, i, i+1)
		} else if m.kind == receive && m.luck.seed == 0 {
			needed[sender[s.messageID(*m.message)]] = true
		}
	}
	return moves
}

// stored returns the moves in the form of run.json. It performs them, to tell apart messages
// with the same text.
func (s *search) stored(moves []move) (steps []store.Step) {
	r := newReplay(s.world)
	for _, m := range moves {
		st := store.Step{
			Event: m.event, Node: s.Trial.Nodes[m.node], Kind: kindNames[m.kind], At: m.at,
			Timer: m.timer, Draws: m.luck.draws, Seed: m.luck.seed, Crash: m.crash,
		}
		switch m.kind {
		case request:
			st.F, st.Key, st.Value = m.op.F, m.op.Key, m.op.Value
		case receive:
			st.From, st.Message = s.Trial.Nodes[m.message.from], s.text(m.message)
			st.Nth = slices.IndexFunc(r.sent[link{m.message.from, m.node, st.Message}], func(o *message) bool { return bytes.Equal(o.body, m.message.body) })
		}
		steps = append(steps, st)
		if r.perform(st) != nil {
			break // the caller's replay of the steps fails with the same error
		}
	}
	return steps
}
