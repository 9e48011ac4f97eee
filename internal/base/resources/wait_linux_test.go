package resources

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

const ms = time.Millisecond

// A quota simulates a cgroup that is throttled at the end of each period. It needs the clock of synctest.
type quota struct {
	throttled time.Duration // in each period
	lenient   bool          // a thread that only wakes up runs on the reserve of its processor
	stall     time.Duration // further delay of the first timer
	worked    time.Duration
}

// delay returns how long a thread that is ready at the time t waits.
func (q *quota) delay(t time.Time) time.Duration {
	if left := quotaPeriod - t.Sub(t.Truncate(quotaPeriod)); left <= q.throttled {
		return left
	}
	return 0
}

func (q *quota) after(d time.Duration) <-chan time.Time {
	if !q.lenient {
		d += q.delay(time.Now().Add(d))
	}
	d, q.stall = d+q.stall, 0
	return time.After(d)
}

func (q *quota) work(d time.Duration) time.Duration {
	time.Sleep(q.delay(time.Now()) + d)
	q.worked += d
	return d
}

// A thread that is throttled for the time x of each period p waits x²/2p on average. With 10,000 samples, the
// bounds are at least eight standard errors from that mean.
func TestWaitMeter(t *testing.T) {
	for name, c := range map[string]struct {
		quota
		d, least, most time.Duration
	}{
		"no quota":                     {quota{}, time.Minute, 0, 0},
		"half of each period":          {quota{throttled: 50 * ms}, 1000 * time.Second, 11 * ms, 14 * ms},
		"most of each period":          {quota{throttled: 90 * ms}, 1400 * time.Second, 38 * ms, 43 * ms},
		"only work meets the quota":    {quota{throttled: 90 * ms, lenient: true, stall: suspicious}, 1400 * time.Second, 38 * ms, 43 * ms},
		"a stall counts as one period": {quota{stall: time.Minute}, time.Second, quotaPeriod, quotaPeriod},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := new(WaitMeter).measure(t.Context(), c.d, nil, c.after, c.work); got < c.least || got > c.most {
				t.Errorf("%s: a mean wait of %v, want %v to %v", name, got, c.least, c.most)
			}
		})
	}
}

// Samples cost processor time only for a while after a long wait, also in the next measurement.
func TestWaitMeterWorksOnlyWhenWary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m WaitMeter
		for i, c := range []struct {
			stall, d time.Duration
			works    bool
		}{{suspicious - 1, time.Second, false}, {suspicious, 0, false}, {0, wary, true}, {0, time.Second, false}} {
			q := quota{stall: c.stall}
			if m.measure(t.Context(), c.d, nil, q.after, q.work); (q.worked > 0) != c.works {
				t.Errorf("measurement %d has worked for %v", i, q.worked)
			}
		}
	})
	if used := work(reserve); used < reserve {
		t.Errorf("work has used %v, want at least %v", used, reserve)
	}
}

func TestWaitMeterSamples(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m WaitMeter
		samples := 0
		if m.Measure(t.Context(), 100*time.Second, func() { samples++ }); samples < 900 || samples > 1100 {
			t.Errorf("%d samples in 100 s, want about 1000", samples)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		q := quota{stall: suspicious}
		if got := m.measure(ctx, time.Hour, cancel, q.after, q.work); got != 0 {
			t.Errorf("a cancelled measurement returns %v, want 0", got)
		}
	})
}
