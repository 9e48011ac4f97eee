package all_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories"
)

// A counterCall is a call of a counter. Its amount is 0 for a read. Its times order its ops.
type counterCall struct {
	begin, end    int
	amount, total int64
	outcome       histories.Type
	result        any // of an add; nil: total
}

func counterHistory(calls []counterCall) histories.History {
	var ops []histories.Op
	for i, c := range calls {
		op := histories.Op{Time: histories.Time(c.begin), Process: histories.Process(i), Type: histories.Invoke, F: "read"}
		if c.amount != 0 {
			op.F, op.Value = "add", histories.Encode(c.amount)
		}
		end := op
		if end.Time, end.Type = histories.Time(c.end), c.outcome; c.outcome == histories.OK {
			if end.Value = histories.Encode(c.total); c.result != nil {
				end.Value = histories.Encode(c.result)
			}
		}
		ops = append(ops, op, end)
	}
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return int(a.Time - b.Time) })
	var b histories.Builder
	for _, op := range ops {
		b.Add(op)
	}
	return b.History()
}

// hasOrder reports whether some order of the calls explains their results, by trying all. An add returns the total
// after it if after is set, and the total before it if before is set. A bare result that equals the amount is an echo.
func hasOrder(calls []counterCall, value int64, after, before bool) bool {
	if !slices.ContainsFunc(calls, func(c counterCall) bool { return c.outcome == histories.OK }) {
		return true
	}
	for i, c := range calls {
		precedes := func(other counterCall) bool { return other.outcome == histories.OK && other.end < c.begin }
		echo := c.amount != 0 && c.result == nil && c.total == c.amount
		right := c.outcome == histories.Info || echo || after && c.total == value+c.amount || before && c.total == value
		if c.outcome != histories.Fail && right && !slices.ContainsFunc(calls, precedes) && hasOrder(slices.Delete(slices.Clone(calls), i, i+1), value+c.amount, after, before) {
			return true
		}
	}
	return false
}

func TestTotalsAgreeWithBruteForce(t *testing.T) {
	seen := map[checker.Verdict]int{}
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		calls, value := make([]counterCall, 2+random.IntN(6)), int64(0)
		meaning, paired, width := random.IntN(3), random.IntN(2) == 0, 1+random.IntN(3)
		for i := range calls {
			c := &calls[i]
			c.begin, c.end = 100+20*i-2*random.IntN(10*width), 101+20*i+2*random.IntN(10*width)
			c.amount = []int64{0, 1, 1, 2, 5, -3}[random.IntN(6)]
			c.outcome = []histories.Type{histories.Info, histories.Fail, histories.OK}[min(random.IntN(10), 2)]
			c.total = value
			if c.outcome == histories.OK || c.outcome == histories.Info && random.IntN(2) == 0 {
				value += c.amount
			}
			if meaning == 0 || meaning == 2 && random.IntN(2) == 0 {
				c.total = value
			}
			if random.IntN(8) == 0 {
				c.total += int64(random.IntN(7) - 3)
			}
			if paired && c.amount != 0 {
				c.result = []int64{c.amount, c.total}
			}
		}
		h := counterHistory(calls)
		uniform, mixed := hasOrder(calls, 0, true, false) || hasOrder(calls, 0, false, true), hasOrder(calls, 0, true, true)
		exact := linear.Linearizable(linear.Counter(), linear.Options{}).Check(t.Context(), h)
		bounds := object.Counter(object.CounterOptions{Strict: true}).Check(t.Context(), h)
		seen[exact.Verdict]++
		passes := func(r checker.Result) bool { return r.Verdict == checker.Valid || r.Verdict == checker.Vacuous }
		admits := slices.ContainsFunc(exact.Unchecked, func(s string) bool { return strings.Contains(s, "not recognized as totals") })
		switch {
		case uniform && (!passes(exact) || !passes(bounds)), mixed && (exact.Verdict == checker.Invalid || bounds.Verdict == checker.Invalid):
			t.Fatalf("seed %d: a right history is %v and %v: %+v", seed, exact.Verdict, bounds.Verdict, calls)
		case !uniform && passes(exact) && !admits, !mixed && paired && exact.Verdict != checker.Invalid:
			t.Fatalf("seed %d: a wrong history is %v: %+v", seed, exact.Verdict, calls)
		case bounds.Verdict == checker.Invalid && exact.Verdict != checker.Invalid:
			t.Fatalf("seed %d: only the weaker checker finds a violation: %+v", seed, calls)
		}
	}
	if min(seen[checker.Valid], seen[checker.Invalid], seen[checker.Unknown]) < 100 {
		t.Errorf("the histories are too alike: %v", seen)
	}
}

