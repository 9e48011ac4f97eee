package classic

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestUniqueIDsAgreesWithDefinition(t *testing.T) {
	simulate := func(r *rand.Rand, wrong func() bool) []histories.Op {
		last := 1
		return checkertest.Clients(r, r.IntN(10), func() (string, json.RawMessage) { return "generate", nil }, func(string, json.RawMessage) (json.RawMessage, bool) {
			if last++; wrong() {
				last = 1 + r.IntN(last)
			}
			return raw("%d", last), r.IntN(6) > 0
		})
	}
	define := func(calls []histories.Call, o *outcome) {
		acked := where(calls, "generate", ok)
		for _, v := range values {
			if got := slices.DeleteFunc(slices.Clone(acked), func(c histories.Call) bool { return string(c.Complete.Value) != v }); len(got) > 1 {
				o.report("duplicated", got[:2]...)
			}
		}
		o.stats, o.vacuous = map[string]int{"attempts": len(calls), "acknowledged": len(acked), "duplicated": o.kinds["duplicated"]}, len(acked) < 2
	}
	agree(t, declareUniqueIDs().Kinds, func(*rand.Rand) subject { return subject{Checker: UniqueIDs(), simulate: simulate, define: define} })
}

func TestDuplicatesAreLimited(t *testing.T) {
	var ops []histories.Op
	for i := range 100 {
		ops = append(ops, histories.Op{Type: ok, F: "generate", Value: raw("%d", i/2)})
	}
	r := UniqueIDs().Check(t.Context(), build(t, append(ops, ops[99])))
	want := []duplicate{{ID: raw("49"), Count: 3}}
	for id := range 47 {
		want = append(want, duplicate{ID: raw("%d", id), Count: 2})
	}
	if r.Stats["duplicated"] != 50 || !reflect.DeepEqual(r.Stats["duplicates"], want) {
		t.Errorf("%v", r.Stats)
	}
}
