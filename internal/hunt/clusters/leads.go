package clusters

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A lead is the aim of a seed: a sequence of faults, a common defect with the faults that give it a chance to show, or a survey.
type lead struct {
	sequence string // if it is set, only defect, points and the preferences below apply
	survey   bool   // see Plan.surveys

	defect workload.Defect
	needs  nemesis.Kind
	helps  nemesis.Kind // a further kind, if the hunt has it
	aim    string
	points bool // crashes fall at crash points
	brief  bool // faults are short, so that a run has many
	busy   bool // the load is high, so that a fault meets writes in progress
	// narrow is a variant of the defect that needs crash points. Other seeds may draw them.
	narrow workload.Defect

	// These preferences apply to real systems.
	first       bool // its first run precedes all others, and has the workload that reveals each lost write
	weight      int  // seeds in each cycle; 0 stands for 1
	nodes       int  // least number of nodes, if the system can have that many
	local       bool // the defect lies in the storage of one node. Replicas would hide it, so most runs have a single node
	loses       bool // the defect loses a few writes, so most runs overwrite nothing
	rots        bool // the defect damages old data, so each run has the variant write-once if its workload offers it
	tears       bool // a power loss should keep parts of writes, or undo changes of names
	strict      bool // the defect shows only under the strict model. A hunt has such a lead only if the system lists that model
	lags        bool // a node must miss many writes
	long        bool // the faults have many shapes or take seconds, so a run lasts twice as long
	peeks       bool // reads must see a write during its sync, so syncs are slow, and many clients read few keys
	crowded     bool // a leader that is cut off must take many writes
	elects      bool // the leader must be able to change
	awaitsLease bool // a run waits for a new leader as long as a lease may last
	behind      bool // the victims are services behind the entry
	outage      bool // faults are long, and the load does not wait for slow answers
	sends       bool // crashes fall just after a message
	overlaps    bool // long faults strike several nodes at once. Such a lead gets overlapShare of the runs

	snapshots snapshotNeed // 0: any number suits the lead

	// variants are in each run of the lead. A hunt has such a lead only if one of its workloads offers them all.
	variants []string
	// only replaces the kinds of faults that the lead would have otherwise. A hunt has such a lead only if it has them all.
	only []nemesis.Kind
}

// Values of --aim. atAll is also one of --budget.
const atLeader, atOne, atAll, inHalves = "primaries", "one", "all", "partition=random-halves"

// busyRate is the number of operations per second of a high load.
const busyRate = 400

// slowSync is the time of a sync on a busy hard disk.
const slowSync = 30 * time.Millisecond

// plainUpgrade is the first lead of a hunt with an upgrade, since half of all failed upgrades need no other fault.
var plainUpgrade = lead{needs: nemesis.Upgrade, loses: true, nodes: replicated}

// overlappingOutages is the first lead of a system without a quorum. Each node of such a system collects writes that
// the others lack. A fault then meets the catch-up from an earlier one, and the node may resume it from another peer.
var overlappingOutages = lead{
	defect: workload.NoReconnect, needs: nemesis.Partition, only: []nemesis.Kind{nemesis.Partition, nemesis.Kill},
	overlaps: true, busy: true, loses: true, nodes: replicated,
}

