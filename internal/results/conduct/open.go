package conduct

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/explore"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// Trial is run.NewTrial with the conductor's worlds, and that of explored runs.
func (c *Conductor) Trial(t targets.Target, m store.Manifest, script []histories.Op) (*run.Trial, error) {
	places := c.Places
	if m.Explored != nil || worldkind.Named(m.World).Stepwise {
		places = []run.Place{explore.Place()}
	}
	tr, err := run.NewTrial(t, m, script, places...)
	if tr != nil {
		tr.Sabotage = c.Sabotage
	}
	return tr, err
}

// Open reads the run in dir, and returns it with its trial.
func (c *Conductor) Open(dir string) (*run.Trial, *store.Opened, error) {
	opened, err := c.Limits.Open(dir)
	if err != nil {
		return nil, nil, err
	}
	if n := opened.Torn; n > 0 {
		c.say(report.Plain(fmt.Sprintf("%s: the last line of %s is incomplete and was ignored", dir, plural.Count(n, "file")), 4000))
	}
	t, err := realsystem.Target(c.Targets, dir, opened.Manifest)
	if err != nil {
		return nil, nil, fmt.Errorf("%s/run.json: %w", dir, err)
	}
	var script []histories.Op
	if opened.Manifest.Schedule {
		s, err := opened.ReadSchedule(c.Limits)
		if err != nil {
			return nil, nil, err
		}
		script = s.Ops
	}
	tr, err := c.Trial(t, opened.Manifest, script)
	if err != nil {
		return nil, nil, fmt.Errorf("%s/run.json: %w", dir, err)
	}
	return tr, opened, nil
}
