package clusters

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// This file draws the real system of a seed: its settings, its nodes, its clients and the time of its syncs.

// Variables are the settings of a compose file. The zero value has none.
type Variables struct {
	Declared     bool // the file lists settings, even if the environment has fixed them all
	Combinations []map[string]string
	// Target returns the system for one of the Combinations.
	Target func(values map[string]string) (targets.Target, error)
}

// replicated is the size of the smallest cluster that has a minority.
const replicated = 3

// The frequency of a smaller and of a larger cluster, relative to the default size. A smaller
// one has fewer kinds of faults, and a larger one needs more processor time.
const smallerWeight, largerWeight = 0.4, 0.25

// withSystem returns the plan for the system that a seed draws. Its target and its given settings are those of
// that system, with only the faults that are possible there. The system has from least to most
// nodes if its declaration and the user's flags allow that. Otherwise it is no smaller than by default.
func (p *Plan) withSystem(seed uint64, least, most int) *Plan {
	if !p.real || p.steady {
		return p
	}
	r, usual := source(seed, "system", 0), p.size()
	if usual < replicated && targetkind.Of(p.given).ListsNodes { // no combination is larger, so a search would load them all in vain
		least = min(least, usual)
	}
	candidates, candidate := len(p.variables.Combinations), p.withCombination
	fallback := p
	if !targetkind.Of(p.given).ListsNodes {
		fallback = p.withFlags(r)
		candidates, candidate = drawsMax, fallback.withNodeCount
	}
	for _, i := range r.Perm(candidates) {
		q, err := candidate(i)
		if err != nil {
			return q // its run reports the error
		}
		size := q.size()
		if size != usual && !q.fitFaults(usual) {
			continue
		}
		if least <= size && size <= most && r.Float64() < weightOf(size, usual) {
			return q
		}
		if size >= fallback.size() {
			fallback = q
		}
	}
	return fallback
}

func weightOf(size, usual int) float64 {
	switch {
	case size < usual:
		return smallerWeight
	case size > usual:
		return largerWeight
	}
	return 1
}

// size returns the number of nodes.
func (p *Plan) size() int {
	return cmp.Or(p.given.Nodes, p.target.With(p.target.FlagsOf("", p.given.Flags)).Size())
}

// withFlags returns a copy of p with a value for each open flag that is Drawn. A flag that has another
// default under the given latency keeps that default.
func (p *Plan) withFlags(r *rand.Rand) *Plan {
	q := *p
	flags, settings := map[string]string{}, map[string]string{}
	maps.Copy(flags, p.given.Flags)
	for _, f := range p.target.Flags {
		if f.Drawn {
			flags[f.Name] = cmp.Or(flags[f.Name], p.target.Apart[p.given.Latency][f.Name], pick(r, f.Values...))
			settings[f.Name] = flags[f.Name]
		}
	}
	if len(settings) > 0 {
		q.given.Flags, q.given.Settings = flags, settings
	}
	return &q
}

// withNodeCount returns a copy of p with one of the target's NodeCounts, unless the user has given the number.
func (p *Plan) withNodeCount(i int) (*Plan, error) {
	q := *p
	if counts := p.target.NodeCounts; len(counts) > 0 && p.given.Nodes == 0 {
		q.given.Nodes = counts[i%len(counts)]
	}
	return &q, nil
}

// withCombination returns a copy of p for one combination of the variables. After an error, only its settings are changed.
func (p *Plan) withCombination(i int) (*Plan, error) {
	q := *p
	q.given.Settings = p.variables.Combinations[i]
	t, err := p.variables.Target(q.given.Settings)
	if err != nil {
		return &q, err
	}
	cast, err := t.Cast(t.Size())
	q.target, q.given.Nodes, q.given.Services = t, len(cast), cast.Roles()
	return &q, err
}

// fitFaults adapts the faults and the budget of p to its number of nodes, and reports whether the user's flags allow
// that number. The user has chosen them for the usual number.
func (p *Plan) fitFaults(usual int) bool {
	m, size := &p.given, p.size()
	limitsVictims := m.Budget != "" && m.Budget != atAll
	mayNeedPeers := m.Latency != "" || slices.ContainsFunc(m.Triggers, func(t string) bool { return t != nemesis.OnDisk })
	if m.Aim != "" || size < usual && (limitsVictims || mayNeedPeers) {
		return false
	}
	if size == 1 { // a command at the leader is about another node
		p.target.Admin = slices.DeleteFunc(slices.Clone(p.target.Admin), func(a nemesis.Admin) bool { return a.At == system.AtLeader })
	}
	hasMaintenance := slices.ContainsFunc(p.target.Admin, func(a nemesis.Admin) bool { return !a.Leaves })
	hadFaults, offered := len(m.Nemesis) > 0, p.target.Offered()
	m.Nemesis = slices.DeleteFunc(slices.Clone(m.Nemesis), func(name string) bool {
		k := nemesis.Kind(name)
		return size < nodesFor(k) || !slices.Contains(offered, k) || faultkind.Maintains(k) && !hasMaintenance
	})
	switch size {
	case 1:
		m.Budget = atAll
		p.target.Primary = "" // an aim at the leader would only make faults wait for its probe
	case 2:
		m.Budget = cmp.Or(m.Budget, "1")
	}
	return hadFaults == (len(m.Nemesis) > 0) && p.check(p.First()) == nil
}

