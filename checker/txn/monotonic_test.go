package txn

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestMonotonicKeysAgreeWithDefinition(t *testing.T) {
	seen := tally{}
	checkertest.Sample(t, 6000, func(t *testing.T, r *rand.Rand) {
		var state [3]int
		h := checkertest.History(t, checkertest.Clients(r, 2+r.IntN(6), func() (string, json.RawMessage) { return "read", nil },
			func(string, json.RawMessage) (json.RawMessage, bool) {
				state[r.IntN(3)] += r.IntN(2)
				saw := map[string]int{}
				for range 2 {
					key := r.IntN(3)
					saw[strconv.Itoa(key)] = state[key] - r.IntN(6)/5
				}
				return histories.Encode(saw), true
			}))
		order := []string{"", "realtime"}[r.IntN(2)]
		var calls []checkertest.Call[map[int]int]
		for _, c := range h.Calls() {
			if saw, err := histories.Decode[map[int]int](c.Complete); err == nil && c.Complete.Type == histories.OK {
				calls = append(calls, checkertest.Call[map[int]int]{Call: saw, Begin: c.Invoke.Index, End: c.Complete.Index})
				if order == "" {
					calls[len(calls)-1].End = math.MaxInt - 1
				}
			}
		}
		holds := checkertest.Linearizable(func(s [3]int, saw map[int]int) ([3]int, bool) {
			for key, n := range saw {
				if n < s[key] {
					return s, false
				}
				s[key] = n
			}
			return s, true
		}, calls, [3]int{-1, -1, -1})
		res := MonotonicKeys(MonotonicKeysOptions{Order: order}).Check(t.Context(), h)
		if holds == (res.Verdict == checker.Invalid) || res.Verdict == checker.Unknown {
			t.Fatalf("%q: %v %s %+v, by definition %v%s", order, res.Verdict, res.Why, res.Anomalies, holds, checkertest.Show(h))
		}
		seen[res.Verdict.String()]++
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
			seen[a.Kind]++
		}
	})
	seen.demand(t, 20, "valid", "cycle", "cycle-process", "cycle-realtime")
}
