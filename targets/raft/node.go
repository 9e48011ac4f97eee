// Package raft implements a replicated state machine with etcd's Raft library,
// go.etcd.io/raft/v3. The library decides what enters the log. This package adds storage,
// snapshots, client sessions, linearizable reads and membership changes. Its main duty is
// the library's contract. The library returns new state and messages together, in a
// struct called Ready. The state must be durable before any message or answer that relies
// on it leaves the node.
//
// It follows two texts by Ongaro:
//
//   - with Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC
//     2014
//   - the thesis "Consensus: Bridging Theory and Practice", Stanford 2014: leadership
//     transfer (§3.10), membership (§4.1), sessions (§6.3), reads (§6.4) and Pre-Vote
//     (§9.6)
//
// # Records
//
// Nodes add the records of the checker raft to the history, which docs/reference/generated/records.md describes.
// Records of votes, log entries and received snapshots appear only once these are durable on the
// node's disk. Other events are recorded at once.
//
// This package is part of torture's implementation, and is not meant for users.
package raft

import (
	"slices"
	"strconv"
	"time"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/torture-harness/torture/node"
)

const (
	tick          = 100 * time.Millisecond
	electionTicks = 10 // ticks without a message from the leader after which a follower starts an election
	// Time until an unanswered request is sent again; doubles each time.
	retryAfter  = 300 * time.Millisecond
	forgetAfter = 5 * time.Second // time after which a request's client no longer waits
)

// These are the messages between nodes.
type (
	// message wraps a message of the Raft library. This includes proposals and read-index
	// requests that a follower forwards to the leader.
	message struct{ Message *pb.Message }

	// expelled tells the receiver that it was not a member of the group after the log
	// entry with this Index. The library does not tell a removed node that it was
	// removed.
	expelled struct{ Index uint64 }
)

// Messages is the codec of the messages between nodes.
var Messages = MessagesWith()

// MessagesWith returns a codec for the messages between nodes and for those of another target,
// whose nodes have a Log.
func MessagesWith(others ...any) node.Codec {
	return node.Messages(append([]any{message{}, expelled{}}, others...)...)
}

// replica is a node of the Raft group.
type replica struct {
	bug           string
	reads         string // value of the flag reads: log, index or lease
	snapshotEvery uint64 // entries between two snapshots
	preVote       bool   // ask whether an election could be won before starting it

	self  uint64 // the library's number of this node: its position in peers, from 1
	peers []node.ID

	raft        *etcd.RawNode
	store       *etcd.MemoryStorage // copy of the log and snapshot from which the library reads
	hard        *pb.HardState       // current term, vote and commit index
	machine     *machine
	applied     uint64 // index of the last applied entry
	nonMemberAt uint64 // latest index at which, according to a peer, this node was no member

	leader        uint64 // number of the known leader, or 0
	role          string // role announced last
	announcedTerm uint64 // term of the last announced role

	nextNumber uint64    // number of the next request
	waiting    []*waiter // unanswered requests, in the order of their numbers

	leaseEnd     time.Duration // no other node can become leader before this time
	recordedEnd  time.Duration // end of the lease according to the latest record
	transferTerm uint64        // latest term in which this node transferred its leadership
	leaderHeard  time.Duration // time of the last message from a leader, or of the start of this process

	plays     []string // in a Log: the roles that a leader and other nodes announce; otherwise nil
	committed [][]byte // in a Log: entries for the state machine of the other target
}

// New returns a node of the Raft group.
func New(o node.Options) node.Node {
	return &replica{bug: o.Bug, reads: o.Flag("reads"), snapshotEvery: uint64(o.Int("snapshot-every")), preVote: o.Bool("pre-vote")}
}

