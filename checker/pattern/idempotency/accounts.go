package idempotency

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// The files account*.go judge the workload of real systems, whose effects are read by account.

// checkAccounts judges a history of the operations submit, effects and downstream.
func checkAccounts(ctx context.Context, h histories.History, o Options) checker.Result {
	f := checker.Find(declare())
	if !reflect.DeepEqual(o, Options{}) {
		return f.Unknown(errors.New("the options of this checker apply only to the operation transfer, and the history has submit: leave them out"))
	}
	log, err := idempotent.LogOf(h)
	if err == nil {
		err = foreignIDs(log)
	}
	if err != nil {
		return f.Unknown(err)
	}
	var undecided, unread string
	var unused []histories.Span
	for _, account := range log.Accounts {
		if err := ctx.Err(); err != nil {
			return f.Unknown(err)
		}
		a := newAccount(f, h, log.Due, account)
		a.judgeEffects()
		a.judgeDeliveries()
		unused = append(unused, a.withUnusedKeys()...)
		if undecided == "" {
			undecided = a.awaited()
		}
		if unread == "" {
			unread = a.unread(log.AsksDownstream)
		}
	}
	f.Undecided(reason.Independent(f.Stats, refusal.Judge(h, idempotent.KeyInUse, "their idempotency keys were new, and the refused requests have no effect", unused)))
	if log.Due == histories.Never { // otherwise, what is missing is the subject of an anomaly
		reason.Independent(f.Stats, undecided)
	}
	f.Undecided(undecided)
	f.Vacuous(unread)
	describe(f, h, log)
	return f.Result()
}

// foreignIDs returns an error if the client uses other ids in its reads than in the results of
// submit. The anomalies would then be those of the client. A few ids may differ by a real defect.
func foreignIDs(log idempotent.Log) error {
	const least = 10
	var listed, delivered idMatches
	for _, a := range log.Accounts {
		acknowledged, known := map[string][]string{}, map[string]bool{}
		for _, r := range a.Requests {
			for _, attempt := range r.Attempts {
				if attempt.Outcome == histories.OK {
					acknowledged[r.Key], known[attempt.ID] = append(acknowledged[r.Key], attempt.ID), true
				}
			}
		}
		for _, read := range a.Listings {
			for _, e := range read.Effects {
				if ids := acknowledged[e.Key]; ids != nil {
					listed.add(read.End, e.ID, slices.Contains(ids, e.ID))
				}
				known[e.ID] = true
			}
		}
		if len(known) == 0 {
			continue
		}
		for _, read := range a.Deliveries {
			for _, id := range read.IDs {
				delivered.add(read.End, id, known[id])
			}
		}
	}
	for _, m := range []idMatches{listed, delivered} {
		if !m.matched && len(m.others) >= least {
			return fmt.Errorf("op %d has the id %.60s, and no read of its kind has any id that submit has returned. Make the client use the same ids in all answers", m.op, m.example)
		}
	}
	return nil
}

// idMatches compares the ids in one kind of reads with those that are known otherwise.
type idMatches struct {
	matched bool
	others  map[string]bool
	op      int // the read that has example, the first of others
	example string
}

func (m *idMatches) add(op int, id string, matches bool) {
	m.matched = m.matched || matches
	if m.matched {
		return
	}
	if m.others == nil {
		m.others, m.op, m.example = map[string]bool{}, op, id
	}
	m.others[id] = true
}

// repeatStats are the names in Result.Stats of the numbers of repeats.
var repeatStats = [idempotent.RepeatKinds]string{
	idempotent.AfterSuccess: "repeats-after-success", idempotent.Concurrent: "repeats-concurrent", idempotent.AfterUnknown: "repeats-after-unknown",
	idempotent.AtOtherNode: "repeats-at-other-node", idempotent.MuchLater: "repeats-much-later",
}

// describe states what the history has put to the test. Without a repeat it is vacuous.
func describe(f *checker.Findings, h histories.History, log idempotent.Log) {
	keys, attempts, successes := 0, 0, 0
	for _, a := range log.Accounts {
		for _, r := range a.Requests {
			keys, attempts = keys+1, attempts+len(r.Attempts)
			successes += len(successful(r))
		}
	}
	f.Stats["keys"], f.Stats["requests"] = keys, attempts
	var occurred, absent []string
	for kind, n := range log.CountRepeats(h) {
		f.Stats[repeatStats[kind]] = n
		if phrase := idempotent.RepeatKind(kind).String(); n > 0 {
			occurred = append(occurred, phrase)
		} else {
			absent = append(absent, phrase)
		}
	}
	switch {
	case successes == 0:
		f.Vacuous("no submit succeeded")
	case occurred == nil:
		f.Vacuous(fmt.Sprintf("the service answered no repeat of a request that may have taken effect, so no second effect could show. "+
			"Try a longer --time-limit. If the service refuses repeats, make the client fail them with the error %s", idempotent.KeyInUse))
	default:
		f.Looked("idempotency of requests that are sent again " + plural.List(occurred, "or"))
	}
	if absent != nil {
		f.Skipped("idempotency of requests that are sent again " + plural.List(absent, "or") + ": the history has no such repeat with a reply")
	}
	if log.AsksDownstream {
		f.Looked("whether each applied request reaches the downstream service exactly once")
	} else {
		f.Skipped("deliveries downstream: no client read them")
	}
}

// successful returns the attempts of r that succeeded.
func successful(r *idempotent.Request) []idempotent.Attempt {
	return slices.DeleteFunc(slices.Clone(r.Attempts), func(a idempotent.Attempt) bool { return a.Outcome != histories.OK })
}
