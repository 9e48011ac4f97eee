package idempotency

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// account has the requests and reads of one account, with indices of its effects.
type account struct {
	*idempotent.Account
	found *checker.Findings
	h     histories.History
	due   int // see idempotent.Log

	effects []*effect            // in the order in which they were first listed
	ofKey   map[string][]*effect // the same, by idempotency key
	ofID    map[string][]*effect // the same, by id
	tally   *idempotent.Tally
}

// An effect is a pair of a key and an id that some listing has.
type effect struct {
	idempotent.Effect
	first  int // the earliest completion of a listing with it
	times  int // the greatest number of its copies in a listing
	mostIn int // the completion of that listing
}

func newAccount(f *checker.Findings, h histories.History, due int, of *idempotent.Account) *account {
	a := &account{Account: of, found: f, h: h, due: due, ofKey: map[string][]*effect{}, ofID: map[string][]*effect{}, tally: tallyOf(of)}
	known := map[idempotent.Effect]*effect{}
	for _, read := range a.Listings {
		times := map[idempotent.Effect]int{}
		for _, listed := range read.Effects {
			e := known[listed]
			if e == nil {
				e = &effect{Effect: listed, first: read.End}
				known[listed], a.effects = e, append(a.effects, e)
				a.ofKey[e.Key], a.ofID[e.ID] = append(a.ofKey[e.Key], e), append(a.ofID[e.ID], e)
			}
			e.first = min(e.first, read.End)
			times[listed]++
			if times[listed] > e.times {
				e.times, e.mostIn = times[listed], read.End
			}
		}
	}
	return a
}

// tallyOf returns the tally of a, in which only reads after the last attempt count as up to date.
func tallyOf(a *idempotent.Account) *idempotent.Tally {
	t := idempotent.NewTally()
	for _, r := range a.Requests {
		for _, attempt := range successful(r) {
			t.Acknowledge(idempotent.Effect{Key: r.Key, ID: attempt.ID})
		}
	}
	for _, upToDate := range []bool{false, true} {
		t.Outdate()
		for _, read := range a.Listings {
			if (read.Begin > a.LastAttempt) == upToDate {
				t.List(read.Node, read.Effects)
			}
		}
		for _, read := range a.Deliveries {
			if (read.Begin > a.LastAttempt) == upToDate {
				t.Deliver(read.IDs)
			}
		}
	}
	return t
}

// withUnusedKeys returns the first attempts of requests, except those that may rightly have found their
// key in use. A concurrent attempt that was not refused explains that. So does an effect, which shows
// that the service has repeated the attempt itself.
func (a *account) withUnusedKeys() (calls []histories.Span) {
	for _, r := range a.Requests {
		first := r.Attempts[0]
		competes := func(other idempotent.Attempt) bool { return other.Begin < first.End && !other.Refused }
		if !first.Refused || a.ofKey[r.Key] == nil && !slices.ContainsFunc(r.Attempts, competes) {
			calls = append(calls, first.Span)
		}
	}
	return calls
}

// attemptsMax is the number of attempts that an anomaly cites as the context of its proof.
const attemptsMax = 6

// report adds an anomaly of the request with this key. proof are the ops that its sentence names.
func (a *account) report(kind, key string, proof []int, format string, args ...any) {
	ops := slices.Clone(proof)
	if r := a.Request(key); r != nil {
		ops = append(ops, a.telling(r)...)
	}
	slices.Sort(ops)
	if key != "" {
		a.found.With(fact.IdempotencyKey.Is(key))
	}
	a.found.Addf(kind, slices.Compact(ops), format, args...)
}

// telling returns the last ops of the attempts that tell most about r: the first one with each result or
// error. Failed attempts have no effect, so they count only if there are no others.
func (a *account) telling(r *idempotent.Request) (ops []int) {
	attempts := slices.DeleteFunc(slices.Clone(r.Attempts), func(attempt idempotent.Attempt) bool { return attempt.Outcome == histories.Fail })
	if len(attempts) == 0 {
		attempts = r.Attempts
	}
	seen := map[[2]string]bool{}
	for _, attempt := range attempts {
		outcome := [2]string{attempt.Result, a.h.Error(attempt.LastOp())}
		if !seen[outcome] && len(ops) < attemptsMax {
			seen[outcome], ops = true, append(ops, attempt.LastOp())
		}
	}
	return ops
}

// requestNamed returns the subject of a sentence about the request with this key.
func requestNamed(key string) string {
	return "the request with the idempotency key " + display.Clip(key)
}

// awaited returns why the account has no verdict if its reads still lack something, or "". Unless such
// a read is overdue, the system may only lag.
func (a *account) awaited() string {
	for _, node := range a.tally.Readers() {
		if keys, _ := a.tally.Unlisted(node); keys != nil {
			return fmt.Sprintf("the last read of the account %s lacks the effect of %s%s", a.Name, requestNamed(keys[0]), catchup.Advice("--recovery"))
		}
	}
	if ids, read := a.tally.Undelivered(); read && ids != nil {
		last := a.Deliveries[len(a.Deliveries)-1]
		return fmt.Sprintf("the effect %s of the account %s has not arrived downstream in op %d%s", display.Clip(ids[0]), a.Name, last.End, catchup.Advice("--recovery"))
	}
	if ids := a.tally.Strays(); ids != nil && a.tally.Readers() != nil {
		return fmt.Sprintf("the account %s lacks the effect %s, which has arrived downstream%s", a.Name, display.Clip(ids[0]), catchup.Advice("--recovery"))
	}
	return ""
}

// unread returns why the account is vacuous if it was not read after its last attempt, or "".
func (a *account) unread(downstream bool) string {
	const format = "no read of %s succeeded for the account %s after its last request, so a second effect would not show. Try a longer --recovery or --timeout"
	_, delivered := a.tally.Undelivered()
	switch {
	case len(a.Requests) == 0:
	case a.tally.Readers() == nil:
		return fmt.Sprintf(format, idempotent.Effects, a.Name)
	case downstream && !delivered:
		return fmt.Sprintf(format, idempotent.Downstream, a.Name)
	}
	return ""
}

// waited returns the end of a sentence, with the time from op i to the start of an overdue read. It is
// empty in a history without times.
func (a *account) waited(i int, read idempotent.Read) string {
	if d := (a.h.Time(read.Begin) - a.h.Time(i)).Duration().Round(time.Second / 10); d > 0 {
		return ", " + d.String() + " later"
	}
	return ""
}
