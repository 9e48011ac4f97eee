package kafka

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func (o *oracle) unrecorded(q *request) bool {
	polls := slices.ContainsFunc(q.mops, func(m micro) bool { return !m.send })
	return polls && q.outcome == histories.Info && (q.end == none || q.blank || !o.committed(q))
}

func (o *oracle) returnedInDoubt(r record) bool {
	return slices.ContainsFunc(o.uses, func(u use) bool { return !u.send && u.same(r) && o.unrecorded(u.by) })
}

// mayBeTaken reports whether an unrecorded poll may have returned r before an op.
func (o *oracle) mayBeTaken(r record, before int) bool {
	sender := o.sender(r)
	return o.returnedInDoubt(r) || slices.ContainsFunc(o.requests, func(q *request) bool {
		return o.unrecorded(q) && (q.end == none || q.blank) && q != sender && q.begin < before && (q.end == none || q.end > sender.begin)
	})
}

func (o *oracle) mayEverBeTaken(r record) bool { return o.mayBeTaken(r, math.MaxInt) }

// lost reports whether a later message than r was polled, and no unrecorded poll explains that.
func (o *oracle) lost(r record) bool {
	switch {
	case !o.overtaken(r) || !o.committed(o.sender(r)):
		return false
	case len(o.finalsMissing(r)) > 0:
		return true
	case o.returnedInDoubt(r):
		return false
	}
	later := o.overtaker(r)
	if !o.mayBeTaken(r, later.by.end) {
		return true
	}
	from, to := 0, max(0, later.offset)
	if own := o.offsets(r); len(own) > 0 {
		from, to = slices.Max(own), slices.Max(own)
	}
	for offset := from; offset <= to; offset++ {
		if !o.steppedOver(r.key, offset) {
			return false
		}
	}
	return true
}

// overtaker returns the poll of the furthest message that follows r.
func (o *oracle) overtaker(r record) use {
	var furthest record
	if !o.passed(r) && len(o.successorsInLog(r)) == 0 {
		return slices.MaxFunc(o.sentAfterCommit(r), func(u, v use) int { return o.sender(u.record).begin - o.sender(v.record).begin })
	}
	if !o.passed(r) {
		successors := o.successorsInLog(r)
		furthest = successors[len(successors)-1].record
	} else {
		offset := none
		for _, q := range o.requests {
			for _, u := range append(o.of(q, r.key, true), o.of(q, r.key, false)...) {
				if own := o.offsets(u.record); o.polled(u.record) && len(own) > 0 && own[0] > offset {
					furthest, offset = u.record, own[0]
				}
			}
		}
	}
	return o.polls(func(u use) bool { return u.same(furthest) })[0]
}

// steppedOver reports whether a recorded poll returned an offset, or a later one from a position before it.
func (o *oracle) steppedOver(key, offset int) bool {
	for _, q := range filter(o.requests, o.committed) {
		position := o.positionBefore(q, key)
		for _, u := range o.placedPolls(q, key) {
			if u.offset == offset || position != none && position <= offset && offset < u.offset {
				return true
			}
			position = u.offset
		}
	}
	return false
}

func (o *oracle) placedPolls(q *request, key int) []use {
	return filter(o.of(q, key, false), func(u use) bool { return u.offset != none })
}

// positionBefore returns where the consumer of q surely was in a key, or none.
func (o *oracle) positionBefore(q *request, key int) int {
	if assigns := filter(o.earlier(q), (*request).reassigns); len(assigns) > 0 && assigns[0].f == "subscribe" {
		return none
	}
	for _, p := range o.earlier(q) {
		switch polled := o.placedPolls(p, key); {
		case p.seeks && p.ok() && slices.Contains(p.keys, key):
			return 0
		case p.reassigns() || o.unrecorded(p):
			return none
		case o.committed(p) && len(polled) > 0:
			return polled[len(polled)-1].offset
		}
	}
	return none
}

func TestPollWithoutResultProvesNoLoss(t *testing.T) {
	const (
		start  = `0 send [["send",1,[0,7]]]; 0 send [["send",1,[1,8]]]; 0 send [["send",1,[2,9]]]; 1 poll [["poll",{"1":[[0,7]]}]]; `
		third  = `; 1 poll [["poll",{"1":[[2,9]]}]]`
		reason = "vacuous committed messages were never polled, but the result of the poll op 4 was not recorded"
	)
	for _, test := range []struct{ polls, says string }{
		{`1 poll [["poll",{}]]`, "invalid"},
		{`1 poll [["poll"]]`, reason},
		{`1 poll [["poll"]]` + third, reason},
		{`1 poll? [["poll"]]` + third, "vacuous op 1 sent 8 at offset 1, and no successful poll returned it; a poll of unknown outcome"},
		{`1 poll! [["poll"]]` + third, "invalid"},
		{`2 poll? [["poll"]]` + third, "invalid"},
	} {
		r := New(Options{Drained: true}).Check(t.Context(), checkertest.Compactly(t, start+test.polls))
		if says := r.Verdict.String() + " " + r.Why; !strings.HasPrefix(says, test.says) {
			t.Errorf("%s: %s, want %s", test.polls, says, test.says)
		}
	}
}
