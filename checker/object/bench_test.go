package object

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func BenchmarkSession(b *testing.B) {
	for _, keys := range []int{1, 100, 10_000} {
		const n = 500_000
		var h histories.Builder
		versions := map[string]json.RawMessage{} // of values, by when they were there
		for i, op := range checkertest.Registers(b, n, keys).All() {
			if op.Type == histories.OK && op.Value != nil {
				if op.F == "write" {
					versions[string(op.Value)] = checkertest.Raw("%d", i)
				}
				op.Ext = map[string]json.RawMessage{"version": versions[string(op.Value)]}
			}
			if err := h.Add(op); err != nil {
				b.Fatal(err)
			}
		}
		b.Run(fmt.Sprintf("calls=%d/keys=%d", n, keys), func(b *testing.B) {
			checkertest.Bench(b, Session(SessionOptions{}), h.History(), checker.Valid)
		})
	}
}

// BenchmarkManySessions has 100 clients that often begin a new session, and many very old reads.
func BenchmarkManySessions(b *testing.B) {
	for _, n := range []int{50_000, 500_000} {
		b.Run(fmt.Sprintf("calls=%d", n), func(b *testing.B) {
			checkertest.Bench(b, Session(SessionOptions{}), manySessions(b, rand.New(rand.NewPCG(1, 1)), n), checker.Invalid)
		})
	}
}

// manySessions returns n calls on three registers. A tenth of the reads return any older version.
func manySessions(tb testing.TB, r *rand.Rand, n int) histories.History {
	h := histories.Builder{Compact: true}
	var versions [3]int
	var lives [100]int
	for range n {
		client, key := r.IntN(len(lives)), r.IntN(len(versions))
		op := histories.Op{Process: histories.Process(client + len(lives)*lives[client]), Type: histories.OK, F: "read", Key: histories.Encode(key)}
		version := versions[key]
		if version == 0 || r.IntN(2) == 0 {
			versions[key]++
			op.F, version = "write", versions[key]
		} else if r.IntN(10) == 0 {
			version = 1 + r.IntN(version)
		}
		op.Value = histories.Encode(version)
		op.Ext = map[string]json.RawMessage{"version": op.Value}
		if err := h.Add(op); err != nil {
			tb.Fatal(err)
		}
		if r.IntN(7) == 0 {
			lives[client]++
		}
	}
	return h.History()
}

func BenchmarkStaleness(b *testing.B) {
	for _, keys := range []int{1, 10_000} {
		const n = 500_000
		h := checkertest.Registers(b, n, keys)
		b.Run(fmt.Sprintf("calls=%d/keys=%d", n, keys), func(b *testing.B) {
			checkertest.Bench(b, Staleness(StalenessOptions{}), h, checker.Valid)
		})
	}
}

func BenchmarkCounter(b *testing.B) {
	const n = 500_000
	var h histories.Builder
	sum := 0
	for i := range n { // each add overlaps the read after it
		d := i%7 - 3
		for _, op := range []histories.Op{
			{Process: 0, Type: histories.Invoke, F: "add", Value: checkertest.Raw("%d", d)},
			{Process: 1, Type: histories.Invoke, F: "read"},
			{Process: 0, Type: histories.OK, F: "add", Value: checkertest.Raw("%d", d)},
			{Process: 1, Type: histories.OK, F: "read", Value: checkertest.Raw("%d", sum)},
		} {
			if err := h.Add(op); err != nil {
				b.Fatal(err)
			}
		}
		sum += d
	}
	b.Run(fmt.Sprintf("calls=%d", 2*n), func(b *testing.B) {
		checkertest.Bench(b, Counter(CounterOptions{}), h.History(), checker.Valid)
	})
}

// A million adds, and five reads of them all.
func BenchmarkSet(b *testing.B) {
	const n = 1_000_000
	var h histories.Builder
	call := func(op histories.Op, result json.RawMessage) {
		op.Type = histories.Invoke
		err := h.Add(op)
		op.Type, op.Value = histories.OK, result
		if err := cmp.Or(err, h.Add(op)); err != nil {
			b.Fatal(err)
		}
	}
	all := make([]int, n)
	for i := range n {
		all[i] = i
		call(histories.Op{F: "add", Value: histories.Encode(i)}, histories.Encode(i))
	}
	for range 5 {
		call(histories.Op{F: "read", Final: true}, histories.Encode(all))
	}
	b.Run("set", func(b *testing.B) { checkertest.Bench(b, Set(), h.History(), checker.Valid) })
	b.Run("set-full", func(b *testing.B) { checkertest.Bench(b, SetFull(SetFullOptions{}), h.History(), checker.Valid) })
}
