package idempotency

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// expiries judges how long the service remembered a key. It can measure this time wrongly, so that
// its own field age only counts if it is too short.
func (c *history) expiries(k *key) {
	before := -1
	for _, i := range k.expired {
		v, _ := c.reader.Read(i) // read has found no error
		if age := v.(*record.TransferExpire).Age; c.reader.Has("age") && age < c.o.Retention {
			c.With(keyIs(k.name)).
				Addf("expired-early", []int{i}, "%s: the service forgot the key in op %d after %v, but must remember it for %v", display.Name(k.name), i, histories.Time(age), c.o.Retention)
		} else if last := c.written(k, before, i); last >= 0 && c.soon(last, i) {
			c.With(keyIs(k.name)).
				Addf("expired-early", []int{last, i}, "%s: the service forgot the key in op %d, %v after op %d, but must remember the result for %v", display.Name(k.name), i, c.h.Time(i)-c.h.Time(last), last, c.o.Retention)
		} else {
			k.over = append(k.over, i)
		}
		before = i
	}
}

// soon reports whether the retention time had not passed between two ops, by a clock that runs
// evenly.
func (c *history) soon(from, to int) bool {
	took := (c.h.Time(to) - c.h.Time(from)).Duration()
	return c.clocked() && took < c.o.Retention-c.o.Retention/accuracy && !c.drifted(from, to)
}

// written returns the last op before op i after which, or in which, the service certainly stored a
// result for the key: an effect, or an error. It returns -1 if there is none. The service last
// forgot the key in op before.
func (c *history) written(k *key, before, i int) int {
	last := -1
	if n, _ := slices.BinarySearch(k.done, i); n > 0 {
		last = k.done[n-1]
	}
	n, _ := slices.BinarySearch(k.executed, before)
	if !c.o.Repeats || n == len(k.executed) {
		return last
	}
	first := k.executed[n] // the error was stored after it, and before a client got it
	if slices.ContainsFunc(k.requests, func(r request) bool { return c.stored(r) && r.Begin > before && r.End > first && r.End < i }) {
		last = max(last, first)
	}
	return last
}

// accuracy is the quality of clocks without faults: they gain less than one second in so many.
const accuracy = 1000

// clocked reports whether the history tells how much time is between two records. In containers,
// a record has the time at which it arrived. In a file without times, each op is one nanosecond
// after the one before.
func (c *history) clocked() bool {
	last := c.h.Len() - 1
	return c.h.Time(last) > histories.Time(last) && c.h.Lamport(last) == 0
}

// drifted reports whether the clock of the node that recorded op to ran too fast or too slowly at
// some time since op from.
func (c *history) drifted(from, to int) bool {
	return c.line.Faults.On(c.h.Process(to).String()).Where(timeline.Fault.Drifts).Possibly().Overlaps(from, to)
}

// outagesOf returns the ops at which a node may not have been running, or its clock may have drifted.
// Faults of the network and of the time of day do not count.
func (c *history) outagesOf(node histories.Process) timeline.Periods[int] {
	if _, known := c.outages[node]; !known {
		faults := c.line.Faults.On(node.String()).Where(func(f timeline.Fault) bool {
			t := f.Traits()
			return !t.Links && !t.Clients && (!t.Skews || f.Drifts())
		})
		c.outages[node] = timeline.Union(faults.Possibly(), c.line.Down(node.String()))
	}
	return c.outages[node]
}

// kept reports a key that the service still has after it has run for long enough without a
// restart. A restart may begin the wait anew.
func (c *history) kept(k *key) {
	if c.o.Sweep == 0 || c.o.Retention == 0 || !c.clocked() {
		return
	}
	for i, effect := range k.done {
		next := c.h.Len() - 1
		if i+1 < len(k.done) {
			next = k.done[i+1]
		}
		if n, _ := slices.BinarySearch(k.expired, effect); n < len(k.expired) {
			next = min(next, k.expired[n])
		}
		if from, ran := c.longest(c.h.Process(effect), effect, next); ran > c.o.Retention+c.o.Sweep {
			c.With(keyIs(k.name)).With(fact.Overdue.Is(fact.Age{Kept: ran, Retention: c.o.Retention})).
				Addf("not-expired", []int{effect, from, next}, "%s: the service had not forgotten the key of op %d before op %d, although it had run for %v since op %d. It must remember the key for %v only", display.Name(k.name), effect, next, ran, from, c.o.Retention)
			return
		}
	}
}

// longest returns the longest time for which a node ran without an outage between two ops, and
// the op with which that time began.
func (c *history) longest(node histories.Process, from, to int) (since int, most time.Duration) {
	begin := from
	add := func(end int) {
		if ran := (c.h.Time(end) - c.h.Time(begin)).Duration(); ran > most {
			since, most = begin, ran
		}
	}
	for _, v := range c.outagesOf(node) {
		if v.From >= to {
			break
		}
		if v.From > begin {
			add(v.From)
		}
		begin = max(begin, v.To)
	}
	if begin < to {
		add(to)
	}
	return since, most
}
