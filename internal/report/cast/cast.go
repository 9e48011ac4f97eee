// Package cast has the parts of a run that an explanation is about, for the drawing below it.
package cast

import (
	"time"

	"github.com/torture-harness/torture/histories"
)

// A Scene is the calls, records and faults that take part in an anomaly.
type Scene struct {
	Actors map[int]string // for each op of the anomaly: its node, in its role at that time; "" without a node
	Nodes  []string       // that take part
	Faults []Fault        // those that the explanation tells, in the order of time
}

// A Fault is a fault, or an outage of nodes.
type Fault struct {
	Kind     string
	From, To int      // the ops between which it may have had an effect; To may be histories.Never
	Nodes    []string // its victims
	Effect   string   // a clause without times, such as "n1 was cut off from n2 and n3"
}

// Digits returns the number of decimals for the times of an anomaly with these ops, in seconds. The usual three
// would make all times zero if the anomaly lies within the first millisecond.
func Digits(h histories.History, ops []int) int {
	var latest time.Duration
	for _, i := range ops {
		if 0 <= i && i < h.Len() {
			latest = max(latest, h.Time(i).Duration())
		}
	}
	if 0 < latest && latest < time.Millisecond {
		return 6
	}
	return 3
}
