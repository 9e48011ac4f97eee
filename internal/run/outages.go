package run

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/targets"
)

const (
	// outageInterval makes an outage last 10 to 12 s. A majority may take 7.5 s to settle, and
	// several requests must then time out.
	outageInterval = 3 * time.Second
	// outageIntervals is the least duration of a run with Manifest.Outages, which then has three.
	outageIntervals = 12
	// outageVoters is the smallest group whose minority has two nodes.
	outageVoters = 5
)

// minorityOutages returns another run instead of three in four with long outages, if the target
// promises a service with any majority. That run has five voters or more, the whole minority as its budget, and
// Manifest.Outages. The argument given has the values that the user has fixed.
func (d drawing) minorityOutages(plain, given store.Manifest) store.Manifest {
	m, voters := plain, voterRoles(d.target)
	open := given.Aim == "" && given.Budget == "" && given.Interval == 0
	short := given.TimeLimit != 0 && given.TimeLimit < outageIntervals*outageInterval
	r := d.rand("minority")
	if !open || short || voters == nil || !d.longOutages(m.Nemesis) || r.IntN(4) == 0 {
		return plain
	}
	if given.Nodes == 0 {
		others := slices.DeleteFunc(d.given.Cluster(m.Nodes).Roles, func(role string) bool { return slices.Contains(voters, role) })
		_, most := d.sizes("")
		m.Nodes = max(m.Nodes, min(outageVoters+len(others), most))
	}
	m.Outages, m.Interval, m.Budget = true, outageInterval, strconv.Itoa((m.Nodes-1)/2)

	// Each kind needs its turn. So partitions remain, and one of the kinds that halt nodes.
	halts := func(k string) bool { return faultkind.Of(k).Halts }
	halting := slices.DeleteFunc(slices.Clone(m.Nemesis), func(k string) bool { return !halts(k) })
	drawn := slices.DeleteFunc(slices.Clone(m.Nemesis), halts)
	if len(halting) > 0 {
		drawn = append(drawn, halting[r.IntN(len(halting))])
	}
	m.Nemesis = slices.DeleteFunc(slices.Clone(given.Nemesis), func(k string) bool {
		return !faultkind.Cuts(k) && !slices.Contains(drawn, k)
	})
	m.Flags = given.Flags
	m.Flags = d.flags(m) // guarantees depend on the faults
	if m.Nodes < 3 || voterRoles(d.target.With(d.target.FlagsOf("", m.Flags))) == nil {
		return plain
	}
	return m
}

// voterRoles returns the roles of which some service of t needs a majority, or nil. It ignores
// services that only a fixed primary gives, since they end with its outage.
func voterRoles(t targets.Target) (roles []string) {
	for _, s := range t.Serves {
		if slices.Equal(s.At, []string{t.Primary}) {
			continue
		}
		for names, amount := range s.Needs { // the order makes no difference
			if amount == "majority" {
				roles = append(roles, strings.Split(names, "+")...)
			}
		}
	}
	return roles
}
