//go:build linux

package agent

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// measureLoad returns the load during d of the processors that the agent may use. The nodes have the same
// ones, and are under the same CPU quota of the engine.
func (a *agent) measureLoad(ctx context.Context, d time.Duration) (*Load, error) {
	begun, before := time.Now(), busyTimes()
	var failed error
	sum, samples := 0, 0
	wait := a.waits.Measure(ctx, d, func() {
		n, err := queuedThreads()
		sum, samples, failed = sum+n, samples+1, cmp.Or(failed, err)
	})
	if err := cmp.Or(ctx.Err(), failed); err != nil {
		return nil, err
	}
	l := &Load{Ready: float64(sum) / float64(samples), Processors: runtime.NumCPU(), Wait: wait, For: time.Since(begun)}
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err == nil {
		if own, others := usage(before, busyTimes(), &allowed); len(own) > 0 {
			l.Ready, l.Processors = competing(l.Ready, own, others), len(own)
		}
	}
	return l, nil
}

// queuedThreads returns the number of runnable threads besides this one. It reads /proc/loadavg, which
// counts those of the whole machine even in a container.
func queuedThreads() (int, error) {
	b, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return 0, err
	}
	var averages [3]float64
	var ready int
	if _, err := fmt.Sscanf(string(b), "%f %f %f %d/", &averages[0], &averages[1], &averages[2], &ready); err != nil {
		return 0, fmt.Errorf("/proc/loadavg: cannot parse %q: %w", b, err)
	}
	return ready - 1, nil
}

// competing estimates how many of the machine's queued threads ran on the agent's processors, or waited for them.
// own has the share of the time for which each of these was busy, and others that of each processor outside the cpuset.
func competing(queued float64, own, others []float64) float64 {
	busy := 0.0
	for _, share := range own {
		busy += share
	}
	running := min(queued, busy)
	if len(others) > 0 { // a thread counts only if the other processors cannot account for it, and the own ones can
		queued = max(running, min(queued-mostQueued(others), mostQueued(own)))
	}
	// Since Linux 6.12, a thread may stay queued after it has gone to sleep, so a half-idle machine can look overloaded.
	// Threads wait only while the processors are busy, so the surplus counts in proportion to their use.
	return running + (queued-running)*busy/float64(len(own))
}

// mostQueued returns how many threads are plausibly queued at processors that were busy for these shares of the
// time. It is the mean length of an M/M/1 queue for each. A processor that never rests may have any number.
func mostQueued(shares []float64) (threads float64) {
	for _, share := range shares {
		if share >= 1 {
			return math.Inf(1)
		}
		threads += share / (1 - share)
	}
	return threads
}

// usage returns the share of the time for which each processor was busy between two results of busyTimes. own
// has the shares of the allowed processors. A share is one of all ticks, since a virtual machine may lose some.
func usage(before, after map[int]ticks, allowed *unix.CPUSet) (own, others []float64) {
	renumbered := len(after) <= allowed.Count() // LXCFS shows only the allowed processors, and numbers them from 0
	for cpu, now := range after {
		earlier, online := before[cpu]
		switch share := min(1, float64(now.busy-earlier.busy)/float64(max(1, now.all-earlier.all))); {
		case !online:
		case renumbered || allowed.IsSet(cpu):
			own = append(own, share)
		default:
			others = append(others, share)
		}
	}
	return own, others
}

// ticks counts the clock ticks of one processor.
type ticks struct{ busy, all int64 }

// busyTimes returns the ticks of each processor, by its number. It leaves out a processor
// without figures, as in a sandbox.
func busyTimes() map[int]ticks {
	text, _ := os.ReadFile("/proc/stat")
	times := map[int]ticks{}
	for line := range strings.Lines(string(text)) {
		var cpu int
		var user, nice, system, idle, ioWait, irq, softIRQ, stolen int64
		if !strings.HasPrefix(line, "cpu") || strings.HasPrefix(line, "cpu ") { // the latter has the sums
			continue
		}
		if _, err := fmt.Sscanf(line, "cpu%d %d %d %d %d %d %d %d %d", &cpu, &user, &nice, &system, &idle, &ioWait, &irq, &softIRQ, &stolen); err == nil && user+system+idle > 0 {
			busy := user + nice + system + irq + softIRQ + stolen
			times[cpu] = ticks{busy, busy + idle + ioWait}
		}
	}
	return times
}
