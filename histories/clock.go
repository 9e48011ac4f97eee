package histories

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// Backwards describes clients' ops whose times contradict their order in a file: an
// invocation has an earlier time than a success in a line before, or a success has an
// earlier time than an invocation in a line before.
//
// Checkers trust the order of the file. If the times are right instead, checkers may err
// about which operations were concurrent.
type Backwards struct {
	Ops  int           // number of ops whose time contradicts the order of the file
	By   time.Duration // largest difference between two times that contradict the order of the file
	Line int           // line of the first op whose time contradicts the order of the file
}

// timeCheck compares the times of a file's ops with their order. It also finds out
// whether the times are in seconds or in nanoseconds.
type timeCheck struct {
	found     Backwards
	lastBegin Time // latest time of an invocation so far
	lastEnd   Time // latest time of a success so far
	begun     bool
	ended     bool
	untimed   bool // an op has no time
	seconds   bool
}

// add compares the time of the client's op r with the ops before it. n is the line of r.
func (c *timeCheck) add(r *record, n int) {
	if r.has&hasTime == 0 {
		c.untimed = true
		return
	}
	switch r.typ {
	case Invoke:
		if c.ended && r.time < c.lastEnd {
			c.note(c.lastEnd-r.time, n)
		}
		if !c.begun || r.time > c.lastBegin {
			c.begun, c.lastBegin = true, r.time
		}
	case OK:
		if c.begun && r.time < c.lastBegin {
			c.note(c.lastBegin-r.time, n)
		}
		if !c.ended || r.time > c.lastEnd {
			c.ended, c.lastEnd = true, r.time
		}
	}
}

func (c *timeCheck) note(by Time, n int) {
	if c.found.Ops++; c.found.Ops == 1 {
		c.found.Line = n
	}
	c.found.By = max(c.found.By, by.Duration())
}

// A time with a fraction, such as 1.5, is in seconds if it is less than secondsMax. A
// larger one is in nanoseconds: as seconds since 1970, it would be after the year 2286.
const secondsMax = 1e10

// scale converts the time of r to nanoseconds. Files give times in nanoseconds or in
// seconds. A time with a fraction shows that all times of the file are in seconds. At the
// first one, scale also converts the earlier times, which are already in columns.
func (c *timeCheck) scale(columns *columns, r *record) {
	if r.fraction != 0 && !c.seconds && r.fraction < secondsMax && r.fraction > -secondsMax {
		c.seconds = true
		for i, t := range columns.time {
			columns.time[i] = inSeconds(float64(t))
		}
		c.lastBegin, c.lastEnd, c.found.By = inSeconds(float64(c.lastBegin)), inSeconds(float64(c.lastEnd)), time.Duration(inSeconds(float64(c.found.By)))
	}
	switch {
	case c.seconds && r.fraction != 0:
		r.time = inSeconds(r.fraction)
	case c.seconds:
		r.time = inSeconds(float64(r.time))
	}
}

// inSeconds returns s seconds as a Time. It limits the result to the range that a Time may
// have.
func inSeconds(s float64) Time {
	const most = timeMax / 1_000_000_000
	whole, rest := math.Modf(max(-most, min(most, s)))
	return Time(whole)*1e9 + Time(math.Round(rest*1e9))
}

func (c *timeCheck) result() (Backwards, bool) {
	if c.untimed {
		return Backwards{}, c.seconds
	}
	return c.found, c.seconds
}

// ByTime returns the ops of h sorted by their times. If a client would begin an operation before
// it ended its last one, ByTime fails. If all times are 0, h has none, and keeps its order.
//
// Calls of different clients overlap if one ends at the time at which the other begins. So the
// ops of one time begin with invocations, and end with completions. Each client's ops keep their
// order, however. If a client ends a call and begins the next one at that time, these ops stand
// together in the middle. Of two such clients, the earlier one in h comes first.
func ByTime(h History) (History, error) {
	order := make([]int, h.Len())
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(h.Time(i), h.Time(j)) })
	timed := h.Len() > 0 && (h.Time(order[0]) != 0 || h.Time(order[h.Len()-1]) != 0)
	for from, to := 0, 0; timed && from < len(order); from = to {
		for to < len(order) && h.Time(order[to]) == h.Time(order[from]) {
			to++
		}
		if to-from > 1 {
			overlap(h, order[from:to])
		}
	}
	b := Builder{Compact: true}
	b.Grow(len(order))
	for _, i := range order {
		if err := b.addFrom(h, i); err != nil {
			return History{}, fmt.Errorf("the history is invalid once its ops are sorted by time: %w", err)
		}
	}
	return b.History().WithCompleteness(h.Completeness()), nil
}

// overlap sorts the ascending indices of ops that have the same time, as ByTime describes.
func overlap(h History, ops []int) {
	first, last := map[Process]int{}, map[Process]int{}
	for _, i := range ops {
		if _, seen := first[h.Process(i)]; !seen {
			first[h.Process(i)] = i
		}
		last[h.Process(i)] = i
	}
	place := func(i int) int {
		switch p := h.Process(i); {
		case !p.Client():
			return i
		case i == first[p] && h.Type(i) == Invoke:
			return -1
		case i == last[p] && h.Type(i) != Invoke && h.Pair(i) >= 0:
			return h.Len()
		default:
			return first[p]
		}
	}
	slices.SortStableFunc(ops, func(i, j int) int { return cmp.Compare(place(i), place(j)) })
}
