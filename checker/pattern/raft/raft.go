// Package raft checks the properties that Raft guarantees for its logs and leaders.
package raft

import (
	"context"
	"encoding/json"
	"hash/maphash"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/leases"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// Declarations returns the name, the options and the kinds of anomalies of each checker
// in this package.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the guarantees of the system under test.
type Options struct {
	// Recovery is the time in which the cluster must commit an entry or answer an
	// operation, once all faults have ended. It counts from the first request after the
	// last fault. With 0, the limit is the end of the history. In JSON, Recovery is a
	// number of nanoseconds or a text such as "5s".
	Recovery time.Duration `json:"recovery,omitempty"`
	// Lease is the duration of a leader's lease, if nodes keep no record on disk of the leases
	// that they have confirmed. A restarted node must then not vote for that long. 0: not judged.
	Lease time.Duration `json:"lease,omitempty"`
}

// Check returns the checker of the properties in figure 3 of Ongaro and Ousterhout, "In
// Search of an Understandable Consensus Algorithm", USENIX ATC 2014. It also checks the
// rules from which these follow, such as one vote per term. It reads crashes,
// restarts and these records, by which nodes report what they do:
//
//	leader    {"term"}               the node leads in term
//	lease     {"term", "left"}       it leads in term, and no other node can be
//	                                 elected before left has passed. "0s": it has
//	                                 given up its lease
//	vote      {"term", "for"}        it votes for the candidate "for" in term
//	voted     {"term", "for"}        after a crash: its disk has this term, and its
//	                                 vote in it, if any
//	append    {"term", "idx", "op"}  it appends an entry to its log
//	truncate  {"idx"}                it drops the entries after idx. The first
//	                                 such record after a crash says instead
//	                                 that the log on its disk ends at idx, with
//	                                 an entry of the optional term. The optional
//	                                 terms are those of all its entries, in order
//	commit    {"idx"}                it knows that entries up to idx are committed
//	apply     {"idx", "op", "does"}  its state machine executes an entry. The
//	                                 optional does lists the effects: ["w", key,
//	                                 value] and ["append", key, value]
//	snapshot  {"idx", "hash", "members"}
//	                                 it has a snapshot of the state after entry
//	                                 idx, its own or one from another node.
//	                                 hash is that of the state. The optional
//	                                 members are the nodes of the group
//	role      {"term"}               it plays a role in term; 0: unknown
//
// The answer to a client can have one of two fields. The field op names the entry's
// operation that the answer acknowledges. The field idx is that of the last entry in the
// state that a linearizable read returned.
//
// A node records a change after it is on disk. If the node crashes between the two, the
// record is missing. So the uncommitted end of its log may differ from the records:
// entries may have been replaced or added. The checker reports nothing that this could
// explain.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := check{
			Findings: checker.Find(declare()), h: h, seed: seed,
			entries: map[entryID]entry{}, leaders: map[uint64]leader{},
			applied: map[uint64]execution{}, executed: map[uint64]uint64{}, idle: map[uint64]uint64{}, skipped: map[uint64]skip{},
			snapshots: map[uint64]int{}, leases: leases.New(h), leaseSpan: o.Lease,
			reader: recordreader.New(h, record.RaftAppend{}, record.RaftCommit{}, applyRecord{}, record.RaftLeader{}, record.RaftLease{},
				record.RaftVote{}, record.RaftVoted{}, record.RaftTruncate{}, record.RaftSnapshot{}),
		}
		r.reader.Judging(r.Findings)
		if err := r.read(ctx); err != nil {
			return r.Unknown(err)
		}
		if err := r.answers(); err != nil {
			return r.Unknown(err)
		}
		r.unapplied()
		r.administered()
		r.progress(o.Recovery)
		r.Stats["nodes"], r.Stats["records"] = len(r.nodes.Names), r.records
		r.Stats["terms"], r.Stats["committed"], r.Stats["applied"] = len(r.leaders), r.committed.last(), len(r.applied)
		r.Vacuous(records.Unread(h, "read", "txn"))
		if r.records == 0 {
			r.Vacuous("no node recorded its log")
		}
		return r.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "raft",
		Doc:     "Raft's properties of logs and leaders, and progress after faults",
		Kinds:   kinds.Names("raft"),
		Timely:  []string{"no-progress"},
		Looks:   "Raft's invariants, such as election safety and log matching",
		Records: true,
		Fields:  []string{"op", "idx"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"recovery": `time in which a healed cluster must commit again, such as "10s"`,
			"lease":    `duration of a leader's lease, such as "720ms"; a restarted node must not vote for that long; without it, not judged`,
		},
		Example: "--option recovery=10s",
	}
}

