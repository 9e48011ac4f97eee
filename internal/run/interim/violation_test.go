package interim

import (
	"context"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

func TestOnlySafetyCounts(t *testing.T) {
	h, err := histories.Of(histories.Op{Type: histories.Invoke, F: "read"})
	if err != nil {
		t.Fatal(err)
	}
	// The target permits stale-read, slow may be excused, and empty makes the run vacuous.
	for kind, counts := range map[string]bool{"wrong": true, "slow": false, "stale-read": false, "empty": false} {
		target := all.Targets()[0]
		target.Permits = []targets.Permit{{Anomaly: "stale-read"}}
		tr, err := run.NewTrial(target, store.Manifest{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		tr.Workload.Checker = func(targets.Params) checker.Checker {
			return checker.Func(func(context.Context, histories.History) checker.Result {
				f := checker.Find(checker.Declaration{Name: "test", Kinds: []string{kind}, Timely: []string{"slow"}})
				if kind == "empty" {
					f.Emptyf(kind, "op 0 is all")
				} else {
					f.Addf(kind, []int{0}, "op 0 is %s", kind)
				}
				return f.Result()
			})
		}
		if v := Violations(t.Context(), tr, h); (len(v) > 0) != counts || counts && v[0].Kind != kind {
			t.Errorf("the anomaly %s yields the violation %v", kind, v)
		}
	}
}

func TestCycleOfListsThatMayDissolve(t *testing.T) {
	var ops []histories.Op
	for process, value := range []string{
		`[["append",1,1],["append",2,1]]`,
		`[["append",1,2],["append",2,2]]`,
		`[["r",1,[1,2]],["r",2,[2,1]]]`,
	} {
		op := histories.Op{Process: histories.Process(process), Type: histories.Invoke, F: "txn", Value: []byte(value)}
		ops = append(ops, op)
		op.Type = histories.OK
		ops = append(ops, op)
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	target := all.Targets()[0]
	target.Workloads = []targets.Workload{targets.SystemWorkload("list-append")}
	for model, isCertain := range map[string]bool{"read-uncommitted": false, "strong-read-uncommitted": false, "read-committed": true} {
		tr, err := run.NewTrial(target, store.Manifest{Model: model}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if r := tr.Checker().Check(t.Context(), h); r.Verdict != checker.Invalid {
			t.Errorf("%s: the history is %s", model, r.Verdict)
		}
		if v := Violations(t.Context(), tr, h); (len(v) > 0) != isCertain {
			t.Errorf("%s: the violations are %v", model, v)
		}
	}
}
