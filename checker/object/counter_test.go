package object

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/witness/witnesstest"
	"github.com/torture-harness/torture/histories"
)

// randomCounter is a history of a counter that now and then forgets an add, does one
// twice, or is read wrongly; and whether it did. A few are long.
func randomCounter(r *rand.Rand) (ops []histories.Op, right bool) {
	state, right := 0, true
	calls := 2 + r.IntN(15)
	if r.IntN(20) == 0 {
		calls = 50 + r.IntN(150)
	}
	wild := []int{0, 4, 12}[r.IntN(3)]
	wrong := func() bool {
		is := wild > 0 && r.IntN(wild) == 0
		right = right && !is
		return is
	}
	least := []int{0, -5}[r.IntN(2)]
	ops = checkertest.Clients(r, calls, func() (string, json.RawMessage) {
		if r.IntN(2) == 0 {
			return "read", nil
		}
		return "add", checkertest.Raw("%d", least+r.IntN(6-least))
	}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if f == "read" {
			if wrong() {
				off := 3 + calls/5 // adds of unknown outcome make the bounds wider and wider
				return checkertest.Raw("%d", state+r.IntN(2*off+1)-off), true
			}
			return checkertest.Raw("%d", state), true
		}
		if r.IntN(8) == 0 && !wrong() {
			return nil, false
		}
		var n int
		if err := json.Unmarshal(v, &n); err != nil {
			panic(err)
		}
		if state += n; wrong() {
			state -= n * (1 - 2*r.IntN(2))
		}
		return v, r.IntN(8) > 0 || !wrong()
	})
	if r.IntN(2) == 0 {
		checkertest.Finish(ops, r.IntN(len(ops)))
	}
	return ops, right
}

// outOfBounds is the definition: there is no moment of the read at which the
// counter can have been what it returned, or, if it may be behind, some of the adds.
func outOfBounds(calls []histories.Call, read histories.Call, behind bool) bool {
	number := func(op histories.Op) int {
		n, err := strconv.Atoi(string(op.Value))
		if err != nil {
			panic(err)
		}
		return n
	}
	for now := read.Invoke.Index; now < read.Complete.Index; now++ {
		least, most := 0, 0
		for _, c := range calls {
			if c.Invoke.F != "add" || c.Complete.Type == histories.Fail || c.Invoke.Index > now {
				continue
			}
			n := number(c.Invoke)
			if c.Complete.Type == histories.OK && c.Complete.Index <= now && !behind {
				least, most = least+n, most+n
			} else {
				least, most = least+min(n, 0), most+max(n, 0)
			}
		}
		if n := number(read.Complete); least <= n && n <= most {
			return false
		}
	}
	return true
}

// isSum is the definition: the read returned the sum of the adds that succeeded before it,
// and of some others that had begun.
func isSum(calls []histories.Call, read histories.Call) bool {
	sums := map[int]bool{0: true}
	for _, c := range calls {
		if c.Invoke.F != "add" || c.Complete.Type == histories.Fail || c.Invoke.Index > read.Complete.Index {
			continue
		}
		n, _ := strconv.Atoi(string(c.Invoke.Value))
		next := map[int]bool{}
		if c.Complete.Type != histories.OK || c.Complete.Index > read.Invoke.Index {
			next = maps.Clone(sums)
		}
		for sum := range sums {
			next[sum+n] = true
		}
		sums = next
	}
	n, _ := strconv.Atoi(string(read.Complete.Value))
	return sums[n]
}