// allLeads has the most common defects first. A hunt from the seed 0 tries them in this order.
// A third to a half of the seeds of a real system get a sequence. The lead with open watches at a laggard includes kills,
// since a restart of the other nodes shortens their logs.
var allLeads = []lead{
	{defect: workload.CutOffAnswers, needs: nemesis.Partition, aim: atLeader},
	{defect: workload.NoSync, narrow: workload.LateSync, needs: nemesis.Power, aim: atAll, busy: true, local: true, loses: true, weight: 2},
	{defect: workload.MemoryOnly, needs: nemesis.Kill, aim: atAll, busy: true, brief: true, loses: true},
	{defect: workload.LossyFailover, needs: nemesis.Kill, aim: atLeader, busy: true, loses: true},
	{defect: workload.PausedAnswers, needs: nemesis.Pause, aim: atLeader},
	{defect: workload.BadShutdown, needs: nemesis.Stop, loses: true},
	{defect: workload.TornFiles, needs: nemesis.Power, helps: nemesis.Kill, points: true, brief: true, local: true, loses: true, tears: true, weight: 4},
	// The strict model reveals a missing sync of a directory. It cannot replace the model none in the other leads,
	// since it brings back removed files, which can hide the loss of their successors.
	{defect: workload.NoSync, narrow: workload.LateSync, needs: nemesis.Power, aim: atAll, busy: true, local: true, loses: true, strict: true, weight: 2},
	{defect: workload.IgnoredDiskError, needs: nemesis.Disk, helps: nemesis.Power, brief: true, local: true, loses: true, long: true, weight: 2},
	{defect: workload.WallClockLeases, needs: nemesis.Clock, helps: nemesis.Partition, aim: atLeader},
	{defect: workload.UnnoticedDamage, needs: nemesis.Corrupt, brief: true, loses: true, rots: true, long: true},
	{defect: workload.BadMembership, needs: nemesis.Membership, busy: true, loses: true},
	{defect: workload.BadMaintenance, needs: nemesis.Maintenance, busy: true, brief: true, loses: true, nodes: replicated},
	// Any two majorities of three nodes overlap, even if a node counts the members wrongly.
	{defect: workload.BadMembership, needs: nemesis.Membership, helps: nemesis.Partition, aim: inHalves, nodes: replicated + 1, long: true},
	{defect: workload.NoSync, needs: nemesis.Power, aim: atAll, busy: true, brief: true, local: true, peeks: true, weight: 2},
	// The requests at a single slow replica are overtaken by later ones at the others.
	{needs: nemesis.Delay, aim: atOne, brief: true},

	{sequence: "crash-in-maintenance", weight: 3, loses: true},
	// Crashes interrupt the compactions of clients, whose watches then look for the oldest retained change.
	{sequence: "crash-in-maintenance", weight: 5, nodes: replicated, long: true,
		variants: []string{variant.Deletes, variant.Compactions, variant.ChangesOnly}},
	{sequence: "lag", weight: 2, nodes: replicated, lags: true, snapshots: manySnapshots},
	// A leader that is cut off keeps divergent entries, while a command shortens its successor's log.
	{sequence: "lag", weight: 3, nodes: replicated, elects: true, crowded: true, snapshots: fewSnapshots,
		only: []nemesis.Kind{nemesis.Partition, nemesis.Maintenance}},
	// Watches stay open at a laggard that is cut off. The run has no maintenance, since a compaction would end them.
	{sequence: "lag", weight: 2, nodes: replicated, lags: true, snapshots: manySnapshots, only: []nemesis.Kind{nemesis.Partition, nemesis.Kill},
		variants: []string{variant.FutureWatches, variant.ChangesOnly}},
	{sequence: "cut-in-catch-up", weight: 3, nodes: replicated, lags: true, snapshots: manySnapshots},
	{sequence: "cut-in-membership", weight: 3, nodes: replicated, snapshots: manySnapshots},
	{sequence: "crash-in-recovery", weight: 2, loses: true, tears: true},
	{sequence: "churn", elects: true, weight: 3, nodes: replicated},
	{sequence: "failover", elects: true, awaitsLease: true, nodes: replicated, loses: true},
	{sequence: "cut-in-maintenance", weight: 3, nodes: replicated, long: true},
	{sequence: "damaged-leads", elects: true, weight: 4, nodes: replicated, loses: true, rots: true, long: true},
	{sequence: "crash-in-catch-up", nodes: replicated, lags: true, snapshots: manySnapshots, loses: true, tears: true},
	{sequence: "laggard-leads", elects: true, nodes: replicated, lags: true, snapshots: manySnapshots, loses: true},
	{sequence: "amnesia", elects: true, nodes: replicated, loses: true},
	{sequence: "leader-returns", elects: true, nodes: replicated},
	{sequence: "crash-in-first-start", points: true, long: true},
}

// adapt returns l for the target and the given settings, and reports whether they allow it. A planted
// bug has faults of its own. A sequence leaves no room for a fault of several steps.
func (p *Plan) adapt(l lead) (lead, bool) {
	has := func(k nemesis.Kind) bool { return slices.Contains(p.given.Nemesis, string(k)) }
	lacksKind := slices.ContainsFunc(l.only, func(k nemesis.Kind) bool { return !has(k) })
	lacksVariant := l.variants != nil && len(p.workloadsWith(l.variants, p.given)) == 0
	lacksModel := l.strict && (p.given.Writeback != "" || !slices.Contains(p.target.Writebacks, system.WritebackStrict))
	if lacksKind || lacksVariant || lacksModel || l.sequence != "" && slices.ContainsFunc(p.given.Nemesis, faultkind.HasSteps) {
		return l, false
	}
	if l.sequence != "" || p.given.Sequence != "" {
		_, fixedLeader := p.target.Role(p.target.Primary)
		fixedLeader = fixedLeader && !targetkind.Of(p.given).UserDeclared // a service may just be named so
		futile := l.elects && fixedLeader && p.given.Sequence == ""
		futile = futile || l.points && !p.ownsDisks() && p.given.Sequence == ""
		return l, p.real && !futile && slices.Contains(sequence.Possible(p.cluster(), p.given), l.sequence)
	}
	if !has(l.helps) {
		l.helps = ""
	}
	if l.aim == atLeader && p.target.Primary == "" {
		l.aim = atOne
	}
	mayUsePoints := p.ownsDisks() && p.given.Triggers == nil
	if l.narrow != "" && mayUsePoints {
		l.points, l.brief = true, true
	}
	lacksTrigger := l.points && !mayUsePoints || l.sends && !p.mayAwaitSends()
	ruledOut := l.stopsAll() && !p.mayStopAll() || lacksTrigger || l.aim == inHalves && l.helps == ""
	return l, has(l.needs) && !ruledOut && p.given.Bug == ""
}

