package sim

import (
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// epoch is the time of day at which every simulation begins, as time since 1970.
const epoch = time.Duration(1_700_000_000) * time.Second

// A clock is the clock of one machine. It shows a monotonic time and a time of day.
// Faults can make both drift, and make the time of day jump or swing.
type clock struct {
	base  histories.Time // virtual time at which faults last changed the clock
	local time.Duration  // monotonic time that the clock showed at base
	drift float64        // how much faster than virtual time the clock runs: 0.1 is 10 %
	own   float64        // drift without faults
	skew  time.Duration  // error of the time of day without faults

	// origin is the monotonic time at the start of the simulation. Each machine has its
	// own, which says nothing about the time of day.
	origin time.Duration

	jump   time.Duration // sum of the jumps that active faults cause
	strobe []strobe      // active faults that move the time of day back and forth
}

// A strobe makes the time of day swing: it adds offset during every second period,
// counted from the time from.
type strobe struct {
	from           histories.Time
	offset, period time.Duration
}

// now returns the monotonic time that the clock shows at virtual time t.
func (c *clock) now(t histories.Time) time.Duration {
	elapsed := time.Duration(t - c.base)
	if c.drift != 0 {
		elapsed += time.Duration(float64(elapsed) * c.drift)
	}
	return c.local + elapsed
}

// when is the inverse of now: it returns the first virtual time at which the clock
// shows d or more. So no timer fires early.
func (c *clock) when(d time.Duration) histories.Time {
	ahead := d - c.local
	if c.drift != 0 {
		ahead = time.Duration(float64(ahead) / (1 + c.drift))
	}
	t := c.base.Add(ahead)
	for c.now(t) < d { // by the rounding
		t++
	}
	return t
}

// read returns the monotonic time and the time of day that the node sees at virtual
// time t.
func (c *clock) read(t histories.Time) (now, wall time.Duration) { return c.now(t), c.wall(t) }

// wall returns the time of day that the clock shows at virtual time t, as time since
// 1970.
func (c *clock) wall(t histories.Time) time.Duration {
	w := epoch + c.now(t) - c.origin + c.skew + c.jump
	for _, s := range c.strobe {
		if int64(t-s.from)/max(int64(s.period), 1)%2 == 1 {
			w += s.offset
		}
	}
	return w
}

// set replaces the faults that affect the clock, from virtual time t on. began has the
// time at which each fault was injected, by its id.
func (c *clock) set(t histories.Time, faults []nemesis.Fault, began map[string]histories.Time) {
	drift := c.own
	c.jump, c.strobe = 0, nil
	for _, f := range faults {
		p := f.Params
		switch p.Shape {
		case "jump":
			c.jump += time.Duration(p.Offset)
		case "strobe":
			c.strobe = append(c.strobe, strobe{began[f.ID], time.Duration(p.Offset), time.Duration(p.Period)})
		case "drift":
			drift = (1+drift)*(1+p.Drift) - 1
		}
	}
	// With the same drift, a new base would only round again. A timer that is already
	// scheduled could then fire too early.
	if drift != c.drift {
		c.local, c.base, c.drift = c.now(t), t, drift
	}
}
