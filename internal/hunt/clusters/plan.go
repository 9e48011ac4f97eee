// Package clusters hunts in containers. It draws the run of each seed, decides the order of the seeds
// and the number of clusters, and performs each run in a process of its own.
package clusters

import (
	"cmp"
	"hash/fnv"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A Plan draws the runs of seeds in containers. A run there takes real time, so each must count.
// Most seeds follow a lead, and the others have at most three kinds of faults.
// The draw depends on nothing but the target, the given settings and the seed.
type Plan struct {
	target targets.Target
	given  store.Manifest
	check  func(store.Manifest) error
	steady bool
	real   bool // the target is a real system
	leads  []lead
	cycle  []int // for consecutive seeds: the index of the lead, or -1

	application bool // see isPlainApplication
	variables   Variables
}

// NewPlan returns the plan for runs of t. The values in given stay, except that each run has only some
// of its kinds of faults, and one of its comma-separated workloads. If steady is set, each run has
// the given settings. check returns an error for a run that cannot take place. NewPlan returns that
// error if given has a mistake.
func NewPlan(t targets.Target, variables Variables, given store.Manifest, steady bool, check func(store.Manifest) error) (*Plan, error) {
	p := &Plan{target: t, variables: variables, given: given, check: check, steady: steady, real: t.System != nil}
	if steady {
		return p, check(given)
	}
	for _, name := range p.givenWorkloads() {
		m := given
		m.Workload = name
		if err := check(m); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(given.Nemesis, faultkind.Cuts) {
		p.check = func(m store.Manifest) error { // a run without partitions would apply their groups to other kinds
			m.Aim = nemesis.ExplicitAim(m.Aim, given.Nemesis)
			return check(m)
		}
	}
	p.application = isPlainApplication(t, given)
	p.leads = alternate(p.possible(append([]lead{plainUpgrade}, p.candidateLeads()...)), p.possible(p.surveys()))
	p.cycle = p.newCycle()
	return p, nil
}

// possible returns those of the leads that the target and the given settings allow.
func (p *Plan) possible(leads []lead) (kept []lead) {
	for _, l := range leads {
		if l, ok := p.adapt(l); ok && p.check(p.follow(l, 0)) == nil {
			kept = append(kept, l)
		}
	}
	return kept
}

// givenWorkloads returns the workloads that the user named, or only "".
func (p *Plan) givenWorkloads() []string {
	return strings.Split(strings.ReplaceAll(p.given.Workload, " ", ""), ",")
}

// First returns the given settings with their first workload.
func (p *Plan) First() store.Manifest {
	m := p.given
	m.Workload = p.givenWorkloads()[0]
	return m
}

// newCycle returns Plan.cycle. It has all leads in turn, and then the seeds without a lead. Apart from the
// surveys, these are half of the cycle, or a quarter for a real system, whose leads have weights.
func (p *Plan) newCycle() (cycle []int) {
	var rest []int
	aimed := 0
	for i, l := range p.leads {
		cycle = append(cycle, i)
		if !l.survey {
			aimed++
		}
		if p.real {
			rest = append(rest, slices.Repeat([]int{i}, max(0, l.weight-1))...)
		}
	}
	if i := slices.IndexFunc(p.leads, func(l lead) bool { return l.overlaps }); i >= 0 { // as many seeds as all other leads
		rest = append(rest, slices.Repeat([]int{i}, len(cycle)+len(rest))...)
	}
	free := max(1, aimed)
	switch {
	case p.given.Sequence != "":
		free = 0
	case p.real:
		free = max(1, (aimed+len(rest)+2)/3)
	}
	for free > 0 && !spreads(len(cycle)+len(rest)+free) {
		free++
	}
	rest = append(rest, slices.Repeat([]int{-1}, free)...)
	source(0, "cycle", 0).Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	return append(cycle, rest...)
}

// spreads reports whether n is a prime that divides no power of ten. In a cycle of such a length, round values of
// --first begin with different leads. Each shard meets all leads unless the number of shards is a multiple of n.
func spreads(n int) bool { return 10%n != 0 && big.NewInt(int64(n)).ProbablyPrime(0) }

// leadOf returns the index of the lead that a seed follows, or -1.
func (p *Plan) leadOf(seed uint64) int {
	if len(p.cycle) == 0 {
		return -1
	}
	return p.cycle[seed%uint64(len(p.cycle))]
}

// turnOf returns a number that grows by one from a seed to the next seed with the same lead. Neighbouring
// leads begin at neighbouring numbers. The seed must follow a lead.
func (p *Plan) turnOf(seed uint64) uint64 {
	lead, length := p.leadOf(seed), uint64(len(p.cycle))
	seedsIn := func(part []int) (n uint64) {
		for _, l := range part {
			if l == lead {
				n++
			}
		}
		return n
	}
	return uint64(lead) + seed/length*seedsIn(p.cycle) + seedsIn(p.cycle[:seed%length])
}

// drawsMax is the number of draws after which a seed gets all given kinds of faults. The given aim,
// trigger or model may rule out many draws.
const drawsMax = 50

// Manifest returns the run of a seed.
func (p *Plan) Manifest(seed uint64) store.Manifest {
	if i := p.leadOf(seed); i >= 0 {
		l := p.leads[i]
		if m := p.systemFor(l, seed).follow(l, seed); p.check(m) == nil {
			return m
		}
	}
	p = p.withSystem(seed, 1, store.NodesMax)
	for attempt := 0; attempt < drawsMax && !p.steady; attempt++ {
		if m := p.free(seed, source(seed, "faults", attempt)); p.check(m) == nil {
			return m
		}
	}
	m := p.First()
	m.Seed, m.Workload = seed, p.target.WorkloadOf(m.Workload, m.Bug)
	return m
}

// source returns the random numbers for one purpose of a seed.
func source(seed uint64, purpose string, attempt int) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(purpose))
	return rand.New(rand.NewPCG(seed, h.Sum64()+uint64(attempt)))
}

