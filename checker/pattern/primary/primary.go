// Package primary checks primary–replica replication: the logs of the nodes, and the
// answers that clients got.
package primary

import (
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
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
	// Reads selects the nodes that serve reads:
	//
	//	replica  any node; stale reads are permitted (also the empty string)
	//	strong   any node; stale reads are anomalies
	//	primary  only the primary; other nodes must refuse them
	Reads string `json:"reads,omitempty"`
	// Copies is the number of nodes besides the primary that must have a write on disk
	// before it is acknowledged. With 0 this is not checked.
	Copies int `json:"copies,omitempty"`
	// Committed limits answers to the entries that the nodes cannot lose at a failover:
	// those that Copies+1 nodes have.
	Committed bool `json:"committed,omitempty"`
	// Unsynced permits nodes to serve entries that are not on disk yet. After a power loss,
	// such a node may serve less than before.
	Unsynced bool `json:"unsynced,omitempty"`
	// MayLose permits a failover to lose acknowledged writes, as it does if the primary
	// does not wait for a quorum of replicas. Three anomalies are then permitted, which
	// Check explains: lost-at-failover, split-brain and back-at-failover.
	MayLose bool `json:"may-lose,omitempty"`
	// Progress is the time within which a replica in contact with the primary must get its
	// next entry. 0: not judged.
	Progress time.Duration `json:"progress,omitempty"`
	// Monitor is the node that replaces a silent primary, if there is one. While it is in
	// contact with a majority of the members, it must do so within Progress.
	Monitor string `json:"monitor,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// Check returns the checker of primary–replica replication. The primary orders all
// writes in its log, and every replica's log must be a prefix of it.
//
// The checker reads crashes, restarts and these records, by which nodes report what they
// do:
//
//	append     {"idx", "op"}  the primary appends write op at log position idx.
//	                          does: its effects, a list of ["w", key, value]
//	                          and ["append", key, value].
//	                          term: the primary's term, if there is failover
//	apply      {"idx", "op"}  a replica appends the write
//	held       {"idx"}        the node's log is on disk up to idx
//	truncate   {"idx"}        the node's log is cut after idx. The name
//	                          rtruncate means the same
//	promote    {"term"}       the node becomes the primary. A role record with
//	                          the role "primary" means the same
//	final-log  {"ops"}        the node's log at the end. It begins at position
//	                          "from", or 1. "hash" can replace "ops"
//
// Clients' answers have these fields:
//
//	op    the name of the acknowledged write
//	idx   its log position, from 1; for a read, that of the write it saw, or 0
//	at    the answer reflects the log up to this position
//	term  the term of the log entry at that position
//
// The anomalies version-conflict, version-order, non-monotonic-read and stale-read mean
// the same as in other checkers. The others are:
//
//	wrong-value, wrong-outcome
//	                   an answer contradicts the log at the position it names
//	id-reused          a term has two primaries; or a log position of one term, or
//	                   the name of a write, stands for two different writes
//	applied-twice      a log or a list has a write more often than clients
//	                   requested it
//	divergence, replica-gap, replica-reorder, replica-wrote, applied-unknown
//	                   a replica's log is not a prefix of the primary's
//	no-truncate, no-convergence
//	                   the final logs differ
//	lost-acknowledged-write
//	                   an acknowledged write is in no final log
//	early-ack          a write was acknowledged before it was in the log
//	phantom-write      the log has a write that no client requested, or that was
//	                   refused
//	under-replicated   a write was acknowledged before enough nodes had it
//	durability-lost    after a crash, a node has less than it had on disk
//	dirty-read         a node served entries that it had not recorded; or, with
//	                   Committed, entries that too few nodes had; or, without
//	                   MayLose, entries that a later primary did not have
//	not-refused        a node answered a request that only the primary may answer
//	split-brain        a primary acknowledged a write that began after a primary
//	                   of a later term had acknowledged another
//	lost-at-failover   an acknowledged write is lost, and each node that had it
//	                   is down or has cut it from its log
//	back-at-failover   a node that has cut its log serves less than before
//	stale-at-failover  a deposed primary served an old value
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		p := check{
			Findings: checker.Find(declare()), o: o, h: h, end: checker.EndingOf(h), ids: identifiers{leaders: map[uint64]leader{}}, ownCuts: map[int]bool{},
			reader: recordreader.New(h, record.PrimaryApply{}, record.PrimaryHeld{}, appendRecord{}, record.PrimaryTruncate{}, rtruncateRecord{},
				record.PrimaryPromote{}, record.PrimaryFinalLog{}),
		}
		p.reader.Judging(p.Findings)
		if err := option.OneOf("reads", o.Reads, []string{"", "primary", "replica", "strong"}); err != nil {
			return p.Unknown(err)
		}
		if o.Reads == "" || o.Reads == "replica" {
			p.Permit("stale-read")
		}
		if o.MayLose {
			p.Permit("lost-at-failover", "split-brain", "back-at-failover")
		}
		p.findFirstPrimary()
		if err := p.read(ctx); err != nil {
			return p.Unknown(err)
		}
		p.terms.findSurviving()
		p.reportCopies()
		p.values()
		if err := p.answers(); err != nil {
			return p.Unknown(err)
		}
		p.splitBrain()
		p.lost()
		p.converged()
		p.checkProgress()
		p.Stats["ops"], p.Stats["nodes"], p.Stats["records"] = len(p.ops.Texts), len(p.nodes.Names), p.records
		p.Stats["answers-by-log"] = p.judged
		p.Undecided(p.undecided())
		p.Vacuous(records.Unread(h, "read", "txn"))
		if p.records == 0 {
			p.Vacuous("no node recorded its log")
		}
		return p.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "primary-replica",
		Doc:     "every replica's log is a prefix of the primary's, and answers agree with it",
		Kinds:   kinds.Names("primary-replica"),
		Timely:  []string{"no-truncate", "no-convergence", "stalled"},
		Looks:   "agreement of the replicas' logs with the primary's",
		Records: true,
		Fields:  []string{"at", "idx", "op", "term"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"reads":     "replica (default): any node serves reads, possibly stale; strong: none is stale; primary: only the primary serves them",
			"copies":    "number of replicas that must have a write on disk before it is acknowledged",
			"committed": "true if nodes serve only entries that copies + 1 nodes have",
			"unsynced":  "true if nodes serve entries that are not on disk yet",
			"progress":  `time within which a replica in contact with the primary must get its next entry, even during faults, such as "5s"`,
			"monitor":   "node that must replace a silent primary within progress, if it is in contact with a majority",
			"may-lose":  "true if a failover may lose acknowledged writes",
		},
		Example: "--option reads=primary",
	}
}

type check struct {
	*checker.Findings
	o         Options
	h         histories.History
	reader    *recordreader.Reader
	end       checker.Ending
	nodes     number.Nodes
	ops       number.Dictionary     // names of writes
	copies    []*replicaLog         // each node's log, by the node's number
	orders    number.Table[[]int32] // for each log position, the writes that primaries appended there
	positions number.Table[uint64]  // for each write, 1 + its position in a primary's log; 0: none
	follows   number.Table[int32]   // for each write, 1 + the write before it in a primary's log; 0: not known
	first     records.Progress      // the first announcement of a primary: its record and its term
	primary   int32                 // number of the latest primary
	announced []records.Progress    // the latest term that primaries had announced, after each op that raised it
	records   int

	ids       identifiers
	terms     termLogs
	state     logState
	requests  map[effect]*request
	lags      []int64            // by how many entries a replica was behind the primary, each time it applied one
	primaries int                // number of nodes that were primary
	ownCuts   map[int]bool       // records by which nodes cut their logs though no failover explains it
	recorded  []records.Progress // the last position in primaries' logs, after each op that raised it
	shown     []records.Progress // the last log position named by an answer, after each op that raised it
	judged    int                // number of answers that were compared with the log
}

// findFirstPrimary finds the first record by which a node becomes the primary, and stores
// it in p.first. If there is none, p.first.Op is the length of the history.
func (p *check) findFirstPrimary() {
	p.primary, p.first = number.NotNode, records.Progress{Op: p.h.Len()}
	for i := range p.h.Len() {
		if !p.h.Process(i).Client() && p.promotes(i) {
			p.first = records.Progress{Op: i, Index: p.term(i)}
			return
		}
	}
}

// unannounced reports whether an append in a term is the first sign of a new primary.
// Normally a record "promote" or "role" announces the primary of a term. Histories may
// lack these records for all terms, or for the terms before the first announced one.
func (p *check) unannounced(term uint64) bool {
	return (p.first.Op == p.h.Len() || 0 < term && term < p.first.Index) && p.terms.byTerm[term] == nil
}

// promotes reports whether record i makes its node the primary.
func (p *check) promotes(i int) bool {
	return p.h.F(i) == "promote" || p.role(i) == "primary"
}

// term returns the term that record i names, or 0. The record is a promote or a role. The world
// writes the roles, and package record does not declare them.
func (p *check) term(i int) uint64 {
	if p.h.F(i) == "promote" {
		return recordreader.Again[record.PrimaryPromote](p.reader, i).Term // the method read returns the error for a repeated field
	}
	term, _ := records.Optional(p.Findings, i, "term", jsontext.Field(p.h.Value(i), "term"))
	return uint64(term)
}

// role returns the role that record i announces, or "".
func (p *check) role(i int) string {
	if p.h.F(i) != histories.RoleRecord {
		return ""
	}
	v, _ := histories.Decode[histories.Role](p.h.At(i)) // a malformed record announces no role
	return v.Role
}
