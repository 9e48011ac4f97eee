package run

import (
	"cmp"
	"hash/fnv"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Draw completes m for a swarm run: the seed draws everything that m leaves open. That is
// the workload, the cluster's size, clients, load, keys, the target's flags, budget,
// faults, links and clocks. Many runs with some kinds of faults each find more than one run
// with all of them (Groce et al., "Swarm Testing", ISSTA 2012).
//
// Values in m stay. Each kind in m.Nemesis may be dropped, except those that provoke
// m.Bug or that m.Aim names. The budget always has room for these. A bug has its own
// workload and flags, and no others are drawn for it. For all other runs, a workload or a
// flag is drawn only if the target still guarantees something under the drawn faults.
func Draw(t targets.Target, m store.Manifest) store.Manifest {
	d := drawing{seed: m.Seed, target: t}
	m.Swarm, m.Flags = true, maps.Clone(m.Flags)
	if !slices.ContainsFunc(m.Nemesis, faultkind.Cuts) { // a drawn run applies groups of nodes only to partitions
		m.Aim = cmp.Or(nemesis.ExplicitAim(m.Aim, m.Nemesis), m.Aim)
	}
	if t.Programs {
		return d.forProgram(m)
	}
	if m.Bug == "" {
		m.Workload = d.workload(m)
		m.Flags = d.cast(m)
	}
	d.given = t.With(t.FlagsOf(m.Bug, m.Flags))
	given := m
	if m.Nodes == 0 {
		m.Nodes = d.nodes(m.Aim)
	}
	d.faults(&m)
	if m.Bug == "" {
		m.Flags = d.flags(m)
		m = d.minorityOutages(m, given)
	}
	if m.Clients == 0 {
		m.Clients = crowd(d.clients(m.Nodes), timeout(t, m, Simulator()), Simulator().Timeout)
	}
	if m.Rate == 0 {
		m.Rate = d.rate()
	}
	if r := d.rand("keys"); m.Keys == "" && r.IntN(2) == 0 {
		m.Keys = gen.Distributions[r.IntN(len(gen.Distributions))]
	}
	if m.Load == nil {
		m.Load = d.load(m.Rate)
	}
	if m.Quiet == 0 {
		m.Quiet = d.quiet(m)
	}
	if m.Conditions == nil {
		m.Conditions = d.conditions()
	}
	if m.ServiceTime+m.SyncTime == 0 {
		m.ServiceTime, m.SyncTime = d.costs(m.Rate)
	}
	return m
}

// drawing draws the open values of one seed. Each value has its own random source, so
// that a user who fixes one value leaves the others as they were.
type drawing struct {
	seed   uint64
	target targets.Target
	given  targets.Target // target, with the roles that the given flags imply
}

func (d drawing) rand(name string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(name))
	return rand.New(rand.NewPCG(d.seed, h.Sum64()))
}

// magnitude returns a log-uniform value in [low, high).
func magnitude(r *rand.Rand, low, high float64) float64 {
	return low * math.Pow(high/low, r.Float64())
}

// workload draws what clients do: in half of the runs the target's first workload, and in
// the others any.
func (d drawing) workload(m store.Manifest) string {
	r := d.rand("workload")
	if m.Workload != "" || len(d.target.Workloads) == 0 || r.IntN(2) == 0 {
		return d.target.WorkloadOf(m.Workload, "")
	}
	w := d.target.Workloads[r.IntN(len(d.target.Workloads))]
	lacksModel := m.Model != "" && !takesModel(w, m.Model)
	if lacksModel || len(d.target.Guarantees(w.Name, d.target.FlagsOf("", m.Flags), m.Nemesis)) == 0 {
		return d.target.WorkloadOf("", "")
	}
	return w.Name
}

