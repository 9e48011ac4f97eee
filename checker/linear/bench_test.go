package linear

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// generated returns the history of a simulated object. Options that o lacks are 10 clients and one key.
func generated(tb testing.TB, o synth.Options) histories.History {
	tb.Helper()
	all, err := synth.Defaults(o.Kind)
	if err != nil {
		tb.Fatal(err)
	}
	all.Calls, all.Seed, all.Info, all.Values, all.Anomaly = o.Calls, o.Seed, o.Info, o.Values, o.Anomaly
	if all.Clients, all.Keys = 10, max(o.Keys, 1); o.Clients > 0 {
		all.Clients = o.Clients
	}
	if o.Anomaly != "" {
		all.At = o.At
	}
	h, err := synth.History(all)
	if err != nil {
		tb.Fatal(err)
	}
	return h
}

// misread returns h with another result of every nth successful read, among the values 1 to 5.
func misread(tb testing.TB, h histories.History, n int) histories.History {
	var ops []histories.Op
	reads := 0
	for _, op := range h.All() {
		if op.F == "read" && op.Type == histories.OK && op.Value != nil {
			if reads++; reads%n == 0 {
				op.Value = checkertest.Raw("%d", 1+(op.Value[0]-'0')%5)
			}
		}
		ops = append(ops, op)
	}
	return checkertest.History(tb, ops)
}

func benchRegister(b *testing.B, name string, mismatch Mismatch, want checker.Verdict, h func() histories.History) {
	b.Run(name, func(b *testing.B) {
		checkertest.Bench(b, Linearizable(Register(RegisterOptions{Mismatch: mismatch}), Options{}), h(), want)
	})
}

func BenchmarkRegister(b *testing.B) {
	for _, info := range []float64{0, 0.05} {
		for _, n := range []int{1e4, 1e5, 1e6} {
			benchRegister(b, fmt.Sprintf("info=%v/calls=%d", info, n), "", checker.Valid, func() histories.History {
				return generated(b, synth.Options{Kind: "register", Calls: n, Clients: 20, Info: info})
			})
		}
	}
}

func BenchmarkCASRegister(b *testing.B) {
	for _, mismatch := range []Mismatch{"", "mismatch"} {
		name := fmt.Sprintf("mismatch=%v/", mismatch != "")
		unique := synth.Options{Kind: "cas-register", Calls: 1e5, Info: 0.05}
		five := synth.Options{Kind: "cas-register", Calls: 100 * 300, Keys: 100, Values: 5, Info: 0.05}
		benchRegister(b, name+"unique", mismatch, checker.Valid, func() histories.History { return generated(b, unique) })
		benchRegister(b, name+"unique-stale", mismatch, checker.Invalid, func() histories.History {
			o := unique
			o.Anomaly, o.At = "stale-read", 1
			return generated(b, o)
		})
		benchRegister(b, name+"five", mismatch, checker.Valid, func() histories.History { return generated(b, five) })
		benchRegister(b, name+"five-misread", mismatch, checker.Invalid, func() histories.History { return misread(b, generated(b, five), 10) })
	}
}

func BenchmarkEvident(b *testing.B) {
	for _, n := range []int{5e4, 5e5} {
		benchRegister(b, fmt.Sprintf("calls=%d", n), "", checker.Invalid, func() histories.History { return forgetful(b, n) })
	}
}

func BenchmarkWorstCases(b *testing.B) {
	for _, anomaly := range []string{"stale-read", "lost-write", "aborted-read"} {
		benchRegister(b, anomaly+"-at-the-end", "", checker.Invalid, func() histories.History {
			return generated(b, synth.Options{Kind: "register", Calls: 1e6, Clients: 20, Info: 0.05, Anomaly: anomaly, At: 1})
		})
	}
	for _, values := range []int{0, 5} {
		benchRegister(b, fmt.Sprintf("10000-unknown/values=%d", values), "mismatch", checker.Valid, func() histories.History {
			return generated(b, synth.Options{Kind: "cas-register", Calls: 3e4, Values: values, Info: 0.5})
		})
	}
	benchRegister(b, "1000000-keys", "", checker.Valid, func() histories.History {
		return generated(b, synth.Options{Kind: "register", Calls: 1e6, Keys: 1e6})
	})
}

// BenchmarkBudget times a search that uses up its default budget.
func BenchmarkBudget(b *testing.B) {
	benchRegister(b, "100-clients", "mismatch", checker.Unknown, func() histories.History {
		return generated(b, synth.Options{Kind: "cas-register", Calls: 2000, Clients: 100, Values: 50})
	})
}

// The same calls for this package and for porcupine, which is skipped once it needs 20 s.
func BenchmarkBesidePorcupine(b *testing.B) {
	m := Register(RegisterOptions{})
	theirs := porcupine.Model{
		Init: func() any { return "null" },
		Step: func(state, input, _ any) (bool, any) {
			next, ok := input.(span[RegisterCall]).call.step(state.(string))
			return ok, next
		},
		Hash: hashOf,
	}
	for _, clients := range []int{5, 10, 20} {
		finishes := true
		for _, n := range []int{1e3, 1e4, 1e5} {
			h := generated(b, synth.Options{Kind: "register", Calls: n, Clients: clients})
			name := fmt.Sprintf("clients=%d/calls=%d/", clients, n)
			benchRegister(b, name+"torture", "", checker.Valid, func() histories.History { return h })
			b.Run(name+"porcupine", func(b *testing.B) {
				_, parts, err := m.split(h)
				if err != nil {
					b.Fatal(err)
				}
				ops := operations(slices.Concat(parts...))
				for finishes && b.Loop() {
					result := porcupine.CheckOperationsTimeout(theirs, ops, 20*time.Second)
					if finishes = result != porcupine.Unknown; result == porcupine.Illegal {
						b.Fatal("not linearizable")
					}
				}
				if !finishes {
					b.Skip("no verdict within 20 s")
				}
			})
		}
	}
}

func BenchmarkVersioned(b *testing.B) {
	var ops []histories.Op
	for _, op := range generated(b, synth.Options{Kind: "register", Calls: 1e6, Clients: 1}).All() {
		if op.Type == histories.OK { // a single client writes ever greater values
			op.Value = checkertest.Raw("[%s,%s]", cmp.Or(string(op.Value), "0"), cmp.Or(string(op.Value), "0"))
		}
		ops = append(ops, op)
	}
	checkertest.Bench(b, Versioned(), checkertest.History(b, ops), checker.Valid)
}