// seed is the seed of the hashes that stand for operations and logs. Hashes are only compared
// with each other, so that the result does not depend on the seed.
var seed = maphash.MakeSeed()

// entryID identifies a log entry.
type entryID struct{ idx, term uint64 }

// entry is a log entry. The zero entry stands for an unknown one. The field by is 0 if no
// record of the node shows the entry.
type entry struct {
	term  uint64
	op    uint64 // hash of the operation
	chain uint64 // hash of the log up to this entry; 0: unknown
	by    int    // 1 + the index of its record
}

type leader struct {
	node int32
	by   int
}

type check struct {
	*checker.Findings
	h         histories.History
	reader    *recordreader.Reader
	seed      maphash.Seed
	nodes     number.Nodes
	members   []*node
	entries   map[entryID]entry // for each entry, its first append record
	committed log
	commitMax uint64   // the greatest index that any node knew to be committed
	commits   []commit // how far the log was committed before each new term, ascending
	leaders   map[uint64]leader
	termMax   uint64               // the greatest term that had a leader
	applied   map[uint64]execution // for each index, the first execution of its entry
	executed  map[uint64]uint64    // for each operation, by its hash: index of the entry that took effect first
	idle      map[uint64]uint64    // for each operation, by its hash: index of the first entry that had no effect
	effective []int                // records of first executions that had effects
	skipped   map[uint64]skip      // for each index, the first node that went past the entry without executing it
	snapshots map[uint64]int       // for each index, the first snapshot record
	groups    []group              // ascending by index
	leases    leases.Leases
	leaseSpan time.Duration // Options.Lease
	heirs     []string      // nodes to which an administrator has asked to transfer the leadership, as JSON
	records   int
}

// commit is how far the log was committed in a term: up to index idx, while term was the
// latest term with a leader.
type commit struct{ term, idx uint64 }

// node is the state of one Raft node, as far as its records show it.
type node struct {
	log        log
	uncertain  bool            // after a crash, until it goes on: its log after maxCommit may differ from the records
	commit     uint64          // the commit index that it last reported, or 0 since a crash
	commitBy   int             // the record that reported commit, or -1
	maxCommit  uint64          // the greatest index that it ever knew to be committed
	maxApplied uint64          // the greatest index that its state machine ever reached
	votes      map[uint64]vote // the node's vote in each term
	position   uint64          // index up to which its state machine has executed entries; 0: unknown
	term       shownTerm       // the greatest term in which it acted
	leads      uint64          // term in which it leads, or 0
	newest     place           // no log that it ever had was more up to date than one that ends here
	members    []int32         // the group according to its latest snapshot, or nil
}

type vote struct {
	candidate string
	by        int
}

// read processes the records by which nodes report votes, leaders and changes of their
// logs.
func (r *check) read(ctx context.Context) error {
	for i := range r.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		n := r.nodes.Of(r.h.Process(i))
		if n == number.NotNode {
			r.noteTransfer(i)
			continue
		}
		for int(n) >= len(r.members) {
			r.members = append(r.members, &node{commitBy: -1, votes: map[uint64]vote{}})
		}
		m := r.members[n]
		f := r.h.F(i)
		switch f {
		case histories.CrashRecord, histories.RestartRecord:
			m.uncertain, m.commit, m.commitBy, m.position, m.leads = true, 0, -1, 0, 0
			m.newest = unknownPlace(max(r.termMax, m.term.term)) // there may be entries without a record
			r.leases.Crash(n)
			if f == histories.RestartRecord {
				r.leases.Restart(i, n)
			}
			continue
		case histories.RoleRecord:
			if term, ok := records.Optional(r.Findings, i, "term", jsontext.Field(r.h.Value(i), "term")); ok && term > 0 {
				r.showTerm(i, n, uint64(term), "is in")
			}
			continue
		}
		v, err := r.reader.Read(i)
		if err != nil {
			return err
		}
		switch v := v.(type) {
		case nil:
			continue
		case *record.RaftLeader:
			r.lead(i, n, v.Term)
		case *record.RaftVote:
			r.vote(i, n, v.Term, string(v.For))
		case *record.RaftVoted:
			r.voted(i, n, v.Term, string(v.For))
		case *record.RaftAppend:
			r.append(i, n, v.Term, v.Idx, v.Op)
		case *record.RaftTruncate:
			r.ordered(i, n, v.Terms)
			r.truncate(i, n, v.Idx, v.Term)
		case *record.RaftCommit:
			r.commit(i, n, v.Idx)
		case *applyRecord:
			r.apply(i, n, v.Idx, v.Op, v.Does)
		case *record.RaftLease:
			if err := r.lease(i, n, v.Term, v.Left); err != nil {
				return err
			}
		case *record.RaftSnapshot:
			m.members = r.group(v, m.members)
			r.snapshot(i, n, v.Idx, v.Hash)
		}
		r.records++
	}
	return nil
}

