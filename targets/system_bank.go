package targets

import (
	"bytes"
	"encoding/json"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/txn"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

var bankRequests = []system.Request{
	{
		F: "transfer", Doc: "moves the amount in one transaction; every account begins with 0, and may be overdrawn",
		Value: json.RawMessage(`{"amount":5,"from":0,"to":1}`),
	},
	{
		F: "read", Doc: "returns the balances of the accounts in one transaction; an account that was never written may be left out",
		Value: json.RawMessage(`[0,1,2]`), Results: examples(`{"0":-5,"1":5}`),
	},
}

// bank returns the workload bank for real systems. Its accounts begin with 0 and may be overdrawn,
// so a client needs no step that opens them.
// By default, it picks uniformly among the same hotKeys accounts throughout the run.
func bank() Workload {
	const amountMax = 100
	keys := func(p Params) gen.KeyDist { return p.KeyDist(gen.Uniform(hotKeys)) }
	accounts := func(p Params) (all []json.RawMessage) {
		for i := range max(2, keys(p).N) {
			all = append(all, histories.Encode(p.FirstKey+i))
		}
		return all
	}
	read := func(p Params) gen.Op { return gen.Op{F: "read", Value: histories.Encode(accounts(p))} }
	judge := func(p Params) checker.Checker {
		return enoughCommits(amend(txn.Bank(txn.BankOptions{Accounts: accounts(p), Total: new(int64), NegativeBalances: true}), qualifyBank))
	}
	// Each account only gives or only receives, so a balance never returns to an earlier value.
	transfers := func(p Params, _ []gen.Op) (all []func(int) gen.Op) {
		for i := range min(len(accounts(p))/2, objects) {
			from := p.FirstKey + 2*i
			all = append(all, func(n int) gen.Op {
				return gen.Op{F: "transfer", Value: histories.Encode(map[string]int{"from": from, "to": from + 1, "amount": 1 + n%amountMax})}
			})
		}
		return all
	}
	return Workload{
		Name: "bank", Doc: "transfers between accounts, and reads of all balances", Requests: bankRequests,
		Ops: func(p Params) gen.Generator {
			dist, n := keys(p), len(accounts(p))
			transfer := gen.Func("transfer", func(ctx gen.Context) any {
				r := ctx.Rand()
				from := dist.Pick(r.IntN(1e6), r)
				to := (from + 1 + r.IntN(n-1)) % n
				return map[string]int{"from": p.FirstKey + from, "to": p.FirstKey + to, "amount": 1 + r.IntN(amountMax)}
			})
			return gen.MixWeighted(gen.Weighted{Weight: 2, Generator: transfer}, gen.Weighted{Weight: 1, Generator: gen.Repeat(gen.Of(read(p)))})
		},
		Final:   func(p Params, _ string) []FinalOp { return []FinalOp{{Op: read(p)}} },
		Checker: judge, LastWrites: lastWrites{objects: transfers, overwrites: true}.generator,
	}.lagging(rereads{compares: true}, func(string) bool { return true }).steady(renewed).contended()
}

// qualifyBank adds to a bank's result what the total cannot show. A bank that ignores all transfers
// has the right total, so its history is vacuous.
func qualifyBank(r *checker.Result, h histories.History) {
	r.Unchecked = append(r.Unchecked, "transfers that are lost or missed as a whole"+tryLists)
	if r.Verdict == checker.Invalid || r.Verdict == checker.Unknown || r.Stats["reads"] == 0 {
		return
	}
	overdrawn := func(balances json.RawMessage) bool { return bytes.Contains(balances, []byte(":-")) }
	for s := range h.Spans() {
		if s.Outcome == histories.OK && h.F(s.End) == "read" && overdrawn(h.Value(s.End)) {
			return
		}
	}
	r.Verdict, r.Why = checker.Vacuous, "no read shows a transfer: all balances are 0. A transfer must create its accounts, and may overdraw them"
}
