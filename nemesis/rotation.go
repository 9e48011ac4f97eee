package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/faultkind"
)

// nextRole returns the nodes that the next fault of kind i prefers as its victim, or nil. If a paced schedule
// has the aim "one", the faults of a kind strike the leader and each declared role in turn. A run in
// real time has few faults, so independent draws would often spare a service.
func (s *schedule) nextRole(ctx gen.Context, i int, sc clusterState) []string {
	l, terms := s.states[i], s.rules.terms[i]
	if s.rules.pace == nil || !s.rules.aim.selects(l.kind) || len(terms) != 1 || terms[0].word != "one" {
		return nil
	}
	var roles [][]string
	var leaders []string
	if sc.Primary != "" && !slices.Contains(sc.Roles, sc.Primary) {
		leaders = sc.primaries()
		roles = append(roles, leaders)
	}
	for _, role := range sc.declaredRoles() {
		nodes, serving := sc.declaredAs(role), s.rules.serving()
		if !faultkind.Of(l.kind).Clients || serving == nil || slices.Contains(serving, nodes[0]) {
			roles = append(roles, without(nodes, leaders))
		}
	}
	if len(roles) < 2 {
		return nil
	}
	first := uint64(s.rand(ctx, i, 0, drawFirstRole).IntN(len(roles)))
	return roles[(first+l.n)%uint64(len(roles))]
}

// preferredFirst returns the nodes in their order, except that those of s.preferred come first.
func (s clusterState) preferredFirst(nodes []string) []string {
	others := without(nodes, s.preferred)
	return append(without(nodes, others), others...)
}
