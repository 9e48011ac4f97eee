package clusters

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/system"
)

// A lead is a common defect, with the faults that give it a chance to show.
type lead struct {
	defect string
	needs  nemesis.Kind
	helps  nemesis.Kind // a further kind, if the hunt has it
	aim    string
	points bool   // crashes fall at crash points
	brief  bool   // faults are short, so that a run has many
	busy   bool   // the load is high, so that a fault meets writes in progress
	claim  string // the beginning of its name in conduct.Outcome.Misses; "": a run does not report it
}

// Values of --aim. atAll is also one of --budget.
const atLeader, atOne, atAll = "primaries", "one", "all"

// busyRate is the number of operations per second of a high load.
const busyRate = 400

// allLeads has the most common defects first.
var allLeads = []lead{
	{defect: "answers of a cut-off node", needs: nemesis.Partition, aim: atLeader, claim: "writes acknowledged by a cut-off"},
	{defect: "writes acknowledged before fsync", needs: nemesis.Power, aim: atAll, busy: true, claim: "writes acknowledged before fsync"},
	{defect: "state kept only in memory", needs: nemesis.Kill, aim: atAll, busy: true, claim: "state kept only in memory"},
	{defect: "writes lost in a failover", needs: nemesis.Kill, aim: atLeader, busy: true},
	{defect: "answers of a node that was paused", needs: nemesis.Pause, aim: atLeader},
	{defect: "failures of an orderly shutdown", needs: nemesis.Stop},
	{defect: "files that a crash leaves half updated", needs: nemesis.Power, helps: nemesis.Kill, points: true, brief: true},
	{defect: "ignored errors of a disk", needs: nemesis.Disk, helps: nemesis.Power, brief: true},
	{defect: "leases by the time of day", needs: nemesis.Clock, helps: nemesis.Partition, aim: atLeader},
	{defect: "unnoticed damage to a file", needs: nemesis.Corrupt},
	{defect: "failures while the members change", needs: nemesis.Membership, busy: true},
	{defect: "failures during maintenance", needs: nemesis.Maintenance, busy: true, brief: true},
}

// adapt returns l for the target and the given settings, and reports whether they allow it. A planted
// bug has faults of its own.
func (p *Plan) adapt(l lead) (lead, bool) {
	has := func(k nemesis.Kind) bool { return slices.Contains(p.given.Nemesis, string(k)) }
	if !has(l.helps) {
		l.helps = ""
	}
	if l.aim == atLeader && p.target.Primary == "" {
		l.aim = atOne
	}
	ruledOut := l.aim == atAll && !p.mayStopAll() || l.points && (!p.ownsDisks() || p.given.Triggers != nil)
	return l, has(l.needs) && !ruledOut && p.given.Bug == ""
}

// follow returns the run of a seed that follows l.
func (p *Plan) follow(l lead, seed uint64) store.Manifest {
	m := p.given
	m.Nemesis = slices.DeleteFunc(slices.Clone(m.Nemesis), func(k string) bool { return k != string(l.needs) && k != string(l.helps) })
	if m.Aim = cmp.Or(m.Aim, l.aim); l.aim == atAll {
		m.Budget = atAll
	}
	if l.points {
		m.Triggers = []string{nemesis.OnDisk}
	}
	if l.brief {
		m.Interval = cmp.Or(m.Interval, 500*time.Millisecond)
	}
	if l.busy {
		m.Rate = cmp.Or(m.Rate, busyRate)
	}
	if p.real { // under other models, an unsynced write may survive
		m.Writeback = cmp.Or(m.Writeback, string(system.WritebackNone))
	}
	return p.complete(m, seed, source(seed, "lead", 0))
}

// hadChance reports whether the defect could have shown in o, a run that followed l.
func (l lead) hadChance(o *conduct.Outcome) bool {
	missed := slices.ContainsFunc(o.Misses, func(miss string) bool { return l.claim != "" && strings.HasPrefix(miss, l.claim) })
	return o.Verdict == checker.Invalid || o.Verdict == checker.Valid && !missed
}
