package sequence

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/nemesis"
)

// Each function of a sequence draws one round. The runner heals the faults that are in force at its end.

// crashInMaintenance crashes the node that runs a command: at one of the command's crash points, at a
// random time within it, or just after it. If clients request compactions, most rounds interrupt one of those instead.
func crashInMaintenance(b *builder) {
	if b.compactions.occur && !b.oneIn(4) {
		crashInCompaction(b)
		return
	}
	local := !b.oneIn(5)
	a, crash, hush := b.command(func(a nemesis.Admin) bool { return atTarget(a) == local }), b.kind(crashes), b.oneIn(4)
	b.rehearse(a)
	b.awaitWrites(between(b, 10, 100), time.Second)
	b.castTarget(a)
	node := target
	if atLeader(a) {
		node = leader
		b.castLeader(leader)
	}
	if b.Points && !b.oneIn(3) {
		b.begin(crash, node, during(crashpoint.Command(a.F), patience))
		b.request(a, target, hush)
		b.awaitInjections(isNoCommand)
		return
	}
	b.request(a, target, hush)
	if b.oneIn(4) {
		b.awaitInjections(isCommand)
	} else {
		b.sleepWithin(a)
	}
	b.strike(crash, node)
}

// cutInMaintenance cuts off or pauses a node during a command. If the command runs at the leader,
// that node is deposed in the middle of it, and later leads again.
func cutInMaintenance(b *builder) {
	local := b.oneIn(4)
	a, cut := b.command(func(a nemesis.Admin) bool { return atTarget(a) == local }), b.kind(interruptions)
	b.rehearse(a)
	b.castLeader(former)
	b.castTarget(a)
	switch {
	case atTarget(a):
		b.request(a, target, false)
		b.sleepWithin(a)
		b.strike(cut, target)
		b.sleep(100*ms, 2*time.Second)
		return
	case b.unlimited() && !b.oneIn(3): // the command waits for a target that lags
		b.strike(b.kind(kinds{nemesis.Partition}, interruptions), target)
		b.awaitWrites(between(b, 10, 200), 2*time.Second)
		b.request(a, target, false)
		if b.oneIn(3) {
			b.sleep(50*ms, time.Second)
		} else { // the command times out, and is repeated
			b.sleep(1500*ms, 4*time.Second)
		}
		b.strike(cut, former)
		b.heal(target)
	case cut == nemesis.Partition: // the leader has not yet noticed that it is alone
		b.begin(cut, former, nil)
		b.sleep(10*ms, 300*ms)
		b.request(a, target, false)
	default:
		b.request(a, target, false)
		b.sleepWithin(a)
		b.strike(cut, former)
	}
	b.awaitSuccessor(electionMax)
	b.promote(former)
}

// crashInCatchUp crashes a laggard while it catches up, or else the leader that serves it.
func crashInCatchUp(b *builder) {
	b.lag(b.oneIn(4))
	node, crash := laggard, b.kind(crashes)
	if b.oneIn(5) {
		node = leader
		b.castAs(leader, 1, func(r *runner) []string {
			return preferring(r.replicas, func(n string) bool { return n == r.leader() })
		})
	}
	b.beginHealing(laggard)
	limit, side := 2*time.Second+b.restart, oneOf(b.rand, "before", "after")
	switch {
	case b.Points && node == laggard && b.oneIn(2): // a rename usually installs a snapshot
		b.strikeAt(crash, node, atCall(oneOf(b.rand, "rename", "rename", "unlink", "sync"), side, limit))
	case b.lines(logevent.CatchUp) != nil:
		b.do(func(r *runner) { r.recent = nil })
		b.await(limit+patience, func(r *runner) bool { return r.caughtUp || slices.Contains(r.recent, r.cast[laggard][0]) })
		b.sleep(ms, 100*ms)
		b.strikeAt(crash, node, atCall(oneOf(b.rand, "write", "sync"), side, 500*ms))
	default:
		b.sleep(50*ms, limit)
		b.strike(crash, node)
	}
	b.await(patience, (*runner).healed)
}

