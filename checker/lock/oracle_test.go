package lock

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// call is an operation on a lock. In simulate, end is math.MaxInt unless it succeeded.
type call struct {
	process, key, token int
	f                   string
	begin, end          int
	outcome             histories.Type
}

func (c call) is(f string) bool { return c.f == f && c.outcome == histories.OK }

// simulate returns a history of locks that err now and then.
func simulate(r *rand.Rand, o Options) (calls []*call, ops []histories.Op) {
	process, open, done := []int{0, 1, 2}, make([]*call, 3), make([]bool, 3)
	depth, tokens := [2]depths{}, [2]map[int]int{{}, {}} // by key and process
	latest, keys, errs := 0, 1+r.IntN(4)/3, func() bool { return r.IntN(12) == 0 }
	emit := func(c *call, t histories.Type) int {
		op := histories.Op{Process: histories.Process(c.process), Type: t, F: c.f, Key: checkertest.Raw("%d", c.key)}
		if t == histories.OK {
			op.Value = checkertest.Raw("%d", c.token)
		}
		ops = append(ops, op)
		return len(ops) - 1
	}
	for range 10 + r.IntN(35) {
		i := r.IntN(3)
		c, p := open[i], process[i]
		switch {
		case c == nil:
			c = &call{process: p, key: r.IntN(keys), f: "acquire", end: math.MaxInt, outcome: histories.Info}
			if depth[c.key][p] > 0 || errs() {
				c.f = []string{"release", "release", "write", "write", "acquire"}[r.IntN(5)]
			}
			c.begin, open[i], done[i], calls = emit(c, histories.Invoke), c, false, append(calls, c)
		case !done[i]:
			done[i] = true
			next, ok := apply(o, depth[c.key], *c)
			if ok = ok || r.IntN(4) == 0; !ok || errs() {
				c.token = math.MinInt
				break
			}
			if c.f == "acquire" && (depth[c.key][p] == 0 || !o.Reentrant) {
				latest++
				tokens[c.key][p] = latest
			}
			if depth[c.key], c.token = next, tokens[c.key][p]; errs() {
				c.token = r.IntN(latest + 1)
			}
		case p < 9 && r.IntN(8) == 0:
			emit(c, histories.Info)
			open[i], process[i] = nil, p+3
		case c.token == math.MinInt:
			emit(c, histories.Fail)
			open[i], c.outcome = nil, histories.Fail
		default:
			open[i], c.outcome, c.end = nil, histories.OK, emit(c, histories.OK)
		}
	}
	return calls, ops
}

// depths counts the acquires of each process.
type depths [16]int8

// apply is the sequential specification of a lock.
func apply(o Options, depth depths, c call) (depths, bool) {
	next := depth
	switch c.f {
	case "acquire":
		next[c.process]++
	case "release":
		next[c.process] = max(next[c.process]-1, 0)
		return next, depth[c.process] > 0
	case "crash":
		next[c.process] = 0
		return next, true
	}
	taken := 0
	for _, d := range next {
		if o.Reentrant {
			d = min(d, 1)
		}
		taken += int(d)
	}
	return next, o.Lease || taken <= o.Permits
}

// linearizable reports whether the acquires and releases of a key are.
func linearizable(o Options, calls []*call, key int) bool {
	var part []checkertest.Call[call]
	for _, c := range calls {
		if c.key == key && c.f != "write" && c.outcome != histories.Fail {
			part = append(part, checkertest.Call[call]{Call: *c, Begin: c.begin, End: c.end})
		}
		if c.outcome == histories.Info && o.ReleaseOnCrash && slices.ContainsFunc(calls, func(a *call) bool { return a.process == c.process && a.key == key && a.is("acquire") }) {
			part = append(part, checkertest.Call[call]{Call: call{process: c.process, f: "crash"}, Begin: c.begin, End: math.MaxInt})
		}
	}
	return checkertest.Linearizable(func(depth depths, c call) (depths, bool) { return apply(o, depth, c) }, part, depths{})
}

