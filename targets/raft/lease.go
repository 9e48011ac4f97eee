package raft

import (
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// A lease is a time in which the leader knows, by its own clock, that no other leader can be
// elected. In each tick it asks for a read index. Once a quorum has confirmed this request,
// every node of the quorum has heard from the leader since the request was sent. These
// nodes vote for no other node until an election timeout has passed.
//
// The library has its own leases, ReadOnlyLeaseBased. They are not used here, because they
// are unsafe even with exact clocks:
//
//   - A leader relies on CheckQuorum, which may notice only after two election timeouts that
//     nobody answers. The other nodes elect a new leader after one.
//   - A paused leader counts no ticks.
//   - A follower does not remember the lease after a restart.
//
// A leader that transfers its leadership tells the successor to start an election at once,
// in which nodes ignore the lease. This message can be delayed, even after the leader has
// given up the transfer. Therefore the leader has no lease for the rest of the term.

// leaseSpan is the duration of a lease. It is a fifth shorter than the shortest election
// timeout, for clocks that run up to 10 % too fast or too slow. This timeout is one tick
// less than electionTicks, because the first of these ticks may come right after the
// leader's message.
const leaseSpan = (electionTicks - 1) * tick * 8 / 10

// question identifies a request for a read index. Its Number is that of a client's read,
// or 0 if the leader asks in order to renew its lease.
type question struct {
	Number, Term uint64
	At           time.Duration
}

// confirmRead handles the answer to question q. The read may be answered once the entry
// at index is applied. If q was for a lease, the lease is extended.
func (n *replica) confirmRead(q question, index uint64) {
	if q.Number == 0 && n.leader == n.self && q.Term == n.hard.GetTerm() && q.Term != n.transferTerm {
		n.leaseEnd = max(n.leaseEnd, q.At+leaseSpan)
	}
	for _, w := range n.waiting {
		if w.Number == q.Number {
			w.index = index
		}
	}
}

// hasLease reports whether this node is the leader and no other node can have been
// elected.
func (n *replica) hasLease(now time.Duration) bool { return n.leader == n.self && now < n.leaseEnd }

// mustNotVote reports whether a leader may have a lease that relies on this node. Then
// the node must not vote for a candidate. After a restart it waits for a full election
// timeout, because it may have confirmed a lease before. The library has the same rule,
// but forgets it after a restart or when it sees a newer term.
func (n *replica) mustNotVote(now time.Duration) bool {
	return n.reads == "lease" && now-n.leaderHeard < electionTicks*tick
}

// recordLease records how long the lease still lasts. The checker then sees whether another
// node is elected before its end. The leader renews the lease in each tick. To keep the
// history short, it records only some renewals: when the recorded end is near, when the
// next renewal is late, and when the lease ends early.
func (n *replica) recordLease(env *node.Env) {
	late := n.leaseEnd-env.Now <= leaseSpan-2*tick
	if n.hasLease(env.Now) && (late || n.recordedEnd-env.Now < leaseSpan/3) {
		n.recordEnd(env)
	}
}

// recordEnd records the end of the lease, if it lies ahead and no record has it.
func (n *replica) recordEnd(env *node.Env) {
	if n.leaseEnd > max(env.Now, n.recordedEnd) {
		n.recordedEnd = n.leaseEnd
		record.Add(env, record.RaftLease{Term: n.announcedTerm, Left: (n.leaseEnd - env.Now).String()})
	}
}

// endLease gives up the lease, because another node may be elected from now on.
func (n *replica) endLease(env *node.Env) {
	n.recordEnd(env)
	if n.recordedEnd > env.Now {
		record.Add(env, record.RaftLease{Term: n.announcedTerm, Left: "0s"})
	}
	n.leaseEnd, n.recordedEnd = 0, 0
}
