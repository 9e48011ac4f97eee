package story

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/idempotent"
	"github.com/torture-harness/torture/internal/record"
)

// transfer is a client's request with an idempotency key.
type transfer struct {
	Key, From, To string
	Amount        int
}

// refusals says what is wrong with a refusal, for each kind of anomaly.
var refusals = map[string]string{
	"cached-error":    "repeating the error of an earlier request with that key",
	"false-conflict":  "although no different request had used that key",
	"unrelated-error": "instead of giving the result of its concurrent duplicate or calling that in progress",
}

func (s *scene) idempotencyKey() string {
	key, _ := fact.IdempotencyKey.In(s.Facts)
	return cmp.Or(key, decode[transfer](s.h.Value(s.begin(s.last))).Key)
}

func idempotencyViolation(s *scene) string {
	if idempotent.Occurs(s.h) {
		return attemptsViolation(s)
	}
	key := clip(s.idempotencyKey(), 40)
	switch age, overdue := fact.Overdue.In(s.Facts); {
	case overdue:
		return fmt.Sprintf("%s applied the request with the idempotency key %s %s, and had recorded no expiry of that key after running for another %s, although keys must expire after %s",
			s.actor(s.ops[0]), key, s.at(s.ops[0]), rounded(age.Kept), age.Retention)
	case s.Kind == "duplicate-effect" && len(s.ops) == 2:
		return s.twoEffects(key)
	case !s.onlyClients():
	case s.Kind == "lost-acknowledged-effect":
		return fmt.Sprintf("%s told the client %s that the request with the idempotency key %s had succeeded, but the store had not applied it",
			s.actor(s.last), s.at(s.last), key)
	case s.h.Type(s.last) == histories.Fail && refusals[s.Kind] != "":
		told := fmt.Sprintf("%s refused the request with the idempotency key %s %s%s, %s", s.actor(s.last), key, s.at(s.last), s.quotedError(s.last), refusals[s.Kind])
		if funds, ok := fact.Funds.In(s.Facts); ok {
			told += fmt.Sprintf(", although account %s had %d or more throughout the new request", clip(funds.Account, 40), funds.Amount)
		}
		return told
	case s.Kind == "payload-mismatch-accepted":
		return fmt.Sprintf("%s reported success for %s %s, although its idempotency key %s had been used for %s",
			s.actor(s.last), s.request(s.last), s.at(s.last), key, s.request(s.ops[0]))
	}
	return ""
}

// twoEffects tells which servers executed a request that took effect twice.
func (s *scene) twoEffects(key string) string {
	var runs []int
	for i, r := range records[record.TransferExecute](s, s.last) {
		if r.Key == key {
			runs = append(runs, i)
		}
	}
	if len(runs) < 2 {
		return ""
	}
	first, again := s.ops[0], runs[len(runs)-1]
	twice := func() string {
		return fmt.Sprintf("%s applied it twice, %s and %s", s.actor(s.last), s.at(first), s.at(s.last))
	}
	if again > first {
		return fmt.Sprintf("%s executed the request with the idempotency key %s %s although that had already taken effect, instead of repeating the first result; %s",
			s.actor(again), key, s.at(again), twice())
	}
	return fmt.Sprintf("%s began to execute the request with the idempotency key %s %s, before the execution by %s had taken effect, and neither gave way; %s",
		s.actor(again), key, s.at(again), s.actor(runs[len(runs)-2]), twice())
}

func idempotencyLeadUp(s *scene) []Sentence {
	if idempotent.Occurs(s.h) {
		return attemptsLeadUp(s)
	}
	t, key := chronicle{scene: s}, s.idempotencyKey()
	if key == "" {
		return nil
	}
	if t.addRequests(key) == 1 && (s.Kind == "false-conflict" || s.Kind == "wrong-effect" || s.Kind == "lost-acknowledged-effect") { // it may have been confused with another
		for i := t.start(); i < s.last; i++ {
			if s.h.Type(i) == histories.Invoke && s.h.Process(i).Client() && s.involves(i) {
				if other := decode[transfer](s.h.Value(i)).Key; other != "" && other != key {
					t.add(i, "was sent %s with another key, %s", s.request(i), other)
				}
			}
		}
	}
	for i, r := range s.records(s.last, record.TransferExecute{}, record.TransferEffect{}, record.TransferExpire{}) {
		var of, did string
		switch r := r.(type) {
		case record.TransferExecute:
			of, did = r.Key, "began to execute %s"
		case record.TransferEffect:
			of, did = r.Key, "applied %s"
		case record.TransferExpire:
			of, did = r.Key, "let %s expire"
		}
		if of == key {
			t.add(i, did, key)
		} else if s.Kind == "not-expired" && i == s.last && s.is(i, record.TransferExpire{}) {
			t.add(i, "let another key, %s, expire, but not %s", of, key)
		}
	}
	return t.sentence("for the idempotency key "+clip(key, 40), t.betweenEffects())
}