// magnitude returns a log-uniform value in [low, high).
func magnitude(r *rand.Rand, low, high float64) float64 { return low * math.Pow(high/low, r.Float64()) }

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// kindsMax is the largest number of kinds of faults that a seed draws. With more, each gets too little of a short run.
const kindsMax = 3

// free returns a run that follows no lead.
func (p *Plan) free(seed uint64, r *rand.Rand) store.Manifest {
	m := p.given
	m.Nemesis = nil
	bug, _ := p.target.Bug(m.Bug)
	order, drawn := r.Perm(len(p.given.Nemesis)), 1+r.IntN(kindsMax)
	for i, k := range p.given.Nemesis {
		needed := slices.Contains(bug.Under, nemesis.Kind(k)) || nemesis.Aims(m.Aim, nemesis.Kind(k)) || faultkind.HasSteps(k)
		if needed || order[i] < drawn {
			m.Nemesis = append(m.Nemesis, k)
		}
	}
	onlyCrashes := len(m.Nemesis) > 0 && !slices.ContainsFunc(m.Nemesis, func(k string) bool { return !ledger.TakesDown(nemesis.Kind(k)) })
	switch n := r.IntN(4); {
	case m.Aim != "":
	case n == 0 && p.target.Primary != "":
		m.Aim = atLeader
	case n == 1 && onlyCrashes && p.mayStopAll():
		m.Aim, m.Budget = atAll, atAll
	}
	crashes := slices.ContainsFunc(m.Nemesis, faultkind.Crashes)
	if r.IntN(3) == 0 && m.Triggers == nil && crashes && p.ownsDisks() {
		m.Triggers = []string{nemesis.OnDisk}
	}
	return p.complete(m, lead{}, seed, r)
}

// mayStopAll reports whether a run may have all nodes down at once. torture's own targets state
// their guarantees for a minority.
func (p *Plan) mayStopAll() bool {
	return p.real && p.given.Aim == "" && (p.given.Budget == "" || p.given.Budget == atAll)
}

// ownsDisks reports whether torture may mount its own disks, as crash points need. It does for a power loss.
func (p *Plan) ownsDisks() bool {
	return p.real && slices.ContainsFunc(p.given.Nemesis, faultkind.DropsUnsynced)
}

