// Package polygraph decides whether transactions on registers satisfy prefix consistency,
// snapshot isolation or serializability, if the order of the writes is unknown.
//
// Each order of the writes gives a graph of dependencies. A level holds if one of these graphs
// has no prohibited cycle (Cerone and Gotsman, "Analysing Snapshot Isolation", JACM 65(2), 2018).
// The family of graphs is a polygraph, and the question is NP-complete (Papadimitriou, "The
// Serializability of Concurrent Database Updates", JACM 26(4), 1979). So a decision has a budget.
//
// The search is a SAT solver whose variables and clauses come from a graph as they are needed.
// It is no library's, because it must count its steps and stop at any of them.
package polygraph

import (
	"cmp"
	"context"
	"errors"

	"github.com/torture-harness/torture/checker/internal/graph"
)

// Level is an isolation level, given by the cycles that it prohibits.
type Level uint8

const (
	Prefix            Level = iota // those in which each RW follows WR, Process or Realtime
	SnapshotIsolation              // those in which no RW follows another
	Serializable                   // all
)

// Initial is the writer of each key's initial version.
const Initial = -1

// Read says that a transaction read the version of a key that Writer wrote.
type Read struct{ Txn, Key, Writer int32 }

// Write says that a transaction wrote a version of a key.
type Write struct{ Txn, Key int32 }

// Problem is a history of committed transactions. Transactions and keys are numbered from 0.
// Reads and writes may come in any order, and may repeat.
type Problem struct {
	Level  Level
	Txns   int
	Reads  []Read // a read of the transaction's own version is ignored
	Writes []Write
	// Known has further dependencies, with the labels of package cycles. Its first vertices are
	// the transactions, and the others are auxiliary. It may be nil.
	Known *graph.Graph
	// Hint has the likely time of each transaction's commit, in any unit. If it is nil, the
	// numbers of the transactions serve. For an unknown outcome, the time of the first reader
	// works best. A bad hint costs steps, but never makes a verdict wrong.
	Hint []int32
	// Budget bounds the steps of the search. With 0, it grows with the size of the problem.
	// Core and Proof take at most as many steps again, and far fewer if the search was short.
	Budget int64
}

// Verdict is the outcome of a decision.
type Verdict uint8

const (
	Undecided Verdict = iota // the budget ended
	Satisfied
	Refuted
)

// Result is a verdict with its evidence. The same Problem always gives the same Result.
type Result struct {
	Verdict Verdict
	Steps   int64 // that the search took

	// Order has all transactions in an order of commits, if the verdict is Satisfied. With the
	// writes of each key in this order, the dependencies have no prohibited cycle.
	Order []int32

	// Core has transactions that violate the level by themselves, in ascending order, if the
	// verdict is Refuted. Reads from other transactions do not count. A known edge counts if
	// both its ends are in Core, and so does a path of Process edges.
	Core []int32
	// Minimal reports whether each transaction of Core is needed. It is false only if the
	// budget ended.
	Minimal bool
	// Proof shows the violation of Core. It is nil if it would be too large to read, or if the
	// budget ended.
	Proof *Proof
}

// Proof shows that each order of the writes gives a prohibited cycle. It is a cycle, or else a
// distinction of two cases.
type Proof struct {
	Cycle []Step // begins at its least transaction
	Cases []Case // the two orders of two writes
}

// Case assumes that the version of Key that Earlier wrote precedes the one that Later wrote.
// Its Proof uses the assumption.
type Case struct {
	Key, Earlier, Later int32
	Proof               *Proof
}

// Step is a dependency between two transactions.
//
// If Known is set, it is an edge of Problem.Known. It may stand for a path through auxiliary
// vertices or of Process edges, and then has the Why of the first edge. Otherwise Why is a key:
//
//   - WR: To read the version of From.
//   - WW: an enclosing Case assumes that the version of From precedes that of To.
//   - RW: From read the version of Writer, which precedes that of To. Either Writer is Initial,
//     or To read that version too, or an enclosing Case assumes the order.
type Step struct {
	graph.Edge
	Known  bool
	Writer int32
}

// Decide returns the verdict on p. It returns an error if ctx ends, or if p is malformed, as
// with a read of a version that no transaction wrote.
func Decide(ctx context.Context, p Problem) (Result, error) {
	h, err := index(p)
	if err != nil {
		return Result{}, err
	}
	p.Budget = cmp.Or(p.Budget, h.defaultBudget())
	b := &budget{ctx: ctx, limit: p.Budget}
	found := search(h, b)
	r := Result{Verdict: found.verdict, Steps: b.spent}
	switch r.Verdict {
	case Satisfied:
		if r.Order = found.order; !h.allows(r.Order) {
			return Result{}, errors.New("the search for an order of the writes returned a wrong one; please report this bug with the history")
		}
	case Refuted:
		var core *history
		steps := min(p.Budget, explainBase+explainPerItem*int64(h.size())+b.spent)
		core, r.Minimal = minimise(h, found.suspects, &budget{ctx: ctx, limit: steps - steps/4})
		r.Core, r.Proof = core.names, prove(core, &budget{ctx: ctx, limit: steps / 4})
	}
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	return r, nil
}

// Propose returns an order of commits for p, and reports whether it has found one. It is cheaper
// than Decide, because it explains no failure, and leaves the verification of the order to the
// caller.
func Propose(ctx context.Context, p Problem) (order []int32, ok bool) {
	h, err := index(p)
	if err != nil {
		return nil, false
	}
	found := search(h, &budget{ctx: ctx, limit: cmp.Or(p.Budget, h.defaultBudget())})
	return found.order, found.verdict == Satisfied
}

// The default budget has a base, and a share for each transaction, read, write and known edge.
const (
	baseBudget    = 200_000_000
	budgetPerItem = 1_000
)

// A refutation is right without a minimal core and without a proof. So these get only a small base,
// a share for each item, and as many steps as the search took.
const (
	explainBase    = 16_000_000
	explainPerItem = 200
)

func (h *history) defaultBudget() int64 { return baseBudget + budgetPerItem*int64(h.size()) }

// budget counts steps. A step is a visit of an edge or a literal, or work of a like size.
type budget struct {
	ctx          context.Context
	limit, spent int64
	nextPoll     int64
}

func (b *budget) spend(steps int) { b.spent += int64(steps) }

// ended reports whether the steps are used up, or the context has ended.
func (b *budget) ended() bool {
	const pollEvery = 1 << 16
	if b.spent >= b.nextPoll {
		if b.nextPoll = b.spent + pollEvery; b.ctx.Err() != nil {
			b.limit = -1
		}
	}
	return b.spent > b.limit
}
