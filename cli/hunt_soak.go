package cli

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/targets"
)

// soakView is the huntView for a system that already runs.
type soakView struct {
	app    *app
	target targets.Target
	spec   spec.Spec
}

func (v soakView) plan(_ context.Context, env campaign.Env) (*campaign.Campaign, error) {
	return campaign.PlanSoak(env, v.target, v.spec)
}

func (v soakView) announce(c *campaign.Campaign) campaign.Progress {
	a, search := v.app, v.spec.Search
	extent := "with " + search.SeedsText()
	if v.spec.Endless() {
		extent = fmt.Sprint("for ", search.For)
	}
	fmt.Fprintf(fitted(a.stderr), "soaking %s %s, in rounds with fresh keys; %s go unchecked\n", v.target.Name, extent, hunts.AcrossRounds)
	fate := "Their data stays there"
	if c.Trial.System.Database != "" {
		fate = "Each valid round removes its data"
	}
	a.inform("the rounds will write to " + join(external.Written(*c.Trial.System)) + ". " + fate)
	if d := c.Trial.Manifest.Drill; d != nil {
		a.inform("each round is a drill, whose fault torture cannot verify. It executes: " + d.Fault)
	}
	return campaign.Progress{Interval: search.Heartbeat, Show: func(t *hunt.Tally, finds, _ int) {
		a.inform(fmt.Sprintf("%s: %s; %s%s", plural.Count(t.Seeds, "seed"), outcomes(t), plural.Count(finds, "find"), timeLeft(t, search.For)))
	}}
}

// shrink does nothing, since a round has no faults to remove, or only that of its drill.
func (soakView) shrink(context.Context, *hunt.Tally) bool { return false }