func TestMeaningOfTheResultsOfAdds(t *testing.T) {
	var long []any // of adds that return the total, apart from one that repeats the previous one
	for i := range 30 {
		long = append(long, 5*i+5)
	}
	long[25] = long[24]
	var revisions []any
	for i := range 30 {
		revisions = append(revisions, 1000+i)
	}
	for _, c := range []struct {
		results []any // of adds of 5, one after the other. A right read follows them
		want    checker.Verdict
		says    string
	}{
		{[]any{5, 10, 15}, checker.Valid, ""},
		{[]any{5, 5, 15}, checker.Valid, "mere echoes"},
		{revisions, checker.Valid, "not recognized"},
		{[]any{0, 5, 10}, checker.Valid, "mere echoes"},
		{[]any{1, 1, 1}, checker.Valid, "not recognized"},
		{[]any{0, 0}, checker.Valid, "not recognized"},
		{[]any{"OK", "OK"}, checker.Valid, "not recognized"},
		{[]any{5, 10, 10}, checker.Unknown, "mixes get-and-add"},
		{[]any{901, 902, 903}, checker.Unknown, "3 of 3 such results"},
		{[]any{5, 10, 14}, checker.Invalid, ""},
		{[]any{5, []int{5, 9}}, checker.Invalid, ""},
		{long, checker.Invalid, ""},
	} {
		var calls []counterCall
		for i, result := range c.results {
			calls = append(calls, counterCall{begin: 2 * i, end: 2*i + 1, amount: 5, outcome: histories.OK, result: result})
		}
		h := counterHistory(append(calls, counterCall{begin: 100, end: 101, total: int64(5 * len(calls)), outcome: histories.OK}))
		for _, judge := range []checker.Checker{object.Counter(object.CounterOptions{}), linear.Linearizable(linear.Counter(), linear.Options{})} {
			if r := judge.Check(t.Context(), h); r.Verdict != c.want || !strings.Contains(r.Why+strings.Join(r.Unchecked, ";"), c.says) {
				t.Errorf("%v: %s says %v (%s; unchecked: %q), want %v and %q", c.results, r.Checker, r.Verdict, r.Why, r.Unchecked, c.want, c.says)
			}
		}
		stale := object.Counter(object.CounterOptions{}).Check(t.Context(), h.WithCompleteness(histories.Truncated))
		if stale.Verdict == checker.Invalid || !strings.Contains(strings.Join(stale.Unchecked, ";"), "the results of adds") {
			t.Errorf("%v: a counter that may be stale is %v, and leaves unchecked: %q", c.results, stale.Verdict, stale.Unchecked)
		}
	}
}

func TestRevisionsWithinWideBoundsAreNoTotals(t *testing.T) {
	var calls []counterCall
	for i := range 40 { // the first adds show that the results are no totals, and a lost add then widens all bounds
		c := counterCall{begin: 2 * i, end: 2*i + 1, amount: 1, outcome: histories.OK, total: int64(10 + 3*i)}
		if i == 5 {
			c.amount, c.outcome = 1000, histories.Info
		}
		calls = append(calls, c)
	}
	h := counterHistory(append(calls, counterCall{begin: 100, end: 101, total: 39, outcome: histories.OK}))
	if r := object.Counter(object.CounterOptions{}).Check(t.Context(), h); r.Verdict != checker.Unknown {
		t.Errorf("got %v: %+v", r.Verdict, r.Anomalies)
	}
}
