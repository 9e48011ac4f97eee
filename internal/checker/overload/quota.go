package overload

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
)

// ThrottleRecord names the history's record of a node that its own CPU limit has held back. Its value is a
// Throttle. That limit is a part of the system under test, so the record excuses no anomaly.
const ThrottleRecord = "throttled"

// A Throttle is the total length of the periods in which a node has used up its CPU limit, since the previous reading.
type Throttle struct {
	For time.Duration `json:"for"` // in ns
}

// A Machine is the value of a histories.LoadRecord, with the field that only hunts read.
type Machine struct {
	histories.Load
	MemoryPerNode int64 `json:"memory-per-node,omitempty"` // the engine's memory in bytes, divided by the run's nodes; 0: unknown
}

// Waits returns a phrase about the waits in l, if only they show that the machine was overloaded. It
// returns "" if the number of threads does.
func Waits(l histories.Load) string {
	wait := l.Wait
	if l.Wait = 0; wait == 0 || l.Overloaded() {
		return ""
	}
	return fmt.Sprintf("threads waited %v for a processor on average, as under a CPU quota", wait.Round(time.Millisecond))
}
