//go:build linux

package agent

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"time"
)

// sampleEvery is the interval at which measureLoad counts the runnable threads.
const sampleEvery = 100 * time.Millisecond

// measureLoad returns the average number of runnable threads of the machine during d. It
// reads /proc/loadavg, which counts the threads of the whole machine even in a container.
func measureLoad(ctx context.Context, d time.Duration) (*Load, error) {
	begun := time.Now()
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	sum, samples := 0, 0
	for time.Since(begun) < d {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-tick.C:
		}
		b, err := os.ReadFile("/proc/loadavg")
		if err != nil {
			return nil, err
		}
		var averages [3]float64
		var ready int
		if _, err := fmt.Sscanf(string(b), "%f %f %f %d/", &averages[0], &averages[1], &averages[2], &ready); err != nil {
			return nil, fmt.Errorf("/proc/loadavg: cannot parse %q: %w", b, err)
		}
		sum += ready - 1 // without this thread
		samples++
	}
	return &Load{Ready: float64(sum) / float64(max(samples, 1)), Processors: runtime.NumCPU(), For: time.Since(begun)}, nil
}
