package health

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

var someOperations = []string{"cas", "crash", "debug-topic-partitions", "read", "write"}

func randomOutcomes(r *rand.Rand) []histories.Op {
	return checkertest.Clients(r, 1+r.IntN(24), func() (string, json.RawMessage) { return someOperations[r.IntN(len(someOperations))], nil },
		func(string, json.RawMessage) (json.RawMessage, bool) { return nil, r.IntN(3) > 0 })
}

func TestNeverOKAgreesWithDefinition(t *testing.T) {
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		h, o := checkertest.History(t, randomOutcomes(r)), StatsOptions{Exempt: []string{"write"}, RequireOK: r.IntN(2) == 0}
		res := Stats(o).Check(t.Context(), h)
		outcomes, tried := map[string]int{}, map[string]bool{}
		for _, c := range h.Calls() {
			outcomes[c.Complete.Type.String()]++
			tried[c.Invoke.F] = tried[c.Invoke.F] || c.Complete.Type == histories.OK
		}
		var kinds []string
		verdict := checker.Valid
		for _, f := range []string{"cas", "read"} {
			if succeeded, was := tried[f]; was && !succeeded {
				kinds, verdict = append(kinds, "never-ok:"+f), map[bool]checker.Verdict{false: checker.Vacuous, true: checker.Invalid}[o.RequireOK]
			}
		}
		if res.Verdict != verdict || !slices.Equal(checkertest.Kinds(res), kinds) || res.Stats["ok"] != outcomes["ok"] || res.Stats["fail"] != outcomes["fail"] || res.Stats["info"] != outcomes["info"] {
			t.Errorf("%+v, by definition %v %v %v%s", res, verdict, kinds, outcomes, checkertest.Show(h))
		}
		for _, a := range res.Anomalies {
			if checkertest.CheckAnomaly(t, res, a, h); o.RequireOK && a.Kind != "never-ok:"+h.F(a.Ops[0]) {
				t.Errorf("%+v names another operation", a)
			}
		}
	})
}

func TestExceptionsAgreeWithDefinition(t *testing.T) {
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		ops, classes := randomOutcomes(r), map[string]int{}
		for i, op := range ops {
			class := fmt.Sprint("E", r.IntN(3))
			switch r.IntN(4) {
			case 0:
				class = ""
			case 1:
				ops[i].Error = class
			case 2:
				ops[i].Error, ops[i].Ext = "other", map[string]json.RawMessage{"exception": checkertest.Raw(`{"class":%q}`, class)}
			case 3:
				ops[i].Ext = map[string]json.RawMessage{"exception": checkertest.Raw(`{"via":[{"type":%q},{"type":"other"}]}`, class)}
			}
			if op.Type == histories.Info && class != "" {
				classes[class]++
			}
		}
		var want, got [][]string
		for count := len(ops); count > 0; count-- {
			for _, class := range []string{"E0", "E1", "E2"} {
				if classes[class] == count {
					want = append(want, []string{class, fmt.Sprint(count)})
				}
			}
		}
		res := Exceptions().Check(t.Context(), checkertest.History(t, ops))
		for _, row := range res.Table[1:] {
			got = append(got, row[:2])
		}
		if res.Verdict != checker.Valid || !reflect.DeepEqual(got, want) {
			t.Errorf("%v %v, by definition %v", res.Verdict, got, want)
		}
	})
}
