package generators

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Load is like Rate, but the rate changes from phase to phase. The phases follow one
// another from start on, and then begin again. If a phase has Reads set, Load skips the
// operations of g that change something (see ReadOnly). If it finds only such operations,
// it runs them nevertheless.
func Load(start histories.Time, phases []store.Phase, g Generator) Generator {
	if len(phases) == 0 {
		panic("generators: Load: no phases")
	}
	for _, p := range phases {
		if p.For <= 0 || !(p.Rate > 0) {
			panic(fmt.Sprintf("generators: Load: %v operations a second for %v: want more than 0 of either", p.Rate, p.For))
		}
	}
	if g == nil {
		return nil
	}
	return &rate{&arrivals{start: start, phases: phases}, unset, 0, 0, g}
}

// phase returns the phase of the load at the given time, that is, the period with a
// constant rate of operations. It also returns the time at which the phase ends.
func (a *arrivals) phase(at histories.Time) (p store.Phase, end histories.Time) {
	var round time.Duration
	for _, p := range a.phases {
		round += p.For
	}
	since := max(at-a.start, 0).Duration()
	end = a.start.Add(since - since%round)
	for _, p = range a.phases {
		if end = end.Add(p.For); at < end {
			return p, end
		}
	}
	panic("generators: the time is beyond the last phase")
}

// arrivalAfter returns the time at which the next operation is due, if the one before was
// due at the given time. The argument wait is the number of seconds between them at a
// rate of one operation per second. The method converts it to the rates of the load. This
// is correct because a Poisson process with a changing rate is one of rate 1 on another
// time scale (Çinlar, Introduction to Stochastic Processes, 1975, section 4.7).
func (a *arrivals) arrivalAfter(at histories.Time, wait float64) histories.Time {
	for {
		p, end := a.phase(at)
		left := (end - at).Duration().Seconds() * p.Rate
		if wait < left {
			return plus(at, time.Duration(wait/p.Rate*float64(time.Second)))
		}
		at, wait = end, wait-left
	}
}

// choose asks g for the operation that is due at the time arrival, and returns the
// results of g.Op. In periods in which clients only read, it skips operations that change
// something.
func (a *arrivals) choose(ctx Context, g Generator, arrival histories.Time) (*Op, Generator, histories.Time) {
	if len(a.phases) > 0 {
		if p, _ := a.phase(arrival); p.Reads {
			return seek(ctx, g, true)
		}
	}
	return g.Op(ctx)
}
