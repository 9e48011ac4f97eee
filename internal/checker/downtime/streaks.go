package downtime

import (
	"cmp"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A streak has the unserved requests of a part between two of its successes, in the order of their starts.
type streak struct {
	part     string
	unserved []request
	from, to histories.Time
	resumed  histories.Time // the next success, or never
}

// A survey has the requests of a run, divided into parts in one way.
type survey struct {
	uses   []use                                     // in the order of their starts
	total  map[bool]timeline.Periods[histories.Time] // the outages of all reads and of all writes, by request.write
	pauses []histories.Time                          // the times at which the load has paused or ended
	usual  map[string]*share                         // by kind of operation: the unserved requests

	ids    map[string]int // the number of each part
	states []partState    // by that number; zero outside of partsOut
}

// A share counts some requests among all.
type share struct{ some, all float64 }

func (s *share) add(counts bool) {
	s.all++
	if counts {
		s.some++
	}
}

func (s *share) remove(counts bool) {
	s.all--
	if counts {
		s.some--
	}
}

// logLikelihood returns that of the requests of s, if each counts with the same probability.
func (s share) logLikelihood() (sum float64) {
	for _, n := range []float64{s.some, s.all - s.some} {
		if n > 0 {
			sum += n * math.Log(n/s.all)
		}
	}
	return sum
}

func surveyOf(uses []use, total []Outage) survey {
	slices.SortStableFunc(uses, func(a, b use) int { return cmp.Compare(a.began, b.began) })
	s := survey{uses: uses, total: map[bool]timeline.Periods[histories.Time]{}, usual: map[string]*share{}, ids: map[string]int{}}
	for _, o := range total {
		write := o.Requests == "writes"
		s.total[write] = timeline.Union(s.total[write], []timeline.Period[histories.Time]{{From: o.From, To: o.To()}})
	}
	busyUntil := histories.Time(0)
	for i, u := range uses {
		for _, part := range u.parts {
			id, known := s.ids[part]
			if !known {
				id = len(s.states)
				s.ids[part], s.states = id, append(s.states, partState{})
			}
			uses[i].ids = append(uses[i].ids, id)
		}
		busyUntil = max(busyUntil, u.ended)
		if i+1 == len(uses) || uses[i+1].began > busyUntil.Add(idleMin) {
			s.pauses = append(s.pauses, busyUntil)
		}
		if s.usual[u.f] == nil {
			s.usual[u.f] = new(share)
		}
		if u.outcome != redirected {
			s.usual[u.f].add(u.unserved())
		}
	}
	return s
}

// pauseAfter returns the first pause of the load from t on, which must not be later than the last request.
func (s survey) pauseAfter(t histories.Time) histories.Time {
	i, _ := slices.BinarySearch(s.pauses, t)
	return s.pauses[i]
}

// outages returns known with the outages of the parts, which name returns the words for.
func (s survey) outages(known []Outage, shortest time.Duration, name func(part string) string) []Outage {
	for write, requests := range []string{"reads", "writes"} {
		tries := map[[2]int64]int{} // by the magnitude of a streak's length, and its start in that unit
		for _, st := range s.streaks(write == 1, shortest) {
			o := Outage{Requests: requests, Part: name(st.part), From: st.from, Duration: (st.to - st.from).Duration(), resumed: st.resumed}
			magnitude := bits.Len64(uint64(o.Duration))
			similar := [2]int64{int64(magnitude), int64(st.from) >> (magnitude - 1)}
			if tries[similar] == triesMax || slices.ContainsFunc(known, func(k Outage) bool { return k.covers(o) }) {
				continue
			}
			out := s.prove(st)
			if out > 0 {
				st = s.trimmed(st)
				o.Duration = (st.to - st.from).Duration()
			}
			if out == 0 || o.Duration < shortest || slices.ContainsFunc(known, func(k Outage) bool { return k.covers(o) }) {
				tries[similar]++
				continue
			}
			n := len(st.unserved)
			pause, retired := s.pauseAfter(st.to), st.unserved[n-1].ended.Add(retiredGaps*o.Duration/time.Duration(n))
			o.Others, o.Open = out-1, st.resumed > pause && pause <= retired
			o.endless = o.Open
			known = append(slices.DeleteFunc(known, func(k Outage) bool { return k.Part != "" && o.covers(k) }), o.with(st.unserved))
		}
	}
	return known
}

// streaks returns the streaks of the reads or of the writes that last at least for shortest, the longest first. A pause of
// the load ends a streak. A request that times out shows only that its part was out when it began.
func (s survey) streaks(write bool, shortest time.Duration) (all []streak) {
	successes, unserved, byError := map[string][]histories.Time{}, map[string][]*request{}, map[string][]use{}
	for _, u := range s.uses {
		if u.write == write && u.outcome != succeeded && u.unserved() && u.parts != nil {
			err := varying.ReplaceAllString(u.err, "N")
			byError[err] = append(byError[err], u)
		}
		for _, part := range u.parts {
			if u.write == write && u.outcome == succeeded {
				successes[part] = append(successes[part], u.ended)
			}
			if u.write == write && u.unserved() {
				unserved[part] = append(unserved[part], u.request)
			}
		}
	}
	for _, part := range slices.Sorted(maps.Keys(unserved)) {
		ends := append(successes[part], never)
		slices.Sort(ends)
		successes[part] = ends
		for rest := unserved[part]; len(rest) > 0; {
			st := streak{part: part, from: rest[0].began}
			next, _ := slices.BinarySearch(ends, st.from+1)
			st.resumed = ends[next]
			n, limit := 0, min(st.resumed-1, s.pauseAfter(st.from))
			for ; n < len(rest) && rest[n].began <= limit; n++ {
				st.to = max(st.to, rest[n].outUntil(st.resumed))
			}
			if (st.to - st.from).Duration() >= shortest {
				for _, r := range rest[:n] {
					st.unserved = append(st.unserved, *r)
				}
				all = append(all, st)
			}
			rest = rest[n:]
		}
	}
	for _, err := range slices.Sorted(maps.Keys(byError)) {
		all = append(all, s.sharedStreaks(byError[err], successes, shortest)...)
	}
	slices.SortStableFunc(all, func(a, b streak) int { return cmp.Compare(b.to-b.from, a.to-a.from) })
	return all
}

// sharedStreaks returns the streaks of several parts together, such as the keys of a shard, each of which may get few
// requests or be in use only briefly. Such a streak has consecutive failures with one error. Each of them has a part without
// a success in the whole streak. successes has the times of each part's successes in order, and then never.
func (s survey) sharedStreaks(failures []use, successes map[string][]histories.Time, shortest time.Duration) (all []streak) {
	resumed := func(part string, from histories.Time) histories.Time {
		next, _ := slices.BinarySearch(successes[part], from+1)
		return successes[part][next]
	}
	holds := func(first, last int) bool {
		from, to := failures[first].began, failures[last].began
		isOut := func(part string) bool { return resumed(part, from) > to }
		return to <= s.pauseAfter(from) && !slices.ContainsFunc(failures[first:last+1], func(u use) bool { return !slices.ContainsFunc(u.parts, isOut) })
	}
	for first, last := 0, 0; last < len(failures); last++ {
		first += sort.Search(last-first, func(n int) bool { return holds(first+n, last) })
		last += sort.Search(len(failures)-last-1, func(n int) bool { return !holds(first, last+n+1) })
		own := failures[first : last+1]
		for first > 0 && len(own) > 1 && own[0].began < failures[first-1].began.Add(shortest/strayShare) {
			own = own[1:]
		}
		st, failed := streak{from: own[0].began, to: failures[last].began}, map[string]int{}
		for _, u := range own {
			st.unserved = append(st.unserved, *u.request)
			for _, part := range u.parts {
				failed[part]++
				if failed[part] > failed[st.part] && resumed(part, st.from) > st.to {
					st.part, st.resumed = part, resumed(part, st.from)
				}
			}
		}
		if (st.to - st.from).Duration() >= shortest {
			all = append(all, st)
		}
	}
	return all
}

// trimmed returns a streak without the redirections at its end that did not go to a node that served its part next.
func (s survey) trimmed(st streak) streak {
	const successesMax = 16 // the leader may change again later
	var next []string
	for _, u := range s.uses {
		if len(next) < successesMax && u.ended >= st.resumed && u.outcome == succeeded && u.write == st.unserved[0].write && slices.Contains(u.parts, st.part) {
			next = append(next, u.node)
		}
	}
	missedLeader := func(r request) bool { return next != nil && r.outcome == redirected && !slices.Contains(next, r.node) }
	n := len(st.unserved)
	for n > 0 && missedLeader(st.unserved[n-1]) {
		n--
	}
	if n < len(st.unserved) {
		st.unserved, st.to = st.unserved[:n], st.from
		for _, r := range st.unserved {
			st.to = max(st.to, r.outUntil(st.resumed))
		}
	}
	return st
}

// outUntil returns the time until which the unserved request r shows that its part was out. resumed is the part's next success.
func (r request) outUntil(resumed histories.Time) histories.Time {
	if r.slow {
		return max(r.began, min(r.ended, resumed))
	}
	return r.began
}
