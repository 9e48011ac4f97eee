package classic

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestG2AgreesWithDefinition(t *testing.T) {
	agree(t, declareG2().Kinds, func(r *rand.Rand) subject {
		// With a key in the op, that in the value does not count. So only histories with one key
		// in the values can get keys.
		keys := 1 + r.IntN(2)*2
		return subject{Checker: G2(), keyless: keys > 1, simulate: func(r *rand.Rand, wrong func() bool) []histories.Op {
			taken := map[string]bool{}
			return checkertest.Clients(r, r.IntN(7), func() (string, json.RawMessage) {
				return "insert", raw("[%s,[null,%d]]", values[r.IntN(keys)], r.IntN(99))
			}, func(_ string, v json.RawMessage) (json.RawMessage, bool) {
				free := !taken[texts(v)[0]] || wrong()
				taken[texts(v)[0]] = true
				return v, free
			})
		}, define: func(calls []histories.Call, o *outcome) {
			for _, key := range values {
				of := slices.DeleteFunc(slices.Clone(calls), func(c histories.Call) bool { return texts(c.Invoke.Value)[0] != key })
				won := len(where(of, "insert", ok))
				if won > 1 {
					if of[0].Invoke.Key == nil {
						o.key = key
					}
					o.report("G2", where(of, "insert", ok)[:2]...)
				}
				o.stats["keys"] += min(len(of), 1)
				if won > 0 && len(of) > 1 {
					o.stats["contested"]++
				}
			}
			o.stats["illegal"], o.vacuous = o.kinds["G2"], o.stats["contested"] == 0
		}}
	})
}
