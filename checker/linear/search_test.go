package linear

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

func onlyPart[S comparable, C any](t *testing.T, m Model[S, C], h histories.History) []span[C] {
	t.Helper()
	_, parts, err := m.split(h)
	if err != nil || len(parts) != 1 {
		t.Fatalf("%d parts, %v", len(parts), err)
	}
	return parts[0]
}

// journal is a model whose state is all values so far, each so many times. It counts its steps.
func journal(repeat int, steps *int) Model[string, string] {
	return Model[string, string]{
		Name:   "journal",
		Decode: func(c histories.Call) (string, error) { return string(c.Invoke.Value), nil },
		Step: func(s, c string) (string, bool) {
			*steps++
			return s + strings.Repeat(c, repeat), c != "-1"
		},
	}
}

// atOnce returns n writes at the same time, and then one of -1.
func atOnce(n int) (ops []histories.Op) {
	for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
		for p := range n {
			ops = append(ops, histories.Op{Process: histories.Process(p), Type: typ, F: "write", Value: checkertest.Raw("%d", p)})
		}
	}
	for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
		ops = append(ops, histories.Op{Type: typ, F: "write", Value: checkertest.Raw("-1")})
	}
	return ops
}

// The budget bounds the steps of a model, and large states use it up sooner.
func TestBudgetBoundsWork(t *testing.T) {
	h := checkertest.History(t, atOnce(20))
	var small, large int
	for m, steps := range map[int]*int{1: &small, 1000: &large} {
		if r := Linearizable(journal(m, steps), Options{Budget: 2000}).Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "budget of 2000 ") {
			t.Errorf("%v %s", r.Verdict, r.Why)
		}
	}
	if small < 1000 || small > 2000*stepsPerConfig/64 || large > small/3 {
		t.Errorf("%d steps with small states, %d with large ones", small, large)
	}
	if a, b := (Options{}).budget(10), (Options{}).budget(1e5); a < 1e6 || b < 5*a {
		t.Errorf("the default budget is %d for 10 calls and %d for 100,000", a, b)
	}
}

func TestBudgetBoundsMemory(t *testing.T) {
	m := journal(1000, new(int))
	part := onlyPart(t, m, checkertest.History(t, atOnce(20)))
	meter := newMeter(t.Context(), 0, 0)
	meter.room = 1 << 18
	if out := m.search(part, meter); out.decided || meter.steps > meter.limit/100 {
		t.Errorf("decided %v after %d steps", out.decided, meter.steps)
	}
}

// The breadth-first search forgets old states, so a long history needs little memory.
func TestOldStatesAreForgotten(t *testing.T) {
	m := Register(RegisterOptions{})
	m.Size = func(string) int { return 1 << 14 }
	for anomaly, want := range map[string]bool{"": true, "stale-read": false} {
		part := onlyPart(t, m, generated(t, synth.Options{Kind: "register", Calls: 1000, Clients: 3, Anomaly: anomaly, At: 1}))
		meter := newMeter(t.Context(), 0, 0)
		meter.room = 2 * forgetMin
		if out := newPlan(m, entries(part), false, meter).sweep(meter, 0); !out.decided || (out.stuck < 0) != want {
			t.Errorf("%q: %+v", anomaly, out)
		}
	}
}

func TestSearchEndsWithContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	steps := 0
	m := journal(1, &steps)
	step := m.Step
	m.Step = func(s, c string) (string, bool) { cancel(); return step(s, c) }
	if r := Linearizable(m, Options{}).Check(ctx, checkertest.History(t, atOnce(20))); r.Verdict != checker.Unknown || r.Why != context.Canceled.Error() || steps > 1000 {
		t.Errorf("%v %s, after %d steps", r.Verdict, r.Why, steps)
	}
}

// Histories with many calls at once and many unknown outcomes are decided within a few
// configurations a call.
func TestHardRegistersAreDecided(t *testing.T) {
	for _, o := range []synth.Options{
		{Calls: 3000, Clients: 50, Info: 0.05},
		{Calls: 3000, Clients: 50},
		{Calls: 3000, Info: 0.5},
		{Calls: 3000, Values: 5, Info: 0.5},
		{Calls: 3000, Values: 5, Info: 0.05, Keys: 10},
	} {
		o.Kind = "cas-register"
		r := Linearizable(Register(RegisterOptions{Mismatch: "mismatch"}), Options{}).Check(t.Context(), generated(t, o))
		if r.Verdict != checker.Valid || r.Stats["configurations"].(int) > 3*o.Calls {
			t.Errorf("%+v: %v %s %v", o, r.Verdict, r.Why, r.Stats)
		}
	}
}

