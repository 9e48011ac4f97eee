package targets

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Calls iterates over the operations named f that began in the measured interval, which
// leaves out the warm-up. An empty f selects all operations. Operations of the final
// phase, in which every node must answer after all faults, are left out.
func (s Sample) Calls(f string) iter.Seq[histories.Span] {
	return func(yield func(histories.Span) bool) {
		for c := range s.Spans() {
			if s.Counts(c.Begin) && !s.Final(c.Begin) && (f == "" || s.F(c.Begin) == f) && !yield(c) {
				return
			}
		}
	}
}

// ok returns how many operations named f succeeded in the measured interval, which leaves
// out the warm-up. An empty f selects all operations.
func (s Sample) ok(f string) (n float64) {
	for c := range s.Spans() {
		if c.Outcome == histories.OK && s.Counts(c.End) && !s.Final(c.Begin) && (f == "" || s.F(c.Begin) == f) {
			n++
		}
	}
	return n
}

// PerSecond returns a column for the table of a benchmark: the number of successful
// operations named f per second. An empty f selects all operations.
func PerSecond(f string) Column {
	return Column{cmp.Or(f, "operation") + "s/s", func(s Sample) float64 { return s.ok(f) / s.Seconds() }}
}

// Took returns a column for the table of a benchmark: the latency of successful
// operations named f, in ms, at quantile q. If an operation had to wait for a free
// client, its latency includes that time.
func Took(f string, q float64) Column {
	name := cmp.Or(f, "operation") + ", ms"
	if q != 0.5 {
		name += fmt.Sprintf(" (%g %%)", 100*q)
	}
	return Column{name, func(s Sample) float64 {
		var sum tally.Sum
		for c := range s.Calls(f) {
			if c.Outcome == histories.OK {
				due := s.Time(c.Begin)
				if at, ok, _ := histories.DecodeExt[histories.Time](s.At(c.Begin), gen.Arrival); ok {
					due = at
				}
				sum.Add(c.Outcome, (s.Time(c.End) - due).Duration())
			}
		}
		if sum.OK == 0 {
			return math.NaN()
		}
		return Milliseconds(sum.Took(q))
	}}
}

// Quantile returns quantile q of figures, or NaN if there are none. It sorts figures.
func Quantile(figures []float64, q float64) float64 {
	if len(figures) == 0 {
		return math.NaN()
	}
	slices.Sort(figures)
	return tally.Quantile(figures, q)
}

// Milliseconds returns d as a number of milliseconds.
func Milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// Answered returns a column for the table of a benchmark: the percentage of operations
// named f that succeed.
func Answered(f string) Column {
	return Column{"answered, %", func(s Sample) float64 {
		ok, all := 0, 0
		for c := range s.Calls(f) {
			if all++; c.Outcome == histories.OK {
				ok++
			}
		}
		return 100 * float64(ok) / float64(all)
	}}
}

// Serving is a column for the table of a benchmark: the number of nodes at which more
// than half of the operations succeed.
var Serving = Column{"nodes that serve", func(s Sample) float64 {
	by := tally.By{}
	for c := range s.Calls("") {
		by.Of(s.Node(c.Begin)).Add(c.Outcome, 0)
	}
	serve := 0
	for _, n := range by { // the order makes no difference
		if 2*n.OK > n.All() {
			serve++
		}
	}
	return float64(serve)
}}

// Outage returns a column for the table of a benchmark: the time for which a fault
// interrupts operations named f, in ms. It lasts from the beginning of the fault to the
// first success of an operation that began later. If a run has several faults, the table
// shows the median of their times.
func Outage(f string) Column { return LongOutage(f, 0) }

// LongOutage returns the column of Outage for faults that last at least a certain time. Shorter
// ones may end before the cluster reacts.
func LongOutage(f string, least time.Duration) Column {
	return Column{"without " + f + ", ms", func(s Sample) float64 {
		var gaps []float64
		for _, v := range timeline.Of(s.History).Faults {
			if v.InForce < 0 || !s.Counts(v.InForce) || v.Possibly.To != histories.Never && (s.Time(v.Possibly.To)-s.Time(v.InForce)).Duration() < least {
				continue
			}
			struck, back := s.Time(v.InForce), histories.Time(math.MaxInt64)
			for c := range s.Calls(f) {
				if c.Begin > v.InForce && c.Outcome == histories.OK {
					back = min(back, s.Time(c.End))
				}
			}
			if back != math.MaxInt64 {
				gaps = append(gaps, Milliseconds((back - struck).Duration()))
			}
		}
		return Quantile(gaps, 0.5)
	}}
}

// MessagesPer returns a column for the table of a benchmark: the number of messages
// between nodes for each successful operation named f. Messages that operations do not
// cause, such as heartbeats, count too.
func MessagesPer(f string) Column {
	return Column{"messages per " + cmp.Or(f, "operation"), func(s Sample) float64 {
		messages, _ := s.Sent()
		return messages * s.Seconds() / s.ok(f)
	}}
}

// BytesPer returns a column for the table of a benchmark: the number of bytes that nodes
// send each other for each successful operation named f. Messages that operations do not
// cause, such as heartbeats, count too.
func BytesPer(f string) Column {
	return Column{"bytes per " + cmp.Or(f, "operation"), func(s Sample) float64 {
		_, bytes := s.Sent()
		return bytes * s.Seconds() / s.ok(f)
	}}
}

// Sent returns how many messages and bytes all nodes together send each other per second.
// From time to time, each node adds a record to the history: how much it has sent since
// its last such record. Its rate is computed from its first record to its last. A node
// with fewer than two records counts as 0.
func (s Sample) Sent() (messages, bytes float64) {
	type node struct {
		first, last     histories.Time
		messages, bytes int
	}
	nodes := make([]node, len(s.Nodes))
	index := map[histories.Process]int{}
	for i, n := range s.Nodes {
		index[histories.Named(n)] = i
	}
	for i := range s.Len() {
		if s.F(i) != histories.SentRecord || !s.Counts(i) {
			continue
		}
		k, known := index[s.Process(i)]
		sent, err := histories.Decode[histories.Sent](s.At(i))
		if !known || err != nil {
			continue
		}
		n := &nodes[k]
		if n.first == 0 {
			n.first = s.Clock(i) // its messages were sent before the measured interval
		} else {
			n.messages, n.bytes = n.messages+sent.Messages, n.bytes+sent.Bytes
		}
		n.last = s.Clock(i)
	}
	for _, n := range nodes {
		if seconds := (n.last - n.first).Duration().Seconds(); seconds > 0 {
			messages += float64(n.messages) / seconds
			bytes += float64(n.bytes) / seconds
		}
	}
	return messages, bytes
}
