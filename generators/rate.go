package generators

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Arrival is the key in Op.Ext for the time at which a delayed operation should have
// begun. The value is in nanoseconds since the start of the run. Operations that begin
// on time do not have it.
const Arrival = "arrival"

// Burst is the key in Op.Ext that marks an operation with which the next one arrives at the same
// time. Rate and Load then wait for longer after the burst, so their mean rate stays the same.
const Burst = "burst"

// Rate runs the operations of g as an open loop. They arrive as a Poisson process of
// perSecond operations per second, no matter how long earlier operations take. The
// first one arrives when Rate is first asked.
//
// An operation that finds no free process is not dropped. It begins as soon as a
// process is free, and has its intended time in Op.Ext, under the key Arrival. Latency
// should be measured from that time. Otherwise it leaves out the delay of all
// operations that a stall has held up. (This error is called coordinated omission: Gil
// Tene, "How NOT to Measure Latency", 2013.) If the system is always slower than the
// rate, the delays keep growing.
func Rate(perSecond float64, g Generator) Generator {
	if !(perSecond > 0) {
		panic(fmt.Sprintf("generators: Rate: %v operations a second: want more than 0", perSecond))
	}
	if g == nil {
		return nil
	}
	return &rate{&arrivals{perSecond: perSecond}, unset, 0, 0, g}
}

// arrivals is the schedule of Rate and Load: the times at which operations are due.
type arrivals struct {
	perSecond float64        // operations per second of a Rate; the other fields are for Load
	start     histories.Time // start of the first phase
	phases    []store.Phase  // repeated again and again; empty for a Rate
}

// nextArrival returns the time at which the next operation is due, if the one before was
// due at the given time. The gap between them is drawn with the random numbers of the
// context random.
func (a *arrivals) nextArrival(at histories.Time, random Context) histories.Time {
	if len(a.phases) > 0 {
		return a.arrivalAfter(at, random.exponential())
	}
	gap := float64(time.Second) / a.perSecond * random.exponential()
	return plus(at, time.Duration(min(gap, 1<<62))) // prevents an overflow at very low rates
}

type rate struct {
	*arrivals
	next histories.Time // time of the next arrival; unset: none yet
	n    uint64         // arrivals so far
	owed uint64         // arrivals of the current Burst whose gaps are not drawn yet
	g    Generator
}

func (r *rate) with(next histories.Time, n, owed uint64, g Generator) Generator {
	switch {
	case g == nil:
		return nil
	case next == r.next && n == r.n && Same(g, r.g):
		return r
	}
	return &rate{r.arrivals, next, n, owed, g}
}

func (r *rate) Op(ctx Context) (*Op, Generator, histories.Time) {
	arrival := r.next
	if arrival == unset {
		arrival = ctx.Time
	}
	if ctx.Time < arrival {
		return nil, r, arrival
	}
	op, rest, at := r.choose(ctx.At(0), r.g, arrival)
	if op == nil {
		return nil, r.with(arrival, r.n, r.owed, rest), at
	}
	if ctx.Time > arrival {
		op.Ext = maps.Clone(op.Ext)
		if op.Ext == nil {
			op.Ext = map[string]json.RawMessage{}
		}
		op.Ext[Arrival] = integer(int64(arrival))
	}
	if op.Ext[Burst] != nil {
		return op, r.with(arrival, r.n+1, r.owed+1, rest), 0
	}
	for n := r.n - r.owed; n <= r.n; n++ {
		arrival = r.nextArrival(arrival, ctx.At(ownRandom).At(n))
	}
	return op, r.with(arrival, r.n+1, 0, rest), 0
}

func (r *rate) Update(ctx Context, ev Op) Generator {
	return r.with(r.next, r.n, r.owed, r.g.Update(ctx.At(0), ev))
}

func (r *rate) String() string {
	if len(r.phases) > 0 {
		return describe("Load", r.phases, r.g)
	}
	return describe("Rate", r.perSecond, r.g)
}
