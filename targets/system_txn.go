package targets

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/txn"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/system"
)

// The default load of transactions. Isolation fails only if transactions overlap and share keys.
// hotKeys keys are in use at a time, some more often than others. A new key replaces each after stepsPerKey steps.
const (
	txnRate           = 500
	txnClientsPerNode = 10
	hotKeys           = 8
	stepsPerKey       = 64 // half of them append, so lists stay short
)

// commitsMin is the number of writing transactions that must commit for a verdict.
const commitsMin = 20

// tryLists is the remedy for what only list-append can judge.
const tryLists = " (--workload list-append)"

var registerTxnRequest = system.Request{
	F: "txn", Doc: `performs all steps atomically, and returns them with the values that were read: ["w",key,value], ["r",key,null]; a register that was never written has null`,
	Value: json.RawMessage(`[["r",1,null],["w",1,7],["r",2,null]]`), Results: examples(`[["r",1,4],["w",1,7],["r",2,null]]`),
}

// transactionOffers returns the workloads whose operations span several keys.
func transactionOffers() []offer {
	return []offer{
		{listAppend().withoutLag(), "--model over all lists (default strict-serializable)"},
		{rwRegister().withoutLag(), "--model over all registers (default strict-serializable), as far as reads show the order of writes"},
		{bank(), "the balances of every read add up to 0"},
		{longFork(), "--model over all registers (default prefix: all reads see the writes in one order)"},
	}
}

func listAppend() Workload {
	return Workload{
		Name: "list-append", Doc: "transactions that append to lists and read them, judged over all lists",
		Requests:   []system.Request{txnRequest},
		Ops:        func(p Params) gen.Generator { return &revisiting{g: hotAppends(p), firstKey: p.FirstKey} },
		LastWrites: lastAppends.generator,
	}.isolated(txn.ListAppend, "strict-serializable", rereads{})
}

func hotAppends(p Params) gen.Generator {
	return gen.Appends(p.KeyDist(gen.Exponential(hotKeys, hotKeys/2)), stepsPerKey)
}

func rwRegister() Workload {
	replace := func(key string, n int) gen.Op {
		return gen.Op{F: "txn", Value: encodeSteps([]step{{f: "r", key: numberOf(key)}, {"w", numberOf(key), firstTestValue + n}})}
	}
	return Workload{
		Name: "rw-register", Doc: "transactions that write and read registers; each value is written once",
		Requests:   []system.Request{registerTxnRequest},
		Ops:        func(p Params) gen.Generator { return gen.Map(onRegisters, hotAppends(p)) },
		LastWrites: lastWrites{objects: onFirstKeys(replace), overwrites: true}.generator,
	}.isolated(txn.RWRegister, "strict-serializable", rereads{})
}

// onRegisters returns a transaction on lists as one on registers. Three of four writes follow a
// read of their key, since that read tells the checker which value the write has replaced.
func onRegisters(op gen.Op) gen.Op {
	var steps []step
	for _, s := range stepsOf(op) {
		if s.f == "append" {
			s.f = "w"
			touched := slices.ContainsFunc(steps, func(earlier step) bool { return earlier.key == s.key })
			if !touched && s.value%4 != 0 {
				steps = append(steps, step{f: "r", key: s.key})
			}
		}
		steps = append(steps, s)
	}
	op.Value = encodeSteps(steps)
	return op
}

// longFork returns a workload in which two writes of new registers alternate with three reads of
// the latest registers. Each register is written once, so the verdict is exact.
func longFork() Workload {
	const writes, reads, window = 2, 3, 6
	nth := func(op gen.Op) gen.Op {
		var n int
		json.Unmarshal(op.Value, &n)
		first, turn := n/(writes+reads)*writes, n%(writes+reads)
		if turn < writes {
			op.Value = encodeSteps([]step{{"w", first + turn, n + 1}})
		} else {
			op.Value = readsOf(max(0, first+writes-window), window)
		}
		return op
	}
	create := func(key, n int) gen.Op {
		return gen.Op{F: "txn", Value: encodeSteps([]step{{"w", key, firstTestValue + n}})}
	}
	return Workload{
		Name: "long-fork", Doc: "transactions that write one new register, or read the latest ones",
		Requests:   []system.Request{registerTxnRequest},
		Ops:        func(Params) gen.Generator { return gen.Map(nth, gen.Count("txn", 0)) },
		LastWrites: lastWrites{objects: onNewKeys(create), newKeys: true}.generator,
	}.isolated(txn.RWRegister, "prefix", rereads{compares: true}).steady(kept) // a record of each write would grow with the run
}

