package raft

import (
	"math"
	"slices"
	"strconv"
	"strings"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// load reads the node's state from disk. The key hard has the term, vote and commit
// index, snap the latest snapshot, and log/INDEX each entry after it.
//
// At the first start, every node stores the same snapshot. It has index 1, no data, and
// all nodes as members.
func (n *replica) load(env *node.Env) {
	n.store, n.hard = etcd.NewMemoryStorage(), &pb.HardState{}
	snap := &pb.Snapshot{}
	if !env.Read("snap", snap) {
		first, conf := new(uint64(1)), &pb.ConfState{AutoLeave: new(false)}
		for i := range n.peers {
			conf.Voters = append(conf.Voters, uint64(i+1))
		}
		snap.Data = newMachine(n.peers).encode()
		snap.Metadata = &pb.SnapshotMetadata{ConfState: conf, Index: first, Term: first}
		env.Batch(node.Put("snap", snap), node.Put("hard", &pb.HardState{Term: first, Vote: new(uint64(0)), Commit: first}))
	}
	env.Read("hard", n.hard)
	n.install(snap)
	if env.Read("applied", &n.applied) && n.hard.GetCommit() < n.applied { // by a power loss
		n.hard.Commit = new(n.applied)
	}
	var terms []uint64 // of successive entries, without repetitions
	for _, key := range env.Keys("log/") {
		e := &pb.Entry{}
		env.Read(key, e)
		must(n.store.Append([]*pb.Entry{e}))
		terms = slices.Compact(append(terms, e.GetTerm()))
	}
	last, _ := n.store.LastIndex()
	if n.bug == "vote-not-persisted" { // the term is that of the last entry
		term, _ := n.store.Term(last)
		n.hard.Term, n.hard.Vote = &term, new(uint64(0))
	}
	must(n.store.SetHardState(n.hard))
	if env.Life > 1 {
		// The checker compares what remains after the restart with earlier records.
		term, _ := n.store.Term(last)
		voted := record.RaftVoted{Term: n.hard.GetTerm()}
		if vote := n.hard.GetVote(); vote != 0 {
			voted.For = n.peers[vote-1]
		}
		env.Batch(record.Note(record.RaftTruncate{Term: term, Terms: terms, Idx: last}), record.Note(voted))
	}
	env.Sync() // also writes that a crash left unsynced
	record.Add(env, n.recordOf(snap.GetData()))
}

// install replaces the state and the log in memory by a snapshot.
func (n *replica) install(s *pb.Snapshot) {
	must(n.store.ApplySnapshot(s))
	n.machine, n.applied = restore(s.GetData()), s.GetMetadata().GetIndex()
}

// recordOf returns the value of a record in the history: the hash of an encoded state,
// with the index of the last applied entry. The checker compares these hashes. Nodes must
// have equal states at equal indexes, whether they applied entries or received a
// snapshot.
func (n *replica) recordOf(state []byte) record.RaftSnapshot {
	return record.RaftSnapshot{Idx: n.applied, Hash: strconv.FormatUint(kit.Hash(string(state)), 16), Members: n.machine.Members}
}

// handleReady processes everything that the library has ready: it stores state and
// entries, then sends messages, then applies committed entries. Finally it answers
// clients.
func (n *replica) handleReady(env *node.Env) {
	for n.raft.HasReady() {
		ready, committed := n.raft.Ready(), n.hard.GetCommit()
		n.persist(env, ready)
		if ready.SoftState != nil {
			n.leader = ready.Lead
			n.announce(env, roles[ready.RaftState])
		}
		if n.hard.GetCommit() > committed {
			record.Add(env, record.RaftCommit{Idx: n.hard.GetCommit()})
		}
		for _, m := range ready.Messages {
			n.send(env, m)
		}
		for _, e := range ready.CommittedEntries {
			n.apply(env, e)
		}
		for _, r := range ready.ReadStates {
			var q question
			must(node.Unmarshal(r.RequestCtx, &q))
			n.confirmRead(q, r.Index)
		}
		n.raft.Advance(ready)
	}
	n.answer(env)
}

// persist writes the state, entries and snapshot in ready to disk. It syncs them if later
// messages or answers may rely on them.
func (n *replica) persist(env *node.Env, ready etcd.Ready) {
	var changes []node.Change
	if hard := ready.HardState; !etcd.IsEmptyHardState(hard) {
		if vote := hard.GetVote(); vote != 0 && (vote != n.hard.GetVote() || hard.GetTerm() != n.hard.GetTerm()) {
			changes = append(changes, record.Note(record.RaftVote{Term: hard.GetTerm(), For: n.peers[vote-1]}))
		}
		changes = append(changes, node.Put("hard", hard))
		n.hard = hard
	}
	installs := !etcd.IsEmptySnap(ready.Snapshot)
	if installs {
		n.install(ready.Snapshot)
		changes = append(changes, node.Put("snap", ready.Snapshot), record.Note(n.recordOf(ready.Snapshot.GetData())))
		changes = append(changes, deleteEntries(env, 0, math.MaxUint64)...)
	}
	last, _ := n.store.LastIndex()
	for i, e := range ready.Entries {
		if i == 0 && e.GetIndex() <= last { // the entries from here on are replaced
			changes = append(changes, record.Note(record.RaftTruncate{Idx: e.GetIndex() - 1}))
			changes = append(changes, deleteEntries(env, e.GetIndex(), last)...)
		}
		changes = append(changes, node.Put(kit.Place(e.GetIndex()), e), record.Note(record.RaftAppend{Term: e.GetTerm(), Idx: e.GetIndex(), Op: commandOf(e).String()}))
	}
	must(n.store.Append(ready.Entries))
	if len(changes) > 0 {
		env.Batch(changes...)
	}
	if n.bug != "ack-before-sync" && (ready.MustSync || installs) {
		env.Sync()
	}
}

// Lazy reports whether a change by a node or a Log need not be synced. That holds for a new commit
// index, and for a node's own snapshot with the deletion of the entries in it. Votes and received
// snapshots use the same keys, but their batches have notes.
func Lazy(c node.Change) bool {
	return c.Key == "hard" || c.Key == "snap" || c.Kind == node.DeleteChange && strings.HasPrefix(c.Key, "log/")
}

// deleteEntries returns the changes that delete the entries from first to last from disk.
func deleteEntries(env *node.Env, first, last uint64) (changes []node.Change) {
	from, to := kit.Place(first), kit.Place(last)
	for _, key := range env.Keys("log/") {
		if from <= key && key <= to {
			changes = append(changes, node.Del(key))
		}
	}
	return changes
}

var roles = map[etcd.StateType]string{
	etcd.StateFollower:     "follower",
	etcd.StatePreCandidate: "candidate",
	etcd.StateCandidate:    "candidate",
	etcd.StateLeader:       "leader",
}

// announce reports the node's role and term to the harness, if one of them changed.
func (n *replica) announce(env *node.Env, role string) {
	if role == n.role && n.hard.GetTerm() == n.announcedTerm {
		return
	}
	n.endLease(env)
	n.role, n.announcedTerm = role, n.hard.GetTerm()
	env.Role(n.played(role), n.announcedTerm)
	if role == "leader" {
		record.Add(env, record.RaftLeader{Term: n.announcedTerm})
	}
}

// played returns the name under which the harness knows a role.
func (n *replica) played(role string) string {
	switch {
	case n.plays == nil:
		return role
	case role == "leader":
		return n.plays[0]
	}
	return n.plays[1]
}

// send sends a message of the library to its receiver.
func (n *replica) send(env *node.Env, m *pb.Message) {
	if m.GetType() == pb.MsgTimeoutNow && n.bug != "lease-outlives-transfer" {
		n.transferTerm = n.hard.GetTerm()
		n.endLease(env)
	}
	env.Send(n.peers[m.GetTo()-1], message{m})
	if m.GetType() == pb.MsgSnap {
		// The library sends nothing else to this node until the snapshot is confirmed or
		// reported as failed. This timer reports it.
		env.After(electionTicks*tick, strconv.FormatUint(m.GetTo(), 10))
	}
}

// apply applies a committed entry, and makes a snapshot if one is due.
func (n *replica) apply(env *node.Env, e *pb.Entry) {
	n.applied = e.GetIndex()
	c, known := commandOf(e), n.machine.Membership
	var does []kit.Change
	if n.plays == nil {
		does = n.machine.apply(c, n.bug)
	} else if c.Origin != "" { // otherwise the entry has no command
		n.committed = append(n.committed, []byte(c.Value))
	}
	record.Add(env, record.RaftApply{Idx: n.applied, Op: c.String(), Does: kit.Effects(does)})
	if c.Origin == env.ID {
		n.confirmRead(question{Number: c.Number}, n.applied)
	}
	var members *pb.ConfState
	if n.machine.Membership != known {
		members = n.raft.ApplyConfChange(n.confChange(c))
		n.endLease(env) // a quorum of the old members confirmed it
	}
	// A snapshot from before a membership change lists other members, and a new member
	// would refuse it. Therefore each change is followed by a snapshot.
	if members != nil || n.applied%n.snapshotEvery == 0 {
		n.snapshot(env, members)
	}
}

// snapshot stores the current state and deletes the log before it. Some entries remain in
// memory for followers that are slightly behind. A sync is not necessary, since no
// message relies on the snapshot.
func (n *replica) snapshot(env *node.Env, members *pb.ConfState) {
	state := n.machine.encode()
	record.Add(env, n.recordOf(state))
	if n.bug == "snapshot-drops-keys" {
		state = withoutHalf(state)
	}
	snap, err := n.store.CreateSnapshot(n.applied, members, state)
	must(err)
	if trail := n.snapshotEvery / 4; n.applied > trail {
		_ = n.store.Compact(n.applied - trail) // fails if that was done before
	}
	env.Batch(append(deleteEntries(env, 0, n.applied), node.Put("snap", snap))...)
}
