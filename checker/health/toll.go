package health

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
)

// toll reports what faults have cost a foreign system, as far as their evidence says. Partitions
// that dropped none of its packets have tested nothing.
func (s *stats) toll(h histories.History) {
	var partitions, outages int
	var dropped, lost int64
	for _, v := range h.Intervals() {
		var e struct{ Dropped, Lost *int64 }
		for _, i := range []int{v.InForce, v.Over} {
			if v.Verified && i >= 0 {
				_ = json.Unmarshal(h.Value(i), &e) // other evidence has no toll
			}
		}
		if e.Dropped != nil {
			partitions, dropped = partitions+1, dropped+*e.Dropped
		}
		if e.Lost != nil {
			outages, lost = outages+1, lost+*e.Lost
		}
	}
	if outages > 0 {
		s.Stats["lost-bytes"] = lost
		s.Looked(fmt.Sprintf("power losses discarded %d unsynced bytes", lost))
	}
	if partitions == 0 {
		return
	}
	if s.Stats["dropped-packets"] = dropped; dropped == 0 {
		s.With(fact.NoTraffic.Holds()).
			Emptyf("fault-not-verified:partition", "none of %d partitions dropped a packet of the system: its nodes sent each other nothing", partitions)
		return
	}
	s.Looked(fmt.Sprintf("partitions dropped %d packets of the system", dropped))
}

// blackout reports whether the fault v halts all nodes in s.o.Serving that have served an
// operation before the final phase. In a system without failover, that is the primary.
func (s *stats) blackout(v histories.Interval) bool {
	var f struct{ Targets []string }
	if len(s.o.Serving) == 0 || len(s.served) == 0 || !slices.Contains([]string{"kill", "stop", "power", "pause"}, v.Kind) || json.Unmarshal(v.Value, &f) != nil {
		return false
	}
	return !slices.ContainsFunc(s.o.Serving, func(node string) bool { return s.served[node] && !slices.Contains(f.Targets, node) })
}