// readsOf returns a transaction that reads n keys, beginning with first.
func readsOf(first, n int) json.RawMessage {
	var steps []step
	for i := range n {
		steps = append(steps, step{f: "r", key: first + i})
	}
	return encodeSteps(steps)
}

// isolated completes a workload of transactions whose keys begin at 0. judge returns its checker,
// model is the default of Params.Model, and r applies under the models that allow stale reads.
func (w Workload) isolated(judge func(txn.Options) checker.Checker, model string, r rereads) Workload {
	w.Model = func(Params) string { return model }
	w.Final = Asked(gen.Op{F: "txn", Value: readsOf(0, objects)})
	w.Checker = func(p Params) checker.Checker {
		return enoughCommits(filledIn(pointingToLists(judge(txn.Options{Model: p.Model}))))
	}
	return w.lagging(r, allowsStaleReads).fromFirstKey().contended()
}

// allowsStaleReads reports whether a transaction may miss an acknowledged write under a model.
func allowsStaleReads(model string) bool {
	kinds, _ := txn.Prohibited(model) // the trial has validated its model
	return model != "" && !slices.Contains(kinds, "G-single-item-realtime")
}

// contended returns w with the load of transactions. One client for each node only reads, if as
// many others remain, so that a cut-off node is still asked while its writes hang.
func (w Workload) contended() Workload {
	ops := w.Ops
	w.Rate, w.ClientsPerNode = txnRate, txnClientsPerNode
	w.Ops = func(p Params) gen.Generator {
		n := len(p.Nodes)
		return gen.OnlyReads(func(op gen.Op) bool { return p.Clients > 2*n && int(op.Process)%p.Clients < n }, ops(p))
	}
	return w
}

// amend returns c with a change to its result.
func amend(c checker.Checker, change func(*checker.Result, histories.History)) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		change(&r, h)
		return r
	})
}

// pointingToLists returns c with a remedy for the cycles that it skips and list-append finds. A history of lists
// that has such a cycle gets none, since the system need not promise more than c demands.
func pointingToLists(c checker.Checker) checker.Checker {
	return amend(c, func(r *checker.Result, h histories.History) {
		acyclic := func() bool {
			return txn.ListAppend(txn.Options{}).Check(context.Background(), h).Verdict != checker.Invalid
		}
		for i, what := range r.Unchecked {
			if what == reason.CyclesOfLists && acyclic() || what == reason.CyclesOfWrites {
				r.Unchecked[i] += tryLists
			}
		}
	})
}

// enoughCommits returns c, but a valid history is vacuous if too few writing transactions have
// committed before the recovery check. Reads alone would satisfy the checker stats.
func enoughCommits(c checker.Checker) checker.Checker {
	return amend(c, func(r *checker.Result, h histories.History) {
		if r.Verdict != checker.Valid {
			return
		}
		tried, committed := 0, 0
		for s := range h.Spans() {
			if gen.ReadOnly(h.At(s.Begin)) || catchup.IsCanary(h, s.Begin) {
				continue
			}
			if tried++; s.Outcome == histories.OK {
				if committed++; committed == commitsMin {
					return
				}
			}
		}
		r.Verdict = checker.Vacuous
		r.Why = fmt.Sprintf("%d of %d transactions with writes committed: want %d or more. If conflicts abort them, try fewer --clients or --keys uniform:100",
			committed, tried, commitsMin)
	})
}

// filledIn returns c, but without a verdict if writes have committed and every read returned null.
// A client that returns its request unchanged would otherwise make a correct system look broken.
func filledIn(c checker.Checker) checker.Checker {
	return amend(c, func(r *checker.Result, h histories.History) {
		var mops []histories.Mop
		reads, writes := 0, 0
		for s := range h.Spans() {
			if s.Outcome != histories.OK {
				continue
			}
			mops, _ = h.AppendMops(mops[:0], s.End)
			for _, m := range mops {
				switch {
				case m.Kind != histories.ReadMop:
					writes++
				case m.List || m.Value != nil:
					return
				default:
					reads++
				}
			}
		}
		if reads > 0 && writes > 0 {
			*r = checker.Result{Checker: r.Checker, Verdict: checker.Unknown, Why: fmt.Sprintf(
				`all %d reads returned null, although %d writes committed. Either the system stores nothing, or the client does not put results into the steps ["r",key,null]`, reads, writes)}
		}
	})
}
