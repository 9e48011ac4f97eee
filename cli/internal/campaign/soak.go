package campaign

import (
	"math"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/clusters"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/targets"
)

// endlessSeeds is the number of seeds of a soak that only its time limits.
const endlessSeeds = math.MaxInt32

// PlanSoak returns the hunt of t, a system that already runs. The run of each seed is a round in a process of its own.
func PlanSoak(env Env, t targets.Target, s spec.Spec) (*Campaign, error) {
	t, err := s.Amended(t)
	if err != nil {
		return nil, err
	}
	given, _, err := s.Manifest(t, external.Place()) // its notes are about faults
	if err != nil {
		return nil, err
	}
	plan, tr, err := Draws(env.Conductor, t, s, given)
	if err != nil {
		return nil, err
	}
	if s.Endless() {
		s.Search.Seeds = endlessSeeds
	}
	note := ""
	if s.Given("generator") {
		note = `note: the generator must number its keys from the "first-key" of its hello, or a round meets the data of earlier ones`
	}
	c := newCampaign(env, s, tr, note)
	soak := clusters.NewSoak(c.poolConfig(env), clusters.NewQueue(plan, s.Search.Share()))
	soak.Removal = func(firstKey int) string { return external.Removal(*tr.System, firstKey) }
	c.Source, c.Executor = soak, soak
	return c, nil
}

// settleAsked sets the number of seeds that an endless soak was asked for: those that it has judged, and one that an
// interrupt has ended.
func settleAsked(t *hunt.Tally) {
	t.Asked = t.Seeds
	if t.State == store.Interrupted {
		t.Asked++
	}
}