// crashInRecovery crashes one node or all, and crashes them again while they start. Some rounds begin
// with a graceful restart, since a node may leave the files of its shutdown unsynced.
func crashInRecovery(b *builder) {
	nodes := victim
	switch {
	case b.unlimited() && b.oneIn(2):
		nodes = everyone
	case b.oneIn(2):
		b.castLeader(victim)
	default:
		b.castAny(victim)
	}
	b.awaitWrites(between(b, 20, 200), time.Second)
	if b.has(nemesis.Stop) && b.oneIn(2) {
		b.strike(nemesis.Stop, nodes)
		b.heal(nodes)
	}
	b.strikeAt(b.kind(crashes), nodes, oneOf(b.rand, nil, atCall("sync", "before", time.Second), atCall("write", "after", time.Second)))
	start := max(b.restart, time.Second)
	for range 1 + b.rand.IntN(3) {
		b.beginHealing(nodes)
		if b.Points && !b.oneIn(3) {
			b.strikeAt(b.kind(crashes), nodes, during(crashpoint.Start, time.Second+start))
		} else {
			b.sleep(start/8, start)
			b.strike(b.kind(crashes), nodes)
		}
		b.await(patience, (*runner).healed)
	}
}

// lagBehind lets a follower or a deposed leader lag until it needs a snapshot.
func lagBehind(b *builder) { b.lag(b.oneIn(2)) }

// laggardLeads makes a former laggard the leader, from which another laggard must then catch up.
func laggardLeads(b *builder) {
	b.lag(b.oneIn(4))
	b.promote(laggard)
	b.healAll()
	b.awaitService(everyone)
	b.castFollowers(victim, 1)
	b.strike(b.kind(outages), victim)
	b.awaitWrites(between(b, 10, 500), 3*time.Second)
	if b.oneIn(2) {
		b.compact()
	}
}

// damagedLeads corrupts files of one node, and then makes that node the leader. A graceful restart may come first.
// At its shutdown, a node may write a snapshot, and discard the log from which it could repair the damage.
func damagedLeads(b *builder) {
	b.awaitWrites(between(b, 100, 1000), 3*time.Second)
	if b.has(nemesis.Stop) && (b.round == 1 || b.oneIn(2)) {
		b.castDamaged(victim)
		b.strike(nemesis.Stop, victim)
		b.healAll()
	}
	for range 1 + b.rand.IntN(4) {
		b.castDamaged(victim)
		b.strike(nemesis.Corrupt, victim)
		b.healAll()
	}
	b.promote(victim)
	b.awaitWrites(50, 2*time.Second)
}

// leaderReturns deposes the leader, lets its successor take writes, and makes the former leader lead again.
func leaderReturns(b *builder) {
	b.castLeader(former)
	b.strike(b.kind(outages), former)
	b.awaitSuccessor(electionMax)
	b.awaitWrites(between(b, 1, 200), 3*time.Second)
	b.promote(former)
}

// amnesia lets a bare majority acknowledge writes. One of its followers loses power, and then forms a
// majority with the nodes that missed the writes. The writes survive only if that follower has synced them.
func amnesia(b *builder) {
	n := len(b.replicas)
	b.castLeader(leader)
	b.castFollowers(laggard, (n-1)/2)
	b.strike(b.kind(kinds{nemesis.Partition, nemesis.Kill}), laggard)
	b.awaitWrites(between(b, 5, 100), patience)
	b.castFollowers(victim, 2-n%2)
	b.strikeAt(nemesis.Power, victim, oneOf(b.rand, nil, atCall("sync", "before", time.Second)))
	b.castRest()
	b.strike(b.kind(interruptions, crashes), rest)
	b.beginHealing(laggard)
	b.heal(victim)
	b.awaitSuccessor(electionMax)
	b.awaitWrites(20, 3*time.Second)
}

// failover keeps the leader out of service until another node leads. The followers lag before it, so
// that an asynchronous leader has acknowledged writes that they lack.
func failover(b *builder) {
	b.castLeader(leader)
	b.slowFollowers()
	k := b.kind(abrupt)
	if k != nemesis.Partition && b.has(nemesis.Partition) && (b.round == 1 || b.oneIn(2)) {
		b.strike(nemesis.Partition, leader)
		b.awaitWrites(b.MinOps, 500*ms)
	}
	b.strike(k, leader)
	b.beginHealing(followers)
	b.awaitSuccessor(LeaseMax)
	b.awaitWrites(between(b, 20, 100), patience)
}

// churn interrupts several leaders in a row, each until just after the election of the next.
func churn(b *builder) {
	b.slowFollowers()
	for range 3 {
		b.heal(leader)
		if !b.oneIn(3) {
			b.awaitWrites(between(b, 1, 100), 2*time.Second)
		}
		b.castLeader(leader)
		b.strike(b.kind(interruptions), leader)
		b.awaitSuccessor(electionMax)
		if b.oneIn(2) { // the former leader returns with stale data
			b.awaitWrites(between(b, 1, 20), time.Second)
		}
	}
}

