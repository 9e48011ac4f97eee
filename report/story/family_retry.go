package story

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/fact"
)

// attempt is a record of a caller that retries, or of the effect of its call.
type attempt struct {
	Call, Result string
	N            int
	Wait         time.Duration
}

func callName(_ *scene, id string) string { return "call " + id }

func (a attempt) String() string {
	if a.N == 0 {
		return "the first attempt"
	}
	return fmt.Sprint("retry ", a.N)
}

func (a attempt) words(record string) string {
	switch {
	case record == "attempt":
		return "sent " + a.String()
	case record == "effect":
		return "carried out the call"
	case record == "give-up":
		return "gave up"
	case a.Result == "ok":
		return "saw " + a.String() + " succeed"
	}
	told := fmt.Sprintf("saw %s fail (“%s”)", a, clip(a.Result, 100))
	if a.Wait > 0 {
		told += " and chose to wait " + brief(a.Wait)
	}
	return told
}

func retryViolation(s *scene) string {
	first := s.ops[0]
	before, a := decode[attempt](s.h.Value(first)), decode[attempt](s.h.Value(s.last))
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
	case s.Kind == "duplicate-effect" && s.record(first) == "effect" && s.node(first) == s.node(s.last):
		twice := fmt.Sprintf("call %s twice, %s and %s", clip(a.Call, 40), s.at(first), s.at(s.last))
		for i, r := range records[attempt](s, s.last, "attempt") {
			if r.Call == a.Call && r.N > 0 {
				return fmt.Sprintf("%s sent a retry that %s did not recognize as the same request, and so it carried out %s", s.actor(i), s.actor(s.last), twice)
			}
		}
		return s.actor(s.last) + " carried out " + twice
	}
	return ""
}

func retryLeadUp(s *scene) []Sentence {
	t, calls := timeline{scene: s}, s.ids("call")
	if s.Kind == "over-budget" {
		return sentences(budgetLeadUp(s))
	}
	for i, a := range records[attempt](s, s.last, "attempt", "attempt-end", "give-up", "effect") {
		switch record := s.record(i); {
		case !slices.Contains(calls, a.Call):
		case (record == "attempt" || record == "effect") && !s.proves(i) && s.record(s.last) != "effect":
		case len(calls) > 1:
			t.add(i, "%s in call %s", a.words(record), a.Call)
		default:
			t.add(i, "%s", a.words(record))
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
	for i, a := range records[attempt](s, s.last-1, "attempt", "attempt-end", "restart") {
		switch {
		case s.node(i) != s.node(s.last):
		case s.record(i) == "restart":
			scheduled, sent, succeeded = 0, 0, 0
		case a.Result == "ok":
			succeeded++
		case a.Wait > 0:
			scheduled++
		case s.record(i) == "attempt" && a.N > 0:
			sent++
		}
	}
	return fmt.Sprintf("Since its start, %s had already scheduled %d retries and sent %d of them, and %d of its calls had succeeded",
		s.actor(s.last), scheduled, sent, succeeded)
}
