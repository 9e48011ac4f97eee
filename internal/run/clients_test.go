package run_test

import (
	"context"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/primary"
)

// A checker of what clients saw gets neither records of nodes nor the additional fields of
// their answers. All other ops keep their indices. It may still permit anomalies.
func TestClientsChecker(t *testing.T) {
	target := primary.Target
	var seen histories.History
	target.Workloads = slices.Clone(target.Workloads)
	target.Workloads[0].Clients = func(targets.Params) checker.Checker {
		return checker.Func(func(_ context.Context, h histories.History) checker.Result {
			seen = h
			return checker.Result{Verdict: checker.Valid}
		})
	}
	tr, err := run.NewTrial(target, store.Manifest{Seed: 1, Nemesis: []string{"kill"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	h, _, err := tr.Simulate(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r := tr.ClientsChecker().Check(t.Context(), h); r.Verdict != checker.Valid || seen.Len() != h.Len() {
		t.Fatalf("%s %s: %d of %d ops", r.Verdict, r.Why, seen.Len(), h.Len())
	}
	fields, records := 0, 0
	for i, op := range h.All() {
		got := seen.At(i)
		switch {
		case op.Process.Client():
			fields += len(op.Ext)
			if len(got.Ext) > 0 || string(got.Value) != string(op.Value) || got.Process != op.Process {
				t.Fatalf("clients' op %+v became %+v", op, got)
			}
		case op.Process != histories.World && !op.Process.Nemesis():
			records++
			if got.Process != histories.World || got.Value != nil {
				t.Fatalf("the record %+v is seen as %+v", op, got)
			}
		}
	}
	if fields == 0 || records == 0 {
		t.Errorf("%d additional fields and %d records in the history: want some", fields, records)
	}

	blind, err := run.NewTrial(primary.Target, store.Manifest{Seed: 1, Flags: map[string]string{"failover": "monitor"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if r := blind.ClientsChecker().Check(t.Context(), h); r.Verdict != checker.Unknown || blind.ClientsSuffice() {
		t.Errorf("registers whose writes a failover may lose: %s, want unknown", r.Verdict)
	}
}
