package story

import (
	"cmp"
	"path"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// bySessions reports whether the anomaly breaks a model of the checker key-value. Such an anomaly
// rests on the order of calls within sessions, so its explanation names the session of each call.
func (s *scene) bySessions() bool {
	return path.Base(cmp.Or(s.Part, s.Checker)) == "key-value" && s.onlyClients()
}

// chainOfCalls tells an anomaly of the checker key-value: its reason, and then its calls in the order
// of time. Between the calls stands what their nodes did, as far as the history has that.
func (s *scene) chainOfCalls() []Sentence {
	told := sentences(capital(s.reason()))
	var steps []Sentence
	if s.protocol.kinds != nil && s.protocol.noun != "update" { // the trace of updates follows one key, but the chain has several
		steps = s.leadUp()
	}
	if steps == nil {
		t := chronicle{scene: s}
		t.addAnswers()
		t.addLeaders()
		steps = t.sentence("")
	}
	s.traced = steps != nil
	return append(told, steps...)
}

// sessionAnswer returns what a node did with the request in op i, and names the request's session.
func (s *scene) sessionAnswer(i int) string {
	request := s.request(i) + " of " + s.session(i)
	switch t := s.h.Type(i); {
	case t == histories.Fail:
		return "refused " + request + s.quotedError(i)
	case t != histories.OK:
		return "left the outcome of " + request + " unknown" + s.quotedError(i)
	case s.hasResult(i):
		return "answered " + request + " with " + value(s.h.Value(i)) + s.origin(i)
	}
	return "acknowledged " + request
}

// origin returns a clause about the write that op i has read, if that is a hop of the anomaly's
// chain. Otherwise it returns "".
func (s *scene) origin(i int) string {
	hops, _ := fact.Hops.In(s.Facts)
	for _, hop := range hops {
		if hop.Read && hop.To == i && s.proves(hop.From) {
			return ", the write of " + s.session(hop.From)
		}
	}
	return ""
}

// session returns the name that the checker key-value gives the session of op i.
func (s *scene) session(i int) string {
	if name := cmp.Or(s.field(s.begin(i), "session"), s.field(i, "session")); name != "" {
		return "session " + name
	}
	return s.client(i)
}
