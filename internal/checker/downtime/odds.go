package downtime

import (
	"math"
	"slices"
	"sort"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// This file tells the streaks of an outage from those of chance.

// prove returns partsOut for the first choice of requests with a result. A shard often fails both reads and writes, and
// then has more evidence in both. The requests during a total outage prove nothing, since the keys of that time all
// fail. They count only if many others fail too, as the total outage may then result from that of most parts.
func (s survey) prove(st streak) int {
	sameClass := func(u use) bool { return u.write == st.unserved[0].write }
	outsideTotal := func(u use) bool { return !s.total[u.write].Contains(u.began) }
	choices := []func(use) bool{func(u use) bool { return sameClass(u) && outsideTotal(u) }, outsideTotal}
	if s.mostFail(st) {
		choices = append([]func(use) bool{sameClass, func(use) bool { return true }}, choices...)
	}
	for _, selects := range choices {
		if out := s.partsOut(st, selects); out > 0 {
			return out
		}
	}
	return 0
}

// mostFail reports whether many requests of a streak's period fail beside the total outages. Each
// return of such an outage counts as a failure, since it has absorbed the adjacent ones.
func (s survey) mostFail(st streak) bool {
	write := st.unserved[0].write
	var beside share
	for _, u := range s.during(st) {
		if u.write == write && !s.total[write].Contains(u.began) && (u.outcome == succeeded || u.outcome == failed) {
			beside.add(u.unserved())
		}
	}
	outages := slices.DeleteFunc(slices.Clone(s.total[write]), func(p timeline.Period[histories.Time]) bool { return p.To < st.from || p.From > st.to })
	return len(outages) > 0 && beside.some+float64(len(outages)-1) >= beside.all*mostFailShare
}

// during returns the requests that began during a streak.
func (s survey) during(st streak) []use {
	first := func(t histories.Time) int {
		return sort.Search(len(s.uses), func(i int) bool { return s.uses[i].began >= t })
	}
	return s.uses[first(st.from):first(st.to+1)]
}

// A partState is what one period shows of a part.
type partState struct{ asked, served, out bool }

// partsOut returns the number of parts that were out during a streak, or 0 if chance may explain it. It reads the
// selected requests of that period, at the nodes that served any such request then. Two tests must pass:
//
//   - So many unserved requests are unusual for their kinds of operations.
//   - One rate of failures for the unserved parts and another for the rest fit far better than a common rate. This
//     likelihood-ratio test charges for the choice of the parts, so that keys with a single request prove nothing.
func (s survey) partsOut(st streak, selects func(use) bool) int {
	period, serving := s.during(st), map[server]bool{}
	states := s.states
	defer func() {
		for _, u := range period {
			for _, id := range u.ids {
				states[id] = partState{}
			}
		}
	}()
	for _, u := range period {
		if u.outcome == succeeded && (!u.slow || u.ended < st.to) && selects(u) {
			serving[server{u.node, u.write}] = true
			for _, id := range u.ids {
				states[id].served = states[id].served || u.ended < st.to // else it may have waited too, if only briefly
			}
		}
	}
	var counted []*use
	var parts, common, within, rest share
	for i, u := range period {
		if !serving[server{u.node, u.write}] || !selects(u) {
			continue
		}
		counted = append(counted, &period[i])
		for _, id := range u.ids {
			state := &states[id]
			if !state.asked {
				state.asked, parts.all = true, parts.all+1
			}
			if u.unserved() && !state.served && !state.out {
				state.out, parts.some = true, parts.some+1
			}
		}
	}
	surprise := 0.0
	for _, u := range counted {
		common.add(u.unserved())
		if slices.ContainsFunc(u.ids, func(id int) bool { return states[id].out }) {
			within.add(u.unserved())
			if u.unserved() {
				surprise -= math.Log((s.usual[u.f].some + 1) / (s.usual[u.f].all + 2))
			}
		} else {
			rest.add(u.unserved())
		}
	}
	gain := parts.logLikelihood() + within.logLikelihood() + rest.logLikelihood() - common.logLikelihood()
	own, known := s.ids[st.part]
	if !known || !states[own].out || within.some*rest.all <= rest.some*within.all || min(gain, surprise) < math.Log(oddsMin) {
		return 0
	}
	return int(parts.some)
}
