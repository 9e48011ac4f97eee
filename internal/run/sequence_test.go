package run

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/reason"
)

func TestSequenceWithoutARoundIsVacuous(t *testing.T) {
	enough := checker.Func(func(context.Context, histories.History) checker.Result {
		return checker.Result{Checker: "stats", Verdict: checker.Valid}
	})
	tr := &Trial{Manifest: store.Manifest{Sequence: "failover"}}
	for completed, want := range []checker.Verdict{checker.Vacuous, checker.Valid} {
		note := map[string]json.RawMessage{"sequence": fmt.Appendf(nil, `{"round":2,"completed":%d}`, completed)}
		h, err := histories.Of(histories.Op{Process: histories.Named("nemesis/partition"), Type: histories.Invoke, F: histories.Inject, Ext: note})
		if err != nil {
			t.Fatal(err)
		}
		r := checker.All("run", tr.countingRounds(enough)).Check(t.Context(), h)
		explained := slices.ContainsFunc(r.Reasons, func(why checker.Reason) bool { return why.Code == reason.NoRound })
		if r.Verdict != want || explained != (want == checker.Vacuous) {
			t.Errorf("with %d rounds: %v %+v, want %v", completed, r.Verdict, r.Reasons, want)
		}
	}
}