// rehearse runs a command undisturbed, unless it has worked before. That shows its duration and its crash points.
func (b *builder) rehearse(a nemesis.Admin) {
	if b.worked(a.F) {
		return
	}
	b.castTarget(a)
	b.request(a, target, false)
	b.awaitInjections(isCommand)
	b.sleep(400*ms, 500*ms)
	b.healAll()
}

// sleepWithin waits for a random part of the time that a command takes.
func (b *builder) sleepWithin(a nemesis.Admin) {
	share := b.rand.Float64()
	b.await(patience, func(r *runner) bool { return r.lasted(time.Duration(share * float64(r.took[a.F]))) })
}

// slowFollowers delays the messages to the followers in half of the rounds.
func (b *builder) slowFollowers() {
	if b.has(nemesis.Delay) && b.oneIn(2) {
		b.castFollowers(followers, len(b.Nodes))
		b.strike(nemesis.Delay, followers)
		b.awaitWrites(b.MinOps, time.Second)
	}
}

// lagLengths are the numbers of writes that a laggard misses. Systems keep from a few to thousands of
// entries of their logs behind a snapshot.
var lagLengths = []int{150, 1100, 5500}

// lag takes the role laggard out of service until the others have presumably discarded the log that it
// lacks. With deposed, the laggard is the leader, whose log then ends in entries that no other node has.
func (b *builder) lag(deposed bool) {
	b.beginLag()
	k := b.kind(outages)
	if deposed || b.oneIn(2) {
		k = b.kind(kinds{nemesis.Partition}, interruptions, outages)
	}
	if deposed && !b.vainWait {
		b.castLeader(laggard)
		b.strike(k, laggard)
		if len(b.commands(atTarget)) > 0 && !b.oneIn(3) {
			b.compactEarly()
			return
		}
		b.awaitSuccessor(electionMax)
	} else {
		b.castFollowers(laggard, 1)
		b.strike(k, laggard)
	}
	b.awaitCompactedLog()
}

// beginLag counts a new lag. If the previous one needed no snapshot, it gets the next length.
func (b *builder) beginLag() {
	if b.lags > 0 && !b.caughtUp {
		b.shortLags++
	}
	b.lags++
	b.snapshot, b.caughtUp = false, false
}

// awaitCompactedLog waits until the other replicas have presumably discarded the log that a laggard lacks.
func (b *builder) awaitCompactedLog() {
	writes, limit := lagLengths[b.shortLags%len(lagLengths)], 4*time.Second
	if b.Rate >= floodRate {
		limit = 25 * time.Second
	}
	b.awaitWrites(writes, limit)
	if b.oneIn(2) {
		b.compact()
	}
	if b.lines(logevent.Snapshot) != nil {
		b.await(time.Second, func(r *runner) bool { return r.snapshot })
	}
	if b.unlimited() && b.has(restarts...) && (b.oneIn(2) || b.shortLags == 1) { // a new process knows only the log after its snapshot
		b.castRest()
		b.strike(b.kind(restarts), rest)
		b.heal(rest)
	}
}

// compact runs one or two commands at the leader, since they may shorten its log.
func (b *builder) compact() {
	all := b.commands(atTarget)
	if len(all) == 0 {
		return
	}
	b.castLeader(leader)
	for _, i := range b.rand.Perm(len(all))[:min(len(all), 1+b.rand.IntN(2))] {
		b.perform(all[i], leader, false)
	}
}

// compactEarly runs a command after the first few writes of a new leader. Its snapshot then ends within the
// divergent entries of the former leader. If only a leader takes writes, they show it sooner than a probe does.
func (b *builder) compactEarly() {
	onlyLeaderWrites := len(b.writers) == 1 && slices.Contains(b.replicas, b.writers[0])
	if onlyLeaderWrites {
		elected := func(r *runner) bool { return !r.struck(r.writer) }
		b.await(electionMax, elected)
		b.do(func(r *runner) { r.vainWait = !elected(r) })
		b.castAs(target, 1, func(r *runner) []string { return []string{r.writer} })
	} else {
		b.awaitSuccessor(electionMax)
		b.castLeader(target)
	}
	if b.oneIn(4) { // the former leader has only one divergent entry for each of its clients
		b.awaitWrites(between(b, 1, 6), patience)
	}
	b.perform(b.command(atTarget), target, true)
}