// The breadth-first search stays small only because of its reductions.
func TestReductions(t *testing.T) {
	m := Register(RegisterOptions{Mismatch: "mismatch"})
	for name, h := range map[string]histories.History{
		"equal updates":      checkertest.History(t, manyWrites(15)),
		"unobserved updates": checkertest.History(t, atOnce(30)),
		"unknown outcomes":   generated(t, synth.Options{Kind: "cas-register", Calls: 1000, Clients: 3, Info: 0.3}),
	} {
		meter := newMeter(t.Context(), 1<<14, 0)
		if out := newPlan(m, entries(onlyPart(t, m, h)), true, meter).sweep(meter, 0); !out.decided || out.stuck >= 0 {
			t.Errorf("%s: %+v", name, out)
		}
	}
}

// Unknown outcomes are scarce, and failed cas use them up.
func TestScarceUnknownOutcomes(t *testing.T) {
	m := Register(RegisterOptions{Mismatch: "mismatch"})
	for calls, want := range map[string]string{
		"0w1 0? 1w2 1! 1c2,9 1x":                                    "valid",
		"0w1 0? 1w2 1! 1c2,9 1x 1w3 1! 1c3,9 1x":                    "nonlinearizable",
		"0w1 0? 2w4 2? 1w2 1! 1c2,9 1x 1w3 1! 1c3,9 1x":             "valid",
		"0w1 0? 1w2 1! 1c2,9 1x 1c1,9 1x":                           "nonlinearizable",
		"0w1 0? 1w2 1! 1c1,9 1x 1c2,9 1x":                           "valid",
		"0w1 0? 1w2 1! 1c2,9 1x 1w3 1! 1c1,9 1x 1c3,9 1x":           "nonlinearizable",
		"0w1 0? 2c1,4 2? 1w2 1! 1c2,9 1x 1c1,9 1x":                  "valid",
		"0c1,2 0? 2c2,3 2? 1w1 1! 1r 1=3":                           "valid",
		"0w1 0? 2w1 2? 1r 1=1 1w2 1! 1r 1=1 1w2 1! 1c1,2 1x 1r 1=2": "valid",
	} {
		if got := enginesAgree(t, m, checkertest.History(t, parseRegister(t, calls))); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", calls, got, want)
		}
	}
}

// Histories of dozens of calls, with failed cas that may be false.
func TestReductionsKeepVerdicts(t *testing.T) {
	verdicts := map[bool]int{}
	m := Register(RegisterOptions{Mismatch: "mismatch"})
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		ops := randomRegister(r, 10+r.IntN(15), r.IntN(3) > 0, "null")
		for i, op := range ops {
			if op.Type == histories.OK && op.F != "read" && r.IntN(12) == 0 {
				ops[i].Type, ops[i].Error = histories.Fail, "mismatch"
			} else if op.Type == histories.OK && r.IntN(5) == 0 {
				ops[i].Type = histories.Info
			}
		}
		h := checkertest.History(t, ops)
		_, parts, _ := m.split(h)
		for _, part := range parts {
			meter := newMeter(t.Context(), 0, 0)
			want := newPlan(m, entries(part), false, meter).sweep(meter, 0).stuck < 0
			verdicts[want]++
			searchesAgree(t, m, part, want, h)
			if r := standAlone(t, Linearizable(m, Options{}), h); (r.Verdict != checker.Invalid) != want {
				t.Errorf("%v, want valid: %v%s", r.Verdict, want, checkertest.Show(h))
			}
		}
	})
	if min(verdicts[true], verdicts[false]) < checkertest.Due(1000) {
		t.Errorf("%v: too few of a kind", verdicts)
	}
}

// The oracle has a Step of its own, on a map.
func TestMultiRegisterAgreesWithDefinition(t *testing.T) {
	seen := map[bool]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		held := map[any]any{"b": 1.0}
		ops := checkertest.Clients(r, 1+r.IntN(6), func() (string, json.RawMessage) {
			var mops [][]any
			for range 1 + r.IntN(3) {
				mops = append(mops, []any{[]string{"r", "w"}[r.IntN(2)], []string{"a", "ab", "b"}[r.IntN(3)], r.IntN(3)})
			}
			return "txn", histories.Encode(mops)
		}, func(_ string, v json.RawMessage) (json.RawMessage, bool) {
			var mops [][]any
			if err := json.Unmarshal(v, &mops); err != nil {
				t.Fatal(err)
			}
			for _, m := range mops {
				if m[0] == "w" {
					held[m[1]] = m[2]
				} else if r.IntN(8) > 0 {
					m[2] = held[m[1]]
				}
			}
			return histories.Encode(mops), true
		})
		h := checkertest.History(t, ops)
		m, _ := MultiRegister().withInit([]byte(`{"b":1}`))
		var calls []checkertest.Call[MultiCall]
		for _, c := range h.Calls() {
			call, _ := decodeMulti(c)
			calls = append(calls, checkertest.Call[MultiCall]{Call: call, Begin: c.Invoke.Index, End: map[bool]int{false: c.Complete.Index, true: never}[call.unknown]})
		}
		place := map[string]int{`"a"`: 0, `"ab"`: 1, `"b"`: 2}
		want := checkertest.Linearizable(func(s [3]string, c MultiCall) ([3]string, bool) {
			for _, m := range c.mops {
				if m.write {
					s[place[m.key]] = m.value
				} else if !c.unknown && s[place[m.key]] != m.value {
					return s, false
				}
			}
			return s, true
		}, calls, [3]string{"null", "null", "1"})
		seen[want]++
		if got := enginesAgree(t, m, h); (got == "empty" || strings.HasPrefix(got, "valid")) != want {
			t.Errorf("%s, by definition %v%s", got, want, checkertest.Show(h))
		}
	})
	if min(seen[true], seen[false]) < checkertest.Due(500) {
		t.Errorf("%v: too few of a kind", seen)
	}
}

