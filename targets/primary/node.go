// Package primary implements primary–replica replication. One node, the primary, orders
// all writes in its log and sends the log to the replicas. By default it does not wait
// for them. If the flag failover is monitor, a monitor replaces a silent primary: see
// failover.go. Otherwise writes wait while the primary is down.
//
// The pattern is the primary copy of Stonebraker (IEEE TSE SE-5(3), 1979), in the form of
// log-shipping databases. The primary keeps a position for each replica, and moves it
// back to where the logs agree. This is AppendEntries of Ongaro and Ousterhout, "In
// Search of an Understandable Consensus Algorithm", USENIX ATC 2014, section 5.3.
//
// Two invariants hold under all faults:
//
//   - An acknowledged write is durable at the primary, and at as many replicas as the
//     flag sync demands.
//   - A replica's log is always a prefix of some primary's log, also after crashes.
//
// # Records
//
// Nodes add the records of the checker primary-replica to the history, which docs/reference/generated/records.md
// describes. A replica adds held before it acknowledges new entries, and every node adds it at its
// start. A node adds final-log in response to the operation final.
//
// # Answers
//
// An answer has these fields:
//
//   - idx and op: index and name of the write that the client did or, for a read, saw;
//     idx is 0 if there is none
//   - at: for operations that write nothing, the length of the log at which the result
//     was true
//   - term: the term of the last entry on which the answer relies, which identifies the
//     log
//
// This package is part of torture's implementation, and is not meant for users.
package primary

import (
	"encoding/json"
	"math"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/inplace"
)

const (
	tick        = 100 * time.Millisecond // interval of heartbeats
	silentMax   = 10                     // ticks without a message after which the monitor replaces the primary
	batchMax    = 128                    // maximum number of entries in one message
	pipelineMax = 16                     // unacknowledged entries after which the primary waits for the replica

	// notPrimary is the error with which a replica rejects operations that only the
	// primary may serve.
	notPrimary = "not the primary"
	notReady   = "not ready" // a restarted replica waits for a primary, to learn how much of its log is committed
)

// member is a node with data: the primary or a replica.
type member struct {
	node.Options
	lead
	isPrimary bool // the node is the primary of this term
	log       kit.Log[entry]
	committed int // number of entries that enough nodes hold, according to the flag sync
	// Number of entries that clients may have seen before a restart. Until as many are
	// committed, a replica answers no reads, so that clients never see an older state.
	shownBefore int
	followers   []*follower // replicas, if this node is the primary
	waiting     []waiter    // clients without an answer, in the order of the log

	objects  inplace.Objects // state from which reads are answered
	applied  int             // number of log entries that objects contains
	versions map[string]int  // for each key, the index of the applied entry that wrote it last
}

// entry is the effect of one operation. Replicas apply effects instead of operations, so
// that they need not decide anything again.
type entry struct {
	Op      string       `json:"o"` // unique name of the operation
	Changes []kit.Change `json:"c,omitempty"`
	Term    uint64       `json:"t"` // term of the primary that ordered it
}

// NeverChangedInMemory implements reload.Immutable.
func (entry) NeverChangedInMemory() {}

// waiter is a client whose answer waits until the log entries on which it relies are
// committed.
type waiter struct {
	request node.Request
	needs   int // number of log entries that must be committed
	result  json.RawMessage
	err     error
	ext     []node.Ext
}

// New returns a primary or a replica. The monitor names the primary. Without a monitor it
// is the node with the declared role primary.
func New(o node.Options) node.Node {
	return &member{Options: o, versions: map[string]int{}}
}

func (m *member) Start(env *node.Env) {
	m.log.Load(env)
	m.shownBefore = m.log.Len()
	if m.Bug == "shows-too-early" {
		m.shownBefore = max(m.shownBefore-pipelineMax, min(m.shownBefore, 1))
	}
	if m.Flag("failover") != "monitor" || m.Flag("sync") != "quorum" { // otherwise a new primary may still remove entries
		m.committed = m.log.Len()
	}
	env.Batch(record.Note(record.PrimaryHeld{Idx: m.log.Len()}))
	last := lead{1, env.Nodes("primary")[0]}
	env.Read("lead", &last)
	m.enterTerm(env, last)
	env.After(tick, "tick")
}

