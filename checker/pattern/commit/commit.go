// Package commit judges atomic commitment, such as two-phase commit, by the votes and
// decisions of the nodes.
package commit

import (
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Declarations returns the description of the checker atomic-commit: its name, options and
// kinds of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the time limits of the system under test.
type Options struct {
	// Patience is the time after which the system may abort a transaction because an answer
	// is missing. 0: it may do so only after a failure.
	Patience time.Duration `json:"patience,omitempty"`
	// Bound is the time in which a participant must learn the decision, after its vote and
	// after the last fault.
	Bound time.Duration `json:"bound,omitempty"`
	// PreventsDeadlocks means that transactions never wait for each other in a circle.
	// Otherwise they may do so until the system notices.
	PreventsDeadlocks bool `json:"prevents-deadlocks,omitempty"`
	// Answers are errors that answer a request, such as "the balance is too low". A node
	// that gives another error refuses the request.
	Answers []string `json:"answers,omitempty"`
	// Progress is the time within which a coordinator must decide, and a participant in contact
	// with it must finish the transaction. 0: not judged.
	Progress time.Duration `json:"progress,omitempty"`
	// Expired is the error of a transaction that the system has aborted after Patience.
	Expired string `json:"expired,omitempty"`
	// Overdrawn is the error of an operation transfer {"from", "to", "amount"} whose payer has too
	// little. Opening is the balance of each account at first.
	Overdrawn string `json:"overdrawn,omitempty"`
	Opening   int64  `json:"opening,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// Check returns a checker of atomic commitment. It judges the properties AC1 to AC5, locks,
// effects and answers to clients. The properties are from Bernstein, Hadzilacos and Goodman,
// "Concurrency Control and Recovery in Database Systems", 1987, section 7.3. The checker reads
// these records of the nodes, and their crash and restart records:
//
//	begin   {"tx", "participants"}     a coordinator starts the transaction tx
//	wait    {"tx", "for"}              tx waits for a lock that the other transaction has, or
//	                                   gets before it
//	locked  {"tx", "keys", "shared"?}  a participant has locked objects for tx, those in
//	                                   keys exclusively
//	vote    {"tx", "vote"}             a participant votes yes, no, or read-only if the
//	                                   outcome makes no difference to it
//	decide  {"tx", "decision"}         the decision, commit or abort, is durable at the node
//	apply   {"tx", "keys"?}            the changes of tx are durable at the participant; keys
//	                                   are the changed objects
//
// An answer to a client may name its transaction by the field tx. A successful operation was
// told that the transaction has committed, and a failed one that it was aborted. An answer to
// the operation final lists the transactions that its node has not finished.
//
// A node cannot correct itself: its first vote, its first decision and the first list of
// participants count. A node that locked objects or voted is a participant, even if the list
// lacks it.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := check{Findings: checker.Find(declare()), Options: o, h: h, byName: map[string]*transaction{}}
		c.Permit("blocked")
		if err := c.read(ctx); err != nil {
			return c.Unknown(err)
		}
		c.judge()
		return c.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "atomic-commit",
		Doc:     "all participants of a transaction decide alike, and commit only if all of them can",
		Kinds:   kinds.Names("atomic-commit"),
		Timely:  []string{"AC5-undecided", "AC4-needless-abort", "unavailable", "stalled"},
		Records: true,
		Fields:  []string{"tx"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"patience":           `time after which the coordinator may abort a transaction because an answer is missing, such as "1s"; without it, only failures excuse an abort`,
			"prevents-deadlocks": "true if transactions never wait for each other in a circle; otherwise, the system may resolve deadlocks later",
			"progress":           "time within which a coordinator must decide, and a participant in contact with it must finish the transaction, even during faults",
			"expired":            "error of a transaction that was aborted after patience",
			"overdrawn":          "error of a transfer whose payer has too little",
			"opening":            "balance of each account at first, for overdrawn",
			"answers":            "errors that answer a transaction; a node that gives another error refuses it",
			"bound":              `time after the last fault in which participants must learn decisions, such as "5s"`,
		},
		Example: "--option patience=1s --option bound=5s",
	}
}

// A check is one run of the checker on a history.
type check struct {
	*checker.Findings
	Options
	h      histories.History
	line   *timeline.Timeline
	nodes  number.Nodes
	txns   []*transaction // in the order of their first records
	byName map[string]*transaction
	sites  []site // by the number of the node

	applies bool // nodes record the changes that they make
	finals  []final
}

// transaction is what the history tells of a transaction. Fields with the index of an op are
// -1 without one.
type transaction struct {
	name          string
	begin         int   // its first begin record
	coordinator   int32 // node that recorded it
	members       []*member
	commit, abort int // first decision of this kind by any node
	told          int // first answer to a client that names it
}

// member is the part of one node in a transaction.
type member struct {
	node        int32
	participant bool
	vote        string          // its first vote, or ""
	voted       int             // op of the vote
	commits     bool            // its first decision
	decided     int             // op of the decision
	applied     int             // op by which it recorded its changes
	keys        map[string]bool // objects that it locked; true: exclusively
	waits       *transaction    // that has the lock for which it waits now, or nil
	waited      int             // op that says so
	unchanged   string          // an exclusively locked object that its record of the changes lacks, or ""
}

// site is the state of a node while the history is read.
type site struct {
	prepared []*transaction // those for which the node has voted yes, and knows no decision yet
	waiting  []*member      // parts of transactions that wait for a lock
}

// final is a successful answer to the operation final.
type final struct{ op, begin int }

// txn returns the transaction whose name has that JSON text.
func (c *check) txn(name string) *transaction {
	t := c.byName[name]
	if t == nil {
		t = &transaction{name: display.Name(name), begin: -1, coordinator: number.NotNode, commit: -1, abort: -1, told: -1}
		c.byName[name] = t
		c.txns = append(c.txns, t)
	}
	return t
}

// member returns the part of a node in t.
func (t *transaction) member(node int32) *member {
	for _, m := range t.members {
		if m.node == node {
			return m
		}
	}
	m := &member{node: node, voted: -1, decided: -1, applied: -1}
	t.members = append(t.members, m)
	return m
}
