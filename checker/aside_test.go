package checker_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// stale returns a checker that finds n anomalies at the ops from 0 on, and then calls more.
func stale(n int, more func(*checker.Findings)) checker.Checker {
	return checker.Func(func(context.Context, histories.History) checker.Result {
		f := checker.Find(checker.Declaration{Name: "reads", Kinds: []string{"stale"}, Timely: []string{"stale"}})
		for i := range n {
			f.Addf("stale", []int{i}, "op %d is stale", i)
		}
		if more != nil {
			more(f)
		}
		return f.Result()
	})
}

// asides are the released ways to set anomalies aside, with the verdict if all are covered.
var asides = map[checker.Verdict]func(checker.Checker, func(checker.Anomaly) bool) checker.Checker{
	checker.Valid: checker.Permit,
	checker.Unknown: func(c checker.Checker, covers func(checker.Anomaly) bool) checker.Checker {
		return checker.ExcuseSome(c, func(histories.History) string { return "busy" }, func(_ histories.History, a checker.Anomaly) bool { return covers(a) })
	},
}

func TestPermitsAndExcusesSeeAllAnomalies(t *testing.T) {
	for otherwise, aside := range asides {
		for _, n := range []int{checker.CasesMax - 1, checker.CasesMax, 100, 2 * explain.Most} {
			for name, c := range map[string]checker.Checker{
				"alone":      stale(n+1, nil),
				"in a part":  checker.All("outer", checker.All("inner", stale(n+1, nil))),
				"in a twin":  checker.All("outer", stale(n, nil), stale(n+1, nil)),
				"in a chain": aside(stale(n+1, nil), func(a checker.Anomaly) bool { return a.Ops[0]%2 != n%2 }),
			} {
				r := aside(c, func(a checker.Anomaly) bool { return a.Ops[0] != n }).Check(t.Context(), histories.History{})
				if r.Verdict != checker.Invalid || len(r.Anomalies) != 1 || !slices.Equal(r.Anomalies[0].Ops, []int{n}) {
					t.Fatalf("%s, %d covered and one not: %v %+v", name, n, r.Verdict, r.Anomalies)
				}
				if why := r.Anomalies[0].Why; why == "" || n < explain.Most && why != fmt.Sprintf("op %d is stale", n) {
					t.Errorf("%s, %d covered: the sentence is %q", name, n, why)
				}
				r = aside(c, func(checker.Anomaly) bool { return true }).Check(t.Context(), histories.History{})
				if r.Verdict != otherwise || len(r.Anomalies) > 0 {
					t.Errorf("%s, all of %d covered: %v %s", name, n, r.Verdict, r.Why)
				}
				if all := len(r.Permitted) + r.Truncated["stale"]; name != "in a twin" && all != map[checker.Verdict]int{checker.Valid: n + 1}[otherwise] {
					t.Errorf("%s, all of %d covered: %d are listed or counted as permitted", name, n+1, all)
				}
			}
		}
	}
}

func TestUnlistedAnomaliesKeepTheirFacts(t *testing.T) {
	for n, want := range map[int]checker.Verdict{100: checker.Invalid, 2 * explain.Most: checker.Unknown} {
		c := stale(n, func(f *checker.Findings) { f.With(fact.AtEnd.Holds()).Addf("stale", []int{n}, "the last") })
		r := checker.Permit(c, func(a checker.Anomaly) bool { return !fact.AtEnd.In(a.Facts) }).Check(t.Context(), histories.History{})
		if r.Verdict != want {
			t.Errorf("after %d others: %v, want %v", n, r.Verdict, want)
		}
	}
}

func TestCountedAnomaliesAreNotPermittedByGuess(t *testing.T) {
	byHand := checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := stale(checker.CasesMax, nil).Check(ctx, h)
		r.Truncated = map[string]int{"stale": 5}
		return r
	})
	for _, c := range []checker.Checker{stale(checker.CasesMax, func(f *checker.Findings) { f.Omit("stale", 5) }), byHand, checker.All("outer", byHand)} {
		for _, aside := range asides {
			r := aside(c, func(checker.Anomaly) bool { return true }).Check(t.Context(), histories.History{})
			if r.Verdict != checker.Unknown || !slices.ContainsFunc(r.Reasons, func(r reason.Reason) bool { return r.Code == "only-counted" }) {
				t.Errorf("%v %+v", r.Verdict, r.Reasons)
			}
		}
		onward := reason.Rule[checker.Anomaly]{Onward: true, Covers: func(checker.Anomaly, bool) bool { return true }}
		if r := c.Check(t.Context(), histories.History{}).SetAside(onward); r.Verdict != checker.Valid || r.Truncated["stale"] != 5 {
			t.Errorf("under a rule that covers all later anomalies: %v %v", r.Verdict, r.Truncated)
		}
	}
}

func TestAMillionAnomaliesTakeLittleMemory(t *testing.T) {
	short.Skip(t, "a measurement")
	const n = 1_000_000
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	r := stale(n, nil).Check(t.Context(), histories.History{})
	runtime.GC()
	runtime.ReadMemStats(&after)
	if each := (int64(after.HeapAlloc) - int64(before.HeapAlloc)) / n; each > 40 {
		t.Errorf("an anomaly takes %d bytes", each)
	}
	r = r.SetAside(reason.Rule[checker.Anomaly]{Covers: func(a checker.Anomaly, _ bool) bool { return a.Ops[0] != n-1 }})
	if r.Verdict != checker.Invalid || len(r.Anomalies) != 1 {
		t.Errorf("%v with %d anomalies", r.Verdict, len(r.Anomalies))
	}
}
