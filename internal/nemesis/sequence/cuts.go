package sequence

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/logevent"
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

// cutInMembership removes a follower from the members, and adds it again. It cuts the leader off just before one of these
// requests arrives. That leader then has an uncommitted configuration, which its successor may overwrite.
func cutInMembership(b *builder) {
	change := b.Admin[slices.IndexFunc(b.Admin, func(a nemesis.Admin) bool { return a.Leaves })]
	if _, rehearsed := b.answeredIn[change.F]; !rehearsed {
		b.castMember(target)
		b.strike(nemesis.Membership, target)
		b.awaitWrites(b.MinOps, time.Second)
		b.healAll()
		b.require(func(r *runner) bool { return len(r.faults) == 0 })
	}
	b.awaitWrites(between(b, 20, 500), 2*time.Second) // a snapshot may cover the latest configuration
	b.castLeader(former)
	b.castMember(target)
	b.begin(nemesis.Membership, target, nil)
	// Most rounds in a cluster of three interrupt the removal, since the leader's only peer during the join can elect no successor.
	request := change.F
	if len(b.replicas) > 3 && b.oneIn(2) || b.oneIn(4) {
		request = change.Undo
		b.awaitInjections(anyFault)
		b.awaitWrites(between(b, 20, 500), 2*time.Second)
		b.beginHealing(target)
	}
	// Most of a command's time passes before its request arrives. After an earlier cut, the leader may have stepped down by then.
	share := 0.2 + 0.5*b.rand.Float64()
	b.await(patience, func(r *runner) bool { return r.lasted(time.Duration(share * float64(r.answeredIn[request]))) })
	b.deposeBriefly(former)
	// The request for a removal never goes to its target, and other nodes may refuse it while that target leads.
	b.unless(func(r *runner) bool { return !slices.Contains(r.leaders, r.cast[target][0]) }, func() {
		b.castLike(leader, target)
		b.deposeBriefly(leader)
	})
}

// deposeBriefly cuts off the leader with a role until it has a successor, but for at most 3 s. After a longer time, it would
// get a snapshot, and truncate nothing. The steps end once a write shows which of its entries are committed.
func (b *builder) deposeBriefly(ro role) {
	b.begin(nemesis.Partition, ro, nil)
	b.awaitInjections(func(f fault) bool { return f.role == ro })
	b.await(3*time.Second, func(r *runner) bool { // r.leader would overlook a successor that is being removed
		return len(except(r.leaders, slices.Concat(r.cast[ro], r.rivals))) > 0 || !r.blind() && r.leader() != ""
	})
	b.heal(ro)
	b.awaitWrites(1, patience)
}
