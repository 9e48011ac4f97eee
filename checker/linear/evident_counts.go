package linear

import (
	"fmt"
	"math"

	"github.com/torture-harness/torture/internal/base/plural"
)

// tally describes an object with a number that calls add to: a counter, or the length of a log.
type tally struct {
	init int64
	// of returns what c adds, and the number that it found before, if it shows that.
	of func(c ObjectCall) (by, found int64, finds bool)
	// noun is put before a number in sentences, such as "the length ".
	noun string
}

// outOfRange returns the proof that a call found a number which no order of the calls gives, or
// nil. It takes n log n time. The number must lie between the least and the greatest sum of the
// calls that can precede it. If no call subtracts, two more rules hold. The number is not below
// one that an earlier call left behind, and no two calls that add have found the same number.
func (t tally) outOfRange(part []span[ObjectCall]) *witness {
	type move struct {
		by, found int64
		finds     bool
		ended     [2]int64 // sums of the negative and of the positive amounts of the calls that ended before
		highest   int      // of those calls, the one that left the greatest number behind, or noCall
	}
	moves, reach, grows := make([]move, len(part)), math.Abs(float64(t.init)), true
	for i, s := range part {
		m := &moves[i]
		m.by, m.found, m.finds = t.of(s.call)
		m.finds, m.highest = m.finds && !s.open(), noCall
		reach, grows = reach+math.Abs(float64(m.by)), grows && m.by >= 0
	}
	if reach > 1<<62 {
		return nil // the number may wrap around
	}
	add := func(sums *[2]int64, by int64) { sums[0], sums[1] = sums[0]+min(by, 0), sums[1]+max(by, 0) }
	left := func(i int) int64 { return moves[i].found + moves[i].by }
	byEnd := sortedBy(len(part), func(i int) (int, bool) { return part[i].end, !part[i].open() })
	var sums [2]int64
	highest, rest := noCall, byEnd
	for i, s := range part {
		if s.begin < 0 {
			continue
		}
		for ; len(rest) > 0 && part[rest[0]].end < s.begin; rest = rest[1:] {
			k := int(rest[0])
			if add(&sums, moves[k].by); moves[k].finds && (highest == noCall || left(k) > left(highest)) {
				highest = k
			}
		}
		moves[i].ended, moves[i].highest = sums, highest
	}

	var begun [2]int64
	adders, next := map[int64]int{}, 0 // by the number that they found
	for _, i := range byEnd {
		for ; next < len(part) && part[next].begin <= part[i].end; next++ {
			add(&begun, moves[next].by)
		}
		m := moves[i]
		if !m.finds {
			continue
		}
		down, up := t.init+begun[0]-min(m.by, 0), t.init+begun[1]-max(m.by, 0)
		least, most := down+m.ended[1], up+m.ended[0]
		fail := func(other int, format string, args ...any) *witness {
			return violation(fmt.Sprintf("%s found %s%d, but ", caller(part[i]), t.noun, m.found)+fmt.Sprintf(format, args...), other, int(i)).found
		}
		twin, again := adders[m.found]
		switch {
		case m.found < down || m.found > up:
			w := fail(noCall, "the calls that had begun by then give only %s", between(down, up))
			w.missing = fmt.Sprint("a sum of ", m.found)
			return w
		case grows && m.highest != noCall && m.found < left(m.highest):
			return fail(m.highest, "it was %d after %s, which ended before, and it only grows", left(m.highest), caller(part[m.highest]))
		case m.found < least || m.found > most:
			return fail(noCall, "the calls that ended before it began, with any of those that were open, give only %s", between(least, most))
		case grows && m.by > 0 && again:
			return fail(twin, "so did %s, and each of them raised it", caller(part[twin]))
		case m.by > 0:
			adders[m.found] = int(i)
		}
	}
	return nil
}

// between returns the text of a range of numbers.
func between(least, most int64) string {
	if least == most {
		return fmt.Sprint(least)
	}
	return fmt.Sprintf("%d to %d", least, most)
}

// overdrawn returns the proof that an element left the container more often than it can have
// entered, or nil. It takes n log n time, whether or not elements repeat.
func (k container) overdrawn(part []span[ObjectCall], init []string) *witness {
	stock, next := map[string]int{}, 0
	for _, e := range init {
		stock[e]++
	}
	takes := sortedBy(len(part), func(i int) (int, bool) {
		return part[i].end, !part[i].open() && part[i].call.f == k.take && part[i].call.result != "null"
	})
	for n, i := range takes {
		for ; next < len(part) && part[next].begin < part[i].end; next++ {
			if c := part[next].call; c.f == k.put {
				stock[c.arg]++
			}
		}
		e := part[i].call.result
		if stock[e]--; stock[e] >= 0 {
			continue
		}
		var puts, taken []int
		for p, s := range part[:next] {
			if s.call.f == k.put && s.call.arg == e {
				puts = append(puts, p)
			}
		}
		for _, t := range takes[:n+1] {
			if part[t].call.result == e {
				taken = append(taken, int(t))
			}
		}
		why := fmt.Sprintf("%s %s %s before any call that %s it began", caller(part[i]), k.took, e, k.given)
		if len(taken) > 1 {
			why = fmt.Sprintf("%s %s %s, which makes %d times, but it can have entered the %s only %s by then",
				caller(part[i]), k.took, e, len(taken), k.noun, plural.Count(len(taken)-1, "time"))
		}
		w := violation(why, append(puts, taken...)...).found
		if n := len(w.spans); n > proofCallsMax {
			w.support, w.spans = w.spans[:n-1], w.spans[n-1:]
		}
		return w
	}
	return nil
}