// betweenEffects returns a remark about what separates the two effects of one request.
func (t *chronicle) betweenEffects() string {
	first := t.ops[0]
	find := func(f string, kind histories.Type, from, to int) (ops []int) {
		for _, e := range t.events {
			if from < e.op && e.op < to && t.h.F(e.op) == f && t.h.Type(e.op) == kind {
				ops = append(ops, e.op)
			}
		}
		return ops
	}
	runs, later := find(record.TransferExecute{}.Name(), histories.Info, -1, first), find("transfer", histories.Invoke, first, t.last)
	if t.Kind != "duplicate-effect" || len(runs) == 0 {
		return ""
	}
	server, retries := t.node(runs[len(runs)-1]), find(record.Attempt{}.Name(), histories.Info, -1, t.last)
	on := func(i int) bool { return t.node(i) == server }
	answered := slices.ContainsFunc(find("transfer", histories.OK, first, t.last), on)
	again := find(record.TransferExecute{}.Name(), histories.Info, first, t.last)
	switch {
	case t.crashed(t.node(first), first, t.last):
		return "so " + t.node(first) + ", which keeps the used keys, crashed between the two effects, and the key then passed as new"
	case !answered && t.crashed(server, runs[len(runs)-1], t.last):
		return "so " + server + " crashed in the middle of the request, and the key then passed as new although the transfer had been applied"
	case len(retries) > 0 && len(later) == 0:
		return "so the retry that " + t.node(retries[0]) + " sent was not recognized as the same request"
	case len(later) == 0 && len(find("transfer", histories.Invoke, -1, first)) > 1:
		return "both requests were in progress at the same time"
	case slices.ContainsFunc(find("transfer", histories.Info, -1, t.last), on):
		return "so " + server + " left the request unanswered, and the key then passed as new although the transfer had been applied"
	case answered && len(again) > 0 && !on(again[0]):
		return "so " + t.node(again[0]) + " did not recognize a key that another server, " + server + ", had completed"
	}
	return ""
}

// addRequests notes the requests with a key, their retries and their outcomes. It returns their number.
func (t *chronicle) addRequests(key string) (n int) {
	var calls []string
	previous := ""
	for c := range t.h.Spans() {
		if c.Begin > t.last || decode[transfer](t.h.Value(c.Begin)).Key != key {
			continue
		}
		n++
		t.nodes = appendSome(t.nodes, t.node(c.Begin))
		if t.request(c.Begin) == previous {
			t.add(c.Begin, "was sent the same request")
		} else {
			t.add(c.Begin, "was sent %s", t.request(c.Begin))
		}
		previous = t.request(c.Begin)
		if next := c.Begin + 1; next < t.last && t.is(next, record.Attempt{}) && t.node(next) == t.node(c.Begin) && t.field(next, "n") == "0" {
			calls = append(calls, t.field(next, "call"))
		}
		switch {
		case c.End > t.last:
		case t.h.Type(c.End) == histories.OK:
			t.add(c.End, "reported success")
		case t.h.Type(c.End) == histories.Fail:
			t.add(c.End, "reported failure%s", t.quotedError(c.End))
		default:
			t.add(c.End, "left its client without a result%s", t.quotedError(c.End))
		}
	}
	for i, r := range t.records(t.last, record.Attempt{}, record.AttemptEnd{}) {
		if a := attemptOf(r); slices.Contains(calls, a.Call) && (a.N > 0 || a.Result != "") {
			t.add(i, "%s", attemptStep(r))
		}
	}
	return n
}