// cast returns m.Flags with values for the flags that add roles to the cluster, such as a
// monitor. It draws none if the user has fixed the cluster's size, or a budget or an aim,
// which may name nodes and roles.
func (d drawing) cast(m store.Manifest) map[string]string {
	flags := map[string]string{}
	maps.Copy(flags, m.Flags)
	if m.Nodes != 0 || m.Budget != "" || m.Aim != "" {
		return flags
	}
	for _, f := range d.target.Flags {
		r := d.rand("cast/" + f.Name)
		if _, ok := flags[f.Name]; ok || !d.target.Casts(f.Name) || r.IntN(2) == 0 {
			continue
		}
		flags[f.Name] = f.Values[r.IntN(len(f.Values))]
		if len(d.target.Guarantees(m.Workload, d.target.FlagsOf("", flags), m.Nemesis)) == 0 {
			delete(flags, f.Name)
		}
	}
	return flags
}

// Small clusters and light loads find most bugs at a fraction of the cost: a simulated run
// costs as much as its messages, and a small cluster has fewer healthy nodes that hide a
// sick one. Some bugs need the others. So a seed draws each independently.
const (
	smallShare = 0.6  // share of runs with a cluster near the smallest size
	lightShare = 0.25 // share of runs with a light load
)

// rate draws the operations per second of all clients together.
func (d drawing) rate() float64 {
	r := d.rand("rate")
	if r.Float64() < lightShare {
		return math.Round(magnitude(r, 25, 60))
	}
	return math.Round(magnitude(r, 60, 200))
}

// nodes draws the cluster's size: the smallest or one more, or a size near the target's
// default. If aim is set, the default stays, since an aim may name nodes.
func (d drawing) nodes(aim string) int {
	own := d.given.Size()
	least, most := d.sizes(aim)
	r := d.rand("nodes")
	switch {
	case least == most:
		return own
	case r.Float64() < smallShare:
		return min(least+r.IntN(2), most)
	case r.IntN(5) < 2:
		return own
	}
	return least + r.IntN(most+1-least)
}

// sizes returns the smallest and the largest cluster that a seed may draw, such as 3 and
// 7 for a target with 5 nodes by default.
func (d drawing) sizes(aim string) (least, most int) {
	own := d.given.Size()
	if least, most = d.given.Sizes(); own < 3 || most > 0 || aim != "" {
		return own, own
	}
	return max(3, least), own + 2
}

// Largest returns the number of nodes of the largest cluster that Draw makes of m for any
// seed.
func Largest(t targets.Target, m store.Manifest) int {
	if m.Nodes > 0 {
		return m.Nodes
	}
	_, most := drawing{given: t.With(t.FlagsOf(m.Bug, m.Flags))}.sizes(m.Aim)
	return most
}

// clients draws the number of clients, two to five for each node. In most runs all nodes
// have equally many. A client whose request timed out then asks the same node again, and
// so observes its restart. In the other runs it goes on to another node.
func (d drawing) clients(nodes int) int {
	r := d.rand("clients")
	n := nodes * (2 + r.IntN(4))
	if r.IntN(4) == 0 {
		n += r.IntN(nodes)
	}
	return n
}

// faults draws the budget, the kinds of faults and the interval.
func (d drawing) faults(m *store.Manifest) {
	var keep []string
	if bug, ok := d.target.Bug(m.Bug); ok {
		for _, k := range bug.Under {
			keep = append(keep, string(k))
		}
	}
	for _, k := range m.Nemesis {
		if nemesis.Aims(m.Aim, nemesis.Kind(k)) {
			keep = append(keep, k)
		}
	}
	able := m.Nemesis
	if m.Budget == "" {
		m.Budget, able = d.budget(*m, keep)
	}
	r := d.rand("kinds")
	m.Nemesis = nil
	for _, k := range able {
		if r.Float64() < 0.33 || slices.Contains(keep, k) {
			m.Nemesis = append(m.Nemesis, k)
		}
	}
	if len(m.Nemesis) == 0 && len(able) > 0 {
		m.Nemesis = []string{able[r.IntN(len(able))]}
	}
	m.Nemesis = d.bothCrashes(m.Nemesis, able)
	switch r := d.rand("interval"); {
	case m.Interval != 0:
	case d.longOutages(m.Nemesis):
		m.Interval = time.Duration(magnitude(r, 3, 5) * float64(time.Second))
		m.Nemesis = slices.DeleteFunc(d.withMoves(m.Nemesis, able), func(k string) bool {
			return faultkind.Of(k).Degrades && !slices.Contains(keep, k)
		})
	default:
		// Half a second to one and a half, each ratio as likely; longer where
		// many kinds at once would leave the cluster no time to do anything.
		crowd := max(1, float64(len(m.Nemesis))/4)
		m.Interval = time.Duration(magnitude(r, 0.5, 1.5) * crowd * float64(time.Second))
	}
}

