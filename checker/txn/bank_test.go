package txn

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/histories"
)

// plainBank returns the anomaly of a read by definition, or "". The bank has the accounts a
// and b, with 10 in total.
func plainBank(read map[string]*int, negative bool) string {
	a, hasA := read["a"]
	b, hasB := read["b"]
	_, hasC := read["c"]
	switch {
	case hasC:
		return "unexpected-key"
	case !hasA || !hasB:
		return "missing-key"
	case a == nil || b == nil:
		return "nil-balance"
	case *a+*b != 10:
		return "wrong-total"
	case !negative && (*a < 0 || *b < 0):
		return "negative-value"
	}
	return ""
}

func TestBankAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		total, negative := int64(10), r.IntN(2) == 0
		var ops []histories.Op
		inferred := r.IntN(2) == 0
		if inferred { // a correct first read takes the place of the options
			ops = append(ops, histories.Op{Process: 1, Type: histories.Invoke, F: "read"},
				histories.Op{Process: 1, Type: histories.OK, F: "read", Value: checkertest.Raw(`{"a":3,"b":7}`)})
		}
		want := map[string]bool{}
		for range 1 + r.IntN(3) {
			first := r.IntN(14) - 2
			second := 10 - first
			read := map[string]*int{"a": &first, "b": &second}
			switch r.IntN(8) {
			case 0:
				second++
			case 1:
				read["b"] = nil
			case 2:
				delete(read, "a")
			case 3:
				read["c"] = new(int)
			}
			ops = append(ops, histories.Op{Process: 1, Type: histories.Invoke, F: "read"},
				histories.Op{Process: 1, Type: histories.OK, F: "read", Value: histories.Encode(read)})
			if kind := plainBank(read, negative); kind != "" {
				want[kind] = true
			}
			seen[plainBank(read, negative)]++
		}
		h := checkertest.History(t, ops)
		c := Bank(BankOptions{Accounts: []json.RawMessage{checkertest.Raw(`"a"`), checkertest.Raw(`"b"`)}, Total: &total, NegativeBalances: negative})
		if inferred {
			c = Bank(BankOptions{NegativeBalances: negative})
		}
		res := c.Check(t.Context(), h)
		witnesstest.Alone(t, c, h, res)
		for _, kind := range declareBank().Kinds {
			if got := slices.Contains(checkertest.Kinds(res), kind); got != want[kind] {
				t.Errorf("%s: found %v, by definition %v%s", kind, got, want[kind], checkertest.Show(h))
			}
		}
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
		{`{"total":3}`, `0 read [1,2]`, ": valid"},
		{`{"total":3,"total-amount":3}`, `0 read [1,2]`, ": valid"},
		{`{"total":3,"total-amount":4}`, `0 read [1,2]`, ": unknown: the options total and total-amount differ"},
		{`{"total":0}`, `0 read [2]; 0 read [-3]; 0 read [3]; 0 read [3]`,
			`{"errors":{"wrong-total":{"count":4,"first":0,"last":3,"worst":1,"size":3}},"first-error":0,"highest-total":3,"lowest-total":-3,"reads":4,"totals":{"any":[[0,2],[0,-3],[0,3]]}`},
		{`{}`, `0 read [0,3,0]; 0 read [0,5,-2]; 0 read [-2,7,-2]; 0 read [3]`, `"negative-value":{"count":2,"first":1,"last":2,"worst":2,"size":4}},"first-error":1`},
		{`{}`, `0 read [0,5,-2]`, "op 0 read the balance -2 of account 2"},
		{`{}`, `0 read [0,3,0]; 0 read [3]`, `"missing-key":{"count":1,"first":1,"last":1,"worst":1,"size":2}`},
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

func BenchmarkBank(b *testing.B) {
	checkertest.Bench(b, Bank(BankOptions{}), bankReads(b, 1_000_000, func(int) int { return 0 }), checker.Valid)
}
