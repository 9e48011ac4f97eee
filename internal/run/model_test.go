package run_test

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/chain"
	"github.com/torture-harness/torture/targets/gossip"
	"github.com/torture-harness/torture/targets/primary"
	"github.com/torture-harness/torture/targets/raft"
	"github.com/torture-harness/torture/targets/shard"
)

// The model decides the verdict on a target's registers, whatever the target permits.
func TestModelOfRegisters(t *testing.T) {
	for _, c := range []struct {
		target     targets.Target
		bug, model string
		anomaly    string // "": the run is valid
	}{
		{primary.Target, "", "", ""},
		{primary.Target, "", "linearizable", "stale-read"},
		{primary.Target, "", "causal", "WriteCORead"},
		{primary.Target, "", "monotonic-reads", ""},
		{gossip.Target, "", "causal", ""},
		{gossip.Target, "", "linearizable", "nonlinearizable"},
		{gossip.Target, "vector-compare-swapped", "causal", "unresolved-ancestor"},
		{raft.Target, "local-reads", "linearizable", "stale-read"},
		{raft.Target, "local-reads", "sequential", ""},
		{chain.Target, "", "sequential", ""},
		{shard.Range, "", "causal", ""},
	} {
		m := store.Manifest{Seed: 1, Bug: c.bug, Model: c.model, Nemesis: []string{"partition"}, TimeLimit: 6 * time.Second}
		tr, err := run.NewTrial(c.target, m, nil)
		if err != nil || tr.Manifest.Model != c.model {
			t.Fatalf("%s as %q: %v; the manifest has the model %q", c.target.Name, c.model, err, tr.Manifest.Model)
		}
		_, r, err := tr.Simulate(t.Context())
		if found := run.Kinds(r); err != nil || (r.Verdict == checker.Valid) != (c.anomaly == "") || c.anomaly != "" && !slices.Contains(found, c.anomaly) {
			t.Errorf("%s %s as %q: %v, %s %s with %v, want %q", c.target.Name, c.bug, c.model, err, r.Verdict, r.Why, found, c.anomaly)
		}
	}
}

// No run claims a model that its checker does not judge.
func TestReplacedCheckerRefusesAModel(t *testing.T) {
	target, w := raft.Target, targets.Registers(0)
	w.Checker = targets.CAS(0).Checker
	target.Workloads = []targets.Workload{w}
	for model, refused := range map[string]bool{"": false, "linearizable": false, "causal": true} {
		if _, err := run.NewTrial(target, store.Manifest{Model: model}, nil); (err != nil) != refused {
			t.Errorf("model %q: %v", model, err)
		}
	}
}

// A hunt with a model draws only workloads that take it.
func TestSwarmKeepsTheModel(t *testing.T) {
	for seed := range uint64(30) {
		m := run.Draw(raft.Target, store.Manifest{Seed: seed, Model: "causal"})
		if _, err := run.NewTrial(raft.Target, m, nil); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// A model is tested under faults, although the target promises nothing.
func TestFaultsOfAModel(t *testing.T) {
	target, m := raft.Target, store.Manifest{}
	target.Promises = nil
	if kinds := run.Simulator().Promised(target, m); kinds != nil {
		t.Errorf("without a model: %v", kinds)
	}
	m.Model = "sequential"
	if kinds := run.Simulator().Promised(target, m); len(kinds) != len(run.Simulator().Faults(target)) {
		t.Errorf("with a model: %v", kinds)
	}
}
