package histories

import "time"

// overload is the number of runnable threads per processor from which on a machine is
// overloaded. With 4, each thread waits three times as long as it works.
const overload = 4

// overloadWait is the mean wait for a processor from which on a machine is overloaded. It
// equals three time slices. A CPU quota causes it if it is used up for half of each period.
const overloadWait = 12 * time.Millisecond

// Load is the average load of the nodes' machine over a period. Ready is the number of
// threads that were running or ready to run. It leaves out threads that a CPU quota held
// back, which only Wait reveals.
type Load struct {
	Ready      float64       `json:"ready"`
	Processors int           `json:"processors"`
	For        time.Duration `json:"for"`            // length of the period, ns
	Wait       time.Duration `json:"wait,omitempty"` // mean time that a thread waited for a processor, ns; 0: unknown
}

// Overloaded reports whether processor time was so scarce that nodes responded late.
func (l Load) Overloaded() bool {
	return l.For > 0 && (l.Ready >= overload*float64(l.Processors) || l.Wait >= overloadWait)
}

// Overloaded returns for how long the nodes' machine was overloaded during h, and its
// average load in that time. Nodes on an overloaded machine respond late, even if their
// algorithm is correct.
func Overloaded(h History) Load {
	var sum Load
	work, waits := 0.0, 0.0
	for i := range h.Len() {
		if h.Process(i) != World || h.F(i) != LoadRecord {
			continue
		}
		if l, err := Decode[Load](h.At(i)); err == nil && l.Overloaded() {
			sum.For, sum.Processors = sum.For+l.For, l.Processors
			work += l.Ready * l.For.Seconds()
			waits += float64(l.Wait) * l.For.Seconds()
		}
	}
	if sum.For > 0 {
		sum.Ready, sum.Wait = work/sum.For.Seconds(), time.Duration(waits/sum.For.Seconds())
	}
	return sum
}
