package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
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

var overtakenMessage = regexp.MustCompile(`(?:after delivering|after its own|without) message (\d+)(?: of (\w+))?`)

// overtaken returns the broadcasts of the message that was delivered too early, and of the one that
// had to come first.
func (s *scene) overtaken() (early, due int, ok bool) {
	m := overtakenMessage.FindStringSubmatch(s.Why)
	if m == nil || s.record(s.last) != "deliver" {
		return 0, 0, false
	}
	id, sent := s.field(s.last, "id"), map[string][]int{}
	for i, r := range records[message](s, s.last, "bcast") {
		if r.ID == id {
			before := sent[cmp.Or(m[2], s.node(i))]
			if n, _ := strconv.Atoi(m[1]); n >= 1 && n <= len(before) {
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
	if len(s.ops) == 2 && (s.Kind == "id-reused" || s.Kind == "order-gap") && s.record(first) == "deliver" && s.record(s.last) == "deliver" {
		odd, other := s.last, first
		if r := s.roleAt(s.node(odd), odd); r.leads() && r.op < first && !s.roleAt(s.node(first), first).leads() {
			odd, other = other, odd // the sequencer sets the order
		}
		return fmt.Sprintf("%s delivered %s %s, at the place in the sequence where %s delivered %s %s",
			s.actor(odd), name(odd), s.at(odd), s.actor(other), name(other), s.at(other))
	}
	return ""
}

func broadcastLeadUp(s *scene) string {
	t, ids := timeline{scene: s}, s.ids("id")
	if _, due, ok := s.overtaken(); ok {
		ids = append(ids, s.field(due, "id"))
	}
	ordered := slices.ContainsFunc(s.roles, role.leads)
	for i, m := range records[message](s, s.end(), "bcast", "deliver") {
		switch {
		case !slices.Contains(ids, m.ID):
		case s.record(i) == "bcast":
			t.add(i, "sent %s", s.name(m.ID))
		case s.involves(i) || s.unending || ordered:
			t.add(i, "delivered %s", s.name(m.ID))
		}
	}
	start := t.start()
	for _, o := range slices.Backward(s.downtimes()) { // a restart may have reset the numbers of messages
		if o.crash < start && s.back(o.restart) && s.involves(o.crash) {
			t.add(o.restart, "restarted")
			break
		}
	}
	t.addAnswers()
	t.addLeaders()
	return t.sentence("")
}
