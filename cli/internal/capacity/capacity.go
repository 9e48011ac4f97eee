// Package capacity estimates the memory and the disk space of a run in real time, and compares them with
// those of the machine.
package capacity

import (
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/run"
)

// rateMax replaces a higher rate, which stands for "no limit" and is not reached.
const rateMax = 10_000

// A cost is a number of bytes of memory and of disk space.
type cost struct{ memory, disk int64 }

// A Shortage is a resource of which runs need more than there is.
type Shortage struct {
	Disk        bool          // the resource is disk space, and not memory
	Operations  int64         // that each run performs if the system keeps up with its rate
	Needs, Free int64         // bytes, for all runs together
	Fits        time.Duration // a time limit for which the resource suffices, with room for error; 0: none
}

// Shortages returns the resources that are likely to run out in so many runs like tr at once, whose directories are
// in the folder runs. It leaves out those whose amount is unknown, and knows none for a simulated run.
func Shortages(tr *run.Trial, atOnce int, runs string) []Shortage {
	if tr.Place.InProcess() {
		return nil
	}
	free := cost{unknown, unknown}
	if bytes, known := resources.AvailableMemory(); known {
		free.memory = bytes
	}
	if bytes, known := freeDisk(runs); known {
		free.disk = bytes
	}
	return shortagesOf(tr.Manifest, atOnce, free)
}

// unknown is the amount of a resource that never runs out.
const unknown = 1<<63 - 1

func shortagesOf(m store.Manifest, atOnce int, free cost) (all []Shortage) {
	length := m.TimeLimit - m.Quiet
	operations, each := int64(meanRate(m)*length.Seconds()), costOf(m)
	for _, s := range []Shortage{
		{Needs: int64(atOnce) * operations * each.memory, Free: free.memory},
		{Needs: int64(atOnce) * operations * each.disk, Free: free.disk, Disk: true},
	} {
		if s.Needs > s.Free {
			s.Operations, s.Fits = operations, timeLimit(time.Duration(float64(length)*float64(s.Free)/float64(s.Needs)/2), m.Quiet)
			all = append(all, s)
		}
	}
	return all
}

// timeLimit returns the sum of load and quiet without its minor units, or 0 if the load is too short for a run.
func timeLimit(load, quiet time.Duration) time.Duration {
	for _, unit := range []time.Duration{time.Hour, time.Minute, time.Second} {
		if load >= 2*unit {
			return (load + quiet).Truncate(unit)
		}
	}
	return 0
}

// meanRate returns the operations per second of the run m, over all phases of its load.
func meanRate(m store.Manifest) float64 {
	if len(m.Load) == 0 {
		return min(m.Rate, rateMax)
	}
	var operations, seconds float64
	for _, p := range m.Load {
		operations += min(p.Rate, rateMax) * p.For.Seconds()
		seconds += p.For.Seconds()
	}
	return operations / seconds
}

// SparesMemory reports whether so many operations of the run tr can be checked now, and leave half of the
// available memory to others. It is true if that amount is unknown.
func SparesMemory(tr *run.Trial, operations int64) bool {
	free, known := resources.AvailableMemory()
	return !known || operations*costOf(tr.Manifest).memory <= free/2
}
