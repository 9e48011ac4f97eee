package clusters

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// This file makes a hunt try every kind of fault at every service and role.

// surveys returns leads that together have every kind of fault of the hunt. Their faults are short, and strike
// the leader and one node of each service in turn. A survey has at most one kind that takes nodes out of service, since
// such faults wait for each other.
func (p *Plan) surveys() (all []lead) {
	if p.given.Aim != "" || p.given.Sequence != "" || p.given.Bug != "" {
		return nil
	}
	var disabling, network, others []nemesis.Kind
	for _, name := range p.given.Nemesis {
		switch k, traits := nemesis.Kind(name), faultkind.Of(name); {
		case traits.Disables():
			disabling = append(disabling, k)
		case traits.Links, traits.Clients:
			network = append(network, k)
		default:
			others = append(others, k)
		}
	}
	mild := append(network, others...) // few other leads have the faults of the network, so they fill the first surveys
	for len(disabling)+len(mild) > 0 {
		first := min(1, len(disabling))
		rest := min(kindsMax-first, len(mild))
		kinds := slices.Concat(disabling[:first], mild[:rest])
		disabling, mild = disabling[first:], mild[rest:]
		all = append(all, lead{survey: true, needs: kinds[0], only: kinds, aim: atOne, brief: true, rots: faultkind.Damages(kinds[0])})
	}
	return all
}

// alternate returns the elements of a and b in turns, and then the rest of the longer list.
func alternate[T any](a, b []T) (all []T) {
	for i := range max(len(a), len(b)) {
		all = slices.Concat(all, a[min(i, len(a)):min(i+1, len(a))], b[min(i, len(b)):min(i+1, len(b))])
	}
	return all
}

// The roles of the replicas of a system with a leader.
const roleLeader, roleFollower = "leader", "follower"

// wantedFaults returns each kind of fault of the hunt, followed by that kind at each service or role. It omits
// these if the user has chosen the victims. It also omits them for commands, corruptions and upgrades, which choose victims by rules of their own.
// Power losses and disk faults count only at services with a data directory.
func (p *Plan) wantedFaults() (all []hunts.Fault) {
	if len(p.given.Nemesis) == 0 {
		return nil
	}
	c := p.cluster()
	services := outage.Services(c.Roles)
	roles := slices.Compact(slices.Sorted(slices.Values(services)))
	if len(roles) < 2 {
		roles = nil
	}
	if slices.Contains(c.Plays, c.Primary) && len(c.Nodes) > 1 {
		if roles == nil {
			roles = []string{roleFollower}
		}
		roles = append([]string{roleLeader}, roles...)
	}
	behind := rolesBehind(p.target, p.given)
	takesClients := func(role string) bool {
		i := slices.Index(services, role)
		return behind == nil || i >= 0 && !slices.Contains(behind, c.Roles[i])
	}
	hasData := func(role string) bool {
		if !p.real || !slices.Contains(services, role) {
			return true
		}
		return slices.ContainsFunc(membersOf(p.target.System(targets.Params{}), slices.Index(services, role)), func(n system.Node) bool { return len(n.Data) > 0 })
	}
	for _, kind := range p.given.Nemesis {
		all = append(all, hunts.Fault{Kind: kind})
		traits := faultkind.Of(kind)
		if p.given.Aim != "" || p.given.Sequence != "" || traits.Admin || traits.Lasts {
			continue
		}
		for _, role := range roles {
			needsData := traits.Files || traits.DropsUnsynced
			if (!traits.Clients || takesClients(role)) && (!needsData || hasData(role)) {
				all = append(all, hunts.Fault{Kind: kind, At: role})
			}
		}
	}
	return all
}

// faultsOf returns each kind of fault that was verified in h, and that kind at the service and the role of each victim.
// c is the cluster of the run.
func faultsOf(h histories.History, c nemesis.Cluster) map[hunts.Fault]bool {
	seen, reigns, services := map[hunts.Fault]bool{}, timeline.ReignsIn(h, c.Primary), outage.Services(c.Roles)
	for _, f := range timeline.Of(h).Faults {
		if !f.Verified {
			continue
		}
		seen[hunts.Fault{Kind: f.Kind}] = true
		for _, node := range f.Targets {
			if i := slices.Index(c.Nodes, node); i >= 0 && i < len(services) {
				seen[hunts.Fault{Kind: f.Kind, At: services[i]}] = true
			}
			role := roleFollower
			if slices.Contains(reigns.LeadersAt(f.Inject), node) {
				role = roleLeader
			}
			if c.Primary != "" {
				seen[hunts.Fault{Kind: f.Kind, At: role}] = true
			}
		}
	}
	return seen
}
