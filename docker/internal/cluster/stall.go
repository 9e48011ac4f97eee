package cluster

import (
	"time"

	"github.com/torture-harness/torture/histories"
)

const (
	// recordStall is called at least this often while the harness runs
	stallLook = 100 * time.Millisecond
	// shortest recorded pause of the harness; shorter ones are normal on a busy machine
	stallMin = 500 * time.Millisecond
)

// recordStall adds a record if the harness stood still for at least stallMin since the
// last call. It may have been stopped, had no processor time, or waited for its disk.
// Only Wait calls recordStall, every stallLook or more often.
func (cl *Cluster) recordStall() {
	now := cl.Now()
	if gap := (now - cl.lastWait).Duration(); cl.waited && gap >= stallMin+stallLook {
		cl.Out.Put(histories.Op{Process: histories.World, Type: histories.Info, F: histories.StallRecord, Value: histories.Encode(histories.Stall{For: gap})}, 0)
	}
	cl.lastWait, cl.waited = now, true
}