// stopsAll reports whether the aim of l needs the budget all.
func (l lead) stopsAll() bool {
	return l.aim == atAll && l.needs.Disabling() || l.aim == inHalves || l.overlaps
}

func (p *Plan) cluster() nemesis.Cluster {
	return p.target.With(p.target.FlagsOf("", p.given.Flags)).Cluster(p.size())
}

// clusterOf returns the cluster of the run m, whose seed may have drawn another number of nodes.
func (p *Plan) clusterOf(m store.Manifest) nemesis.Cluster {
	drawn := *p
	drawn.given = m
	if m.Settings != nil && !targetkind.Of(m).SettingsAreFlags && p.variables.Target != nil {
		if t, err := p.variables.Target(m.Settings); err == nil { // the run has loaded it too
			drawn.target = t
		}
	}
	return drawn.cluster()
}

// systemFor returns the plan for the system of a seed that follows l.
// A defect of replication gets at least three nodes. For a defect of storage, three runs in four have a single node.
func (p *Plan) systemFor(l lead, seed uint64) *Plan {
	least := max(l.nodes, nodesFor(l.needs))
	if l.aim == atLeader || l.aim == atOne {
		least = replicated
	}
	if l.local && source(seed, "single node", 0).IntN(4) > 0 {
		if q := p.withSystem(seed, 1, 1); q.size() == 1 {
			return q
		}
	}
	return p.withSystem(seed, least, store.NodesMax)
}

// follow returns the run of a seed that follows l.
func (p *Plan) follow(l lead, seed uint64) store.Manifest {
	m, r := p.given, source(seed, "lead", 0)
	if l.strict {
		m.Writeback = string(system.WritebackStrict)
	} else if p.real && !l.tears { // under other models, an unsynced write may survive
		m.Writeback = cmp.Or(m.Writeback, string(system.WritebackNone))
	}
	sequenceChoosesRate := l.lags && p.target.Connect != nil && r.IntN(2) == 0 // a high one, which client programs cannot afford
	if p.real && !sequenceChoosesRate {
		m.Rate = cmp.Or(m.Rate, p.drawRate(r, l.busy || l.lags))
	}
	if l.sequence != "" {
		m = sequence.Draw(l.sequence, p.cluster(), m, r)
		if l.long && p.given.TimeLimit == 0 {
			m.TimeLimit, m.TimeLimitMax = m.TimeLimit+timeLimit, m.TimeLimitMax+timeLimit
		}
		if l.only != nil {
			m.Nemesis = p.givenKinds(l.only...)
		}
		m = p.complete(m, l, seed, r)
		if l.crowded && p.given.Clients == 0 && bearsManyClients(m) && m.Workload != "watch" {
			m.Clients = p.crowd()
		}
		return m
	}
	m.Nemesis = p.givenKinds(slices.Concat([]nemesis.Kind{l.needs, l.helps}, l.only, faultkind.Those(faultkind.HasSteps[nemesis.Kind]))...)
	if m.Aim = cmp.Or(m.Aim, l.aim); l.stopsAll() {
		m.Budget = atAll
	}
	if l.points {
		m.Triggers = []string{nemesis.OnDisk}
	}
	if l.sends {
		m.Triggers = []string{nemesis.OnSend}
	}
	if l.outage {
		m.Interval = cmp.Or(m.Interval, outageInterval)
	}
	if l.brief {
		m.Interval = cmp.Or(m.Interval, 500*time.Millisecond)
	}
	if l.peeks {
		m.SyncTime = cmp.Or(m.SyncTime, slowSync)
	}
	if l.busy {
		m.Rate = cmp.Or(m.Rate, busyRate)
	}
	m = p.complete(m, l, seed, r)
	if l.outage {
		return p.withOpenLoop(m)
	}
	return m
}

// givenKinds returns the names of those wanted kinds of faults that the hunt has.
func (p *Plan) givenKinds(wanted ...nemesis.Kind) []string {
	return slices.DeleteFunc(slices.Clone(p.given.Nemesis), func(k string) bool { return !slices.Contains(wanted, nemesis.Kind(k)) })
}

// defects returns the defects that the result of a hunt lists for l.
func (l lead) defects() []workload.Defect {
	return slices.DeleteFunc([]workload.Defect{l.defect, l.narrow}, func(d workload.Defect) bool { return d == "" })
}
