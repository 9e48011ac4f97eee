package sequence

import (
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// A role stands for some nodes in the steps of a round. It keeps them until a step casts it anew.
type role int

const (
	everyone  role = iota
	leader         // led when it was cast
	former         // a leader that the round deposes
	laggard        // misses writes
	followers      // did not lead when they were cast
	rest           // the replicas that no fault had struck when they were cast
	voters         // lag behind the node that they are to elect
	target         // of a command
	slowed         // has a slow disk
	victim         // of any other fault
	roleCount
)

// castAs adds a step that gives a role to at most n random nodes of a pool. It prefers nodes that the
// budget does not protect. The round is abandoned if none of the pool is in service.
func (b *builder) castAs(ro role, n int, pool func(*runner) []string) {
	seed := b.rand.Uint64()
	b.add(func(r *runner) status {
		nodes := where(except(pool(r), r.failed()), func(n string) bool { return !r.struck(n) })
		nodes = preferring(nodes, func(n string) bool { return mayStop(r.Plan, n) })
		if len(nodes) == 0 {
			return missed
		}
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
		r.cast[ro] = among(r.Nodes, nodes[:min(n, len(nodes))])
		return done
	})
}

// castLeader gives a role to the leader. If none is known, it takes a replica without the spared roles.
func (b *builder) castLeader(ro role, spared ...role) {
	b.await(patience, func(r *runner) bool { return r.blind() || r.leader() != "" })
	b.do(func(r *runner) {
		r.rivals = r.leaders
		if r.blind() || r.leader() == "" {
			r.doubt()
		}
	})
	b.castAs(ro, 1, func(r *runner) []string {
		pool := r.replicas
		for _, other := range spared {
			pool = except(pool, r.cast[other])
		}
		return preferring(pool, func(n string) bool { return !r.blind() && n == r.leader() })
	})
}

// castFollowers gives a role to at most n replicas that do not lead.
func (b *builder) castFollowers(ro role, n int) {
	b.castAs(ro, n, func(r *runner) []string { return except(r.replicas, []string{r.leader()}) })
}

func (b *builder) castRest() {
	b.castAs(rest, len(b.Nodes), func(r *runner) []string { return r.replicas })
}

func (b *builder) castAny(ro role) {
	b.castAs(ro, 1, func(r *runner) []string { return r.replicas })
}

// castBystander gives a role to a node without which the cluster most likely serves.
func (b *builder) castBystander(ro role) {
	b.castAs(ro, 1, func(r *runner) []string {
		pool := preferring(r.Nodes, func(n string) bool { return mayStop(r.Plan, n) })
		pool = preferring(pool, func(n string) bool { return slices.Contains(r.replicas, n) })
		return preferring(pool, func(n string) bool { return n != r.leader() })
	})
}

// castTarget casts the target of the command a.
func (b *builder) castTarget(a nemesis.Admin) {
	b.castAs(target, 1, func(r *runner) []string {
		pool := where(r.Nodes, func(n string) bool { return r.accepts(a, n) })
		return preferring(pool, func(n string) bool { return atTarget(a) || n != r.leader() })
	})
}

// castLike gives a role to the nodes of another one, so that their faults can be healed apart.
func (b *builder) castLike(ro, other role) {
	b.do(func(r *runner) { r.cast[ro] = r.cast[other] })
}

// castMember gives a role to a follower that may be removed from the members.
func (b *builder) castMember(ro role) {
	b.castAs(ro, 1, func(r *runner) []string {
		removable := func(n string) bool {
			return slices.ContainsFunc(r.Admin, func(a nemesis.Admin) bool { return a.Leaves && r.accepts(a, n) })
		}
		return preferring(where(r.Nodes, removable), func(n string) bool { return n != r.leader() && !slices.Contains(r.cast[former], n) })
	})
}

// castDamaged gives a role to the one node that corruptions may strike in a run. Its data must have
// two other copies. A node that already has the role keeps it.
func (b *builder) castDamaged(ro role) {
	b.castAs(ro, 1, func(r *runner) []string {
		switch {
		case r.damaged != "":
			return []string{r.damaged}
		case r.cast[ro] != nil:
			return r.cast[ro]
		case r.Replicas == nil:
			return r.replicas
		}
		pool := slices.Concat(where(r.Replicas, func(group []string) bool { return len(group) >= 3 })...)
		return preferring(pool, func(n string) bool { return slices.Contains(r.replicas, n) })
	})
}

// leads returns the condition that a node with the role is known to lead.
func leads(ro role) condition {
	return func(r *runner) bool { return !r.blind() && slices.Contains(r.cast[ro], r.leader()) }
}