func TestVerify(t *testing.T) {
	m := Register(RegisterOptions{})
	part := onlyPart(t, m, checkertest.History(t, parseRegister(t, "0w1 1r 1=1 0! 2w2 2! 3w3 3?")))
	for want, order := range map[string][]int32{
		"<nil>":              {0, 1, 2},
		"takes effect twice": {0, 1, 1, 2},
		"began later":        {2, 0, 1},
		"in the state null":  {1, 0, 2},
		"never takes effect": {0, 1, 3},
	} {
		if got := fmt.Sprint(m.verify(part, order)); !strings.Contains(got, want) {
			t.Errorf("%v: %s, want %s", order, got, want)
		}
	}
	m.fast = func([]span[RegisterCall]) (decision, bool) { return decision{}, true }
	r := checker.Safe("s", Linearizable(m, Options{})).Check(t.Context(), checkertest.Compactly(t, "0 write 1"))
	if r.Verdict != checker.Unknown || !strings.Contains(r.Why, "never takes effect") {
		t.Errorf("an order without a call: %v %s", r.Verdict, r.Why)
	}
}

// Of many violations those that end first are explained, on any number of processors.
func TestManyViolations(t *testing.T) {
	h := misread(t, generated(t, synth.Options{Kind: "cas-register", Calls: 60 * 20, Keys: 60, Values: 5, Clients: 2}), 3)
	m := Register(RegisterOptions{})
	r := standAlone(t, Linearizable(m, Options{}), h)
	_, parts, _ := m.split(h)
	var invalid, listed []string
	for _, part := range parts {
		if !byDefinition(m, part) {
			invalid = append(invalid, string(h.Key(part[0].begin)))
		}
	}
	for _, a := range r.Anomalies {
		listed = append(listed, a.Key)
	}
	if cut := r.Truncated["stale-read"] + r.Truncated["nonlinearizable"]; cut == 0 || len(listed)+cut != len(invalid) ||
		!slices.Contains(listed, invalid[checker.CasesMax-1]) || len(r.Files) != len(listed) {
		t.Errorf("keys %v and %v more, %d drawings, want %v", listed, r.Truncated, len(r.Files), invalid)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	if again := Linearizable(m, Options{}).Check(t.Context(), h); !reflect.DeepEqual(r, again) {
		t.Error("one processor has another result")
	}
}

// A user's Decode replaces the model's, although that has a faster form.
func TestDecodeOfUser(t *testing.T) {
	m := Register(RegisterOptions{})
	decode := m.Decode
	m.Decode = func(c histories.Call) (RegisterCall, error) {
		c.Invoke.F = map[string]string{"put": "write", "get": "read"}[c.Invoke.F]
		return decode(c)
	}
	if r := Linearizable(m, Options{}).Check(t.Context(), checkertest.Compactly(t, "0 put 1; 0 get 1.0")); r.Verdict != checker.Valid {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
}

func TestNumbering(t *testing.T) {
	n := newNumbering(0)
	for range 2 {
		for i := range 2000 {
			// Texts that end in "0:" and "10" have the same hash.
			if text := fmt.Sprint(i/2) + []string{"0:", "10"}[i%2]; int(n.number(text)) != i {
				t.Fatalf("%s has the number %d, want %d", text, n.number(text), i)
			}
		}
	}
}

// If the breadth-first search exceeds its share, the depth-first search has the rest of the budget.
func TestSecondDive(t *testing.T) {
	m := journal(1, new(int))
	step := m.Step
	m.Step = func(s, c string) (string, bool) {
		if c == "-1" {
			return s, s == "012387654"
		}
		return step(s, c)
	}
	part, meter := onlyPart(t, m, checkertest.History(t, atOnce(9))), newMeter(t.Context(), 4000, 0)
	if out := m.search(part, meter); !out.decided || out.stuck >= 0 || meter.steps < meter.limit/2 {
		t.Errorf("%+v after %d of %d steps", out, meter.steps, meter.limit)
	}
	if out := m.search(onlyPart(t, m, checkertest.History(t, atOnce(4))), newMeter(t.Context(), 0, 0)); out.stuck != 4 || len(out.states) != statesMax {
		t.Errorf("%+v, want %d of the 24 states", out, statesMax)
	}
}
