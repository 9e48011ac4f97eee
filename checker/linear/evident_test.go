package linear

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// plainlyReplaced reports whether a call found a value although each write of it, and the initial
// value, is either too late or separated from the call by one that shows another value.
func plainlyReplaced(part []span[RegisterCall], initial string) bool {
	return slices.ContainsFunc(part, func(r span[RegisterCall]) bool {
		v, finds := r.call.finds()
		separated := func(end int) bool {
			return slices.ContainsFunc(part, func(x span[RegisterCall]) bool {
				other := x.call.val != v || x.call.kind == registerCAS && x.call.old != v
				return x.call.kind != registerMismatch && other && x.begin > end && x.end < r.begin
			})
		}
		serves := func(w span[RegisterCall]) bool {
			return !w.call.reads() && w.call.val == v && w.begin < r.end && !separated(w.end)
		}
		return finds && !r.open() && (v != initial || separated(-2)) && !slices.ContainsFunc(part, serves)
	})
}

func TestReplacedValuesAgreeWithDefinition(t *testing.T) {
	found := 0
	checkertest.Sample(t, 30000, func(t *testing.T, r *rand.Rand) {
		_, ops := denseRegister(r, 3+r.IntN(8), "null")
		h, m := checkertest.History(t, ops), Register(RegisterOptions{Mismatch: "mismatch"})
		_, parts, err := m.split(h)
		if err != nil || len(parts) == 0 {
			return
		}
		for _, part := range [][]span[RegisterCall]{parts[0], withStaleReads(parts[0])} {
			switch w := m.evident(part); {
			case w == nil && plainlyReplaced(part, "null"):
				t.Errorf("a plain violation is not found%s", checkertest.Show(h))
			case w != nil && byDefinition(m, part):
				t.Errorf("the calls are linearizable, but %s%s", w.why, checkertest.Show(h))
			case w != nil:
				found++
			}
		}
	})
	if found < checkertest.Due(3000) {
		t.Errorf("%d violations: too few to mean anything", found)
	}
}

// forgetful returns a history of n calls on a register with five values and many unknown outcomes.
// Its last successful read returns the initial value.
func forgetful(tb testing.TB, n int) histories.History {
	var ops []histories.Op
	last := 0
	for i, op := range generated(tb, synth.Options{Kind: "cas-register", Calls: n, Values: 5, Info: 0.02}).All() {
		if ops = append(ops, op); op.F == "read" && op.Type == histories.OK {
			last = i
		}
	}
	ops[last].Value = nil
	return checkertest.History(tb, ops)
}

func TestForgottenValueAmongUnknownOutcomes(t *testing.T) {
	r := standAlone(t, Linearizable(Register(RegisterOptions{}), Options{}), forgetful(t, 5000))
	if r.Verdict != checker.Invalid || r.Anomalies[0].Kind != "stale-read" || len(r.Anomalies[0].Ops) != 2 {
		t.Errorf("%v %s %+v", r.Verdict, r.Why, r.Anomalies)
	}
}
