package explore

import (
	"iter"
	"time"

	gen "github.com/torture-harness/torture/generators"
)

// An event leads from one state to the next: time passes for some nodes, or a node takes a
// step, or both in this order.
type event struct {
	outcome *outcome
	waits   nodeSet
	until   time.Duration
}

// successors yields each state that follows from by one event. The state is valid during the
// call only.
func (s *search) successors(from *state, yield func(*state, event)) {
	all := func(outcomes []*outcome) {
		for _, o := range outcomes {
			s.apply(from, 0, event{outcome: o}, yield)
		}
	}
	for n := range s.ids {
		m := s.machines[from.machines[n]]
		if !m.up {
			if !m.panicked {
				all(s.outcomes(m, input{kind: start}))
			}
			continue
		}
		if int(from.calls) < s.Ops {
			for i := range s.menu(m) {
				all(s.outcomes(m, input{request, uint32(i)}))
			}
		}
		all(s.site(from, n).moves)
		if s.timed[n] && !s.common {
			s.passTime(from, 1<<n, yield)
		}
		if int(from.crashes) < s.Faults && s.mortal[n] {
			all(s.outcomes(m, input{kind: crash}))
		}
	}
	if s.common {
		s.passTime(from, s.all(), yield)
	}
}

func (s *search) all() nodeSet { return 1<<len(s.ids) - 1 }

// apply yields the state after the outcome of e, unless it has too many crashes. changed has
// the nodes of from whose echoes are still missing.
func (s *search) apply(from *state, changed nodeSet, e event, yield func(*state, event)) {
	o := e.outcome
	if o.step.crash != nil && int(from.crashes) == s.Faults {
		return
	}
	s.next = *from
	s.echo(&s.next, changed|s.take(&s.next, o))
	yield(&s.next, e)
}

// take changes t by an outcome, and returns the nodes whose machine or inbox is new.
func (s *search) take(t *state, o *outcome) nodeSet {
	t.machines[o.step.node] = o.to.id
	t.calls += uint8(bit(o.step.kind == request))
	t.crashes += uint8(bit(o.step.crash != nil))
	t.extend(o.marks)
	return s.send(t, o.sends) | 1<<o.step.node
}

// menu returns the operations that clients can request of m. A value shows the node and the
// number of the call, as 21 for the first call at n2. So it does not depend on calls elsewhere.
func (s *search) menu(m *machine) []gen.Op {
	key := [2]int{m.node, m.calls}
	ops, known := s.menus[key]
	if !known {
		ops = s.Trial.Workload.Menu(s.Params(), s.Trial.Nodes[m.node], 10*(m.node+1)+m.calls+1)
		s.menus[key] = ops
	}
	return ops
}

// A nodeSet has a bit for each node.
type nodeSet uint8

// each yields the indices of the nodes in a set.
func (s *search) each(nodes nodeSet) iter.Seq[int] {
	return func(yield func(int) bool) {
		for n := range s.ids {
			if nodes&(1<<n) != 0 && !yield(n) {
				return
			}
		}
	}
}
