package txn

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// simulated returns a history of a simulated database.
func simulated(t testing.TB, kind, model string, txns int, change func(*synth.Options)) histories.History {
	t.Helper()
	o, err := synth.Defaults(kind)
	if err != nil {
		t.Fatal(err)
	}
	if o.Model, o.Calls = model, txns; change != nil {
		change(&o)
	}
	h, err := synth.History(o)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// causalByClosure decides transactional causal consistency of registers with the whole
// transitive closure. h must have no anomaly within a transaction.
func causalByClosure(t *testing.T, h histories.History, sessions bool) bool {
	table, err := load(h, false, Options{})
	if err == nil {
		err = (&check{table: table, cases: cases{most: checker.CasesMax}}).analyseKeys()
	}
	if err != nil {
		t.Fatal(err)
	}
	n := len(table.txns)
	reach := make([]big.Int, n)
	add := func(from, to int32) { reach[from].SetBit(&reach[from], int(to), 1) }
	for i, a := range table.txns {
		for j, b := range table.txns {
			if sessions && a.OK && b.Committed && a.Process == b.Process && i < j {
				add(int32(i), int32(j))
			}
		}
	}
	cyclic := func() (found bool) {
		for via := range n {
			for i := range n {
				if reach[i].Bit(via) != 0 {
					reach[i].Or(&reach[i], &reach[via])
				}
				found = found || reach[i].Bit(i) != 0
			}
		}
		return found
	}
	for m, read := range table.mops {
		if w := table.writerOf(int32(m)); w != none {
			add(w, read.txn)
		}
	}
	cyclic()
	var constraints [][2]int32
	for m, read := range table.mops {
		source := table.writerOf(int32(m))
		for _, w := range table.onKey(read.key) {
			if u := table.mops[w].txn; read.is(isVersioned) && table.installs(w) && u != source && reach[u].Bit(int(read.txn)) != 0 {
				if source == none {
					return false
				}
				constraints = append(constraints, [2]int32{u, source})
			}
		}
	}
	for _, c := range constraints {
		add(c[0], c[1])
	}
	return !cyclic()
}

// The sweeps over blocks of writers and their horizons matter only in longer histories.
func TestCausalityOfLongHistories(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 800, func(t *testing.T, r *rand.Rand) {
		h := simulated(t, "rw-register", "strong-session-causal", 220, func(o *synth.Options) {
			o.Seed, o.Keys, o.Clients, o.WritesPerKey = r.Uint64(), 2+r.IntN(30), 2+r.IntN(20), 0
		})
		// One read returns another value that was read nearby.
		var ops []histories.Op
		var reads [][]json.RawMessage
		var at []int
		for i, op := range h.All() {
			var mops [][]json.RawMessage
			if ops = append(ops, op); op.Type == histories.OK && json.Unmarshal(op.Value, &mops) == nil && len(mops) == 1 && string(mops[0][0]) == `"r"` {
				reads, at = append(reads, mops[0]), append(at, i)
			}
		}
		for range min(len(reads), 2) {
			i := r.IntN(len(reads))
			if j := slices.IndexFunc(reads[i+1:], func(m []json.RawMessage) bool { return string(m[1]) == string(reads[i][1]) }); j >= 0 {
				ops[at[i+1+j]].Value = histories.Encode(reads[i : i+1])
			}
		}
		h = checkertest.History(t, ops)
		for model, sessions := range map[string]bool{"causal-cerone": false, "strong-session-causal": true} {
			res := RWRegister(Options{Model: model}).Check(t.Context(), h)
			// A causal database may lag so far that no client sees another's writes. That is vacuous, and no anomaly.
			accepted := res.Verdict == checker.Valid || res.Verdict == checker.Vacuous
			if want := causalByClosure(t, h, sessions); want != accepted {
				t.Errorf("%s: %v %s %+v, by the closure %v", model, res.Verdict, res.Why, res.Anomalies, want)
			}
			seen[res.Verdict.String()]++
		}
	})
	seen.demand(t, 200, "valid", "invalid")
}

// padded returns ops among transactions of another process on keys of their own: before many
// in front, and gap between each two ops.
func padded(ops []histories.Op, before, gap int) (all []histories.Op) {
	pad := func(txns int) {
		for range txns {
			all = append(all, call(99, `[["w","pad",%d],["r","pad",%[1]d]]`, len(all))...)
		}
	}
	pad(before)
	for _, op := range ops {
		op.Time = 0
		all = append(all, op)
		pad(gap)
	}
	return all
}

