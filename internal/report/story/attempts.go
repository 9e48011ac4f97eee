package story

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// This file explains the anomalies of the workload idempotency of real systems. Their nodes record
// nothing, so the explanation has only the attempts and the reads.

// submitted is the request that an anomaly is about.
type submitted struct {
	*scene
	*idempotent.Request
	account *idempotent.Account
}

// submitted returns the request of the anomaly. ok is false if no client has sent it.
func (s *scene) submitted() (r submitted, ok bool) {
	key, _ := fact.IdempotencyKey.In(s.Facts)
	log, _ := idempotent.LogOf(s.h) // the checker has accepted the history
	for _, a := range log.Accounts {
		if request := a.Request(key); request != nil && a.Name == bare(s.h.Key(s.begin(s.last))) {
			return submitted{s, request, a}, true
		}
	}
	return r, false
}

// idsIn returns the ids that a listing has for the request.
func (r submitted) idsIn(listing idempotent.Read) (ids []string) {
	for _, e := range listing.Effects {
		if e.Key == r.Request.Key {
			ids = append(ids, clip(e.ID, 40))
		}
	}
	return ids
}

// provenIDs returns the ids that the anomaly's own listings have for the request.
func (r submitted) provenIDs() (ids []string) {
	for _, listing := range r.account.Listings {
		if r.proves(listing.End) {
			ids = append(ids, r.idsIn(listing)...)
		}
	}
	return ids
}

// attemptsViolation returns the anomaly in the user's terms, or "" to retell the checker's sentence.
func attemptsViolation(s *scene) string {
	r, ok := s.submitted()
	if !ok {
		return ""
	}
	subject := "The request with the idempotency key " + clip(r.Request.Key, 40)
	switch ids := r.provenIDs(); {
	case s.traits().Repeats && len(sorted(ids)) > 1:
		return fmt.Sprintf("%s took effect %s, with the ids %s", subject, times(len(sorted(ids))), list(sorted(ids)))
	case s.traits().Repeats:
		return fmt.Sprintf("%s took effect %s", subject, times(len(ids)))
	case s.Kind == "lost-acknowledged-effect" && ids == nil:
		return subject + " was acknowledged, but has no effect after the recovery"
	case s.traits().Fate != "":
		return subject + " " + s.traits().Fate
	}
	return ""
}

func times(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return plural.Count(n, "time")
}

// attemptsMax is the number of attempts up to which an explanation has all of a request. A request is
// repeated for as long as an outage lasts, which would crowd out the attempts that prove the anomaly.
const attemptsMax = 6

// attemptsLeadUp returns the attempts of the request with the faults in force, and what the reads showed of it.
func attemptsLeadUp(s *scene) []Sentence {
	r, ok := s.submitted()
	if !ok {
		return nil
	}
	t := chronicle{scene: s}
	attempts := slices.DeleteFunc(slices.Clone(r.Attempts), func(a idempotent.Attempt) bool { return a.Begin > s.last })
	shown := 0
	for i, a := range attempts {
		if len(attempts) > attemptsMax && i > 0 && !s.proves(a.LastOp()) {
			continue
		}
		shown++
		sent := fmt.Sprintf("was sent attempt %d%s", i+1, during(s.line.Faults, a))
		overlaps := func(b idempotent.Attempt) bool { return b.Begin != a.Begin && b.Begin < a.End && a.Begin < b.End }
		switch {
		case a.End == histories.Never:
			t.add(a.Begin, "%s", sent)
		case slices.ContainsFunc(r.Attempts, overlaps):
			t.add(a.Begin, "%s", sent)
			t.add(a.End, "%s", r.outcome(a, fmt.Sprint("attempt ", i+1)))
		default:
			t.add(a.Begin, "%s, and %s", sent, r.outcome(a, "it"))
		}
	}
	r.addReads(&t)
	about := "for the idempotency key " + clip(r.Request.Key, 40)
	if shown < len(attempts) {
		about += fmt.Sprintf(" (%d of %d attempts)", shown, len(attempts))
	}
	return t.sentence(about, r.remark())
}

