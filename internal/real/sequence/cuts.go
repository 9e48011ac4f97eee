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
	case b.has(nemesis.Disk) && b.has(nemesis.Partition):
		// No node restarts during a fault of its disk. So a partition delays the snapshot until the disk is slow.
		b.strike(nemesis.Partition, victim)
		b.heal(laggard)
		b.strike(nemesis.Disk, slowed)
		b.heal(victim)
		b.sleep(1500*ms, 4*time.Second)
	case b.lines(logevent.CatchUp) != nil:
		b.heal(laggard)
		b.await(2*time.Second, func(r *runner) bool { return r.caughtUp })
	default:
		b.heal(laggard)
		b.sleep(10*ms, time.Second)
	}
	b.strike(b.kind(interruptions), victim)
	b.sleep(1500*ms, 3*time.Second)
	b.heal(slowed)
	b.sleep(100*ms, 500*ms) // the installation ends while the laggard is still alone
}

// cutInMembership removes a follower from the members, and adds it again. It takes the leader out of service at the beginning
// of one of these changes. That leader then has an uncommitted configuration, which its successor may overwrite.
func cutInMembership(b *builder) {
	cut := b.kind(kinds{nemesis.Partition}, abrupt)
	depose := func(ro role) { // the leader returns at once; later, it would get a snapshot, and truncate nothing
		b.begin(cut, ro, nil)
		b.awaitInjections(func(f fault) bool { return f.role == ro })
		b.await(3*time.Second, func(r *runner) bool { return !r.blind() && r.leader() != "" })
		b.heal(ro)
	}
	b.awaitWrites(between(b, 20, 500), 3*time.Second) // a snapshot may cover the latest configuration
	b.castLeader(former)
	b.castMember(target)
	b.begin(nemesis.Membership, target, nil)
	// In a cluster of three, the only other member cannot elect a successor during the join.
	if inJoin := len(b.replicas) > 3 && b.oneIn(2) || b.oneIn(4); inJoin {
		b.awaitInjections(anyFault)
		b.awaitWrites(between(b, 20, 500), 3*time.Second)
		b.beginHealing(target)
	}
	b.sleep(5*ms, 200*ms)
	depose(former)
	// The request for a removal never goes to its target, and other nodes may refuse it while that target leads.
	b.unless(func(r *runner) bool { return r.blind() || !slices.Contains(r.leaders, r.cast[target][0]) }, func() {
		b.castLike(leader, target)
		depose(leader)
	})
}
