package story

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/record"
)

// retryRecords are the kinds of records of callers that retry, and of the effects of their calls.
var retryRecords = []record.Record{record.Attempt{}, record.AttemptEnd{}, record.RetryGiveUp{}, record.RetrySuccess{}, record.RetryEffect{}}

// attempt is as much as a record shows of an attempt.
type attempt record.AttemptEnd

// attemptOf returns the attempt of one of retryRecords. Those about a whole call give only its name.
func attemptOf(r record.Record) (a attempt) {
	switch r := r.(type) {
	case record.Attempt:
		a.Attempt = r
	case record.AttemptEnd:
		a = attempt(r)
	case record.RetryGiveUp:
		a.Call = r.Call
	case record.RetrySuccess:
		a.Call = r.Call
	case record.RetryEffect:
		a.Call = r.Call
	}
	return a
}

func callName(_ *scene, id string) string { return "call " + id }

func (a attempt) String() string {
	if a.N == 0 {
		return "the first attempt"
	}
	return fmt.Sprint("retry ", a.N)
}

// waits reports whether the caller planned a delay before another attempt.
func (a attempt) waits() bool { return a.Wait != nil && *a.Wait > 0 }

// attemptStep returns what a node did by a record of an attempt, of its end, or of the call's fate.
func attemptStep(r record.Record) string {
	a := attemptOf(r)
	switch r.(type) {
	case record.Attempt:
		return "sent " + a.String()
	case record.RetryEffect:
		return "carried out the call"
	case record.RetryGiveUp:
		return "gave up"
	}
	if a.Result == "ok" {
		return "saw " + a.String() + " succeed"
	}
	told := fmt.Sprintf("saw %s fail (“%s”)", a, clip(a.Result, 100))
	if a.waits() {
		told += " and chose to wait " + brief(*a.Wait)
	}
	return told
}

func retryViolation(s *scene) string {
	first := s.ops[0]
	before, a := attemptOf(s.recordAt(first, retryRecords...)), attemptOf(s.recordAt(s.last, retryRecords...))
	sent := func() string {
		return fmt.Sprintf("%s sent %s of call %s %s", s.actor(s.last), a, clip(a.Call, 40), s.at(s.last))
	}
	budget, spent := fact.RetryBudget.In(s.Facts)
	switch {
	case a.Call == "":
	case s.Kind == "retried-non-retryable":
		return fmt.Sprintf("%s, although %s had failed %s with the permanent error “%s”", sent(), before, s.at(first), clip(before.Result, 100))
	case s.Kind == "attempt-after-give-up":
		return sent() + ", although it had given up that call " + s.at(first)
	case spent:
		return fmt.Sprintf("%s scheduled a retry of call %s %s, which takes a token, but the caller's budget of %d has none left", s.actor(s.last), clip(a.Call, 40), s.at(s.last), budget)
	case s.Kind == "duplicate-effect" && s.is(first, record.RetryEffect{}) && s.node(first) == s.node(s.last):
		twice := fmt.Sprintf("call %s twice, %s and %s", clip(a.Call, 40), s.at(first), s.at(s.last))
		for i, r := range records[record.Attempt](s, s.last) {
			if r.Call == a.Call && r.N > 0 {
				return fmt.Sprintf("%s sent a retry that %s did not recognize as the same request, and so it carried out %s", s.actor(i), s.actor(s.last), twice)
			}
		}
		return s.actor(s.last) + " carried out " + twice
	}
	return ""
}

func retryLeadUp(s *scene) []Sentence {
	t, calls := chronicle{scene: s}, s.ids("call")
	if s.Kind == "over-budget" {
		return sentences(budgetLeadUp(s))
	}
	for i, r := range s.records(s.last, record.Attempt{}, record.AttemptEnd{}, record.RetryGiveUp{}, record.RetryEffect{}) {
		switch a := attemptOf(r); {
		case !slices.Contains(calls, a.Call):
		case s.is(i, record.Attempt{}, record.RetryEffect{}) && !s.proves(i) && !s.is(s.last, record.RetryEffect{}):
		case len(calls) > 1:
			t.add(i, "%s in call %s", attemptStep(r), a.Call)
		default:
			t.add(i, "%s", attemptStep(r))
		}
	}
	if n := len(t.events); n > eventsMax { // attempts are much alike
		t.events = t.events[n-4:]
		return t.sentence("for the last attempts")
	}
	return t.sentence("")
}

// budgetLeadUp counts the retries that a caller scheduled and sent since its start.
func budgetLeadUp(s *scene) string {
	var scheduled, sent, succeeded int
	for i, r := range s.records(s.last-1, record.Attempt{}, record.AttemptEnd{}, restartRecord{}) {
		switch a := attemptOf(r); {
		case s.node(i) != s.node(s.last):
		case s.is(i, restartRecord{}):
			scheduled, sent, succeeded = 0, 0, 0
		case a.Result == "ok":
			succeeded++
		case a.waits():
			scheduled++
		case s.is(i, record.Attempt{}) && a.N > 0:
			sent++
		}
	}
	return fmt.Sprintf("Since its start, %s had already scheduled %d retries and sent %d of them, and %d of its calls had succeeded",
		s.actor(s.last), scheduled, sent, succeeded)
}
