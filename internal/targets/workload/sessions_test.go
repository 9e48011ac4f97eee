package workload_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/gossip"
	"github.com/torture-harness/torture/targets/raft"
)

// A model of sessions gives no chance to the defects that it allows, and gives its own one only if
// replicas lag. The histories are those of simulated stores.
func TestChancesOfSessions(t *testing.T) {
	const own, causes = "reads that miss a write of their own session", "writes that reach a replica before their causes"
	for _, c := range []struct {
		target targets.Target
		flags  map[string]string
		limit  time.Duration
		finds  map[string][]string // by model
	}{
		{raft.Target, nil, 4 * time.Second, map[string][]string{"causal": nil}},
		{gossip.Target, map[string]string{"resolve": "lww"}, 25 * time.Second, map[string][]string{
			"causal": {own, causes}, "read-your-writes": {own}, "monotonic-writes": {causes}, "monotonic-reads": nil,
		}},
	} {
		tr, err := run.NewTrial(c.target, store.Manifest{Seed: 1, Model: "causal", Flags: c.flags, TimeLimit: c.limit}, nil)
		if err != nil {
			t.Fatal(err)
		}
		h, _, err := tr.Simulate(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for model, want := range c.finds {
			if finds, misses := workload.ClaimsOf("register", model, h, tr.Nodes...); !slices.Equal(finds, want) {
				t.Errorf("%s as %s: finds %q, want %q; misses %q", c.target.Name, model, finds, want, misses)
			}
		}
	}

	cut := workload.Told(t, "+cut write:n2:x read:n1:x? write:n1:y? read:n2:y -cut read:n1:x")
	if finds, _ := workload.ClaimsOf("register", "linearizable", cut, "n1", "n2", "n3"); len(finds) != 3 {
		t.Errorf("a partition finds %q as linearizable", finds)
	}
	finds, misses := workload.ClaimsOf("register", "causal", cut, "n1", "n2", "n3")
	if !slices.Equal(finds, []string{workload.NoReconnect.Name()}) || !strings.Contains(strings.Join(misses, "\n"), "stale reads at a cut-off node (--nemesis partition --aim one --model linearizable)") {
		t.Errorf("a partition finds %q as causal, and misses %q", finds, misses)
	}
}