// applyRecord keeps the effects as text. The checker parses them itself, so that it does not rely
// on the nodes' idea of an effect.
type applyRecord struct {
	record.RaftApply
	Does json.RawMessage `json:"does" want:"optional"`
}

func (r *check) name(n int32) string { return r.nodes.Names[n] }

// lead processes a leader record. It reports a second leader of the term. It also reports a
// leader whose log lacks an entry that was committed in an earlier term.
func (r *check) lead(i int, n int32, term uint64) {
	if first, taken := r.leaders[term]; !taken {
		r.leaders[term] = leader{n, i}
	} else if first.node != n {
		r.Addf("two-leaders-in-term", []int{first.by, i}, "op %d: %s leads in term %d. %s leads in the same term (op %d)", i, r.name(n), term, r.name(first.node), first.by)
	}
	r.showTerm(i, n, term, "leads in")
	r.members[n].leads = term
	r.elected(i, n, term)
	r.endLeases(i, n, term)
	// Only leaders commit entries. So an entry's term of commit is at most the
	// greatest term that had a leader by then.
	k := len(r.commits) - 1
	for k >= 0 && r.commits[k].term >= term {
		k--
	}
	r.termMax = max(r.termMax, term)
	if k < 0 {
		return
	}
	m, idx := r.members[n], r.commits[k].idx
	has, want := m.log.at(idx), r.committed.at(idx)
	switch {
	case want.by == 0 || idx < m.log.first() || has.by == 0 && idx <= m.log.last() || m.uncertain && idx > m.maxCommit:
		// The entry is not on record, or in a snapshot.
	case idx > m.log.last():
		r.Addf("leader-completeness", []int{want.by - 1, i}, "op %d: %s leads in term %d, but its log ends at entry %d. Entry %d (op %d) was committed in an earlier term",
			i, r.name(n), term, m.log.last(), idx, want.by-1)
	case !has.same(want):
		r.Addf("leader-completeness", []int{want.by - 1, has.by - 1, i}, "op %d: %s leads in term %d with an entry %d (op %d) that differs from the one committed in an earlier term (op %d)",
			i, r.name(n), term, idx, has.by-1, want.by-1)
	}
}

// same reports whether e and o, which have the same index, can be the same entry after
// the same log. If the hash of either log is unknown, the logs count as equal.
func (e entry) same(o entry) bool {
	return e.term == o.term && e.op == o.op && (e.chain == o.chain || e.chain == 0 || o.chain == 0)
}

// vote processes a vote record. It reports a second vote in one term for another candidate.
func (r *check) vote(i int, n int32, term uint64, who string) {
	m := r.members[n]
	r.showTerm(i, n, term, "votes in")
	r.compareLogs(i, n, term, who)
	r.waited(i, n, term, who)
	first, voted := m.votes[term]
	if !voted {
		m.votes[term] = vote{who, i}
	} else if first.candidate != who {
		r.With(fact.Nodes.Are(display.Name(who), display.Name(first.candidate))).
			Addf("double-vote", []int{first.by, i}, "op %d: %s voted for %s in term %d. It had voted for %s (op %d)", i, r.name(n), display.Name(who), term, display.Name(first.candidate), first.by)
	}
}