// nodesFor returns the least number of nodes that faults of kind k can test.
func nodesFor(k nemesis.Kind) int {
	switch traits := faultkind.Of(k); {
	case faultkind.Removes(k), traits.Damages:
		return replicated
	case traits.Links, traits.Clients:
		return 2
	}
	return 1
}

// clientsMin is the usual number of clients of a small cluster. With two for a single node, hardly any writes would overlap.
const clientsMin = 6

// The largest numbers of clients that a seed draws. Each client program is a process.
const clientsMax, programsMax = 36, 18

// crowd returns the number of clients of a lead that needs many writers at the leader. It exceeds the usual limits, since
// only a third of the clients are at that node.
// A leader that is cut off appends one divergent entry for each of its clients.
func (p *Plan) crowd() int {
	if p.target.Connect == nil {
		return 16 * replicated
	}
	return 32 * replicated
}

// withClientsAndSyncs returns m with a number of clients and a time of a sync, as far as they are open. m must have
// its seed, its workload and its faults.
func (p *Plan) withClientsAndSyncs(m store.Manifest) store.Manifest {
	if p.real {
		m = p.withBearableLoad(m)
		m.Clients = cmp.Or(m.Clients, p.clients(m, source(m.Seed, "clients", 0)))
		m.SyncTime = cmp.Or(m.SyncTime, p.syncTime(m, source(m.Seed, "sync time", 0)))
	}
	return m
}

// bearsManyClients reports whether the work of the checker of m grows slowly with the number of clients.
func bearsManyClients(m store.Manifest) bool {
	has := func(name string) bool { return slices.Contains(m.Variants, name) }
	traits := workload.Of("", m.Workload)
	repeatsValues := has(variant.Deletes) && !has(variant.WriteOnce) && !has(variant.ManyKeys)
	return m.Model == "" && traits.ManyClients && !(traits.Registers && repeatsValues)
}

// withBearableLoad returns m without the high load that its sequence asks for, if the checker or the client programs
// would need too much processor time for it.
// A sequence asks for at least 12 clients at three nodes, and for up to 1,500 operations a second if a node is to lag.
func (p *Plan) withBearableLoad(m store.Manifest) store.Manifest {
	programs, bears := p.target.Connect == nil, bearsManyClients(m)
	if p.given.Rate == 0 && (programs || !bears || m.Workload == "set") { // each read of a set returns all elements
		m.Rate = min(m.Rate, busyRate)
	}
	switch {
	case p.given.Clients > 0:
	case !bears:
		m.Clients = 0
	case programs:
		m.Clients = min(m.Clients, max(programsMax, 2*p.size()))
	}
	return m
}

// clients draws the number of clients of m. It returns 0 for the default.
// A quarter of the seeds double the number. With the workloads register and set, another quarter get the maximum, and a
// single node sometimes gets a single client.
func (p *Plan) clients(m store.Manifest, r *rand.Rand) int {
	i := slices.Index(p.target.WorkloadNames(), m.Workload)
	if i < 0 || m.Workload == realsystem.OwnWorkload { // a generator may rely on the number
		return 0
	}
	usual, most := max(clientsMin, cmp.Or(p.target.Workloads[i].ClientsPerNode, 2)*p.size()), clientsMax
	if p.target.Connect == nil {
		most = programsMax
	}
	anyNumber := bearsManyClients(m) && m.Workload != "watch" // its clients have roles
	switch n := r.IntN(4); {
	case n == 0 && anyNumber && p.size() == 1 && len(m.Nemesis) > 0: // requests of other clients could make the node sync in time
		return 1
	case n == 1 && anyNumber:
		return max(usual, most)
	case n == 2:
		return max(usual, min(2*usual, most))
	case p.size() < replicated:
		return usual
	}
	return 0
}

// syncTime draws the time of a sync in m. Runs that would not need torture's disks otherwise get one less often.
// Half of the runs with power losses get 1, 2 or 5 ms, and a fifth of the others.
func (p *Plan) syncTime(m store.Manifest, r *rand.Rand) time.Duration {
	share := 0.2
	if slices.ContainsFunc(m.Nemesis, faultkind.DropsUnsynced) {
		share = 0.5
	}
	if !p.ownsDisks() || r.Float64() >= share {
		return 0
	}
	return pick[time.Duration](r, 1, 2, 5) * time.Millisecond
}
