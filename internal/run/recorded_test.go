package run

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/nemesis"
)

func TestReplayOfAReplayKeepsLateFaultsAndSizes(t *testing.T) {
	const limit, late = 10 * time.Second, 14 * time.Second
	op := nemesis.InjectOp(nemesis.Fault{ID: "kill-1", Kind: nemesis.Kill, Targets: []string{"n1"}})
	op.Process, op.Type, op.Time = nemesis.Kill.Process(), histories.Invoke, histories.Time(late)
	op.Ext = map[string]json.RawMessage{"sequence": json.RawMessage(`{"round":1}`)}
	var b histories.Builder
	if err := b.Add(op); err != nil {
		t.Fatal(err)
	}
	h, m := b.History(), store.Manifest{Schedule: true, TimeLimit: limit, Variants: []string{variant.LargeValues}}
	for range 2 {
		m, _ = RecordedFaults(m, h, "")
		if m.TimeLimit != late || m.SizedFor != limit {
			t.Errorf("the time limit is %v, with sizes for %v", m.TimeLimit, m.SizedFor)
		}
	}
}
