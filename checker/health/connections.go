package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// connections reports how many connections of a foreign system each kind of fault has broken. A kind that
// has broken none has tested nothing. A system that opens a connection for each request leaves blackholes
// hardly any, so they are only skipped if another kind has met the system's traffic.
func (s *stats) connections(h histories.History) {
	faults, broken := map[string]int{}, map[string]int{}
	for _, v := range s.line.Faults {
		var e struct{ Broken []struct{ Count int } }
		if !v.Verified || v.Over < 0 || json.Unmarshal(h.Value(v.Over), &e) != nil || e.Broken == nil {
			continue
		}
		faults[v.Kind]++
		for _, link := range e.Broken {
			broken[v.Kind] += link.Count
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(faults)) {
		switch {
		case broken[kind] > 0:
			s.Looked(fmt.Sprintf("that %s faults took effect: they broke %s", kind, plural.Count(broken[kind], "connection")))
		case kind == "blackhole" && len(broken) > 0:
			s.Skipped("dead connections: no blackhole met a connection that was open and then carried data")
		default:
			why := "too few messages passed the connections of the victims"
			if kind == "blackhole" {
				why = "no connection that was open at an injection carried data afterwards"
			}
			s.With(fact.NoTraffic.Holds()).
				Emptyf("fault-not-verified:"+kind, "%s broke no connection of the system: %s", plural.Count(faults[kind], kind+" fault"), why)
		}
	}
	if len(broken) > 0 {
		s.Stats["broken-connections"] = broken
	}
}

// sends reports how many crashes fell just after a message of their victim. If crashes waited for
// one and all missed it, the run has not tested what was asked for.
func (s *stats) sends(h histories.History) {
	var crashes, struck int
	for _, v := range s.line.Faults {
		var e struct{ Sent *struct{ Node string } }
		if !v.Verified || json.Unmarshal(h.Value(v.InForce), &e) != nil || e.Sent == nil {
			continue
		}
		crashes++
		if e.Sent.Node != "" {
			struck++
		}
	}
	if crashes == 0 {
		return
	}
	s.Stats["sends-struck"], s.Stats["sends-missed"] = struck, crashes-struck
	if struck == 0 {
		s.Emptyf("trigger-not-fired:send", "no crash fell just after a message: no victim sent to the trigger's receiver in time")
		return
	}
	s.Looked(fmt.Sprintf("%d of %d crashes hit a node just after it had sent a message", struck, crashes))
}
