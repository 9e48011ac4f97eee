package retry

import (
	"math"
	"time"
)

// jitters are the values that Options.Kind can have.
var jitters = []string{"", "none", "additive", "equal", "full", "decorrelated"}

// A window has all delays that the rules allow before one retry. The delay is uniformly
// distributed in it.
type window struct {
	low, high time.Duration
	capped    bool // the cap cuts the distribution off, so that it is not uniform
}

func (w window) has(d time.Duration) bool { return w.low <= d && d <= w.high }

// backoff returns min(Cap, Base·2ⁿ), the delay before retry n without jitter. Retries count
// from 0.
func (o Options) backoff(n int) time.Duration {
	most := o.Cap
	if most == 0 {
		most = math.MaxInt64 / 4 // leaves room for jitter
	}
	d := o.Base
	for ; n > 0 && d < most; n-- {
		if d > most/2 {
			return most
		}
		d *= 2
	}
	return min(d, most)
}

// window returns the delays that are allowed before retry n. The argument previous is the
// call's last delay, or 0.
func (o Options) window(n int, previous time.Duration) window {
	switch d := o.backoff(n); o.Kind {
	case "none":
		return window{low: d, high: d}
	case "equal":
		return window{low: d / 2, high: d}
	case "full":
		return window{high: d}
	case "decorrelated":
		high := 3 * max(previous, o.Base)
		if o.Cap > 0 && high > o.Cap {
			return window{low: min(o.Base, o.Cap), high: o.Cap, capped: true}
		}
		return window{low: o.Base, high: high}
	default:
		return window{low: d, high: d + o.Jitter}
	}
}

// from returns the window moved so that it begins at d or later. So a delay that the
// dependency requests replaces a shorter one, and keeps the jitter.
func (w window) from(d time.Duration) window {
	if later := d - w.low; later > 0 {
		w.low, w.high = w.low+later, w.high+later
	}
	return w
}