// outcome returns how the node ended an attempt, which the phrase calls name.
func (r submitted) outcome(a idempotent.Attempt, name string) string {
	switch a.Outcome {
	case histories.OK:
		reply := value(r.h.Value(a.End))
		if a.ID != "" && bare(r.h.Value(a.End)) == a.ID { // a number alone would read like a status code
			reply = "the id " + reply
		}
		return "answered " + name + " with " + reply
	case histories.Fail:
		return "refused " + name + r.quotedError(a.End)
	}
	return "left " + name + " with an unknown outcome" + r.quotedError(a.End)
}

// during returns a phrase with the kinds of the faults that were in force during an attempt, or "".
func during(faults timeline.Faults, a idempotent.Attempt) string {
	var kinds []string
	for _, f := range faults {
		if f.Possibly.Overlaps(a.Begin, a.End) {
			kinds = append(kinds, clip(f.Kind, 20))
		}
	}
	if kinds == nil {
		return ""
	}
	if kinds = sorted(kinds); len(kinds) > 1 {
		return " under the faults " + list(kinds)
	}
	return " under the fault " + kinds[0]
}

// addReads notes what the anomaly's reads have of the request.
func (r submitted) addReads(t *chronicle) {
	var effects []string
	for _, read := range r.account.Listings {
		ids := r.idsIn(read)
		effects = append(effects, ids...)
		switch {
		case !r.proves(read.End):
		case len(ids) == 0:
			t.add(read.End, "listed no effect for the key")
		case len(ids) == 1:
			t.add(read.End, "listed the effect %s for the key", ids[0])
		default:
			t.add(read.End, "listed the effects %s for the key", list(ids))
		}
	}
	for _, read := range r.account.Deliveries {
		if !r.proves(read.End) {
			continue
		}
		for _, id := range sorted(effects) {
			if n := len(slices.DeleteFunc(slices.Clone(read.IDs), func(other string) bool { return clip(other, 40) != id })); n > 0 {
				t.add(read.End, "found the effect %s downstream %s", id, times(n))
			} else {
				t.add(read.End, "still did not find the effect %s downstream", id)
			}
		}
	}
}

// remark returns what follows from the attempts, or "".
func (r submitted) remark() string {
	if r.Kind == "duplicate-effect" || r.Kind == "different-reply" {
		return r.repeatRemark()
	}
	return r.traits().Remark
}

// repeatRemark returns how the repeat that got a second effect relates to the attempts before it.
func (r submitted) repeatRemark() string {
	possible := slices.DeleteFunc(slices.Clone(r.Attempts), func(a idempotent.Attempt) bool { return a.Outcome == histories.Fail })
	switch {
	case len(possible) == 0:
		return ""
	case len(possible) == 1 && len(r.Attempts) > 1:
		return "either an attempt that was reported as failed took effect, or a proxy or the service itself repeated the request"
	case len(possible) == 1:
		return "only one attempt can have taken effect, so a proxy or the service itself repeated the request, and its key passed as new"
	}
	first := slices.IndexFunc(possible, func(a idempotent.Attempt) bool { return a.Outcome == histories.OK })
	differs := func(a idempotent.Attempt) bool {
		return a.Outcome == histories.OK && a.ID != possible[first].ID
	}
	other := slices.IndexFunc(possible, differs)
	switch {
	case other < 0 && r.Kind == "different-reply":
		return "the id is the same, so the service recognized the key, but did not repeat its first response"
	case other >= 0 && possible[other].Begin < possible[first].End:
		return "two attempts were in progress at the same time, and each passed as new"
	case other >= 0 && possible[other].Node != possible[first].Node:
		return fmt.Sprintf("so %s did not recognize a key that %s had acknowledged", possible[other].Node, possible[first].Node)
	case other >= 0:
		return "so a key that had been acknowledged passed as new"
	case possible[0].Outcome == histories.Info:
		return "probably an attempt of unknown outcome had taken effect, and its key then passed as new"
	}
	return ""
}