// Start loads the node's state from disk and starts the library.
func (n *replica) Start(env *node.Env) {
	n.peers, n.self = env.Peers, uint64(slices.Index(env.Peers, env.ID)+1)
	n.nextNumber, n.leaderHeard = uint64(env.Life)<<32, env.Now
	if n.bug == "forgets-lease" {
		n.leaderHeard -= electionTicks * tick
	}
	n.load(env)
	config := &etcd.Config{
		ID:                n.self,
		ElectionTick:      electionTicks,
		HeartbeatTick:     1,
		Storage:           n.store,
		Applied:           n.applied,
		MaxSizePerMsg:     64 << 10,
		MaxInflightMsgs:   256,
		CheckQuorum:       true,
		PreVote:           n.preVote,
		StepDownOnRemoval: true,
		Logger:            silent{},
	}
	if n.bug == "lease-by-ticks" || n.bug == "read-index-skips-quorum" {
		config.ReadOnlyOption = etcd.ReadOnlyLeaseBased
	}
	raft, err := etcd.NewRawNode(config)
	must(err)
	n.raft = raft
	n.announce(env, "follower")
	env.After(time.Duration(env.Rand("tick").Int64N(int64(tick))), "tick")
	n.handleReady(env)
}

// Timer handles the library's tick, and repeats unanswered requests.
//
// A timer whose name is a node's number fires some time after a snapshot was sent to that
// node. It reports the snapshot as failed, so that the library tries again. The library
// ignores this report if the node has confirmed the snapshot.
func (n *replica) Timer(env *node.Env, name string) {
	if peer, err := strconv.ParseUint(name, 10, 64); err == nil {
		n.raft.ReportSnapshot(peer, etcd.SnapshotFailure)
		return
	}
	env.After(tick, "tick")
	n.recordLease(env)
	n.raft.Tick()
	if n.reads == "lease" && n.leader == n.self {
		n.raft.ReadIndex(node.Marshal(question{Term: n.hard.GetTerm(), At: env.Now}))
	}
	n.retry(env)
	n.handleReady(env)
}

// Receive passes a message to the Raft library, unless the method admit rejects it.
func (n *replica) Receive(env *node.Env, from node.ID, m any) {
	switch m := m.(type) {
	case message:
		if n.admit(env, from, m.Message) {
			// Errors can be ignored. They mean a dropped proposal, or an answer from another
			// membership, and the sender tries again.
			_ = n.raft.Step(m.Message)
		}
	case expelled:
		n.nonMemberAt = max(n.nonMemberAt, m.Index)
	}
	n.handleReady(env)
}

// admit reports whether the library may see message m. It also does work that the library
// does not, such as telling a removed node that it is no member.
func (n *replica) admit(env *node.Env, from node.ID, m *pb.Message) bool {
	member := slices.Contains(n.machine.Members, from)
	if !member {
		env.Send(from, expelled{n.applied})
	}
	switch m.GetType() {
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		if m.GetTerm() >= n.hard.GetTerm() {
			n.leaderHeard = env.Now
		}
	case pb.MsgAppResp:
		// Suppose that a follower has lost entries that it had acknowledged. Then it rejects
		// the next append, and the library sends the same append again, without end.
		return !m.GetReject() || m.GetIndex() > n.raft.Status().Progress[m.GetFrom()].Match
	case pb.MsgVote, pb.MsgPreVote:
		if m.GetTerm() >= n.hard.GetTerm() {
			return !n.mustNotVote(env.Now) || string(m.GetContext()) == "CampaignTransfer"
		}
		// In the paper, a candidate of an old term learns the present term from the answer.
		// The library answers in this way only to a Pre-Vote, so the request is turned into
		// one. Otherwise a candidate could stay one term behind for ever. This happens if it
		// needs the vote of another candidate that does not ask it, due to an older membership.
		m.Type = pb.MsgPreVote.Enum()
	case pb.MsgProp:
		return member // only members may propose entries
	case pb.MsgReadIndex:
		if n.hasLease(env.Now) {
			env.Send(from, message{&pb.Message{
				Type: pb.MsgReadIndexResp.Enum(), From: &n.self, To: m.From, Term: n.hard.Term, Index: n.hard.Commit, Entries: m.GetEntries(),
			}})
			return false
		}
	}
	return true
}
