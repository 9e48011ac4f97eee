package sequence

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

// Possible returns the sequences that a hunt can draw for the cluster c. given has the user's settings,
// with all allowed kinds of faults. An empty budget is open.
func Possible(c nemesis.Cluster, given store.Manifest) (names []string) {
	for _, s := range sequences {
		p := nemesis.Plan{Cluster: c, Kinds: s.allowed(c, given)}
		budget, err := nemesis.ParseBudget(cmp.Or(given.Budget, "all"), c)
		p.Budget = budget
		aimed := given.Aim != "" || len(except(given.Triggers, []string{nemesis.OnDisk})) > 0
		if err == nil && !aimed && cmp.Or(given.Sequence, s.name) == s.name && s.obstacle(p) == "" {
			names = append(names, s.name)
		}
	}
	return names
}

// allowed returns the kinds of m that s can inject into c.
func (s sequence) allowed(c nemesis.Cluster, m store.Manifest) (all kinds) {
	for _, name := range m.Nemesis {
		if k := nemesis.Kind(name); k != nemesis.Maintenance || len(commandsOf(c)) > 0 {
			all = append(all, k)
		}
	}
	return Usable(s.name, all)
}

const (
	drawnLimit = 20 * time.Second
	// busyRate makes a fault meet writes in progress. floodRate lets a laggard miss thousands of
	// writes. Both are operations per second.
	busyRate, floodRate = 400, 1500
)

// Draw returns given with the settings for one run of the named sequence, which must be Possible. It
// draws some of the kinds of faults. It sets the budget, triggers, load and time limits where they are open.
func Draw(name string, c nemesis.Cluster, given store.Manifest, r *rand.Rand) store.Manifest {
	s, _ := lookup(name)
	allowed := s.allowed(c, given)
	var drawn kinds
	for i, list := range slices.Concat(s.needs, s.helps) {
		if from := among(allowed, list); len(from) > 0 && (i < len(s.needs) || r.IntN(4) > 0) {
			drawn = append(drawn, oneOf(r, from...))
		}
	}
	m := given
	m.Sequence = name
	m.Nemesis = where(given.Nemesis, func(k string) bool { return slices.Contains(drawn, nemesis.Kind(k)) })
	switch {
	case m.Budget != "":
	case len(c.Nodes) == 1, s.reach != minorityOnly:
		m.Budget = "all"
	case len(c.Nodes) == 2:
		m.Budget = "1"
	}
	// A system that may lose power runs on torture's disks, which crash points need.
	aimsCrashes := slices.ContainsFunc(s.needs, func(need kinds) bool { return slices.Equal(need, crashes) })
	if (aimsCrashes || name == firstStart) && slices.Contains(given.Nemesis, string(nemesis.Power)) {
		m.Triggers = []string{nemesis.OnDisk}
	}
	// A client waits at a node that is cut off. So each node needs enough clients for the whole load.
	rate, clients := float64(busyRate), oneOf(r, 4, 8)
	if s.lags && r.IntN(3) == 0 {
		rate, clients = floodRate, 12
	}
	m.Rate, m.Clients = cmp.Or(m.Rate, rate), cmp.Or(m.Clients, max(clients*min(len(c.Nodes), 3), 2*len(c.Nodes)))
	if m.TimeLimit == 0 {
		m.TimeLimit = drawnLimit + max(0, m.Quiet)
		m.TimeLimitMax = m.TimeLimit + Overtime(name)
	}
	return m
}

func oneOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }
