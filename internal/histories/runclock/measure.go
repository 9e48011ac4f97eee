package runclock

import (
	"math"
	"time"
)

// A Reading has both clocks of a machine at one instant, in ns.
type Reading struct {
	Wall      int64 `json:"wall"`      // the time of day, since the Unix epoch
	Monotonic int64 `json:"monotonic"` // the kernel's clock, which all its containers share
}

// Read returns a Reading of this machine.
func Read() Reading {
	t, kernel := pair()
	return Reading{Wall: t.UnixNano(), Monotonic: kernel}
}

// JumpSince returns by how much the machine's time of day was set since an earlier reading.
func (r Reading) JumpSince(earlier Reading) time.Duration {
	return time.Duration(r.origin() - earlier.origin())
}

// origin returns the time of day at which the monotonic clock was zero.
func (r Reading) origin() int64 { return r.Wall - r.Monotonic }

// pair returns time.Now and the kernel's monotonic clock at one instant. It takes the fastest of
// several attempts, since the thread may be preempted between the two.
func pair() (t time.Time, kernel int64) {
	fastest := int64(math.MaxInt64)
	for range 5 {
		before, now, after := Monotonic(), time.Now(), Monotonic()
		if after-before < fastest {
			fastest, t, kernel = after-before, now, before
		}
	}
	return t, kernel
}

// roundTrips is the number of readings that Measure takes.
const roundTrips = 16

// Measure returns Setting.Origin for the machine whose clocks read returns. now is the run's physical
// time. As in Cristian's algorithm, the error is at most the fastest round trip.
func Measure(now func() int64, read func() (Reading, error)) (origin int64, err error) {
	low, high := int64(math.MinInt64), int64(math.MaxInt64)
	var r Reading
	for range roundTrips {
		sent := now()
		if r, err = read(); err != nil {
			return 0, err
		}
		low, high = max(low, sent-r.Monotonic), min(high, now()-r.Monotonic)
	}
	if clocksAgree := low <= r.origin() && r.origin() <= high; clocksAgree {
		return r.origin(), nil // exact, if harness and engine share a machine
	}
	return low + (high-low)/2, nil
}

// JumpRecord names the history's record of a jump of the engine's time of day. Its value is a Jump.
const JumpRecord = "engine-clock"

// A Jump is a change of the time of day that torture has not injected.
type Jump struct {
	By time.Duration `json:"by"`
}
