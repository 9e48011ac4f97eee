package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	appoutage "github.com/torture-harness/torture/internal/histories/outage"
)

// preferredVictims returns the nodes that the next fault of kind i prefers as its victim, or nil. If a paced schedule
// has the aim "one", the faults of a kind strike the leader and each service in turn. A run in
// real time has few faults, so independent draws would often spare a service.
func (s *schedule) preferredVictims(ctx gen.Context, i int, sc clusterState) []string {
	l, terms := s.states[i], s.rules.terms[i]
	if s.rules.pace == nil || !s.rules.aim.selects(l.kind) || len(terms) != 1 || terms[0].word != "one" {
		return nil
	}
	possible := slices.DeleteFunc(slices.Clone(sc.Nodes), func(n string) bool {
		protected := l.kind.Disabling() && sc.budget.protects(sc.Cluster, n)
		hasNoClients := s.rules.serving() != nil && !slices.Contains(s.rules.serving(), n)
		return protected || hasNoClients && faultkind.Of(l.kind).Clients
	})
	var turns [][]string
	var leaders []string
	if sc.Primary != "" && !slices.Contains(sc.Roles, sc.Primary) {
		leaders = without(possible, without(possible, sc.primaries()))
		turns = append(turns, leaders)
	}
	services := appoutage.Services(sc.Roles)
	for _, service := range slices.Compact(slices.Sorted(slices.Values(services))) {
		nodes := slices.DeleteFunc(slices.Clone(possible), func(n string) bool { return services[slices.Index(sc.Nodes, n)] != service })
		if len(nodes) > 0 {
			turns = append(turns, without(nodes, leaders))
		}
	}
	if len(services) == 0 || len(turns) == 0 {
		return possible
	}
	first := uint64(s.rand(ctx, i, 0, drawFirstService).IntN(len(turns)))
	if turn := turns[(first+l.n)%uint64(len(turns))]; len(turn) > 0 {
		return turn
	}
	return possible
}

// preferredFirst returns the nodes in their order, except that those of s.preferred come first.
func (s clusterState) preferredFirst(nodes []string) []string {
	others := without(nodes, s.preferred)
	return append(without(nodes, others), others...)
}
