package report

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/trace"
)

// A reaction is all that a node does at one instant. A simulated node handles a request, a message or a timer
// in no time, so the deliveries of a reaction are the causes of its writes and sends.
type reaction struct {
	node string
	time histories.Time
}

// reactionOf returns the reaction that e belongs to. A drop belongs to none, and has the zero reaction.
func reactionOf(e trace.Event) reaction {
	switch e.Kind {
	case trace.Drop:
		return reaction{}
	case trace.Deliver:
		return reaction{e.To, e.Time}
	}
	return reaction{e.Node, e.Time}
}

// causality links the reactions that send messages with those that receive them.
type causality struct{ effects, causes map[reaction][]reaction }

// causalityOf returns the links between the events that precede the op last.
func causalityOf(events []trace.Event, last int) causality {
	c := causality{effects: map[reaction][]reaction{}, causes: map[reaction][]reaction{}}
	senders := map[int]reaction{}
	for _, e := range events {
		sender, sent := senders[e.Message]
		switch {
		case e.Ops > last:
		case e.Kind == trace.Send:
			senders[e.Message] = reactionOf(e)
		case e.Kind == trace.Deliver && sent:
			receiver := reactionOf(e)
			c.effects[sender] = append(c.effects[sender], receiver)
			c.causes[receiver] = append(c.causes[receiver], sender)
		}
	}
	return c
}

// reachable returns the reactions in from, and those to which links lead from them.
func reachable(from []reaction, links map[reaction][]reaction) map[reaction]bool {
	reached := map[reaction]bool{}
	for queue := slices.Clone(from); len(queue) > 0; queue = queue[1:] {
		if r := queue[0]; !reached[r] {
			reached[r] = true
			queue = append(queue, links[r]...)
		}
	}
	return reached
}

// reactionsOf returns the reactions in which a node made the record c, or received and answered the call c.
func (s subject) reactionsOf(c histories.Span, events []trace.Event) []reaction {
	node := s.node(c.Begin)
	all := []reaction{{node, s.h.Time(c.Begin)}}
	if c.End == c.Begin || c.Outcome == histories.Info {
		return all
	}
	for _, e := range slices.Backward(events) {
		whileOpen := c.Begin < e.Ops && e.Ops <= c.End
		if whileOpen && reactionOf(e).node == node && s.h.Time(c.End).Duration()-e.Time.Duration() < momentMax {
			return append(all, reactionOf(e))
		}
	}
	return all
}

// ownBursts returns the bursts that belong to the drawn calls: their causes, their effects, and the other effects
// of their causes. Those other effects come last, and in each part the latest burst comes first.
func (s subject) ownBursts(all []*burst, events []trace.Event, last int) []*burst {
	var own []reaction
	calls, _ := s.nearCulprit(intervalsMax)
	for _, c := range calls {
		own = append(own, s.reactionsOf(c, events)...)
	}
	links := causalityOf(events, last)
	causes, effects := reachable(own, links.causes), reachable(own, links.effects)
	related := reachable(slices.Collect(maps.Keys(causes)), links.effects)
	var direct, indirect []*burst
	for _, b := range slices.Backward(all) {
		switch r := reactionOf(events[b.own[0]]); {
		case causes[r] || effects[r]:
			direct = append(direct, b)
		case related[r]:
			indirect = append(indirect, b)
		}
	}
	return append(direct, indirect...)
}
