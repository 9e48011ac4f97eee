package txn

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/histories"
)

// plainBank is a bank by definition. Its accounts and its total are those of the options, or
// else of the first read that has any.
type plainBank struct {
	accounts          []string
	total             *int64
	namedBy, summedBy []int
	negative, all     bool

	sums     []int64
	compared bool
}

// read returns the anomaly of a read or "", the ops that it names, and its size.
func (b *plainBank) read(op int, read map[string]*int64) (kind string, ops []int, size float64) {
	if len(b.accounts) == 0 {
		b.accounts, b.namedBy = slices.Collect(maps.Keys(read)), []int{op}
	}
	var known, null, sum, debts int64
	for name, balance := range read {
		if slices.Contains(b.accounts, name) {
			known++
		}
		if balance == nil {
			null++
		} else if sum += *balance; *balance < 0 {
			debts -= *balance
		}
	}
	switch {
	case int(known) < len(read):
		return "unexpected-key", append(b.namedBy, op), float64(len(read) - int(known))
	case b.all && int(known) < len(b.accounts):
		return "missing-key", append(b.namedBy, op), float64(len(b.accounts) - int(known))
	case null > 0:
		return "nil-balance", []int{op}, float64(null)
	}
	if b.sums, b.compared = append(b.sums, sum), b.total != nil; b.total == nil {
		b.total, b.summedBy = &sum, []int{op}
	}
	switch {
	case sum != *b.total && *b.total == 0:
		return "wrong-total", append(b.summedBy, op), math.Abs(float64(sum))
	case sum != *b.total:
		return "wrong-total", append(b.summedBy, op), math.Abs(float64(sum-*b.total) / float64(*b.total))
	case debts > 0 && !b.negative:
		return "negative-value", []int{op}, float64(debts)
	}
	return "", nil, 0
}

// randomBalances returns the accounts 0, 1 and 2 with the given total, and up to two mistakes.
func randomBalances(r *rand.Rand, total int64) map[string]*int64 {
	a, b := r.Int64N(7)-2, r.Int64N(6)-1
	c := total - a - b
	read := map[string]*int64{"0": &a, "1": &b, "2": &c}
	for range 2 {
		switch name := fmt.Sprint(r.IntN(3)); r.IntN(14) {
		case 0, 1:
			a += r.Int64N(5) - 2
		case 2:
			read[name] = nil
		case 3:
			delete(read, name)
		case 4:
			read["x"+name] = []*int64{nil, new(int64), &a}[r.IntN(3)]
		}
	}
	return read
}

func TestBankAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 15000, func(t *testing.T, r *rand.Rand) {
		total := []int64{10, 10, 0, -4}[r.IntN(4)]
		o := BankOptions{NegativeBalances: r.IntN(2) == 0, AllAccounts: r.IntN(3) > 0}
		given := plainBank{negative: o.NegativeBalances, all: o.AllAccounts}
		if r.IntN(2) == 0 {
			o.Accounts, given.accounts = []json.RawMessage{checkertest.Raw("2"), checkertest.Raw(`"0"`), checkertest.Raw("1")}, []string{"0", "1", "2"}
		}
		switch r.IntN(4) {
		case 0:
			o.Total, given.total = &total, &total
		case 1:
			o.TotalAmount, given.total = &total, &total
		}
		banks, keys := [2]plainBank{given, given}, 1+r.IntN(2)
		var ops []histories.Op
		var want []string
		measures, reads, transfers := map[string]*bankErrors{}, 0, 0
		for i := range r.IntN(8) {
			k := r.IntN(keys)
			read := randomBalances(r, total)
			op := histories.Op{Process: histories.Process(i), Type: histories.OK, F: "read", Value: histories.Encode(read)}
			if k > 0 {
				op.Key = checkertest.Raw(`"k"`)
			}
			switch r.IntN(16) {
			case 0:
				op.Type = []histories.Type{histories.Fail, histories.Info}[r.IntN(2)]
			case 1:
				op.F = checker.OwnOperations[r.IntN(len(checker.OwnOperations))]
			case 2:
				op.F, op.Value, transfers = "transfer", nil, transfers+1
			case 3:
				op.F, op.Value, op.Type = "transfer", nil, []histories.Type{histories.Fail, histories.Info}[r.IntN(2)]
			case 4:
				op.Process = histories.Named("nemesis")
			default:
				reads++
				at := len(ops) + 1
				kind, named, size := banks[k].read(at, read)
				if seen[kind]++; kind == "" {
					break
				}
				want = append(want, fmt.Sprint(kind, named, []string{"", "k"}[k]))
				if measures[kind] == nil {
					measures[kind] = &bankErrors{First: at}
				}
				e := measures[kind]
				if e.Count, e.Last = e.Count+1, at; size > e.Size {
					e.Worst, e.Size = at, size
				}
			}
			ops = append(ops, histories.Op{Process: op.Process, Type: histories.Invoke, F: op.F, Key: op.Key}, op)
		}
		h := checkertest.History(t, ops)
		res := Bank(o).Check(t.Context(), h)
		var got []string
		for _, a := range res.Anomalies {
			got = append(got, fmt.Sprint(a.Kind, a.Ops, a.Key))
			checkertest.CheckAnomaly(t, res, a, h)
		}
		verdict, stats := checker.Vacuous, map[string]any{"reads": reads, "transfers": transfers}
		if banks[0].compared || banks[1].compared {
			verdict = checker.Valid
		}
		if sums := slices.Concat(banks[0].sums, banks[1].sums); len(sums) > 0 {
			stats["lowest-total"], stats["highest-total"] = slices.Min(sums), slices.Max(sums)
		}
		if len(want) > 0 {
			first := slices.MinFunc(slices.Collect(maps.Values(measures)), func(a, b *bankErrors) int { return a.First - b.First })
			verdict, stats["errors"], stats["first-error"] = checker.Invalid, measures, first.First
		}
		if measures["wrong-total"] != nil {
			stats["totals"] = res.Stats["totals"]
		}
		slices.Sort(got)
		if slices.Sort(want); res.Verdict != verdict || !slices.Equal(got, want) || !reflect.DeepEqual(res.Stats, stats) {
			t.Errorf("%s: %v %v %s, by definition %v %v %s%s", histories.Encode(o), res.Verdict, got, histories.Encode(res.Stats), verdict, want, histories.Encode(stats), checkertest.ShowJSON(h))
		}
		witnesstest.Alone(t, Bank(o), h, res)
	})
	for _, kind := range append(declareBank().Kinds, "") {
		if seen[kind] < checkertest.Due(50) {
			t.Errorf("too few reads with %q: %s", kind, fmt.Sprint(seen))
		}
	}
}

