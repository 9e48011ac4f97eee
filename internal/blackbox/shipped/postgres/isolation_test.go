package postgres

import (
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// The recorded histories of the findings break stronger models than their flags promise.
func TestDefaultModels(t *testing.T) {
	for _, f := range findings {
		if f.Model == "" {
			continue
		}
		w := transactional(f.Workload)
		p := targets.Params{Options: node.Options{Flags: Target.FlagsOf("", f.Flags)}}
		p.Model = w.Model(p)
		h, _, err := store.ReadFile("testdata/"+f.Name+".jsonl.zst", histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if r := w.Checker(p).Check(t.Context(), h); r.Verdict != checker.Valid {
			t.Errorf("%s is %s as %s, want valid: %s %v", f.Name, r.Verdict, p.Model, r.Why, r.Anomalies)
		}
	}
}
