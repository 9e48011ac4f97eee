package downtime

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/data/timeline"
	"github.com/torture-harness/torture/internal/data/variant"
	"github.com/torture-harness/torture/internal/judge/kinds"
	"github.com/torture-harness/torture/internal/judge/refusal"
)

// This file finds partial outages. A part is a class of requests, one key, both, or a pair of written keys. Each part gets
// few requests, so a system that fails at random also has parts with several failures in a row. Such a streak is an outage
// only if the failures of its period stick to certain parts.

const (
	// oddsMin are the least odds against chance for a partial outage. From oddsInDoubt on, one that would exceed the
	// limit withholds the verdict.
	oddsMin, oddsInDoubt = 10_000, 300
	// triesMax is the number of streaks of similar start and length that are tested in vain. It keeps the work for a
	// flaky system nearly linear.
	triesMax = 8
	// The load has moved on to other keys if a key gets no request for retiredGaps times their mean distance.
	retiredGaps = 5
	// largeMin is the least size in bytes from which values form a class.
	largeMin = 32
	// mostFailShare is the least share of failures beside total outages that only result from an outage of most parts.
	mostFailShare = 1.0 / 3
)

// A use is a request with the names of its parts.
type use struct {
	*request
	parts []string
}

// A streak has the unserved requests of a part between two of its successes, in the order of their starts.
type streak struct {
	part     string
	unserved []request
	from, to histories.Time
	resumed  histories.Time // the next success, or never
}

// partialOutages returns the partial outages that no other outage covers. total has the other outages.
func (o Options) partialOutages(h histories.History, requests []request, total []Outage, shortest time.Duration, odds float64) []Outage {
	first := slices.IndexFunc(requests, func(r request) bool { return r.outcome == succeeded })
	if first < 0 || !slices.ContainsFunc(requests, request.unserved) {
		return nil
	}
	var byKind, bySize, byKey, byPair []use
	ofClass := map[string][]use{} // by key
	for i := first; i < len(requests); i++ {
		r := &requests[i]
		if o.Undeclared && r.outcome == failed && h.Type(r.end) == histories.Fail { // the state of its key may call for that error
			continue
		}
		if r.f == "watch" && r.outcome == refused { // unlike other refusals, it shows no service
			continue
		}
		keys := kinds.Keys(r.f, h.Key(r.begin), h.Value(r.begin), r.write)
		if r.f == "watch" && r.begin < r.end && refusal.StreamOf(h, r.begin) == refusal.AnyKey {
			keys = []string{refusal.AnyKey}
		}
		names, sizes := kindsOfRequest(h, *r, keys), sizesReached(h, r.begin)
		byKind, byKey = append(byKind, use{r, names}), append(byKey, use{r, keys})
		for _, class := range slices.Concat(names, sizes) {
			ofClass[class] = append(ofClass[class], use{r, keys})
		}
		if r.write {
			bySize = append(bySize, use{r, sizes})
		}
		if pair := kinds.Pair(r.f, h.Key(r.begin), h.Value(r.begin)); pair != nil {
			byPair = append(byPair, use{r, pair})
		}
	}
	all := slices.Clone(total)
	add := func(uses []use, format string) {
		all = surveyOf(uses, total, odds).outages(all, shortest, func(part string) string { return fmt.Sprintf(format, strings.Trim(part, `"`)) })
	}
	add(byKind, "%s")
	add(byKey, "key %.80s")
	add(bySize, "%s")
	for _, class := range slices.Sorted(maps.Keys(ofClass)) {
		add(ofClass[class], strings.ReplaceAll(class, "%", "%%")+" of key %.80s")
	}
	add(byPair, "keys %.160s together")
	return all[len(total):]
}

// kindsOfRequest returns the name of r, and further names for a write with several keys or with certain kinds of steps.
func kindsOfRequest(h histories.History, r request, keys []string) []string {
	names := []string{r.f}
	if r.write && len(keys) > 1 {
		names = append(names, r.f+" of several keys")
	}
	var steps []string
	if value := h.Value(r.begin); r.write && bytes.HasPrefix(value, []byte(`[["`)) {
		jsontext.Elements(value, func(step []byte) {
			part, _ := jsontext.Parts(step)
			steps = append(steps, fmt.Sprintf("%.20s", bytes.Trim(part[0], `"`)))
		})
		slices.Sort(steps)
		names = append(names, r.f+" with "+strings.Join(slices.Compact(steps), " and "))
	}
	return names
}

