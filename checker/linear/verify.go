package linear

import "fmt"

// verify returns an error if order is not a linearization of part. A linearization has each
// call of known outcome once, and others at most once. No call ends before an earlier one
// begins, and the model allows each call in turn.
func (m Model[S, C]) verify(part []span[C], order []int32) error {
	placed := make([]bool, len(part))
	state, latest := m.Init, -1
	var replay func(C) bool
	if m.replay != nil {
		replay = m.replay()
	}
	for _, i := range order {
		s := &part[i]
		if placed[i] {
			return fmt.Errorf("op %d takes effect twice", s.op())
		}
		placed[i] = true
		if s.end < latest {
			return fmt.Errorf("op %d takes effect after op %d, which began later than it ended", s.op(), latest)
		}
		latest = max(latest, s.begin)
		if replay != nil {
			if !replay(s.call) {
				return fmt.Errorf("%s takes effect in a state that does not allow it", m.describeSpan(*s))
			}
			continue
		}
		next, ok := m.Step(state, s.call)
		if !ok {
			return fmt.Errorf("%s takes effect in the state %s", m.describeSpan(*s), m.describeState(state))
		}
		state = next
	}
	for i := range part {
		if !placed[i] && !part[i].open() {
			return fmt.Errorf("op %d never takes effect", part[i].op())
		}
	}
	return nil
}

// mustVerify panics if order is not a linearization of part, so that a mistake of an algorithm
// never passes a history. After the context of t has ended, a model may refuse any step.
func (m Model[S, C]) mustVerify(part []span[C], order []int32, t *meter) {
	if err := m.verify(part, order); err != nil && t.ctx.Err() == nil {
		panic(fmt.Sprintf("the order that was found for the model %s is wrong: %v; does its Step change the state that it is given?", m.Name, err))
	}
}
