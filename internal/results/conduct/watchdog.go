package conduct

import (
	"fmt"
	"io"
	"math"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/base/shell"
)

// hangLimit returns how long a run may record nothing before it counts as hung: two
// minutes more than its longest silent phases, which are the recovery, timeouts, the
// pause between operations, and pauses in a replayed schedule.
func hangLimit(m store.Manifest) time.Duration {
	between := min(20/m.Rate, float64(24*time.Hour/time.Second))
	limit := (2 * time.Minute).Seconds() + m.Recovery.Seconds() + 20*m.Timeout.Seconds() + m.End.Seconds() + between
	return time.Duration(min(limit, math.MaxInt64/1e10) * float64(time.Second))
}

// watchdog detects a run that hangs.
type watchdog struct {
	pats atomic.Uint64
	done chan struct{}
	once sync.Once // closes done
}

// watchdogLooks is how often watchdog looks for progress before it gives up. It counts
// looks instead of time, because time goes on while the process is stopped.
const watchdogLooks = 100

// newWatchdog returns a watchdog that calls hangs after limit without a pat.
func newWatchdog(limit time.Duration, hangs func()) *watchdog {
	d := &watchdog{done: make(chan struct{})}
	go d.watch(limit/watchdogLooks, hangs)
	return d
}

// pat reports progress.
func (d *watchdog) pat() { d.pats.Add(1) }

func (d *watchdog) stop() { d.once.Do(func() { close(d.done) }) }

func (d *watchdog) watch(every time.Duration, hangs func()) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	last, looks := d.pats.Load(), 0
	for looks < watchdogLooks {
		select {
		case <-d.done:
			return
		case <-tick.C:
		}
		looks++
		if now := d.pats.Load(); now != last {
			last, looks = now, 0
		}
	}
	hangs()
}

// hangs ends the process after a run that hangs, with exit code 255. It writes a dump of
// all goroutines to the run's directory and removes the world first. The hanging
// goroutine itself cannot be ended.
func (c *Conductor) hangs(limit time.Duration, dir string, world io.Closer, log *zap.Logger) {
	path := store.Dir(dir).Path(runfile.Goroutines)
	err := store.Dir(dir).SaveFile(runfile.Goroutines, dump())
	log.Info("nothing has happened for long: the run hangs", zap.Duration("limit", limit), zap.String("dump", path), zap.Error(err))
	closed := make(chan struct{})
	go func() { defer close(closed); _ = world.Close() }()
	select {
	case <-closed:
	case <-time.After(30 * time.Second):
	}
	c.say(fmt.Sprintf("torture failed: the run hangs: nothing was recorded for %v. Its goroutines are in %s. Remove leftover containers: %s clean %s", limit, path, c.program(), shell.Path(dir)))
	if c.Exit == nil {
		os.Exit(255)
	}
	c.Exit()
}

func dump() []byte {
	for size := 1 << 20; ; size *= 2 {
		b := make([]byte, size)
		if n := runtime.Stack(b, true); n < size {
			return b[:n]
		}
	}
}
