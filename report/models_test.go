package report

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

func TestEachModelIsNamedOnce(t *testing.T) {
	var ops []histories.Op
	for _, model := range []string{"a slow disk", "", "a moved clock", "a slow disk"} {
		inject := nemesis.InjectOp(nemesis.Fault{ID: "f" + model, Kind: nemesis.Pause, Targets: []string{"n1"}})
		done := inject
		done.Type, done.Value = histories.OK, histories.Encode(nemesis.Evidence{Verified: true, Model: model})
		ops = append(ops, inject, done)
	}
	var b histories.Builder
	for i, op := range ops {
		op.Index = i
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	in := Input{History: b.History(), Result: checker.Result{Verdict: checker.Valid}}
	var text, page strings.Builder
	if err := Text(&text, in); err != nil || !strings.Contains(text.String(), "\n  fault model: a slow disk\n  fault model: a moved clock\n") || strings.Count(text.String(), "fault model") != 2 {
		t.Errorf("%v:\n%s", err, &text)
	}
	if err := HTML(&page, in); err != nil || strings.Count(page.String(), "fault model") != 2 {
		t.Errorf("the page names %d models: %v", strings.Count(page.String(), "fault model"), err)
	}
}
