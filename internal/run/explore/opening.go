package explore

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

// An opening is a way to a first state of the search.
type opening struct {
	state   state
	steps   []step
	entries []entry
}

// open returns the first states: all nodes have started. Those in later have taken an event
// besides: a node has crashed during its start, or the cluster has elected a leader.
func (s *search) open() (first, later []opening) {
	var empty opening
	for n := range s.ids {
		empty.state.machines[n] = s.intern(&host{world: s.world, node: n}, digest{}, nil).id
		empty.state.inboxes[n] = s.inboxOf(n, nil).id
	}
	all := []opening{empty}
	for n := range s.ids {
		var longer []opening
		for _, before := range all {
			for _, o := range s.outcomes(s.machines[empty.state.machines[n]], input{kind: start}) {
				next := opening{state: before.state, steps: append(slices.Clip(before.steps), o.step), entries: slices.Concat(before.entries, o.entries)}
				if s.take(&next.state, o); int(next.state.crashes) <= s.Faults {
					longer = append(longer, next)
				}
			}
		}
		all = longer
	}
	if len(all) > 0 && !s.led(all[0].entries) && !slices.Contains(s.timed[:len(s.ids)], false) && s.Horizon == 0 {
		later = s.elect(empty)
	}
	for _, o := range all {
		if o.state.crashes == 0 {
			first = append(first, o)
		} else {
			later = append(later, o)
		}
	}
	return first, later
}

// led reports whether the entries show a node in the target's leading role, or the target has
// no such role.
func (s *search) led(entries []entry) bool {
	return s.Target.Primary == "" || slices.ContainsFunc(entries, func(e entry) bool {
		if e.op.F != histories.RoleRecord {
			return false
		}
		r, _ := histories.Decode[histories.Role](e.op)
		return r.Role == s.Target.Primary
	})
}

// electionMax is the time that a calm cluster gets to elect its first leader.
const electionMax = 10 * time.Second

// elect returns the opening in which a calm cluster has elected a leader, if it does. The search
// also finds this state by itself, but most of its depth would be spent by then.
func (s *search) elect(o opening) []opening {
	nodes, pasts := make([]*process, len(s.ids)), make([]*past, len(s.ids))
	for n := range nodes {
		nodes[n] = &process{host: s.machines[o.state.machines[n]].host}
	}
	c := newCalm(s.world, nodes)
	c.observe = func(p *process, st step) {
		o.steps, pasts[p.node] = append(o.steps, st), pasts[p.node].then(&p.host, st)
	}
	for n := range nodes {
		c.do(step{node: n, kind: start})
	}
	elected := func() bool { return len(c.flight) == 0 && s.led(c.out.entries) }
	if c.run(electionMax, elected); !elected() {
		return nil
	}
	for n, p := range nodes {
		c.do(step{node: n, kind: wait})
		o.state.machines[n] = s.machineOf(p, pasts[n]).id
	}
	o.entries = c.out.entries
	o.state.extend(s.marksOf(o.entries))
	return []opening{o}
}

// enter visits the states of some openings.
func (s *search) enter(openings []opening) {
	for _, o := range openings {
		by := &outcome{id: uint32(len(s.outcomeByID)), entries: o.entries}
		s.outcomeByID, s.openings[by] = append(s.outcomeByID, by), o.steps
		o.state.parent, o.state.by = opened, by.id
		if s.echo(&o.state, s.all()); s.arrive(&o.state) {
			s.submit(job{state: o.state, last: by})
		}
	}
}