// bothCrashes returns the drawn kinds of faults. If they have kill or power, it adds the other one
// in half of the runs, provided that able has it. Some bugs need a kill and then a power loss.
func (d drawing) bothCrashes(drawn, able []string) []string {
	if !slices.ContainsFunc(drawn, faultkind.Crashes) || d.rand("crashes").IntN(2) == 0 {
		return drawn
	}
	return slices.DeleteFunc(slices.Clone(able), func(k string) bool { return !faultkind.Crashes(k) && !slices.Contains(drawn, k) })
}

// longOutages reports whether a run with these kinds of faults has long outages. Progress during a
// fault is judged only after an election or some dozen rounds of gossip, which take up to five
// seconds. Two in five runs have long outages, of those with any and without brief restarts.
func (d drawing) longOutages(kinds []string) bool {
	disables := slices.ContainsFunc(kinds, func(k string) bool { return nemesis.Kind(k).Disabling() })
	return disables && !drawsBrief(d.seed) && d.rand("outages").IntN(5) < 2
}

// budget draws how many nodes may be out of service at once, from none to a minority.
// able holds the kinds of m.Nemesis that are possible within this budget. It has all
// kinds in keep, and at least one.
func (d drawing) budget(m store.Manifest, keep []string) (budget string, able []string) {
	minority := (m.Nodes - 1) / 2
	for b := d.rand("budget").IntN(minority + 1); ; b++ {
		budget, able = strconv.Itoa(b), nil
		if b == 0 {
			budget = "none"
		}
		lacks := false
		for _, k := range m.Nemesis {
			if d.possible(m, k, budget) {
				able = append(able, k)
			} else if slices.Contains(keep, k) {
				lacks = true
			}
		}
		switch {
		case b >= minority:
			return budget, m.Nemesis // NewTrial rejects a kind that is impossible even so
		case !lacks && (len(able) > 0 || len(m.Nemesis) == 0):
			return budget, able
		}
	}
}

// possible reports whether a fault of kind k can be injected within a budget.
func (d drawing) possible(m store.Manifest, k, budget string) bool {
	p := nemesis.Plan{Kinds: []nemesis.Kind{nemesis.Kind(k)}, Interval: time.Second, Cluster: d.given.Cluster(m.Nodes), Swarm: true}
	var err error
	if p.Budget, err = nemesis.ParseBudget(budget, p.Cluster); err != nil {
		return false
	}
	if p.Aim, err = nemesis.ParseAim(m.Aim, p.Cluster); err != nil {
		return false
	}
	return p.Validate() == nil
}

// flags draws those of the target's flags that m leaves open. In half of the runs the
// target keeps the guarantees that it has without them. In the others it has some.
func (d drawing) flags(m store.Manifest) map[string]string {
	flags := map[string]string{}
	given := d.target.Defaults()
	for name, value := range m.Flags { // the order makes no difference
		flags[name], given[name] = value, value
	}
	want := d.target.Guarantees(m.Workload, given, m.Nemesis)
	free := d.rand("flags").IntN(2) == 0
	for _, f := range d.target.Flags {
		if _, ok := m.Flags[f.Name]; ok || d.target.Casts(f.Name) { // the nodes are drawn already
			continue
		}
		r := d.rand("flag/" + f.Name)
		if r.IntN(2) == 0 {
			continue
		}
		before := given[f.Name]
		given[f.Name] = f.Values[r.IntN(len(f.Values))]
		promised := d.target.Guarantees(m.Workload, given, m.Nemesis)
		kept := !slices.ContainsFunc(want, func(g string) bool { return !slices.Contains(promised, g) })
		if len(want) > 0 && len(promised) > 0 && (free || kept) {
			flags[f.Name] = given[f.Name]
		} else {
			given[f.Name] = before
		}
	}
	return flags
}

