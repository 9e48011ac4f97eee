package story

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
)

// message is the record of a broadcast or a delivery.
type message struct {
	ID    string
	Value json.RawMessage
}

func messageName(s *scene, id string) string {
	for _, m := range records[message](s, s.h.Len()-1, "bcast") {
		if m.ID == id && !null(m.Value) {
			return "“broadcast " + value(m.Value) + "”"
		}
	}
	return "message " + clip(id, 40)
}

// overtaken returns the broadcasts of the message that was delivered too early, and of the one that
// had to come first.
func (s *scene) overtaken() (early, due int, ok bool) {
	m, ok := fact.Overtaken.In(s.Facts)
	if !ok || s.record(s.last) != "deliver" {
		return 0, 0, false
	}
	id, sent := s.field(s.last, "id"), map[string][]int{}
	for i, r := range records[message](s, s.last, "bcast") {
		if r.ID == id {
			before := sent[m.Sender]
			if n := m.Number; n >= 1 && n <= len(before) {
				return i, before[n-1], !s.delivered(s.field(before[n-1], "id"))
			}
		}
		sent[s.node(i)] = append(sent[s.node(i)], i)
	}
	return 0, 0, false
}

// delivered reports whether the node of the anomaly's last op had delivered a message by then.
func (s *scene) delivered(id string) bool {
	for i, m := range records[message](s, s.last, "deliver") {
		if m.ID == id && s.node(i) == s.node(s.last) {
			return true
		}
	}
	return false
}

func broadcastViolation(s *scene) string {
	name := func(i int) string { return s.name(s.field(i, "id")) }
	if early, due, ok := s.overtaken(); ok {
		verb := "delivered"
		if s.node(due) == s.node(early) {
			verb = "sent"
		}
		return fmt.Sprintf("%s delivered %s %s without having delivered %s, which %s had %s before it sent %[2]s",
			s.actor(s.last), name(early), s.at(s.last), name(due), s.actor(early), verb)
	}
	first := s.ops[0]
	if s.Kind == "early-ack" && s.onlyClients() && !s.delivered(s.field(s.last, "id")) {
		return s.call(s.last) + ", before it had stored the message in its own log (delivered it)"
	}
	if len(s.ops) == 2 && (s.Kind == "id-reused" || s.Kind == "order-gap") && s.record(first) == "deliver" && s.record(s.last) == "deliver" {
		odd, other := s.last, first
		if r := s.roleAt(s.node(odd), odd); r.leads() && r.op < first && !s.roleAt(s.node(first), first).leads() {
			odd, other = other, odd // the sequencer sets the order
		}
		return fmt.Sprintf("%s delivered %s %s, at the place in the sequence where %s delivered %s %s",
			s.actor(odd), name(odd), s.at(odd), s.actor(other), name(other), s.at(other)) + s.outOfTurn(odd, other)
	}
	return ""
}

// outOfTurn returns a clause about what the node of the delivery odd went ahead without, or "".
func (s *scene) outOfTurn(odd, other int) string {
	n, id := s.node(odd), s.field(odd, "id")
	r := s.roleAt(n, odd)
	own, elsewhere, had := false, false, false
	for i, m := range records[message](s, odd-1, "bcast", "deliver") {
		if s.record(i) == "bcast" {
			own = own || m.ID == id && s.node(i) == n
			continue
		}
		elsewhere = elsewhere || m.ID == id
		had = had || m.ID == s.field(other, "id") && s.node(i) == n
	}
	switch {
	case r.leads() && r.op > other && !had:
		return "; " + n + " had taken over after that delivery, and gave the place away again"
	case !r.leads() && own && !elsewhere:
		return "; it was " + n + "'s own message, which no sequencer had delivered yet"
	case !r.leads() && elsewhere && !had && other < odd:
		return "; " + n + " had skipped that message"
	}
	return ""
}

func broadcastLeadUp(s *scene) []Sentence {
	t, ids, skipped := timeline{scene: s}, s.ids("id"), ""
	if _, due, ok := s.overtaken(); ok {
		skipped = s.field(due, "id")
		ids = append(ids, skipped)
	}
	ordered, sent := slices.ContainsFunc(s.roles, role.leads), map[string]int{}
	if !ordered {
		ids = append(ids, s.sentBeforeCrash(ids)...)
	}
	for i, m := range records[message](s, s.end(), "bcast", "deliver") {
		if s.record(i) == "bcast" {
			sent[s.node(i)]++
		}
		switch {
		case !slices.Contains(ids, m.ID):
		case s.record(i) == "bcast" && skipped != "": // the checker's reason counts messages
			t.add(i, "sent %s (its message %d, id %s)", s.name(m.ID), sent[s.node(i)], m.ID)
		case s.record(i) == "bcast":
			t.add(i, "sent %s (id %s)", s.name(m.ID), m.ID)
		case s.involves(i) || s.unending || ordered:
			t.add(i, "delivered %s", s.name(m.ID))
		}
	}
	t.addAnswers()
	t.addLeaders()
	if s.Kind == "early-ack" {
		skipped = s.field(s.last, "id")
	}
	return t.sentence("", s.fate(skipped))
}

// sentBeforeCrash returns, for each of the messages, the last one that its sender had sent before
// an earlier crash. A restart may have reset the numbers of messages.
func (s *scene) sentBeforeCrash(ids []string) (all []string) {
	latest, before := map[string]string{}, map[string]string{}
	for i, m := range records[message](s, s.last, "bcast", histories.CrashRecord) {
		n := s.node(i)
		if s.record(i) == histories.CrashRecord {
			before[n] = latest[n]
		} else if latest[n] = m.ID; slices.Contains(ids, m.ID) {
			all = appendSome(all, before[n])
		}
	}
	return all
}

// fate returns a remark about what became of a message that the anomaly's last node lacked.
func (s *scene) fate(id string) string {
	if id == "" {
		return ""
	}
	var others []string
	n, end := s.node(s.last), s.h.Len()-1
	for i, m := range records[message](s, end, "deliver") {
		if m.ID == id && s.node(i) == n {
			return fmt.Sprintf("%s delivered %s only afterwards, %s", n, s.name(id), s.at(i))
		} else if m.ID == id {
			others = append(others, s.node(i))
		}
	}
	who := "no node"
	if len(others) > 0 {
		who = "only " + list(sorted(others))
	}
	return fmt.Sprintf("when the history ends %s, %s had delivered %s", s.at(end), who, s.name(id))
}
