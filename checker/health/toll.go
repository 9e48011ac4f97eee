package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// tollEvidence is the part of a fault's evidence that only a foreign system has.
type tollEvidence struct {
	Dropped, Lost, Written, Affected *int64
	LostNames                        int `json:"lost-names"`
	Elsewhere                        map[string][]string
}

// instead returns a sentence about the files that nodes wrote outside of their data directories.
func (e tollEvidence) instead() string {
	nodes := slices.Sorted(maps.Keys(e.Elsewhere))
	if len(nodes) == 0 {
		return "no other file was seen to change either"
	}
	files := slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(e.Elsewhere))...))))
	return fmt.Sprintf("%s wrote to %s instead", strings.Join(nodes, ", "), strings.Join(files, ", "))
}

// toll reports what faults have cost a foreign system, as far as their evidence says. Partitions
// that dropped none of its packets have tested nothing, and neither have power losses of disks
// that it does not use.
func (s *stats) toll(h histories.History) {
	var partitions, outages, diskFaults, names int
	var dropped, lost, affected int64
	var latest tollEvidence // of the power loss that counted the written bytes last
	latestAt := -1
	for _, v := range s.line.Faults {
		var e tollEvidence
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
			names += e.LostNames
		}
		if e.Affected != nil {
			diskFaults, affected = diskFaults+1, affected+*e.Affected
		}
		if e.Written != nil && v.InForce > latestAt {
			latest, latestAt = e, v.InForce
		}
	}
	if diskFaults > 0 {
		s.diskToll(diskFaults, affected)
	}
	if names > 0 {
		s.Stats["lost-names"] = names
		s.Looked("power losses undid " + plural.Count(names, "unsynced change") + " of directories")
	}
	if outages > 0 {
		s.Stats["lost-bytes"] = lost
	}
	if unwritten := latest.Written != nil && *latest.Written == 0; unwritten && !s.wroteBefore(h, latestAt) {
		s.With(fact.Succeeded.Is(0)).
			Emptyf("fault-not-verified:power", "no write of a client succeeded before the last power loss, so it could discard no data")
	} else if unwritten {
		s.With(fact.NoWrites.Holds()).
			Emptyf("fault-not-verified:power", "no node wrote to a data directory under load, so a power loss could discard no data; %s", latest.instead())
	} else if outages > 0 {
		s.Looked(fmt.Sprintf("the effect of power losses: they discarded %d unsynced bytes", lost))
	}
	if partitions == 0 {
		return
	}
	if s.Stats["dropped-packets"] = dropped; dropped == 0 {
		s.With(fact.NoTraffic.Holds()).
			Emptyf("fault-not-verified:partition", "none of %d partitions dropped a packet of the system: its nodes sent each other nothing", partitions)
		return
	}
	s.Looked(fmt.Sprintf("that partitions took effect: they dropped %d packets", dropped))
}

// diskToll reports how many calls of the system the faults of the kind disk have failed or delayed.
func (s *stats) diskToll(faults int, calls int64) {
	if s.Stats["affected-calls"] = calls; calls == 0 {
		s.Emptyf("fault-not-verified:disk", "none of %d disk faults failed or delayed a call of the system: "+
			"check that its nodes keep their data in a data directory, and that params.file matches", faults)
		return
	}
	s.Looked(fmt.Sprintf("that disk faults took effect: they failed or delayed %d system calls", calls))
}

// fetching are the operations that give a system nothing new to store.
var fetching = []string{"read", "dequeue", "drain", "poll"}

// wroteBefore reports whether an operation that may store data succeeded before the op with that index.
func (s *stats) wroteBefore(h histories.History, index int) bool {
	return slices.ContainsFunc(s.oks, func(i int) bool { return i < index && !slices.Contains(fetching, h.F(i)) })
}

// blackout reports whether the fault v halts all nodes in s.o.Serving that have served an operation before
// the final phase, or breaks their connections. In a system without failover, that is the primary.
func (s *stats) blackout(v timeline.Fault) bool {
	traits := faultkind.Of(v.Kind)
	silentUntilCure := traits.Silences() && !traits.Damages
	if len(s.o.Serving) == 0 || len(s.served) == 0 || !silentUntilCure && !traits.Connections {
		return false
	}
	victims := outage.Decode(v.Value).Victims()
	return !slices.ContainsFunc(s.o.Serving, func(node string) bool { return s.served[node] && !slices.Contains(victims, node) })
}
