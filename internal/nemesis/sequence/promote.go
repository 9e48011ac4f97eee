package sequence

import (
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// This file has the steps that make a chosen node the leader.

// promotionsMax is the number of leaders that a round deposes to make a certain node lead.
const promotionsMax = 4

// promote heals all faults, and makes the node with a role the leader. It tries a command that may transfer
// the leadership. Then it forces the node's election if the budget allows that, and deposes other leaders.
// If nothing shows the leader and no election can be forced, it deposes two other nodes.
func (b *builder) promote(ro role) {
	attempt := func(body func()) {
		b.unless(leads(ro), func() {
			b.healAll()
			b.awaitService(ro)
			b.unless(leads(ro), body)
		})
	}
	if transfers := b.commands(atLeader); len(transfers) > 0 {
		attempt(func() {
			b.request(oneOf(b.rand, transfers...), ro, false)
			b.awaitInjections(isCommand)
			b.await(2*time.Second, leads(ro))
		})
	}
	forces := b.unlimited() && len(b.replicas) >= 3 && len(b.replicas)%2 == 1
	if forces {
		lacksNode := func(r *runner) bool { return len(r.failed()) > 0 }
		attempt(func() { b.unless(lacksNode, func() { b.forceElection(ro) }) })
	}
	attempts := promotionsMax
	switch {
	case b.blind() && forces:
		attempts = 0
		b.do((*runner).doubt) // nothing confirms the election
	case b.blind():
		attempts = 2
	}
	for range attempts {
		attempt(func() {
			b.castLeader(leader, ro)
			b.strike(b.kind(interruptions, outages), leader)
			b.awaitSuccessor(electionMax)
		})
	}
	b.require(func(r *runner) bool { return r.blind() || leads(ro)(r) })
}

// A forced election waits for lagWrites writes that the voters miss. It is given up with fewer than
// lagWritesMin, since the chosen node may then lack data too.
const lagWrites, lagWritesMin = 50, 20

// forceElection leaves the node with a role in a bare majority, whose other nodes have missed the latest
// writes. A system that elects the most recent log must then elect that node. The number of replicas must be odd.
func (b *builder) forceElection(ro role) {
	others := func(r *runner) []string { return except(r.replicas, r.cast[ro]) }
	k := b.kind(kinds{nemesis.Partition}, restarts, outages) // a paused voter may find the writes in its sockets
	b.awaitService(everyone)                                 // the voters must have all writes that a corruption has destroyed
	b.castAs(voters, len(b.replicas)/2, func(r *runner) []string {
		return where(others(r), func(n string) bool { return r.blind() || n != r.leader() })
	})
	b.strike(k, voters)
	b.do(func(r *runner) { r.writesOfVoters = r.writes })
	b.awaitWrites(lagWrites, electionMax)
	b.unless(func(r *runner) bool { return r.writes-r.writesOfVoters < lagWritesMin }, func() {
		b.castAs(rest, len(b.replicas), others)
		b.strike(k, rest)
		b.heal(voters)
		b.await(electionMax, func(r *runner) bool { return leads(ro)(r) || r.writes-r.base >= lagWritesMin })
		b.awaitWrites(lagWrites, patience)
	})
}
