package linear

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// drawnCall is a call on a register as a generator knows it, so that an oracle needs no decoder.
type drawnCall struct {
	f, old, val string
	outcome     histories.Type
	err, node   string
	final       bool
	begin, end  int
}

// denseRegister returns n calls that take effect in turn, and then overlap. Each history has its
// own rates of repeated values, wrong results, unknown outcomes and overlap.
func denseRegister(r *rand.Rand, n int, init string) ([]drawnCall, []histories.Op) {
	rate := func(percent ...int) func() bool {
		p := percent[r.IntN(len(percent))]
		return func() bool { return r.IntN(100) < p }
	}
	repeats, wrong, unknown, long, final := rate(0, 0, 25, 70), rate(0, 10, 30), rate(0, 15, 50), rate(0, 30, 80), rate(0, 0, 40)
	fs := [][]string{{"read", "write"}, {"read", "write", "cas"}, {"read", "write", "cas", "cas", "cas"}}[r.IntN(3)]
	state, held := init, []string{init}
	type timed struct{ at, call, end int }
	var times []timed
	calls := make([]drawnCall, n)
	for i := range calls {
		c := drawnCall{f: fs[r.IntN(len(fs))], old: state, val: fmt.Sprint(i + 1), outcome: histories.OK, node: []string{"a", "b", ""}[r.IntN(3)], final: final()}
		if repeats() {
			c.val = held[r.IntN(min(len(held), 3))]
		}
		if wrong() || c.f == "cas" && r.IntN(5) == 0 {
			if c.old = held[r.IntN(len(held))]; r.IntN(6) == 0 {
				c.old = fmt.Sprint(1 + r.IntN(n))
			}
		}
		if c.f == "cas" && (c.old != state) != wrong() {
			c.outcome, c.err = histories.Fail, "mismatch"
		} else if r.IntN(15) == 0 {
			c.outcome, c.err = histories.Fail, []string{"", "timeout", "mismatch"}[r.IntN(3)]
		}
		happens := c.outcome == histories.OK || wrong()
		if unknown() {
			c.outcome, c.err, happens = histories.Info, "", happens && r.IntN(4) > 0
		}
		if c.f == "read" {
			c.val = c.old
		} else if held = append(held, c.val); happens {
			state = c.val
		}
		if c.f == "write" && c.val == "null" {
			c.f = "delete"
		}
		calls[i] = c
		for end, sign := range []int{-1, 1} {
			reach := 1
			if long() {
				reach += r.IntN(35)
			}
			times = append(times, timed{10*i + sign*reach, i, end})
		}
	}
	slices.SortStableFunc(times, func(a, b timed) int { return cmp.Compare(a.at, b.at) })
	var ops []histories.Op
	for i, e := range times {
		c := &calls[e.call]
		op := histories.Op{Process: histories.Process(e.call), Type: histories.Invoke, F: c.f, Node: c.node, Final: c.final}
		if e.end == 0 {
			c.begin = i
		} else {
			c.end, op.Type, op.Error = i, c.outcome, c.err
		}
		if c.f == "cas" {
			op.Value = checkertest.Raw("[%s,%s]", c.old, c.val)
		} else if c.f == "write" || c.f == "read" && op.Type == histories.OK {
			op.Value = checkertest.Raw("%s", c.val)
		}
		ops = append(ops, op)
	}
	return calls, ops
}

// registerKindOf returns the kind of violation or "valid", by definition. unique reports whether
// no value has two writers and no failed cas counts.
func registerKindOf(calls []drawnCall, init string, mismatch Mismatch) (kind string, unique bool) {
	step := func(s string, c drawnCall) (string, bool) {
		switch {
		case c.outcome == histories.Fail:
			return s, s != c.old
		case c.f == "read":
			return s, s == c.val
		}
		return c.val, c.f != "cas" || s == c.old
	}
	var strict, late []checkertest.Call[drawnCall]
	written, unique := map[string]bool{init: true}, true
	for _, c := range calls {
		call := checkertest.Call[drawnCall]{Call: c, Begin: c.begin, End: c.end}
		switch {
		case c.f == "read" && c.outcome != histories.OK:
			continue
		case c.outcome == histories.Fail && (c.f != "cas" || mismatch == "" || mismatch != AnyError && c.err != string(mismatch)):
			continue
		case c.outcome == histories.Info:
			call.End = never
		}
		if c.f != "read" {
			unique, written[c.val] = unique && !written[c.val] && c.outcome != histories.Fail, true
		}
		if strict = append(strict, call); c.f == "read" && !c.final {
			call.Begin = -1
		}
		late = append(late, call)
	}
	switch {
	case checkertest.Linearizable(step, strict, init):
		return "valid", unique
	case checkertest.Linearizable(step, late, init):
		return "stale-read", unique
	}
	return "nonlinearizable", unique
}

func TestDenseRegistersAgreeWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 60000, func(t *testing.T, r *rand.Rand) {
		init, mismatch := []string{"null", "0"}[r.IntN(2)], []Mismatch{"", "", "mismatch", AnyError}[r.IntN(4)]
		calls, ops := denseRegister(r, 3+r.IntN(7), init)
		h, m := checkertest.History(t, ops), Register(RegisterOptions{Init: checkertest.Raw("%s", init), Mismatch: mismatch})
		if r.IntN(2) == 0 {
			m.evident = nil // or few violations would be left for the search
		}
		want, unique := registerKindOf(calls, init, mismatch)
		got := enginesAgree(t, m, h)
		if seen[got]++; got != "empty" && (!strings.HasPrefix(got, want) || unique && !strings.HasSuffix(got, "by shape")) {
			t.Errorf("%s, by definition %s, unique values: %v%s", got, want, unique, checkertest.Show(h))
		}
	})
	for _, kind := range []string{"valid", "stale-read", "nonlinearizable"} {
		if min(seen[kind+" by shape"], seen[kind+" by search"]) < checkertest.Due(100) {
			t.Errorf("%v: too few to mean anything", seen)
		}
	}
}

// Histories that are too long for the definition have the verdict of the search without reductions.
func TestDenseRegistersAgreeWithSearch(t *testing.T) {
	m := Register(RegisterOptions{Mismatch: "mismatch"})
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		_, ops := denseRegister(r, 8+r.IntN(12), "null")
		h := checkertest.History(t, ops)
		_, parts, _ := m.split(h)
		for _, part := range parts {
			meter := newMeter(t.Context(), 0, 0)
			want := newPlan(m, entries(part), false, meter).sweep(meter, 0).stuck < 0
			searchesAgree(t, m, part, want, h)
			if v := m.decide(part, meter); v.valid() != want || v.invalid() == want {
				t.Errorf("%+v, want valid: %v%s", v, want, checkertest.Show(h))
			}
		}
	})
}

// A relaxed update takes effect within its interval, or never.
func TestRelaxedUpdatesAgreeWithDefinition(t *testing.T) {
	m := Register(RegisterOptions{Mismatch: "mismatch"})
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		_, ops := denseRegister(r, 3+r.IntN(6), "null")
		h := checkertest.History(t, ops)
		_, parts, _ := m.split(h)
		for _, part := range parts {
			calls := entries(part)
			var relaxed []int
			for i := range calls {
				if c := &calls[i]; !c.optional && !c.call.reads() && r.IntN(2) == 0 {
					c.optional, c.relaxed, relaxed = true, true, append(relaxed, i)
				}
			}
			want := false
			for set := 0; set < 1<<len(relaxed) && !want; set++ {
				var omitted []int
				for k, i := range relaxed {
					if set>>k&1 == 1 {
						omitted = append(omitted, i)
					}
				}
				want = byDefinition(m, pick(part, without(indices(len(part)), omitted)))
			}
			for _, reduce := range []bool{false, true} {
				meter := newMeter(t.Context(), 0, 0)
				if out := newPlan(m, slices.Clone(calls), reduce, meter).sweep(meter, 0); !out.decided || (out.stuck < 0) != want {
					t.Errorf("relaxed %v, reduced %v: %+v, want %v%s", relaxed, reduce, out, want, checkertest.Show(h))
				}
			}
		}
	})
}

