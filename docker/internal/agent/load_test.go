//go:build linux

package agent

import (
	"math"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The agent counts runnable threads: at least one for each that this test keeps busy.
func TestMeasureLoad(t *testing.T) {
	const busy = 3
	var over atomic.Bool
	defer over.Store(true)
	for range busy {
		go func() {
			runtime.LockOSThread()
			for !over.Load() { // keeps its thread busy
			}
		}()
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(busy + 1))
	ask, _ := talk(t)
	r := ask(Request{Load: 200 * time.Millisecond})
	if r.Error != "" || r.Load == nil {
		t.Fatalf("got %+v", r)
	}
	least := busy - 1.0
	if len(busyTimes()) > r.Load.Processors { // in a cpuset, the waiting threads may pass for those of other tenants
		least = min(least, float64(r.Load.Processors)/2)
	}
	if l := r.Load; l.Ready < least || l.Processors < 1 || l.For < 200*time.Millisecond {
		t.Errorf("%+v, with %d busy threads", *l, busy)
	}
}

func TestCompeting(t *testing.T) {
	for name, c := range map[string]struct {
		queued      float64
		own, others []float64
		want        float64
	}{
		"busy machine":                        {9, []float64{1, 1}, nil, 9},
		"half-idle machine":                   {9, []float64{0.5, 0.5}, nil, 5},
		"fewer threads than busy processors":  {0.5, []float64{0.5, 0.5}, nil, 0.5},
		"busy cpuset, idle machine":           {9, []float64{1}, []float64{0, 0}, 9},
		"busy cpuset, half-idle machine":      {40, []float64{1}, slices.Repeat([]float64{0.5}, 31), 9},
		"half-idle cpuset, busy machine":      {200, []float64{0.5}, []float64{1, 1}, 0.5},
		"busy cpuset, busy machine":           {200, []float64{1}, []float64{1, 0}, 1},
		"half-idle cpuset, bursts outside it": {30, []float64{0.5}, []float64{0.5}, 0.75},
	} {
		if got := competing(c.queued, c.own, c.others); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestUsage(t *testing.T) {
	if n := len(busyTimes()); n < runtime.NumCPU() {
		t.Errorf("the use of %d processors is known, want %d", n, runtime.NumCPU())
	}
	before, after := map[int]ticks{0: {10, 20}, 1: {10, 20}}, map[int]ticks{0: {11, 24}, 1: {11, 22}} // the second has lost ticks
	for _, c := range []struct {
		allowed     []int
		own, others []float64
	}{
		{[]int{0, 1}, []float64{0.25, 0.5}, nil},
		{[]int{1}, []float64{0.5}, []float64{0.25}},
		{[]int{6, 7}, []float64{0.25, 0.5}, nil}, // renumbered
	} {
		var set unix.CPUSet
		for _, cpu := range c.allowed {
			set.Set(cpu)
		}
		own, others := usage(before, after, &set)
		if slices.Sort(own); !slices.Equal(own, c.own) || !slices.Equal(others, c.others) {
			t.Errorf("processors %v: %v and %v, want %v and %v", c.allowed, own, others, c.own, c.others)
		}
	}
}
