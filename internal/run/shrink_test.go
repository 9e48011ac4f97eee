package run_test

import (
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/raft"
)

// A shrunk run cannot be shrunk further. This bug shows that it takes a second search: in
// the first, operations are needed only because they delay others.
func TestShrinkLeavesNothingToShrink(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: some hundred simulations")
	}
	m := store.Manifest{Bug: "ack-before-commit"}
	for _, k := range run.Simulator().Promised(raft.Target, m) {
		m.Nemesis = append(m.Nemesis, string(k))
	}
	for m.Seed = 0; ; m.Seed++ {
		tr, err := run.NewTrial(raft.Target, run.Draw(raft.Target, m), nil)
		if err != nil {
			t.Fatal(err)
		}
		h, r, err := tr.Simulate(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if r.Verdict != checker.Invalid {
			continue
		}
		first, err := run.Shrink(t.Context(), tr, h, r, nil)
		if err != nil {
			t.Fatal(err)
		}
		small, err := run.NewTrial(raft.Target, first.Manifest, first.Script)
		if err != nil {
			t.Fatal(err)
		}
		second, err := run.Shrink(t.Context(), small, first.History, first.Result, nil)
		if err != nil {
			t.Fatal(err)
		}
		if second.Ops+second.Faults < first.Ops+first.Faults {
			t.Errorf("seed %d is shrunk to %d operations and %d faults, and then to %d and %d", m.Seed, first.Ops, first.Faults, second.Ops, second.Faults)
		}
		return
	}
}
