package story

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

const otherCallsMax = 8 // calls that are listed beside one that fits no order

// sequence tells the calls on one object that fit no order. Other anomalies of the same kinds rest
// on more than their calls, such as versions, so the checker's sentence says more about them.
func sequence(s *scene) []string {
	if !s.onlyClients() || !fact.NoLinearization.In(s.Facts) {
		return nil
	}
	if i, ok := s.unplaced(); ok {
		return []string{capital(s.call(i)) + ", which fits no order of the calls"}
	}
	if len(s.ops) < 2 || len(s.ops) > callsMax {
		return nil
	}
	earlier := s.ops[:len(s.ops)-1]
	previous := earlier[len(earlier)-1]
	first, second := capital(s.calls(earlier)), "Then "+s.call(s.last)
	if old, ok := fact.Contested.In(s.Facts); ok {
		second += ", but only one of the two cas can have found " + value(json.RawMessage(old))
	} else if v := s.found(s.last); (s.reads(s.last) || v != nil) && value(v) != value(s.left(previous)) {
		second += s.after(previous, s.last)
	}
	return []string{first, second}
}

// unplaced returns the op of the call that fits no order of the anomaly's other calls. ok is false
// if there is none, or if a few calls end with it, so that they are best told in their order.
func (s *scene) unplaced() (op int, ok bool) {
	op, ok = fact.Unplaced.In(s.Facts)
	inOrder := len(s.ops) == 2 || len(s.ops) > 2 && len(s.ops) <= callsMax && op == s.last
	return op, ok && s.onlyClients() && slices.Contains(s.ops, op) && !inOrder
}

// otherCalls returns a sentence that lists the calls beside the one that fits no order, or nil.
func (s *scene) otherCalls() []Sentence {
	op, ok := s.unplaced()
	if !ok || len(s.ops) == 1 || s.traits().Story != kinds.NoOrder || !s.traits().Undoes {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(s.ops), func(i int) bool { return i == op })
	var steps []Step
	if more := len(others) - otherCallsMax; more > 0 {
		steps, others = []Step{{Text: plural.Count(more, "earlier call")}}, others[more:]
	}
	for _, i := range others {
		text := s.actor(i) + " " + s.answer(i)
		if s.node(i) == "" {
			text += " (" + s.client(i) + ")"
		}
		if s.h.Type(i) == histories.Invoke {
			text += ", with unknown outcome"
		}
		steps = append(steps, Step{Time: s.time(i), Text: text})
	}
	return []Sentence{{Text: "The calls that rule it out:", Steps: steps}}
}

// reappeared tells a write of a register whose value was found before and after another one.
func reappeared(s *scene) []string {
	if !s.onlyClients() || len(s.Ops) < 4 || !fact.NoLinearization.In(s.Facts) {
		return nil
	}
	proof := s.Ops[len(s.Ops)-4:] // the write, and the calls that found the three values
	if slices.ContainsFunc(proof, func(i int) bool { return !slices.Contains(s.ops, i) }) {
		return nil
	}
	found := func(i int) string {
		return fmt.Sprintf("%s %s found %s %s", s.request(i), s.party(i, "on"), value(s.found(i)), s.at(i))
	}
	return []string{
		fmt.Sprintf("The %s %s %s took effect twice", s.request(proof[0]), s.party(proof[0], "sent to"), s.at(s.begin(proof[0]))),
		fmt.Sprintf("First %s, then %s, and then %s", found(proof[1]), found(proof[2]), found(proof[3])),
	}
}
