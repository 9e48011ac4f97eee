package lock

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// keyNames are the keys of arbitrary histories. The first one stands for no key.
var keyNames = []string{"", "a", "b"}

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

func setKey(op *histories.Op, key int) {
	if key > 0 {
		op.Key = checkertest.Raw("%q", keyNames[key])
	}
}

// compact returns a history in which a completion needs no invocation. An op's time is the
// square of its index, so that equally many ops take different times.
func compact(t *testing.T, ops []histories.Op) histories.History {
	b := histories.Builder{Compact: true}
	for i, op := range ops {
		op.Time = histories.Time(i * i)
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

// arbitrary returns calls with any results. A process goes on after an unknown outcome, and some
// calls have no invocation or no completion. The end of each call is its last op.
func arbitrary(r *rand.Rand) (calls []*call, ops []histories.Op) {
	open, keys, first, unknown := make([]*call, 1+r.IntN(4)), 1+r.IntN(2), r.IntN(2), r.IntN(5)
	emit := func(c *call, t histories.Type) {
		op := histories.Op{Process: histories.Process(c.process), Type: t, F: c.f}
		setKey(&op, c.key)
		if op.Value = checkertest.Raw(`{"token":%d}`, c.token); c.f != "read" && r.IntN(2) == 0 {
			op.Value = checkertest.Raw("%d", c.token)
		}
		if t == histories.Invoke && r.IntN(2) == 0 {
			op.Value = checkertest.Raw(`{"token":99}`) // the completion prevails
		}
		c.end, ops = len(ops), append(ops, op)
	}
	for n := range 4 + r.IntN(24) {
		p := r.IntN(len(open))
		c := open[p]
		if c == nil {
			c = &call{process: p, key: first + r.IntN(keys), token: n/8 + r.IntN(3) - 2, begin: len(ops), outcome: histories.Info,
				f: pick(r, "acquire", "acquire", "acquire", "acquire", "release", "release", "release", "write", "read")}
			if calls = append(calls, c); r.IntN(2) == 0 {
				open[p] = c
				emit(c, histories.Invoke)
				continue
			}
		}
		if open[p] = nil; r.IntN(10) >= unknown {
			c.outcome = pick(r, histories.OK, histories.OK, histories.OK, histories.OK, histories.OK, histories.Fail)
		}
		emit(c, c.outcome)
	}
	return calls, ops
}

// account is what a process has of a lock.
type account struct {
	certain         []int       // acquires that nothing can have undone
	possible, early int         // acquires that may be in effect, and releases that may come late
	undone          map[int]int // the release of each acquire
	last            *call       // the latest successful acquire
	freed           int         // the latest successful release
}

// replay returns the account of a process before op at, from the calls of that process alone.
func replay(o Options, calls []*call, process, key, at int) account {
	a := account{undone: map[int]int{}}
	for _, c := range calls {
		if c.process != process || c.outcome == histories.Fail || c.begin >= at {
			continue
		}
		unknown, n := c.outcome == histories.Info, len(a.certain)
		switch {
		case c.key != key:
		case c.f == "acquire" && unknown:
			a.possible++
		case c.f == "acquire" && c.end < at:
			if a.possible, a.last = a.possible+1, c; a.early > 0 {
				a.early--
			} else if n == 0 || o.Reentrant || o.Permits > 1 {
				a.certain = append(a.certain, c.end)
			}
		case c.f == "release" && (unknown || a.possible > 0):
			if !unknown {
				a.possible, a.freed = a.possible-1, c.end
			}
			if n > 0 {
				a.undone[a.certain[n-1]], a.certain = c.end, a.certain[:n-1]
			} else if unknown {
				a.early++
			}
		}
		if unknown && o.ReleaseOnCrash {
			a.certain = nil
		}
	}
	return a
}

// holdsBefore returns the acquires that began the certain holds of a lock before op at.
func holdsBefore(o Options, calls []*call, key, at int) (holds []int) {
	for p := range 4 {
		own := replay(o, calls, p, key, at).certain
		if o.Reentrant {
			own = own[:min(len(own), 1)]
		}
		holds = append(holds, own...)
	}
	return slices.Sorted(slices.Values(holds))
}

// greatest returns the call that keep accepts with the greatest token, and the latest of those.
func greatest(calls []*call, keep func(*call) bool) (best *call) {
	for _, c := range calls {
		if c.outcome == histories.OK && keep(c) && (best == nil || c.token > best.token || c.token == best.token && c.end > best.end) {
			best = c
		}
	}
	return best
}

func (c call) accesses() bool { return c.is("write") || c.is("read") }

// replayed returns the anomalies, the Stats and the verdict that the accounts imply for n ops.
func replayed(o Options, calls []*call, n int) (found []string, stats map[string]any, verdict checker.Verdict) {
	total, acquires := map[string]int{}, map[int]int{}
	verdict = checker.Vacuous
	for _, b := range calls {
		add := func(kind string, ops ...int) {
			found = append(found, fmt.Sprint(kind, slices.Compact(slices.Sorted(slices.Values(ops))), keyNames[b.key]))
		}
		own := replay(o, calls, b.process, b.key, b.begin)
		switch {
		case b.is("release"):
			if total["releases"]++; own.possible == 0 {
				add("release-not-held", b.end)
			}
		case b.accesses() && o.Fenced:
			total["accepted"]++
			if a := greatest(calls, func(a *call) bool { return a.key == b.key && a.accesses() && a.end < b.begin }); a != nil && b.token < a.token {
				add("stale-token-accepted", a.end, b.end)
			}
		case b.is("acquire"):
			total["acquires"]++
			if acquires[b.key]++; acquires[b.key] > o.Permits {
				verdict = checker.Valid
			}
			if own.early == 0 && len(own.certain) > 0 && !o.Reentrant && o.Permits == 1 && !o.Lease {
				add("double-acquire", own.certain[0], b.end)
			}
			if holds := holdsBefore(o, calls, b.key, b.end+1); len(holds) > o.Permits && slices.Contains(holds, b.end) {
				if total["overlaps"]++; !o.Lease {
					add("mutual-exclusion", holds[len(holds)-o.Permits-1:]...)
				}
			}
			if o.Fenced {
				replayTokens(o, calls, b, own, add)
			}
		}
	}
	stats = map[string]any{"acquires": total["acquires"], "releases": total["releases"]}
	if o.Fenced {
		stats["accepted"] = total["accepted"]
	}
	if o.Lease {
		var sum, worst histories.Time
		for key := range keyNames {
			var run histories.Time
			for i := 1; i < n; i++ {
				if d := histories.Time(2*i - 1); len(holdsBefore(o, calls, key, i)) > o.Permits {
					sum, run, worst = sum+d, run+d, max(worst, run+d)
				} else {
					run = 0
				}
			}
		}
		stats["overlaps"], stats["overlap-time"], stats["worst-overlap"] = total["overlaps"], duration(sum), duration(worst)
	}
	if len(found) > 0 {
		verdict = checker.Invalid
	}
	return found, stats, verdict
}

// replayTokens adds the anomalies of the token of the acquire b. own is its account before it.
func replayTokens(o Options, calls []*call, b *call, own account, add func(string, ...int)) {
	proof := func(a *call) []int {
		ops := []int{a.end, b.end}
		if release, ok := replay(o, calls, a.process, a.key, b.end).undone[a.end]; ok {
			ops = append(ops, release)
		}
		if o.Reentrant && a.process == b.process {
			ops = append(ops, own.last.end, max(own.freed, a.end))
		}
		return ops
	}
	again := o.Reentrant && own.possible > 0 && own.last != nil && own.last.token == b.token
	if a := greatest(calls, func(a *call) bool { return a.key == b.key && a.f == b.f && a.end < b.end && a.token == b.token }); a != nil && !again {
		add("token-reused", proof(a)...)
	}
	a := greatest(calls, func(a *call) bool { return a.key == b.key && a.f == b.f && a.end < b.begin })
	if a != nil && (!again && b.token <= a.token || o.Permits == 1 && b.token < a.token) {
		add("token-not-monotonic", proof(a)...)
	}
}

// compareAnomalies fails the test unless r has the anomalies in want: kind, sorted ops and key.
func compareAnomalies(t *testing.T, h histories.History, r checker.Result, want []string) {
	var got []string
	for _, a := range r.Anomalies {
		checkertest.CheckAnomaly(t, r, a, h)
		got = append(got, fmt.Sprint(a.Kind, slices.Sorted(slices.Values(a.Ops)), a.Key))
	}
	omitted := 0
	for n := range maps.Values(r.Truncated) {
		omitted += n
	}
	slices.Sort(got)
	slices.Sort(want)
	if omitted == 0 && !slices.Equal(got, want) || len(got)+omitted != len(want) {
		t.Errorf("anomalies %q and %d more, want %q", got, omitted, want)
	}
}

func TestLockAgreesWithReplay(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 50000, func(t *testing.T, r *rand.Rand) {
		o := Options{Permits: pick(r, 0, 1, 1, 2, 2, 3), Reentrant: r.IntN(2) == 0, Fenced: r.IntN(2) == 0, Lease: r.IntN(4) == 0, ReleaseOnCrash: r.IntN(3) == 0}
		calls, ops := arbitrary(r)
		h := compact(t, ops)
		got := New(o).Check(t.Context(), h)
		o.Permits = max(o.Permits, 1)
		want, stats, verdict := replayed(o, calls, len(ops))
		compareAnomalies(t, h, got, want)
		if got.Verdict != verdict || !maps.Equal(got.Stats, stats) {
			t.Errorf("%v %s %v, want %v %v", got.Verdict, got.Why, got.Stats, verdict, stats)
		}
		if t.Failed() {
			t.Logf("%+v%s", o, checkertest.ShowJSON(h))
		}
		for _, kind := range append(checkertest.Kinds(got), got.Verdict.String()) {
			seen[kind]++
		}
	})
	requireAll(t, seen, declareLock())
}
