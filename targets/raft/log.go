package raft

import (
	"math"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// Log is a log on which the nodes of a cluster agree. Nodes of other targets use it to run a
// state machine of their own: they append entries, and execute those that Committed returns.
//
// It is a node of the target raft without clients. The node of the other target passes its
// calls of Start, Receive and Timer on, and then asks for committed entries. Its codec needs
// the messages of this package: see MessagesWith. The log uses the timer "tick", timers with
// numbers as names, and the disk keys hard, snap, applied and log/….
//
// There are no snapshots of the other state machine, so the log keeps all entries.
type Log struct{ replica }

// NewLog returns a node's log. The node announces the role leader while it leads, and follower
// otherwise.
func NewLog(leader, follower string) *Log {
	return &Log{replica{reads: "log", snapshotEvery: math.MaxUint64, preVote: true, plays: []string{leader, follower}}}
}

// Append asks the group to append an entry. The request is lost if no leader is known, or with
// a message. If the caller repeats it, the log may have the entry twice.
func (l *Log) Append(env *node.Env, entry []byte) {
	c := command{Origin: env.ID, Number: l.nextNumber, Op: kit.Op{F: "append", Value: string(entry)}}
	l.nextNumber++
	_ = l.raft.Propose(node.Marshal(c)) // fails if no leader is known
	l.handleReady(env)
}

// Committed returns the entries that were committed since the last call, in their order, which
// is the same on all nodes. If there are any, the caller must write the returned change to disk,
// in the same batch as the effects of the entries. Otherwise it gets them again after a restart.
func (l *Log) Committed() (entries [][]byte, executed node.Change) {
	if len(l.committed) == 0 {
		return nil, executed
	}
	entries, l.committed = l.committed, nil
	return entries, node.Put("applied", l.applied)
}