// voted processes the record by which node n tells, after a crash, its term and its vote in
// this term. It reports a vote that the node had cast and has forgotten.
func (r *check) voted(i int, n int32, term uint64, who string) {
	r.showTerm(i, n, term, "is in")
	if first, known := r.members[n].votes[term]; known && first.candidate != who {
		now := "no vote"
		if who != "" {
			now = "a vote for " + display.Name(who)
		}
		r.With(fact.Nodes.Are(display.Name(who), display.Name(first.candidate))).
			Addf("durability-lost", []int{first.by, i}, "op %d: after a crash, %s has %s in term %d on disk. It had voted for %s (op %d)", i, r.name(n), now, term, display.Name(first.candidate), first.by)
	}
}

func (r *check) hash(op string) uint64 { return max(1, maphash.String(r.seed, op)) }

// chainHash returns the hash of a log that ends with entry e. The parameter chain is the
// hash of the log before e.
func (r *check) chainHash(chain uint64, e entry) uint64 {
	return max(1, maphash.Comparable(r.seed, [3]uint64{chain, e.term, e.op}))
}

// append processes an append record. It reports an entry that the node had on disk before
// a crash and appends again. It also reports two records of the same index and term with
// different operations, or with different logs before the entry.
func (r *check) append(i int, n int32, term, idx uint64, op string) {
	m := r.members[n]
	e := entry{term: term, op: r.hash(op), by: i + 1}
	if old := m.log.at(idx); idx <= m.log.last() {
		// The log was shorter than on record, but no record truncated it.
		if old.by > 0 && m.uncertain && (idx <= m.maxCommit || old.term == term && old.op == e.op) {
			r.Addf("durability-lost", []int{old.by - 1, i}, "op %d: %s appended entry %d again after a crash. It had it on disk since op %d",
				i, r.name(n), idx, old.by-1)
		} else if !m.uncertain {
			r.dropsCommitted(i, n, idx-1)
		}
		m.log.truncate(idx - 1)
	}
	r.forgetUncertain(m)
	before := m.log.at(idx - 1)
	if before.chain == 0 && before.by > 0 {
		before.chain = r.entries[entryID{idx - 1, before.term}].chain
	}
	if before.chain != 0 || idx == 1 {
		e.chain = r.chainHash(before.chain, e)
	}
	id := entryID{idx, term}
	first, known := r.entries[id]
	switch {
	case !known:
		r.entries[id] = e
	case first.op != e.op:
		r.Addf("log-matching", []int{first.by - 1, i}, "op %d: %s has %s as entry %d of term %d. In op %d that entry is %s", i, r.name(n), display.Name(op), idx, term, first.by-1, r.opOf(first.by-1))
	case !first.same(e):
		r.Addf("log-matching", []int{first.by - 1, i}, "op %d: %s appended entry %d of term %d. In op %d the same entry followed a different log", i, r.name(n), idx, term, first.by-1)
	case first.chain == 0 && e.chain != 0:
		first.chain = e.chain
		r.entries[id] = first
	case e.chain == 0:
		e.chain = first.chain
	}
	m.log.put(idx, e)
	m.newest = m.newest.or(place{term, idx})
	m.term.reach(i, term)
}

// forgetUncertain prepares the checker's copy of a log for the node's first change after
// a crash. It removes the uncommitted entries, since the node may have replaced them
// without a record. Otherwise the next entry could seem to follow a different log, and
// the checker would report a false log-matching anomaly.
func (r *check) forgetUncertain(m *node) {
	if m.uncertain {
		m.uncertain = false
		for k := max(m.maxCommit+1, m.log.first()); k <= m.log.last(); k++ {
			m.log.set(k, entry{})
		}
	}
}

// opOf returns the operation that an append or apply record names.
func (r *check) opOf(i int) string {
	return display.Name(recordreader.Again[applyRecord](r.reader, i).Op)
}

// effectsOf returns the effects that an apply record lists.
func (r *check) effectsOf(i int) []byte { return recordreader.Again[applyRecord](r.reader, i).Does }

// truncate processes a truncate record: the node drops the entries after idx. The first such
// record after a crash says instead where the log on the node's disk ends. It may add the
// term of the last entry; otherwise term is 0.
func (r *check) truncate(i int, n int32, idx, term uint64) {
	m := r.members[n]
	if m.uncertain && term > 0 && idx >= m.maxCommit && r.keptPrefix(i, n, idx, term) {
		return
	}
	switch {
	case m.uncertain && idx < m.maxCommit:
		r.Addf("durability-lost", []int{i}, "op %d: the log of %s ends at entry %d after a crash. Before, the node knew that entries up to %d were committed", i, r.name(n), idx, m.maxCommit)
	case m.uncertain && idx > m.log.last():
		m.log.put(idx, entry{}) // this entry and those before it are not on record
	default:
		r.dropsCommitted(i, n, idx)
	}
	m.log.truncate(idx)
	r.forgetUncertain(m)
}

