package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// A brief restart lasts at most Cluster.BriefRestart. It does not count against the
// budget, and may strike any nodes during any other fault. Bugs of votes and leases often
// need the very node to restart that the budget protects: the one that bridges a
// partition, the leader, or a majority.
//
// Brief restarts are added to the other faults, which stay as they are. Otherwise clients
// would have less time to work under the kind.
const (
	// briefEvery is the number of successive faults of a kind to which one brief restart is
	// added.
	briefEvery = 3
	// bridgeWord is an internal aim. It selects a node that hears both sides of a partition in
	// force.
	bridgeWord = "bridging"
)

// briefTerms returns the aims from which brief restarts of kind k draw their victims: the
// user's aim, or else a default mix.
func (a Aim) briefTerms(k Kind) []term {
	if own := a.termsFor(k); len(own) == 1 {
		return own
	}
	return []term{{word: bridgeWord}, {word: "primaries"}, {word: "majority"}, {word: "all"}}
}

// briefRestart draws a brief restart for the kind of fault with index i, if one is to precede
// its next fault. sc is the state of the cluster. ok is false if none is, or if the cluster
// has no victims at present.
// A kind with a trigger has no brief restarts.
func (s *schedule) briefRestart(ctx gen.Context, i int, sc clusterState) (f Fault, ok bool) {
	l := s.states[i]
	group, place := l.n/briefEvery, l.n%briefEvery
	switch {
	case !faultkind.Restarts(l.kind), s.longestBrief(Fault{Kind: l.kind}) == 0:
		return f, false
	case s.trigger(l.kind) != nil: // its victims would not meet their events together
		return f, false
	case l.briefAt == l.n+1: // it was already
		return f, false
	case s.rand(ctx, i, group, drawBrief).IntN(briefEvery) != int(place):
		return f, false
	}
	for j := range s.states {
		if s.lacksOps(ctx, j) { // an outage of all nodes would cost its operations too
			return f, false
		}
	}
	r := s.rand(ctx, i, l.n, drawVictims)
	terms := s.rules.brief[i]
	first := int(group) + r.IntN(len(terms))
	for j := range terms {
		d := terms[(first+j)%len(terms)].candidate(r, l.kind, Params{}, sc)
		d.least = 1 // other faults may already keep some victims out of service
		sc.brief = true
		if f, _, ok = d.fit(sc, d.least); ok {
			return f, true
		}
	}
	return f, false
}

// longestBrief returns the longest duration of f as a brief restart, or 0 if the target
// tolerates none that is long enough to be observed.
func (s *schedule) longestBrief(f Fault) time.Duration {
	if longest := s.rules.cluster.BriefRestart; longest >= 2*minDuration(f, s.rules.containers) {
		return longest
	}
	return 0
}

// briefDuration draws how long a brief restart f keeps its victims down.
// The time is log-uniform, from the shortest duration of a fault to Cluster.BriefRestart.
func (s *schedule) briefDuration(r *rand.Rand, f Fault) time.Duration {
	return time.Duration(logUniform(r, float64(minDuration(f, s.rules.containers)), float64(s.longestBrief(f))))
}

// bridging returns the nodes that hear two others which do not hear each other, because of
// the partitions in force.
func (s clusterState) bridging() (nodes []string) {
	cuts := slices.DeleteFunc(slices.Clone(s.inForce), func(f Fault) bool { return !faultkind.Cuts(f.Kind) })
	lost := unable(s.Nodes, cuts)
	for i, n := range s.Nodes {
		heard := func(j int) bool { return j != i && !lost[i][j] }
		joins := false
		for a := range s.Nodes {
			for b := range a {
				joins = joins || heard(a) && heard(b) && lost[a][b]
			}
		}
		if joins {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
