package clusters

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/targets"
)

// This file draws the requests of a seed: its workload, the variants of that workload, and its keys.

// workload draws a workload for the seed and the faults of m, and for the lead l.
func (p *Plan) workload(m store.Manifest, l lead, r *rand.Rand) string {
	if suitable := p.workloadsWith(l.variants, m); l.variants != nil && len(suitable) > 0 {
		return pick(r, suitable...)
	}
	drawn, other := p.target.WorkloadOf(p.givenWorkloadOf(m.Seed, r), m.Bug), pick(r, p.weightedWorkloads()...)
	takesOther := r.IntN(2) == 0 || p.real
	if _, builtin := p.database(); builtin { // its default reveals each lost write, whereas the models that servers promise may permit one
		takesOther = r.IntN(2) == 0 && !l.first && !(l.loses && realsystem.TakesIsolationModel(p.workloadNamed(other)))
	}
	if takesOther && p.mayDraw(other, m) {
		return other
	}
	return drawn
}

// givenWorkloadOf returns one of the workloads that the user named. They take turns among the seeds of a lead.
// A hunt has few runs of each lead, so random draws would often leave out the workload that shows its defect.
func (p *Plan) givenWorkloadOf(seed uint64, r *rand.Rand) string {
	given := p.givenWorkloads()
	if len(given) > 1 && p.leadOf(seed) >= 0 {
		return given[p.turnOf(seed)%uint64(len(given))]
	}
	return pick(r, given...)
}

// mayDraw reports whether the run m may have a workload that the user has not named. A user's system gets
// no such workload, since the choice of a workload states its guarantee. A built-in client knows the guarantees of
// its database. But each drill is a real failover, so it keeps the workload that reveals each lost write.
func (p *Plan) mayDraw(name string, m store.Manifest) bool {
	u, builtin := p.database()
	known := targetkind.Of(m).Promises || builtin && m.Drill == nil && realsystem.Suits(p.workloadNamed(name), u)
	open := p.given.Workload == "" && m.Bug == "" && known && m.Model == ""
	return open && len(p.target.Guarantees(name, p.target.FlagsOf("", m.Flags), m.Nemesis)) > 0
}

// database returns the URL of a user's system, and reports whether that has a built-in client. Such a client gets
// the moderate load of a client program, since a server may allow only a hundred connections.
func (p *Plan) database() (dburl.URL, bool) {
	if !targetkind.Of(p.given).UserDeclared {
		return dburl.URL{}, false
	}
	return realsystem.DatabaseOf(new(p.target.System(targets.Params{})))
}

// workloadNamed returns one of the target's workloads, or the zero value if it has none of that name.
func (p *Plan) workloadNamed(name string) (w targets.Workload) {
	if i := slices.Index(p.target.WorkloadNames(), name); i >= 0 {
		w = p.target.Workloads[i]
	}
	return w
}

// workloadsWith returns the possible workloads of the run m that offer all these variants. It returns none
// if the hunt draws no variants.
func (p *Plan) workloadsWith(variants []string, m store.Manifest) (names []string) {
	if !p.real || p.given.Variants != nil {
		return nil
	}
	for _, w := range p.target.Workloads {
		possible := slices.Contains(p.givenWorkloads(), w.Name) || p.mayDraw(w.Name, m)
		if possible && offersAll(w, variants) {
			names = append(names, w.Name)
		}
	}
	return names
}

func offersAll(w targets.Workload, variants []string) bool {
	return !slices.ContainsFunc(variants, func(name string) bool {
		return name != variant.None && !slices.Contains(variant.Names(w.Variants), name)
	})
}

// weightedWorkloads returns the names of the target's workloads. For a real system, it repeats a name for each
// variant, since the combinations of many variants need more runs. A workload that lacks a given variant is left out.
func (p *Plan) weightedWorkloads() (names []string) {
	for _, w := range p.target.Workloads {
		if p.given.Workload == "" && !offersAll(w, p.given.Variants) {
			continue
		}
		names = append(names, w.Name)
		if p.real {
			names = append(names, slices.Repeat([]string{w.Name}, len(w.Variants))...)
		}
	}
	return names
}

// withRequests returns m with variants and keys that suit the lead l, as far as they are open. m must have its workload.
// Transactions sometimes get 50 keys. A lead with a laggard gets few reads, so that it misses many writes.
func (p *Plan) withRequests(m store.Manifest, l lead, r *rand.Rand) store.Manifest {
	i := slices.Index(p.target.WorkloadNames(), m.Workload)
	if i < 0 {
		return m
	}
	offered := p.target.Workloads[i].Variants
	if m.Variants == nil && len(offered) > 0 {
		m.Variants, m.VariantsDrawn = drawVariants(r, offered, l), true
	}
	traits := workload.Of("", m.Workload).For(p.target.Workloads[i].Builtin())
	if m.Keys == "" && traits.FreshKeys && r.IntN(4) == 0 {
		m.Keys = "uniform:50"
	}
	if p.given.ReadShare != nil || m.Model != "" || !traits.Registers {
		return m
	}
	switch {
	case l.lags:
		m.ReadShare = new(0.2)
	case l.peeks:
		m.ReadShare, m.Clients = new(0.95), cmp.Or(m.Clients, 2*max(clientsMin, p.size()))
	}
	return m
}

// writesMin is the least number of writes per second in a run that aims at lost writes. A crash loses only the
// writes of its last moments, and a cluster may serve for just a second between two crashes.
const writesMin = 30

// withEnoughWrites returns m with fewer reads, if the lead l aims at lost writes and the drawn share of reads leaves
// less than writesMin. Half of the operations remain reads, even at a low rate.
func (p *Plan) withEnoughWrites(m store.Manifest, l lead) store.Manifest {
	if (l.loses || l.peeks) && p.given.ReadShare == nil && m.ReadShare != nil && m.Rate > 0 {
		m.ReadShare = new(min(*m.ReadShare, max(0.5, math.Floor(100*(1-writesMin/m.Rate))/100)))
	}
	return m
}

// drawVariants returns some of the offered variants, with those that the lead l needs. Those that help it get a second chance.
// Overwrites hide lost and damaged values, so write-once, many keys and compactions help to show a loss. Torn files need
// large values, since only a write of several pages can tear.
func drawVariants[T any](r *rand.Rand, offered map[string]T, l lead) (chosen []string) {
	drawn := append(variant.Draw(r, offered), l.variants...)
	if l.rots {
		drawn = append(drawn, variant.WriteOnce)
	}
	if l.first { // a single set lies in one shard, and the failover may hit another
		drawn = append(drawn, variant.SeveralSets)
	}
	helps := map[string]bool{variant.WriteOnce: l.loses, variant.ManyKeys: l.loses, variant.Compactions: l.loses, variant.LargeValues: l.tears}
	for _, name := range variant.Names(offered) {
		throttles := l.lags && name == variant.Compactions // its writers take turns, so a laggard misses little
		wanted := slices.Contains(drawn, name) || helps[name] && r.IntN(2) == 0
		thinsReads := l.peeks && variant.Named(name).OwnKeys
		limitsClients := (l.peeks || l.crowded) && name == variant.Deletes
		if wanted && !throttles && !thinsReads && !limitsClients && variant.Named(name).Conflict(chosen) == "" {
			chosen = append(chosen, name)
		}
	}
	return chosen
}
