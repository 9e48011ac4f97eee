package idempotency

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// judgeDeliveries compares the reads downstream with the effects of the account.
func (a *account) judgeDeliveries() {
	a.redelivered()
	a.undelivered()
	a.invented()
}

// redelivered reports the ids that a read has found more often than the account has effects with that id.
func (a *account) redelivered() {
	reported := map[string]bool{}
	for _, read := range a.Deliveries {
		times := map[string]int{}
		for _, id := range read.IDs {
			times[id]++
		}
		for _, id := range read.IDs {
			if times[id] < 2 || reported[id] {
				continue
			}
			effects := 0
			for _, e := range a.ofID[id] {
				effects += e.times
			}
			if times[id] > effects {
				reported[id] = true
				key, subject := a.effectNamed(id)
				a.report("duplicate-delivery", key, []int{read.End}, "%s has arrived downstream %d times in op %d", subject, times[id], read.End)
			}
		}
	}
}

// effectNamed returns the idempotency key of the effect with this id, or "" if it is unknown. subject
// names the effect in a sentence.
func (a *account) effectNamed(id string) (key, subject string) {
	subject = "the effect " + display.Clip(id)
	if listed := a.ofID[id]; listed != nil {
		return listed[0].Key, subject + " of " + requestNamed(listed[0].Key)
	}
	return "", subject + " of the account " + a.Name
}

// undelivered reports the effects that an overdue read lacks downstream, although they were listed before
// the first overdue read began.
func (a *account) undelivered() {
	reported := map[string]bool{}
	for _, read := range a.Deliveries {
		if !read.Overdue {
			continue
		}
		for _, e := range a.effects {
			if e.first < a.due && !reported[e.ID] && !slices.Contains(read.IDs, e.ID) {
				reported[e.ID] = true
				a.report("undelivered-effect", e.Key, []int{e.first, read.End}, "%s has the effect %s in op %d, but that is still missing downstream in op %d%s",
					requestNamed(e.Key), display.Clip(e.ID), e.first, read.End, a.waited(e.first, read))
			}
		}
	}
}

// invented reports the ids that were found downstream before the first overdue read began, and that
// no result and no listing has. One of the listings must be overdue.
func (a *account) invented() {
	i := slices.IndexFunc(a.Listings, func(read idempotent.Read) bool { return read.Overdue })
	if i < 0 {
		return
	}
	listing := a.Listings[i]
	for _, id := range a.tally.Strays() {
		j := slices.IndexFunc(a.Deliveries, func(read idempotent.Read) bool { return read.End < a.due && slices.Contains(read.IDs, id) })
		if j < 0 {
			continue
		}
		found := a.Deliveries[j].End
		a.report("delivery-from-nowhere", "", []int{found, listing.End}, "the id %s has arrived downstream in op %d, but the account %s has no such effect in op %d%s",
			display.Clip(id), found, a.Name, listing.End, a.waited(found, listing))
	}
}
