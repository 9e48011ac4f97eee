package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"
)

// A promise for any minority is tested only while several certain nodes are out of service, for
// longer than an election takes. Independent faults hardly ever do that, since each further one
// makes the cluster settle anew. So with Plan.Outages, faults that put nodes out of service take
// turns, last long, and use up the budget.

// Users cannot write these aims. They select a largest minority, see clusterState.vital.
const (
	outageWord = "largest-minority" // it is halted, or separated from the other nodes
	deafWord   = "deaf"             // it does not hear the other nodes; half of the time it is a single node
	muteWord   = "mute"             // the other nodes do not hear it
)

// outageTerms returns the aims from which an outage of kind k draws its victims.
func outageTerms(k Kind) (terms []term) {
	for _, word := range table[k].outageAims {
		terms = append(terms, term{word: word})
	}
	if terms == nil {
		return []term{{word: outageWord}}
	}
	return terms
}

// outageDuration draws the duration of an outage, near that of the longest fault.
func outageDuration(r *rand.Rand, interval time.Duration) time.Duration {
	return time.Duration((0.85 + 0.15*r.Float64()) * longestFault * float64(interval))
}

// vital returns all nodes in the order in which an outage takes them. Three times in four, a
// leader is the first. Half of the time the others follow it in the order of the cluster, in
// which protocols choose successors. Nodes without a substitute, such as a monitor, are last.
func (s clusterState) vital(r *rand.Rand) []string {
	pool := shuffled(r, s.Nodes)
	if leaders := s.primaries(); len(leaders) > 0 && r.IntN(4) > 0 {
		leader := shuffled(r, leaders)[:1]
		pool = slices.Concat(leader, without(pool, leader))
	}
	if first := slices.Index(s.Nodes, pool[0]); first >= 0 && r.IntN(2) == 0 {
		pool = slices.Concat(s.Nodes[first:], s.Nodes[:first])
	}
	var sole []string
	for _, role := range s.declaredRoles() {
		if nodes := s.declaredAs(role); len(nodes) == 1 && role != s.Primary {
			sole = append(sole, nodes...)
		}
	}
	return append(without(pool, sole), sole...)
}