// The main phase of a run. It goes on after timeLimit while too few operations have succeeded.
const timeLimit, timeLimitMax = 20 * time.Second, time.Minute

// complete draws the workload, the load and the timing of m, as far as they are open. l is the
// lead of the seed, or the zero value.
func (p *Plan) complete(m store.Manifest, l lead, seed uint64, r *rand.Rand) store.Manifest {
	m.Seed, m.FaultsDrawn = seed, p.given.Aim == "" && p.given.Sequence == ""
	m.Workload = p.workload(m, l, r)
	// A fault of the leader must outlast an election, and overlapping faults must leave a backlog.
	shortest, longest := 1.0, 3.0 // seconds
	if p.real && (m.Aim == "" || m.Aim == atAll) && !l.overlaps {
		shortest, longest = 0.4, 1.5
	}
	interval := time.Duration(magnitude(r, shortest, longest) * float64(time.Second)).Round(100 * time.Millisecond)
	rate, share := pick(r, 0, math.Round(magnitude(r, 50, busyRate))), pick(r, 0.2, 0.5, 0.8)
	if p.real && (rate != 0 || !p.hasOwnRate(m.Workload)) {
		rate = p.drawRate(r, false)
	}
	m.Interval, m.Rate = cmp.Or(m.Interval, interval), cmp.Or(m.Rate, rate)
	if workload.Of("", m.Workload).Registers && m.ReadShare == nil && r.IntN(2) == 0 {
		m.ReadShare = &share
	}
	if p.real {
		m = p.withEnoughWrites(p.withRequests(m, l, source(seed, "requests", 0)), l)
	}
	switch {
	case !slices.ContainsFunc(m.Nemesis, faultkind.DropsUnsynced):
		m.Writeback = ""
	case m.Writeback == "" && p.real:
		m.Writeback = string(pick(r, p.writebacks()...))
		if models := p.writebacks(); l.tears && len(models) > 1 {
			m.Writeback = string(pick(r, slices.DeleteFunc(slices.Clone(models), func(w system.Writeback) bool { return w == system.WritebackNone })...))
		}
	}
	if m.TimeLimit == 0 && m.Quiet < timeLimit/2 {
		m.TimeLimit = max(timeLimit, 6*m.Interval)
		if len(m.Nemesis) > 0 {
			m.TimeLimitMax = max(timeLimitMax, 3*m.TimeLimit)
		}
		if p.real && l.long {
			m.TimeLimit *= 2
		}
		if slices.ContainsFunc(m.Nemesis, faultkind.HasSteps) { // the faults need time in each phase, and each step restarts a node
			m.TimeLimit, m.TimeLimitMax = m.TimeLimit+timeLimit/2, 3*m.TimeLimitMax
		}
	}
	return p.withClientsAndSyncs(m)
}

// hasOwnRate reports whether the named workload asks for a rate, as transactions do to cause conflicts.
func (p *Plan) hasOwnRate(name string) bool {
	return slices.ContainsFunc(p.target.Workloads, func(w targets.Workload) bool { return w.Name == name && w.Rate > 0 })
}

// realRate draws the operations per second for a real system. Most rates are low, since requests take most of
// a hunt's processor time, which further clusters could spend on faults.
func realRate(r *rand.Rand, busy bool) float64 {
	if busy || r.IntN(5) == 0 {
		return math.Round(magnitude(r, 100, busyRate))
	}
	return math.Round(magnitude(r, 50, 150))
}

// writebacks returns the models of a power loss that the system promises to survive. A user's system
// is not held to the strict one unasked, since ext4 is gentler.
func (p *Plan) writebacks() []system.Writeback {
	switch {
	case p.target.Writebacks != nil:
		return p.target.Writebacks
	case !targetkind.Of(p.given).Promises:
		return slices.DeleteFunc(slices.Clone(system.Writebacks), func(w system.Writeback) bool { return w == system.WritebackStrict })
	}
	return system.Writebacks
}