// A failed cas needs no search if its value, written once, was shown before it and found after it.
func TestMismatchesAgreeWithDefinition(t *testing.T) {
	m, seen := Register(RegisterOptions{Mismatch: AnyError}), 0
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, arbitraryRegister(t, r))
		part := onlyPart(t, m, h)
		want := slices.ContainsFunc(part, func(s span[RegisterCall]) bool {
			writers, before, after := 0, s.call.old == "1", false
			if before {
				writers++
			}
			for _, o := range part {
				if !o.call.reads() && o.call.val == s.call.old {
					writers++
				}
				v, finds := o.call.finds()
				before = before || o.call.kind != registerMismatch && o.call.val == s.call.old && o.end < s.begin
				after = after || finds && v == s.call.old && !o.open() && o.begin > s.end
			}
			return s.call.kind == registerMismatch && writers == 1 && before && after
		})
		c := chainer{part: part, x: indexRegister(part, "1")}
		if c.mismatches(); (c.found != nil) != want {
			t.Errorf("%+v, by definition %v%s", c.found, want, checkertest.Show(h))
		} else if want {
			seen++
		}
	})
	if seen < checkertest.Due(500) {
		t.Errorf("%d violations: too few", seen)
	}
}

// Open calls fill more than one word of a configuration.
func TestManyOpenCalls(t *testing.T) {
	m := Register(RegisterOptions{})
	for _, n := range []int{31, 32, 33, 65} {
		for last, want := range map[int]checker.Verdict{n: checker.Valid, n - 1: checker.Invalid} {
			var ops []histories.Op
			for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
				for i := range n {
					ops = append(ops,
						histories.Op{Process: histories.Process(i), Type: typ, F: "cas", Value: checkertest.Raw("[%d,%d]", i, i+1)},
						histories.Op{Process: histories.Process(n + i), Type: typ, F: "read", Value: checkertest.Raw("%d", n-i)})
				}
			}
			h := checkertest.History(t, slices.Concat(parseRegister(t, "0w0 0!"), ops, parseRegister(t, fmt.Sprint("0r 0=", last))))
			searchesAgree(t, m, onlyPart(t, m, h), want == checker.Valid, h)
		}
	}
}

// Few updates of unknown outcome must serve many later calls. So it matters which of them a search
// spends, and that it counts them.
func TestScarceUpdatesAgreeWithSearch(t *testing.T) {
	m, verdicts := Register(RegisterOptions{Init: checkertest.Raw("9"), Mismatch: AnyError}), map[bool]int{}
	spare := []string{"w%d", "w%d", "c9,%d", "c1,%d"}
	uses := []string{"0c%d,7 0x", "0c%d,7 0x", "0w9 0! 0c9,%d 0x", "0w8 0! 0c8,%d 0x", "0r 0=%d 0w9 0!", "0c%d,8 0!", "0w8 0! 0r 0=%d"}
	checkertest.Sample(t, 20000, func(t *testing.T, r *rand.Rand) {
		text, values, kinds := "", 2+r.IntN(3), []int{4, len(uses)}[r.IntN(2)]
		for p := range 2 + r.IntN(4) {
			text += fmt.Sprintf(" %d"+spare[r.IntN(len(spare))], p+1, 1+r.IntN(values))
		}
		for range 2 + r.IntN(8) {
			text += " " + fmt.Sprintf(uses[r.IntN(kinds)], 1+r.IntN(values))
		}
		h, meter := checkertest.History(t, parseRegister(t, text)), newMeter(t.Context(), 0, 0)
		part := onlyPart(t, m, h)
		want := newPlan(m, entries(part), false, meter).sweep(meter, 0).stuck < 0
		verdicts[want]++
		searchesAgree(t, m, part, want, h)
	})
	if min(verdicts[true], verdicts[false]) < checkertest.Due(2000) {
		t.Errorf("%v: too few of a kind", verdicts)
	}
}

// States that are so large that the search forgets them after almost every call change no verdict.
func TestForgettingKeepsVerdicts(t *testing.T) {
	m := Register(RegisterOptions{Mismatch: "mismatch"})
	large := m
	large.Size = func(string) int { return forgetMin }
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		_, ops := denseRegister(r, 8+r.IntN(12), "null")
		h, meter := checkertest.History(t, ops), newMeter(t.Context(), 1<<40, 0)
		_, parts, _ := m.split(h)
		for _, part := range parts {
			want := newPlan(m, entries(part), false, meter).sweep(meter, 0)
			if got := newPlan(large, entries(part), false, meter).sweep(meter, 0); !got.decided || got.stuck != want.stuck {
				t.Errorf("%+v, want %+v%s", got, want, checkertest.Show(h))
			}
		}
	})
}
