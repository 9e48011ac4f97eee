package resources

import (
	"context"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// quotaPeriod is the usual period of a CPU quota. Samples fall evenly on all its phases. No wait counts for
	// longer, so that a single stall does not outweigh the other samples.
	quotaPeriod = 100 * time.Millisecond
	// reserve exceeds the 1 ms of a quota that Linux leaves with each idle processor. A thread that needs
	// less may run even while the quota is used up.
	reserve = 1500 * time.Microsecond
	// After a wait of suspicious, the samples use up the reserve for the time wary. They cost nearly nothing otherwise.
	suspicious, wary = 20 * time.Millisecond, 5 * time.Second
)

// A WaitMeter measures how long a thread of this process waits for a processor. The zero value is ready to use.
//
// The wait reveals every CPU quota above the process, with cgroup v1 or v2. Their files would not, since a
// container sees only those of its own group. Nor would /proc/loadavg, which leaves out throttled threads.
type WaitMeter struct {
	waryUntil atomic.Pointer[time.Time]
}

// Measure returns the mean wait during at least the time d, or 0 if ctx ends. It wakes up about ten
// times a second, and then calls each, unless that is nil.
func (m *WaitMeter) Measure(ctx context.Context, d time.Duration, each func()) time.Duration {
	return m.measure(ctx, d, each, time.After, work)
}

// measure implements Measure. Tests pass a timer and work that a simulated quota delays.
func (m *WaitMeter) measure(ctx context.Context, d time.Duration, each func(),
	after func(time.Duration) <-chan time.Time, work func(time.Duration) time.Duration) time.Duration {
	var sum, samples time.Duration
	for end := time.Now().Add(d); samples == 0 || time.Now().Before(end); samples++ {
		due := time.Now().Add(quotaPeriod/2 + rand.N(quotaPeriod))
		select {
		case <-ctx.Done():
			return 0
		case <-after(time.Until(due)):
		}
		if until := m.waryUntil.Load(); until != nil && due.Before(*until) {
			due = due.Add(work(reserve))
		}
		wait := max(0, time.Since(due))
		if wait >= suspicious {
			m.waryUntil.Store(new(time.Now().Add(wary)))
		}
		if sum += min(wait, quotaPeriod); each != nil {
			each()
		}
	}
	return sum / samples
}

// work uses at least the processor time d, and returns how much it has used. Each reading of the
// thread's clock makes the kernel charge the quota.
func work(d time.Duration) (used time.Duration) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var begun, now unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &begun)
	for err == nil && used < d {
		if err = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now); err == nil {
			used = time.Duration(now.Nano() - begun.Nano())
		}
	}
	return used
}