// call returns the two ops of a successful transaction.
func call(p histories.Process, format string, args ...any) []histories.Op {
	value := checkertest.Raw(format, args...)
	return []histories.Op{{Process: p, Type: histories.Invoke, F: "txn", Value: value}, {Process: p, Type: histories.OK, F: "txn", Value: value}}
}

// An anomaly of a few transactions is found wherever the windows begin. A stale read of one
// register is found at any distance.
func TestPaddingKeepsTheVerdict(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 2500, func(t *testing.T, r *rand.Rand) {
		plain := randomHistory(r, false, 4+r.IntN(3))
		model, gap := "strict-serializable", r.IntN(9)
		if r.IntN(2) == 0 {
			for i := range plain.txns {
				plain.txns[i].mops = slices.DeleteFunc(plain.txns[i].mops[:1], func(m plainMop) bool { return m.key != 0 })
			}
			gap = []int{35, 50, 150}[r.IntN(3)] // two windows, or many
		} else if r.IntN(2) == 0 {
			model = []string{"serializable", "strong-session-serializable", "strong-session-causal", "read-atomic"}[r.IntN(4)]
		}
		plain.txns = slices.DeleteFunc(plain.txns, func(t plainTxn) bool { return len(t.mops) == 0 })
		d := define(plain, false)
		holds, _ := d.holds(model)
		if d.impossible || d.uncommitted || d.internal || holds && r.IntN(8) > 0 {
			return
		}
		c := RWRegister(Options{Model: model})
		h := checkertest.History(t, padded(plain.ops(), 1+r.IntN(2*windowSize)*r.IntN(2), gap))
		res := c.Check(t.Context(), h)
		if holds != (res.Verdict == checker.Valid) {
			t.Fatalf("%s, gap %d: %v %+v, by definition %v%s", model, gap, res.Verdict, res.Anomalies, holds, checkertest.Show(plain.history(t)))
		}
		seen[fmt.Sprint(res.Verdict, gap > 30)]++
		checkAnomalies(t, c, res, h, tally{})
	})
	seen.demand(t, 20, "valid true", "valid false", "invalid true", "invalid false")
}

// A window has the writers of old values too.
func TestWriteSkewOverOldValues(t *testing.T) {
	ops := padded(slices.Concat(call(0, `[["w",1,1]]`), call(1, `[["w",2,1]]`)), 0, 2*windowSize)
	for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
		ops = append(ops,
			histories.Op{Process: 2, Type: typ, F: "txn", Value: checkertest.Raw(`[["r",1,1],["w",2,2]]`)},
			histories.Op{Process: 3, Type: typ, F: "txn", Value: checkertest.Raw(`[["r",2,1],["w",1,2]]`)})
	}
	res := RWRegister(Options{}).Check(t.Context(), checkertest.History(t, ops))
	if got := checkertest.Kinds(res); !slices.Equal(got, []string{"G2-item-realtime"}) {
		t.Errorf("found %q", got)
	}
}

// Keys are analysed in shards, and components and windows in parallel.
func TestResultDoesNotDependOnProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for kind, c := range map[string]checker.Checker{"list-append": ListAppend(Options{}), "rw-register": RWRegister(Options{})} {
		h := simulated(t, kind, "read-committed", 16000, func(o *synth.Options) { o.WritesPerKey = 16 })
		var results []string
		for _, n := range []int{1, 5} {
			runtime.GOMAXPROCS(n)
			results = append(results, string(histories.Encode(c.Check(t.Context(), h))))
		}
		if results[0] != results[1] || !strings.Contains(results[0], `"truncated"`) {
			t.Errorf("%s: %.300s\n%.300s", kind, results[0], results[1])
		}
	}
}