// tokenAnomalies compares all pairs of calls, and counts the later calls of bad pairs.
func tokenAnomalies(o Options, calls []*call) map[string]int {
	counts := map[string]int{}
	for n, b := range calls {
		depth, same := 0, false
		for _, a := range calls[:n] {
			if a.process == b.process && a.key == b.key && a.is("acquire") {
				depth, same = depth+1, a.token == b.token
			} else if a.process == b.process && a.key == b.key && a.is("release") {
				depth = max(depth-1, 0)
			}
		}
		again, found := o.Reentrant && depth > 0 && same, map[string]bool{}
		for _, a := range calls {
			if a.key != b.key || !a.is(b.f) || !b.is(b.f) {
				continue
			}
			before := a.end < b.begin
			if b.f == "write" && before && b.token < a.token {
				found["stale-token-accepted"] = true
			}
			if b.f == "acquire" && !again && a.end < b.end && a.token == b.token {
				found["token-reused"] = true
			}
			if b.f == "acquire" && before && (!again && b.token <= a.token || o.Permits == 1 && b.token < a.token) {
				found["token-not-monotonic"] = true
			}
		}
		for kind := range found {
			counts[kind]++
		}
	}
	return counts
}

// counts returns the number of anomalies by kind, after it has checked each one alone.
func counts(t *testing.T, c checker.Checker, h histories.History, r checker.Result) map[string]int {
	n := map[string]int{}
	maps.Copy(n, r.Truncated)
	for _, a := range r.Anomalies {
		n[a.Kind]++
		checkertest.CheckAnomaly(t, r, a, h)
		var ops []histories.Op
		for i, op := range h.All() {
			if slices.Contains(a.Ops, i) || slices.Contains(a.Ops, h.Pair(i)) {
				ops = append(ops, op)
			}
		}
		if alone := c.Check(t.Context(), compact(t, ops)); !slices.Contains(checkertest.Kinds(alone), a.Kind) {
			t.Errorf("the calls of %s %v are %s", a.Kind, a.Ops, summary(alone))
		}
	}
	return n
}

func requireAll(t *testing.T, seen map[string]int, d checker.Declaration) {
	t.Log(seen)
	for _, kind := range append(d.Kinds, "valid") {
		if seen[kind] < checkertest.Due(20) {
			t.Errorf("%s occurred only %d times", kind, seen[kind])
		}
	}
}

func TestLockAgreesWithOracle(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 7000, func(t *testing.T, r *rand.Rand) {
		o := Options{Permits: 1 + r.IntN(3)/2, Reentrant: r.IntN(3) == 0, Fenced: r.IntN(2) == 0, Lease: r.IntN(4) == 0, ReleaseOnCrash: r.IntN(3) == 0}
		calls, ops := simulate(r, o)
		h := checkertest.History(t, ops)
		got := New(o).Check(t.Context(), h)
		n := counts(t, New(o), h, got)
		for kind := range n {
			seen[kind]++
		}
		seen[got.Verdict.String()]++
		held := n["mutual-exclusion"]+n["double-acquire"]+n["release-not-held"] == 0
		if want := linearizable(o, calls, 0) && linearizable(o, calls, 1); held != want {
			t.Errorf("linearizable: %v", want)
		}
		want := map[string]int{}
		if o.Fenced {
			want = tokenAnomalies(o, calls)
		}
		for _, kind := range []string{"stale-token-accepted", "token-reused", "token-not-monotonic"} {
			if n[kind] != want[kind] {
				t.Errorf("%d times %s, want %d", n[kind], kind, want[kind])
			}
		}
		if t.Failed() || got.Verdict == checker.Unknown {
			t.Errorf("%+v: %s\n%s", o, summary(got), checkertest.Show(h))
		}
	})
	requireAll(t, seen, declareLock())
}
