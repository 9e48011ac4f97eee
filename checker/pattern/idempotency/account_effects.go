package idempotency

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// judgeEffects compares the attempts of the account with each other, and with the listings of its effects.
func (a *account) judgeEffects() {
	for _, r := range a.Requests {
		a.duplicated(r)
		a.differentResults(r)
		a.replaced(r)
	}
	for _, e := range a.effects {
		a.uncaused(e)
	}
	a.reusedIDs()
	a.missingEffects()
}

// duplicated reports a request with several effects. They need not be in the same listing.
func (a *account) duplicated(r *idempotent.Request) {
	switch all := a.ofKey[r.Key]; {
	case len(all) > 1 && all[0].first == all[1].first:
		a.report("duplicate-effect", r.Key, []int{all[0].first}, "%s took effect more than once: it has the effects %s and %s in op %d",
			requestNamed(r.Key), display.Clip(all[0].ID), display.Clip(all[1].ID), all[0].first)
	case len(all) > 1:
		a.report("duplicate-effect", r.Key, []int{all[0].first, all[1].first}, "%s took effect more than once: it has the effect %s in op %d, and the effect %s in op %d",
			requestNamed(r.Key), display.Clip(all[0].ID), all[0].first, display.Clip(all[1].ID), all[1].first)
	case len(all) == 1 && all[0].times > 1:
		a.report("duplicate-effect", r.Key, []int{all[0].mostIn}, "%s took effect more than once: its effect %s is listed %d times in op %d",
			requestNamed(r.Key), display.Clip(all[0].ID), all[0].times, all[0].mostIn)
	}
}

func (a *account) differentResults(r *idempotent.Request) {
	all := successful(r)
	if i := slices.IndexFunc(all, func(other idempotent.Attempt) bool { return other.Result != all[0].Result }); i >= 0 {
		a.report("different-reply", r.Key, []int{all[0].End, all[i].End}, "%s got the result %s in op %d, but %s in op %d",
			requestNamed(r.Key), display.Clip(all[0].Result), all[0].End, display.Clip(all[i].Result), all[i].End)
	}
}

// replaced reports a request whose only listed effect is not the one that was acknowledged.
func (a *account) replaced(r *idempotent.Request) {
	listed := a.ofKey[r.Key]
	if len(listed) != 1 {
		return
	}
	e := listed[0]
	for _, attempt := range successful(r) {
		if attempt.ID != e.ID {
			a.report("lost-acknowledged-effect", r.Key, []int{attempt.End, e.first}, "%s was acknowledged with the effect %s in op %d, but has only another effect, %s, in op %d",
				requestNamed(r.Key), display.Clip(attempt.ID), attempt.End, display.Clip(e.ID), e.first)
			return
		}
	}
}

// uncaused reports an effect that no attempt before its first listing can have caused.
func (a *account) uncaused(e *effect) {
	var before []idempotent.Attempt
	if r := a.Request(e.Key); r != nil {
		before = slices.DeleteFunc(slices.Clone(r.Attempts), func(attempt idempotent.Attempt) bool { return attempt.Begin > e.first })
	}
	// A service that repeats its own write meets its own key. It then rightly refuses an attempt that took effect.
	mayHaveWorked := func(attempt idempotent.Attempt) bool { return attempt.Outcome != histories.Fail || attempt.Refused }
	switch {
	case len(before) == 0:
		a.report("effect-from-nowhere", e.Key, []int{e.first}, "the account %s has the effect %s with the idempotency key %s in op %d, but no client had sent that key for this account",
			a.Name, display.Clip(e.ID), display.Clip(e.Key), e.first)
	case !slices.ContainsFunc(before, mayHaveWorked):
		a.report("failed-effect", e.Key, []int{before[0].End, e.first}, "%s has the effect %s in op %d, although each of its attempts was reported as failed, the first in op %d",
			requestNamed(e.Key), display.Clip(e.ID), e.first, before[0].End)
	}
}

// reusedIDs reports each id that the results or listings of the account give to two requests.
func (a *account) reusedIDs() {
	type use struct {
		key string
		op  int
	}
	first, reported := map[string]use{}, map[string]bool{}
	note := func(id string, u use) {
		switch earlier, known := first[id]; {
		case !known:
			first[id] = u
		case earlier.key != u.key && !reported[id]:
			reported[id] = true
			a.report("id-reused", u.key, []int{earlier.op, u.op}, "the id %s belongs to the idempotency key %s in op %d, and to the key %s in op %d",
				display.Clip(id), display.Clip(earlier.key), earlier.op, display.Clip(u.key), u.op)
		}
	}
	for _, r := range a.Requests {
		for _, attempt := range successful(r) {
			note(attempt.ID, use{r.Key, attempt.End})
		}
	}
	for _, e := range a.effects {
		note(e.ID, use{e.Key, e.first})
	}
}

// missingEffects reports the requests that an overdue listing lacks, although they were known to have
// an effect before the first overdue read began.
func (a *account) missingEffects() {
	reported := map[string]bool{}
	for _, read := range a.Listings {
		if !read.Overdue {
			continue
		}
		has := map[string]bool{}
		for _, e := range read.Effects {
			has[e.Key] = true
		}
		for _, r := range a.Requests {
			if !has[r.Key] && !reported[r.Key] {
				reported[r.Key] = a.missingEffect(r, read)
			}
		}
	}
}

// missingEffect adds the anomaly of a request that the overdue read lacks, and reports whether there is one.
func (a *account) missingEffect(r *idempotent.Request, read idempotent.Read) bool {
	for _, attempt := range successful(r) {
		if attempt.End < a.due {
			a.report("lost-acknowledged-effect", r.Key, []int{attempt.End, read.End}, "%s was acknowledged in op %d, but has no effect in op %d%s",
				requestNamed(r.Key), attempt.End, read.End, a.waited(attempt.End, read))
			return true
		}
	}
	for _, e := range a.ofKey[r.Key] {
		if e.first < a.due {
			a.report("ledger-changed", r.Key, []int{e.first, read.End}, "%s has the effect %s in op %d, but none in op %d%s",
				requestNamed(r.Key), display.Clip(e.ID), e.first, read.End, a.waited(e.first, read))
			return true
		}
	}
	return false
}