func (m *member) Request(env *node.Env, r node.Request) {
	op, err := kit.ParseOp(r)
	reads := r.F == "read" && (m.Flag("reads") != "primary" || m.Bug == "replica-serves-reads")
	switch {
	case r.F == "final":
		m.final(env, r)
	case !m.isPrimary && !reads && m.Bug != "replica-accepts-writes":
		env.Fail(r, notPrimary)
	case err != nil:
		env.Fail(r, err.Error())
	case !m.isPrimary && m.committed < m.shownBefore:
		env.Fail(r, notReady)
	default:
		m.execute(env, r, op)
	}
}

func (m *member) Receive(env *node.Env, from node.ID, message any) {
	switch message := message.(type) {
	case ship:
		m.enterTerm(env, lead{message.Term, from})
		m.shipped(env, from, message)
	case ack:
		m.enterTerm(env, lead{Term: message.Term})
		m.acked(env, from, message)
	case lead:
		m.enterTerm(env, message)
		env.Send(from, ack{m.Term, m.end(m.log.Len()), false})
	}
}

func (m *member) Timer(env *node.Env, _ string) {
	if m.Bug == "ack-before-sync" {
		env.Sync()
	}
	for _, f := range m.followers {
		f.rewound = math.MaxInt
		m.ship(env, f, true)
	}
	env.After(tick, "tick")
}

// execute computes the result of a client's operation. A primary answers once the entries
// on which the result relies are committed. A replica answers at once, because it uses
// only committed entries.
func (m *member) execute(env *node.Env, r node.Request, op kit.Op) {
	m.applyLog()
	changes, result, err := m.objects.Do(op)
	w := waiter{request: r, needs: m.applied, result: result, err: err}
	write := 0 // index of the write that the client did or read
	switch {
	case len(changes) > 0:
		m.append(env, entry{kit.Name(env, r), changes, m.Term})
		w.needs, write = m.log.Len(), m.log.Len()
	case op.F == "read":
		write = m.versions[op.Key]
	}
	w.ext = []node.Ext{{Name: "idx", Value: write}, {Name: "term", Value: m.end(w.needs).Term}}
	if write > 0 {
		w.ext = append(w.ext, node.Ext{Name: "op", Value: m.log.All()[write-1].Op})
	}
	if len(changes) == 0 {
		w.ext = append(w.ext, node.Ext{Name: "at", Value: w.needs})
	}
	m.waiting = append(m.waiting, w)
	m.advance(env)
}

// applyLog applies new log entries to the state from which reads are answered. A replica
// applies committed entries only. The primary applies all, and delays its answers until
// they are committed.
func (m *member) applyLog() {
	n := m.committed
	if m.isPrimary {
		n = m.log.Len()
	}
	if n < m.applied {
		m.objects, m.versions, m.applied = inplace.Objects{}, map[string]int{}, 0
	}
	for _, e := range m.log.All()[m.applied:n] {
		m.applied++
		m.objects.Apply(e.Changes...)
		for _, c := range e.Changes {
			m.versions[c.Key] = m.applied
		}
	}
}

// append adds e to the primary's log.
func (m *member) append(env *node.Env, e entry) {
	env.Batch(m.log.Add(e), record.Note(record.PrimaryAppend{Term: e.Term, Idx: m.log.Len(), Op: e.Op, Does: kit.Effects(e.Changes)}))
	if m.Bug != "ack-before-sync" { // then the next timer syncs
		env.Sync()
	}
}

// final handles the operation "final", which each node with data gets at the end of a
// run. It records the whole log in the history, and answers with the log's length.
func (m *member) final(env *node.Env, r node.Request) {
	ops := make([]string, 0, m.log.Len())
	for _, e := range m.log.All() {
		ops = append(ops, e.Op)
	}
	record.Add(env, record.PrimaryFinalLog{Len: len(ops), Ops: ops})
	env.Reply(r, len(ops))
}