// NoQuiet is the value of Manifest.Quiet for clients that work until the time limit. With
// 0, the seed draws the quiet time.
const NoQuiet time.Duration = -1

// drawsBrief reports whether a swarm run has brief restarts, which a quarter of them have.
// Some bugs need a critical node to restart. Others need a node that stays away for long,
// and peers that remember it.
func drawsBrief(seed uint64) bool { return drawing{seed: seed}.rand("brief").IntN(4) == 0 }

// quiet draws, for one run in three, how long clients are silent before the time limit.
// In that time nodes get no requests and must come to rest by themselves.
func (d drawing) quiet(m store.Manifest) time.Duration {
	r := d.rand("quiet")
	if r.IntN(3) > 0 {
		return 0
	}
	limit := cmp.Or(m.TimeLimit, Simulator().TimeLimit(m.Nemesis))
	return min(time.Duration(magnitude(r, 0.5, 5)*float64(time.Second)), limit/4)
}

// Upper estimates of the work of a cluster's busiest node for one operation. A leader
// receives two messages from each follower, and syncs its log.
const (
	eventsPerOp = 20
	syncsPerOp  = 4
)

// costs draws, for one run in three, how long a node is busy with each event and each
// sync. Messages that arrive meanwhile wait. At the given rate the busiest node is busy
// for half of the time at most: no target guarantees anything for an overloaded cluster.
func (d drawing) costs(rate float64) (service, sync time.Duration) {
	r := d.rand("costs")
	if r.IntN(3) > 0 {
		return 0, 0
	}
	quarter := float64(time.Second) / 4 / rate // of the time between two operations
	span := func(most float64) time.Duration { return time.Duration(magnitude(r, most/30, most)) }
	return span(quarter / eventsPerOp), span(quarter / syncsPerOp)
}

// load draws the phases of a load with the given mean rate. Half of all loads are steady
// (nil). The others have bursts, lulls, and phases with reads only. The first phase is a
// burst or ordinary load, so that every run has writes.
func (d drawing) load(rate float64) []store.Phase {
	r := d.rand("load")
	if r.IntN(2) == 0 {
		return nil
	}
	var phases []store.Phase
	var ops, seconds float64
	for i := range 2 + r.IntN(4) {
		p := store.Phase{For: time.Duration(magnitude(r, 0.2, 3) * float64(time.Second)).Round(time.Millisecond), Rate: 1}
		what := r.IntN(4)
		if i == 0 {
			what = 3 * r.IntN(2)
		}
		switch what {
		case 0: // a burst
			p.Rate = magnitude(r, 2, 8)
			p.For = min(p.For, time.Second)
		case 1: // a lull
			p.Rate = magnitude(r, 0.05, 0.5)
		case 2:
			p.Reads = true
		}
		phases = append(phases, p)
		ops, seconds = ops+p.Rate*p.For.Seconds(), seconds+p.For.Seconds()
	}
	for i := range phases {
		phases[i].Rate = math.Ceil(10*phases[i].Rate*rate*seconds/ops) / 10
	}
	return phases
}

// conditions draws the properties of links and clocks: latency as to a far region, loss
// as on a radio link, messages in TCP's order or any, clocks that agree or differ.
func (d drawing) conditions() *store.Conditions {
	r := d.rand("conditions")
	span := func(low, high time.Duration) time.Duration {
		return time.Duration(magnitude(r, float64(low), float64(high)))
	}
	c := &store.Conditions{
		Floor:  span(50*time.Microsecond, 5*time.Millisecond),
		Mean:   span(50*time.Microsecond, 20*time.Millisecond),
		FIFO:   r.Float64() < 0.4,
		Spread: magnitude(r, 1, 5),
		Skew:   span(100*time.Microsecond, time.Second),
		Drift:  magnitude(r, 1e-6, 2e-4),
		Late:   50 * time.Millisecond,
	}
	if r.IntN(2) == 0 {
		c.Loss = magnitude(r, 0.0005, 0.05)
	}
	if r.IntN(2) == 0 {
		c.Twice = magnitude(r, 0.0005, 0.1)
	}
	return c
}