// sizesReached returns a name for each power of two that the size of some padded value of the invocation i reaches.
func sizesReached(h histories.History, i int) (names []string) {
	largest := int64(0)
	jsontext.Elements(h.Ext(i, variant.SizesField), func(size []byte) {
		n, _ := jsontext.Integer(size)
		largest = max(largest, n)
	})
	for size := int64(largeMin); size <= largest && size > 0; size *= 2 {
		names = append(names, fmt.Sprintf("values from %d bytes on", size))
	}
	return names
}

// A survey has the requests of a run, divided into parts in one way.
type survey struct {
	uses   []use                                     // in the order of their starts
	total  map[bool]timeline.Periods[histories.Time] // the outages of all reads and of all writes, by request.write
	pauses []histories.Time                          // the times at which the load has paused or ended
	usual  map[string]*share                         // by kind of operation: the unserved requests
	odds   float64                                   // those against chance that suffice for a part with many requests
}

// A share counts some requests among all.
type share struct{ some, all float64 }

func (s *share) add(counts bool) {
	if s.all++; counts {
		s.some++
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

func surveyOf(uses []use, total []Outage, odds float64) survey {
	slices.SortStableFunc(uses, func(a, b use) int { return cmp.Compare(a.began, b.began) })
	s := survey{uses: uses, odds: odds, total: map[bool]timeline.Periods[histories.Time]{}, usual: map[string]*share{}}
	for _, o := range total {
		write := o.Requests == "writes"
		s.total[write] = timeline.Union(s.total[write], []timeline.Period[histories.Time]{{From: o.From, To: o.To()}})
	}
	busyUntil := histories.Time(0)
	for i, u := range uses {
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
		st, failed := streak{from: failures[first].began, to: failures[last].began}, map[string]int{}
		for _, u := range failures[first : last+1] {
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
	startOf := func(t histories.Time) int {
		return sort.Search(len(s.uses), func(i int) bool { return s.uses[i].began >= t })
	}
	return s.uses[startOf(st.from):startOf(st.to+1)]
}

// partsOut returns the number of parts that were out during a streak, or 0 if chance may explain it. It reads the
// selected requests of that period, at the nodes that served any such request then. Two tests must pass:
//
//   - So many unserved requests are unusual for their kinds of operations.
//   - One rate of failures for the unserved parts and another for the rest fit far better than a common rate. This
//     likelihood-ratio test charges for the choice of the parts, so that keys with a single request prove nothing.
func (s survey) partsOut(st streak, selects func(use) bool) int {
	period := s.during(st)
	serving, served := map[server]bool{}, map[string]bool{}
	for _, u := range period {
		if selects(u) && u.outcome == succeeded && (!u.slow || u.ended < st.to) {
			serving[server{u.node, u.write}] = true
			for _, part := range u.parts {
				served[part] = served[part] || u.ended < st.to // else it may have waited too, if only briefly
			}
		}
	}
	period = slices.DeleteFunc(slices.Clone(period), func(u use) bool {
		return !selects(u) || !serving[server{u.node, u.write}]
	})
	isOut := map[string]bool{} // has each part that got a request
	for _, u := range period {
		for _, part := range u.parts {
			isOut[part] = isOut[part] || u.unserved() && !served[part]
		}
	}
	var parts, common, within, rest share
	for _, out := range isOut { // the order makes no difference
		parts.add(out)
	}
	surprise, own := 0.0, 0
	for _, u := range period {
		common.add(u.unserved())
		if slices.Contains(u.parts, st.part) {
			own++
		}
		if slices.ContainsFunc(u.parts, func(part string) bool { return isOut[part] }) {
			within.add(u.unserved())
			if u.unserved() {
				surprise -= math.Log((s.usual[u.f].some + 1) / (s.usual[u.f].all + 2))
			}
		} else {
			rest.add(u.unserved())
		}
	}
	gain := parts.logLikelihood() + within.logLikelihood() + rest.logLikelihood() - common.logLikelihood()
	sticks := gain >= math.Log(oddsMin) || gain >= math.Log(s.odds) && own >= unusualRequests
	if !isOut[st.part] || within.some*rest.all <= rest.some*within.all || !sticks || surprise < math.Log(oddsMin) {
		return 0
	}
	return int(parts.some)
}