// says is a piece of the verdict, the statistics or the anomalies.
func TestWhatBankSays(t *testing.T) {
	for _, test := range []struct{ options, calls, says string }{
		{`{}`, `0 read [1,2] @a; 0 read {"x":5} @b; 0 read [3,0] @a; 0 read {"x":5} @b`, ": valid"},
		{`{}`, `0 read [1,2] @a; 0 read [1,1] @b`, ": vacuous: no total had another"},
		{`{}`, `0 read [1,2] @a; 0 read [1,1] @a`, "a: op 1 read balances of 2 in total, but op 0 read 3"},
		{`{}`, `0 read {}; 0 read [1,2]`, "op 1 read balances of 3 in total, but op 0 read 0"},
		{`{}`, `0 read! [1]; 0 transfer {}`, ": vacuous: no read succeeded"},
		{`{}`, `0 read [9223372036854775807,1]`, ": unknown: op 0 (read): the sum of the balances needs more than 64 bits"},
		{`{}`, `0 read [-9223372036854775808,0,-1]`, "needs more than 64 bits"},
		{`{"total":9007199254740993}`, `0 read [9007199254740992]`, "op 0 read balances of 9007199254740992 in total instead of 9007199254740993"},
		{`{}`, `0 read [9007199254740992]; 0 read [9007199254740993]`, "op 1 read balances of 9007199254740993 in total, but op 0"},
		{`{}`, `0 read [1,"x",1.5,2]`, `: unknown: op 0 (read): balance "x" of account 1: want a whole number`},
		{`{}`, `0 read {"a":1.5}`, `: unknown: op 0 (read): balance 1.5 of account a`},
		{`{}`, `0 read 7`, ": unknown: op 0 (read): value 7: want an object"},
		{`{}`, `0 read null`, ": unknown: op 0 (read): value null: want an object"},
		{`{}`, `0 deposit 7`, `: unknown: op 0: f "deposit": want transfer or read`},
		{`{}`, `0 read [1,2]; 0 read [1,2,0,0]`, "op 1 read account 2, which does not exist. The accounts are 0, 1"},
		{`{"all-accounts":true}`, `0 read [1,2,3]; 0 read [6]`, "op 1 did not read account 1"},
		{`{}`, `0 read [1,2,3]; 0 read [6]`, ": valid"},
		{`{}`, `0 read [1,2,3]; 0 read [1,2]`, "op 1 read balances of 3 in total, but op 0 read 6"},
		{`{}`, `0 read {":a":5}; 0 transfer {":from":":a",":to":":b",":amount":2}; 0 read {":a":3,":b":2}`, ": valid"},
		{`{}`, `0 read {"0":5}; 0 transfer {"from":0,"to":1,"amount":2}; 0 read {"0":3,"2":2}`, "op 2 read account 2, which does not exist"},
		{`{}`, `0 read {"0":5}; 0 transfer [{"from":0,"to":1,"amount":2},[0,3,1]]; 0 read {"0":2,"1":2,"3":1}`, ": valid"},
		{`{"accounts":[0]}`, `0 transfer {"from":0,"to":1,"amount":2}; 0 read {"0":3,"1":2}`, "op 1 read account 1, which does not exist"},
		{`{}`, `0 read [1,null,null]`, "op 0 read no balance of account 1"},
		{`{}`, `0 read [9,-1,-2]`, "op 0 read the balance -1 of account 1"},
		{`{"all-accounts":true}`, `0 read {}; 0 read [0,0]; 0 read [0]`, "[1 2]"},
		{`{"accounts":[0]}`, `0 read [1,2]`, "op 0 read account 1, which does not exist"},
		{`{"accounts":[0,1]}`, `0 read {"1":1,"0":2}; 0 read [2,1]`, ": valid"},
		{`{"total":3}`, `0 read [1,2]`, ": valid"},
		{`{"total":3,"total-amount":3}`, `0 read [1,2]`, ": valid"},
		{`{"total":3,"total-amount":4}`, `0 read [1,2]`, ": unknown: the options total and total-amount differ"},
		{`{"total":0}`, `0 read [2]; 0 read [-3]; 0 read [3]; 0 read [3]`,
			`{"errors":{"wrong-total":{"count":4,"first":0,"last":3,"worst":1,"size":3}},"first-error":0,"highest-total":3,"lowest-total":-3,"reads":4,"totals":{"any":[[0,2],[0,-3],[0,3]]}`},
		{`{}`, `0 read [0,3,0]; 0 read [0,5,-2]; 0 read [-2,7,-2]; 0 read [3]`, `"negative-value":{"count":2,"first":1,"last":2,"worst":2,"size":4}},"first-error":1`},
		{`{}`, `0 read [0,5,-2]`, "op 0 read the balance -2 of account 2"},
		{`{"all-accounts":true}`, `0 read [0,3,0]; 0 read [3]`, `"missing-key":{"count":1,"first":1,"last":1,"worst":1,"size":2}`},
	} {
		var o BankOptions
		if err := json.Unmarshal([]byte(test.options), &o); err != nil {
			t.Fatal(err)
		}
		r := Bank(o).Check(t.Context(), checkertest.Compactly(t, test.calls))
		if said := fmt.Sprintf(": %v: %s %s %v", r.Verdict, r.Why, histories.Encode(r.Stats), r.Anomalies); !strings.Contains(said, test.says) {
			t.Errorf("%s%s, want %s", test.calls, said, test.says)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := Bank(BankOptions{}).Check(ctx, checkertest.Compactly(t, "0 read [1]")); r.Verdict != checker.Unknown {
		t.Errorf("interrupted: %v", r.Verdict)
	}
}

// bankReads returns n reads of eight accounts at two nodes. Their totals are 100 + off(i).
func bankReads(tb testing.TB, n int, off func(i int) int) histories.History {
	b := histories.Builder{Compact: true}
	for i := range n {
		value := checkertest.Raw(`{"0":%d,"1":%d,"2":10,"3":10,"4":10,"5":10,"6":10,"7":10}`, i%40, 40-i%40+off(i))
		if err := b.Add(histories.Op{Type: histories.OK, F: "read", Node: fmt.Sprint("n", i%2), Value: value}); err != nil {
			tb.Fatal(err)
		}
	}
	return b.History()
}

func TestBankLimitsTheTotalsOfEachNode(t *testing.T) {
	totals := Bank(BankOptions{}).Check(t.Context(), bankReads(t, 2100, func(i int) int { return i % 2 * i })).Stats["totals"].(map[string][][2]int64)
	if len(totals["n0"]) != 1 || len(totals["n1"]) != 1000 {
		t.Errorf("%d and %d totals", len(totals["n0"]), len(totals["n1"]))
	}
}

func TestBankPlotsChangesOfTheTotal(t *testing.T) {
	h := checkertest.ReadJSON(t, `
		{"time":10,"process":0,"type":"ok","f":"read","node":"a","value":[5]}
		{"time":20,"process":0,"type":"ok","f":"read","node":"b","value":[5]}
		{"time":30,"process":0,"type":"ok","f":"read","node":"a","value":[6]}
		{"time":40,"process":0,"type":"ok","f":"read","node":"a","value":[6]}
		{"time":50,"process":0,"type":"ok","f":"read","node":"a","value":[5]}`)
	want := map[string][][2]int64{"a": {{10, 5}, {30, 6}, {50, 5}}, "b": {{20, 5}}}
	if got := Bank(BankOptions{}).Check(t.Context(), h).Stats["totals"]; !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func BenchmarkBank(b *testing.B) {
	checkertest.Bench(b, Bank(BankOptions{}), bankReads(b, 1_000_000, func(int) int { return 0 }), checker.Valid)
}