// The earliest cases are shown and all are counted, whichever shard has them.
func TestManyCases(t *testing.T) {
	const n = shardMops + 100
	var writes []string
	for key := range n {
		writes = append(writes, fmt.Sprintf(`["w",%d,1]`, key))
	}
	ops := call(0, "[%s]", strings.Join(writes, ","))
	for _, key := range checkertest.Rand(1).Perm(n) {
		ops = append(ops, call(0, `[["r",%d,2]]`, key)...)
	}
	res := RWRegister(Options{}).Check(t.Context(), checkertest.History(t, ops))
	if len(res.Anomalies) != checker.CasesMax || res.Truncated["garbage-read"] != n-checker.CasesMax {
		t.Fatalf("%d anomalies, and left out %v", len(res.Anomalies), res.Truncated)
	}
	for i, a := range res.Anomalies {
		if !slices.Equal(a.Ops, []int{2*i + 3}) {
			t.Errorf("anomaly %d is about %v", i, a.Ops)
		}
	}
}

// A search that exceeds its budget gives no verdict, and neither does a cancelled one.
func TestUndecided(t *testing.T) {
	h := simulated(t, "rw-register", "strong-session-causal", 2000, nil)
	if res := RWRegister(Options{Model: "strong-session-causal"}).Check(t.Context(), h); res.Verdict != checker.Valid {
		t.Errorf("%v %s", res.Verdict, res.Why)
	}
	res := RWRegister(Options{Model: "strong-session-causal", Budget: 1}).Check(t.Context(), h)
	if res.Verdict != checker.Unknown || !strings.Contains(res.Why, "causality-violation-process") || !strings.Contains(res.Why, "budget=16") {
		t.Errorf("budget 1: %v %s", res.Verdict, res.Why)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if res := RWRegister(Options{Model: "read-committed"}).Check(ctx, h); res.Verdict != checker.Unknown {
		t.Errorf("cancelled: %v", res.Verdict)
	}
}

// Two chains of appends have many anti-dependencies between them, but no cycle with only one.
func TestBudgetOfGSingle(t *testing.T) {
	const n = 600
	var ops []histories.Op
	var missed, elements []string
	for i := range n {
		last := ""
		if i == n-1 {
			last = `,["r","first",[]]`
		}
		ops = append(ops, call(histories.Process(i), `[["append","a",%d],["append",%[1]d,1]%s]`, i, last)...)
		missed, elements = append(missed, fmt.Sprintf(`["r",%d,[]]`, i)), append(elements, fmt.Sprint(i))
	}
	for i := range n {
		more := map[int]string{0: `,["append","first",1]`, n - 1: "," + strings.Join(missed, ",")}[i]
		ops = append(ops, call(histories.Process(n+i), `[["append","b",%d]%s]`, i, more)...)
	}
	h := checkertest.History(t, append(ops, call(2*n, `[["r","a",[%s]],["r","b",[%[1]s]]]`, strings.Join(elements, ","))...))
	for _, c := range []struct {
		o    Options
		want checker.Verdict
	}{
		{Options{Model: "consistent-view"}, checker.Valid},
		{Options{Model: "consistent-view", Budget: 1}, checker.Unknown},
		{Options{Model: "read-committed", Budget: 1}, checker.Valid},
		{Options{Model: "snapshot-isolation", Budget: 1}, checker.Invalid},
	} {
		if r := ListAppend(c.o).Check(t.Context(), h); r.Verdict != c.want {
			t.Errorf("%+v: %v %s %q, want %v", c.o, r.Verdict, r.Why, checkertest.Kinds(r), c.want)
		}
	}
}

func BenchmarkTransactions(b *testing.B) {
	for _, kind := range []string{"list-append", "rw-register"} {
		for _, model := range []string{"strict-serializable", "serializable", "snapshot-isolation", "strong-session-causal"} {
			b.Run(kind+"/"+model, func(b *testing.B) {
				of := map[string]func(Options) checker.Checker{"list-append": ListAppend, "rw-register": RWRegister}[kind]
				checkertest.Bench(b, of(Options{Model: model}), simulated(b, kind, model, 200_000, nil), checker.Valid)
			})
		}
	}
}

// Under a weak level, real time joins nearly all transactions into one component.
func BenchmarkGiantComponent(b *testing.B) {
	for kind, c := range map[string]checker.Checker{"list-append": ListAppend(Options{}), "rw-register": RWRegister(Options{})} {
		b.Run(kind, func(b *testing.B) {
			checkertest.Bench(b, c, simulated(b, kind, "read-atomic", 200_000, nil), checker.Invalid)
		})
	}
}