// dropsCommitted reports a node that drops committed entries when it cuts its log after idx.
func (r *check) dropsCommitted(i int, n int32, idx uint64) {
	m := r.members[n]
	if idx < m.maxCommit {
		r.Addf("committed-truncated", []int{i}, "op %d: %s cut its log after entry %d, but knew that entries up to %d were committed", i, r.name(n), idx, m.maxCommit)
		return
	}
	has, want := m.log.at(idx+1), r.committed.at(idx+1)
	if has.by > 0 && want.by > 0 && has.chain != 0 && has.chain == want.chain {
		r.Addf("committed-truncated", records.Compact([]int{want.by - 1, has.by - 1, i}), "op %d: %s cut entry %d (op %d) from its log, but the same entry was committed (op %d)",
			i, r.name(n), idx+1, has.by-1, want.by-1)
	}
}

// commit processes a commit record: the node knows that entries up to idx are committed.
func (r *check) commit(i int, n int32, idx uint64) {
	m := r.members[n]
	if m.commitBy >= 0 && idx < m.commit {
		r.Addf("commit-regressed", []int{m.commitBy, i}, "op %d: the commit index of %s fell to %d. It was %d in op %d", i, r.name(n), idx, m.commit, m.commitBy)
	}
	if m.uncertain {
		for k := max(m.maxCommit+1, m.log.first()); k <= min(idx, m.log.last()); k++ {
			m.log.set(k, r.committed.at(k))
		}
		if idx > m.log.last() { // the node has more entries than are on record
			m.log.put(idx, r.committed.at(idx))
		}
	}
	m.commit, m.commitBy, m.maxCommit = idx, i, max(m.maxCommit, idx)
	r.replicated(i, n, idx)
	r.commitMax = max(r.commitMax, idx)
	if has, want := m.log.at(idx), r.committed.at(idx); has.by > 0 && want.by > 0 && !has.same(want) {
		r.Addf("state-machine-safety", []int{want.by - 1, has.by - 1, i}, "op %d: %s committed its entry %d (op %d). A different one was committed before (op %d)",
			i, r.name(n), idx, has.by-1, want.by-1)
	}
	end := min(idx, m.log.last())
	for k := max(r.committed.last()+1, m.log.first()); k <= end; k++ {
		if e := m.log.at(k); e.by > 0 {
			r.committed.put(k, e)
		}
	}
	if last := len(r.commits) - 1; last < 0 || r.commits[last].idx < end {
		if last >= 0 && r.commits[last].term == r.termMax {
			r.commits[last].idx = end
		} else {
			r.commits = append(r.commits, commit{r.termMax, end})
		}
	}
}

// snapshot processes a snapshot record. All nodes must have the same state after an index. If the
// node had not applied that many entries, the snapshot came from another node and replaces its
// log.
func (r *check) snapshot(i int, n int32, idx uint64, hash string) {
	m := r.members[n]
	m.position = max(m.position, idx)
	r.regroup(i, idx, m.members)
	if hash != "" {
		if first, known := r.snapshots[idx]; !known {
			r.snapshots[idx] = i
		} else if before := recordreader.Again[record.RaftSnapshot](r.reader, first).Hash; before != hash {
			r.Addf("state-machine-safety", []int{first, i}, "op %d: the state of %s after entry %d has the hash %s. That of %s has %s (op %d)",
				i, r.name(n), idx, display.Name(hash), r.h.Process(first), display.Name(before), first)
		}
	}
	if idx <= m.maxApplied {
		return
	}
	base := r.committed.at(idx)
	if base.by == 0 && m.log.last() == 0 && idx == 1 && hash != "" {
		base = entry{chain: r.hash(hash)} // the initial state of all nodes
	}
	m.log.reset(idx, base)
	if m.newest = m.newest.or(place{base.term, idx}); base.term == 0 {
		m.newest = m.newest.or(unknownPlace(max(r.termMax, m.term.term)))
	}
	m.maxCommit, m.maxApplied, m.uncertain = max(m.maxCommit, idx), idx, false
}

// UnmarshalJSON implements json.Unmarshaler. A duration can be a number of nanoseconds or a
// text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}
