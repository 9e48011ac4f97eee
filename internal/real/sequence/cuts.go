package sequence

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/logevent"
	"github.com/torture-harness/torture/nemesis"
)

// This file has the sequences that cut a node off while it installs a snapshot, or while it changes the members.

// cutInCatchUp cuts off or pauses a laggard while it catches up, for longer than a usual election timeout. The
// laggard may then campaign before it has installed its snapshot. A slow disk makes the installation last for seconds.
func cutInCatchUp(b *builder) {
	b.beginLag()
	b.castFollowers(laggard, 1)
	b.castLike(victim, laggard)
	b.castLike(slowed, laggard)
	b.strike(b.kind(restarts), laggard) // a connection that lives on would still deliver the log
	b.awaitCompactedLog()
	switch {
	case b.has(nemesis.Disk) && !slices.ContainsFunc(b.replicas, b.lacksData):
		// No node restarts during a fault of its disk. So a partition delays the snapshot until the disk is slow.
		b.strike(nemesis.Partition, victim)
		b.heal(laggard)
		b.strike(nemesis.Disk, slowed)
		b.heal(victim)
		b.sleep(1500*ms, 4*time.Second)
	case b.lines(logevent.CatchUp) != nil:
		b.beginHealing(laggard)
		b.await(patience+b.restart, func(r *runner) bool { return r.caughtUp })
	default:
		b.heal(laggard)
		b.sleep(ms, 500*ms)
	}
	b.strike(b.kind(interruptions), victim)
	b.sleep(1500*ms, 3*time.Second)
	b.heal(slowed)
	b.sleep(100*ms, 500*ms) // the installation ends while the laggard is still alone
}

// cutInMembership removes a follower from the members, and adds it again. It takes the leader out of service at the beginning
// of one of these changes. That leader then has an uncommitted configuration, which its successor may overwrite.
func cutInMembership(b *builder) {
	k := b.kind(abrupt)
	if b.round == 1 || b.oneIn(2) { // only a leader that is cut off still takes the request
		k = b.kind(kinds{nemesis.Partition}, abrupt)
	}
	b.awaitWrites(between(b, 20, 500), 3*time.Second) // a snapshot may cover the latest configuration
	b.castLeader(former)
	b.castMember(target)
	b.begin(nemesis.Membership, target, nil)
	// Most rounds in a cluster of three interrupt the removal, since the leader's only peer during the join can
	// elect no successor. No crash interrupts a join, whose time limit a slow restart would exceed.
	if inJoin := len(b.replicas) > 3 && b.oneIn(2) || b.oneIn(4); inJoin && slices.Contains(interruptions, k) {
		b.awaitInjections(anyFault)
		b.awaitWrites(between(b, 20, 500), 3*time.Second)
		b.beginHealing(target)
	}
	b.sleep(5*ms, 200*ms)
	b.deposeBriefly(k, former)
	// The request for a removal never goes to its target, and other nodes may refuse it while that target leads.
	b.unless(func(r *runner) bool { return !slices.Contains(r.leaders, r.cast[target][0]) }, func() {
		b.castLike(leader, target)
		b.deposeBriefly(k, leader)
	})
}

// deposeBriefly takes the leader with a role out of service until it has a successor, but for at most 3 s. After a longer time, it would
// get a snapshot, and truncate nothing. The steps end once that node is back, and a write shows which of its entries are committed.
func (b *builder) deposeBriefly(k nemesis.Kind, ro role) {
	itsFault := func(f fault) bool { return f.role == ro }
	b.begin(k, ro, nil)
	b.awaitInjections(itsFault)
	b.await(3*time.Second, func(r *runner) bool { return !r.blind() && r.leader() != "" })
	b.beginHealing(ro)
	b.await(leaseMax, func(r *runner) bool { return !slices.ContainsFunc(r.faults, itsFault) || len(r.failed()) > 0 })
	b.awaitWrites(1, patience)
}
