package run_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/chain"
	"github.com/torture-harness/torture/targets/total"
)

// Many seeds take a whole minority of five replicas or more out of service. None does so if the
// user has fixed the budget or a short time limit, or if no node can replace the leader.
func TestDrawOutagesOfMinority(t *testing.T) {
	const seeds = 100
	drawn := 0
	for seed := range uint64(seeds) {
		if m := run.Draw(chain.Target, every(seed)); m.Outages {
			if drawn++; m.Nodes < 6 || m.Budget != strconv.Itoa((m.Nodes-1)/2) {
				t.Errorf("seed %d: %d nodes and a budget of %s", seed, m.Nodes, m.Budget)
			}
		}
		limited, fixed := every(seed), every(seed)
		limited.Budget, fixed.Flags = "1", map[string]string{"order": "fixed"}
		brief := every(seed)
		brief.TimeLimit = 10 * time.Second
		if run.Draw(chain.Target, limited).Outages || run.Draw(chain.Target, brief).Outages || run.Draw(total.Target, fixed).Outages {
			t.Errorf("seed %d has outages of a minority", seed)
		}
	}
	if drawn < seeds/10 {
		t.Errorf("%d of %d seeds have outages of a minority: want a tenth or more", drawn, seeds)
	}
}
