// Package runclock has the clock that the harness and its own nodes share during a run in containers.
//
// The run's time begins at the harness's time of day, and then advances with monotonic clocks. So the
// time of day of the engine's machine has no effect on it, even if that jumps.
package runclock

import (
	"sync"
	"time"
)

// leadMax is how far an observed timestamp may be ahead of a Clock without advancing its physical time.
// Without this margin, clocks with coarse ticks would push each other ahead for ever.
const leadMax = uint64(time.Millisecond)

// A Clock is a hybrid logical clock in one word (after Kulkarni, Demirbas et al., "Logical Physical
// Clocks", OPODIS 2014). A cause has a smaller timestamp than its effect, and the difference of two
// timestamps is a duration in nanoseconds. A Clock is safe for concurrent use.
type Clock struct {
	physical func() int64

	mu      sync.Mutex
	advance uint64 // added to the physical time, to keep up with faster clocks
	last    uint64
}

// New returns a Clock that never falls behind physical, a monotonic time in ns since the Unix epoch.
func New(physical func() int64) *Clock { return &Clock{physical: physical} }

// From returns a physical time that begins with the time of day of t, a result of time.Now, and is
// monotonic from there.
func From(t time.Time) func() int64 {
	return func() int64 { return t.UnixNano() + int64(time.Since(t)) }
}

func (c *Clock) now() uint64 { return uint64(c.physical()) + c.advance }

// Stamp returns a time later than all that were stamped or observed before.
func (c *Clock) Stamp() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.now(), c.last+1)
	return c.last
}

// Observe makes later timestamps come after t. If t is ahead, the clock runs on from there. So it still
// measures durations after its machine has drifted or was suspended. Observe reports whether it has accepted t:
// a time after the year 2262 would leave no room for later ones.
func (c *Clock) Observe(t uint64) bool {
	if t >= 1<<63 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if t <= c.last {
		return true
	}
	c.last = t
	if limit := c.now() + leadMax; t > limit {
		c.advance += t - limit
	}
	return true
}