func TestCounterAgreesWithDefinition(t *testing.T) {
	seen := map[checker.Verdict]int{}
	withoutSum := 0
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		ops, right := randomCounter(r)
		h := checkertest.History(t, ops)
		res := Counter(CounterOptions{}).Check(t.Context(), h)
		seen[res.Verdict]++
		witnesstest.Alone(t, Counter(CounterOptions{}), h, res, ", but the adds up to", ", but the counter was")
		var got, want []int
		for _, a := range res.Anomalies {
			if a.Kind == "out-of-bounds" {
				got = append(got, a.Ops[0])
			}
		}
		noSums := 0
		calls := h.Calls()
		late := slices.ContainsFunc(ops, func(op histories.Op) bool { return op.F == "read" && op.Final })
		for _, c := range calls {
			switch {
			case c.Invoke.F != "read" || c.Complete.Type != histories.OK:
			case outOfBounds(calls, c, late && !c.Complete.Final):
				want = append(want, c.Complete.Index)
			case c.Complete.Final && !isSum(calls, c):
				noSums++
			}
		}
		if n := witnesstest.Counts(res)["not-a-sum"]; n != noSums {
			t.Errorf("%d final reads are no sums, by definition %d%s", n, noSums, checkertest.Show(h))
		}
		withoutSum += noSums
		slices.Sort(got)
		slices.Sort(want)
		if kept := want[:min(len(want), checker.CasesMax)]; !slices.Equal(got, kept) || res.Truncated["out-of-bounds"] != len(want)-len(kept) {
			t.Errorf("found ops %v and %v more to be out of bounds, which are %v by definition%s", got, res.Truncated, want, checkertest.Show(h))
		}
		if res.Verdict == checker.Unknown || right && res.Verdict == checker.Invalid {
			t.Errorf("%v %s %+v, though nothing went wrong%s", res.Verdict, res.Why, res.Anomalies, checkertest.Show(h))
		}
	})
	t.Log(seen)
	if checkertest.Many() && (withoutSum == 0 || seen[checker.Valid] < checkertest.Due(500) || seen[checker.Invalid] < checkertest.Due(500) || seen[checker.Vacuous] == 0) {
		t.Errorf("%v", seen)
	}
}

func TestCounterSaysWhatItNeeds(t *testing.T) {
	for _, test := range []struct {
		calls   string
		init    int64
		verdict checker.Verdict
		why     string // the verdict's, or the first anomaly's
	}{
		{"0 add 1; 1 add 2 @b; 0 read 1; 0 read 2 @b", 0, checker.Valid, ""},
		{"0 add 1; 0 read 11", 10, checker.Valid, ""},
		{"0 add 1 @b; 0 read 7 @a", 0, checker.Invalid, "a: op 1 read 7, but the counter was at most 0, its initial value"},
		{"0 add 1; 0 add -3; 0 read 1", 0, checker.Invalid, "op 2 read 1, but the adds up to op 1 make it at most -2"},
		{"0 read 0", 0, checker.Vacuous, "nothing was added"},
		{"0 add 1 @a; 0 read 0 @b; 0 read 0 @a", 0, checker.Invalid, "a: op 2 read 0, but the adds up to op 0 make it at least 1"},
		{"0 add 1 @a; 0 read 0 @b", 0, checker.Vacuous, "no read had to reflect an add"},
		{"0 add 1; 0 add! 1; 0 read? null", 0, checker.Vacuous, "no read succeeded"},
		{"0 add 1.5; 0 read 1", 0, checker.Unknown, "op 0 (add): value 1.5: want a whole number"},
		{"0 add 1; 0 read 0.5", 0, checker.Unknown, "op 1 (read): value 0.5: want a whole number"},
		{"0 add 1; 0 read null", 0, checker.Invalid, "op 1 read 0, but the adds up to op 0 make it at least 1"},
		{"0 read null; 0 add 1; 0 read 1", 0, checker.Valid, ""},
		{"0 add 9000000000000000000; 0 read 0", 0, checker.Unknown, "op 0 (add): all that was added is more than 2305843009213693951, which is as far as this counts"},
	} {
		r := Counter(CounterOptions{Init: test.init}).Check(t.Context(), checkertest.Compactly(t, test.calls))
		why := r.Why
		if len(r.Anomalies) > 0 {
			why = r.Anomalies[0].Why
		}
		if r.Verdict != test.verdict || why != test.why {
			t.Errorf("%s: %v %q", test.calls, r.Verdict, why)
		}
	}
}
