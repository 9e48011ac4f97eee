package object

import (
	"cmp"
	"encoding/json"
	"fmt"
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
