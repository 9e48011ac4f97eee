package runclock

import (
	"testing"
	"time"
)

const ms = int64(time.Millisecond)

// A clock whose machine was suspended measures durations again after one message.
func TestClockCatchesUp(t *testing.T) {
	now := ms
	c := New(func() int64 { return now })
	ahead := uint64(time.Hour)
	c.Observe(ahead)
	if first, second := c.Stamp(), c.Stamp(); first <= ahead || second <= first {
		t.Errorf("timestamps %d and %d do not follow %d", first, second, ahead)
	}
	now += 500 * ms
	if got, want := c.Stamp()-ahead, uint64(500*ms)-leadMax; got != want {
		t.Errorf("%d ns have passed, want %d", got, want)
	}
}

func TestCoarseClockKeepsPace(t *testing.T) {
	now := ms
	fine, coarse := New(func() int64 { return now }), New(func() int64 { return now - now%ms })
	for ; now < 1000*ms; now += ms / 10 {
		coarse.Observe(fine.Stamp())
		fine.Observe(coarse.Stamp())
	}
	if got := fine.Stamp(); got != uint64(now) {
		t.Errorf("the clock shows %d at %d", got, now)
	}
}

func TestMeasure(t *testing.T) {
	const origin = int64(1000 * time.Hour)
	for skew, tolerance := range map[time.Duration]int64{0: 0, -5 * time.Millisecond: ms, 10 * time.Minute: ms, -10 * time.Minute: ms} {
		now, trips := origin+ms, 0
		got, err := Measure(func() int64 { return now }, func() (Reading, error) {
			now += ms
			if trips++; trips != 3 { // only one request is fast
				now += 80 * ms
			}
			return Reading{Wall: now + int64(skew), Monotonic: now - origin}, nil
		})
		if err != nil || max(got-origin, origin-got) > tolerance {
			t.Errorf("skew %v: the origin is wrong by %v, error %v", skew, time.Duration(got-origin), err)
		}
	}
}
