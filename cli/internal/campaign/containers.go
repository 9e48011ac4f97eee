package campaign

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt/clusters"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// An Engine prepares a hunt in containers. Plan returns the errors of its functions unchanged. Without
// any functions, it plans the hunt without an engine.
type Engine struct {
	Place   run.Place
	Ready   func() error                            // fails if no containers can run
	Resolve func(*run.Trial) (system.System, error) // gets the images of a real system
	// Injectable returns those of the kinds of faults that the engine can inject. nil: all.
	Injectable func(kinds []string) ([]string, error)
}

// Plan returns the hunt of t in containers, with a process of the command run for each seed. It gets
// the images, so that the runs need not.
func (e Engine) Plan(env Env, t targets.Target, s spec.Spec) (*Campaign, error) {
	t, err := s.Amended(t)
	if err != nil {
		return nil, err
	}
	search := s.Search
	if s.Given("twice") && search.Twice > 0 {
		return nil, errors.New("--twice compares two simulated runs, and no run in containers repeats exactly. Leave it out")
	}
	given, note, err := e.Given(env, t, s)
	if err != nil {
		return nil, err
	}
	plan, tr, err := Draws(env.Conductor, t, s, given)
	if err != nil {
		return nil, err
	}
	c := newCampaign(env, s.WithFaults(given.Nemesis), tr, note)
	c.given, c.examiner = s, env.Conductor
	c.Source = clusters.NewQueue(plan, search.Share())
	cfg := c.poolConfig(env)
	if cfg.Clusters == 0 && clusters.HasFixedSubnet(tr.System) {
		cfg.Clusters = 1
	}
	c.Executor = clusters.NewPool(cfg)
	return c, nil
}

// poolConfig returns the settings for the processes that run the seeds of c.
func (c *Campaign) poolConfig(env Env) clusters.Config {
	s, search := c.Spec, c.Spec.Search
	return clusters.Config{
		Clusters: search.Workers, Limit: search.SeedLimit, KeepGoing: search.KeepGoing, Known: env.Known.Covers, KnownKinds: env.Known.Kinds(),
		Store: s.Common.Store, Limits: s.Common.Limits, Program: c.program, Say: env.Warn,
		Args: func(seed uint64) []string { return c.Spec.OfChild(seed).Args() },
	}
}

// Given returns the settings from which the seeds of a hunt of t draw their runs, and a note for the user. Without
// --nemesis, a real system has all the faults that it promises to survive, as far as its images and the engine allow them.
func (e Engine) Given(env Env, t targets.Target, s spec.Spec) (store.Manifest, string, error) {
	planned, open := s, !s.Given("nemesis")
	if open && !s.Search.Steady && t.System != nil {
		planned.Nemesis = s.PromisedFaults(t, e.Place)
		promisesNothing := planned.Nemesis == "all" // as for an unknown workload
		if !promisesNothing && clusters.BreaksConnections(t, s.Base) {
			planned.Nemesis += ",blackhole,reply-loss,reset"
		}
	}
	given, note, err := planned.Manifest(t, e.Place)
	if err != nil {
		return given, "", err
	}
	_, tr, err := Draws(env.Conductor, t, s, given)
	if err != nil {
		return given, "", err
	}
	if !s.Search.Steady {
		if err := s.Declared().Verify(); err != nil {
			return given, "", err
		}
		if set := s.Assignments(); set != nil {
			env.Warn("the hunt does not vary the settings that the environment or .env sets: " + strings.Join(set, " "))
		}
	}
	if e.Ready != nil {
		if err := e.Ready(); err != nil {
			return given, "", err
		}
	}
	if tr.System != nil && e.Resolve != nil {
		if given.Nemesis, err = e.possibleFaults(env, *tr, given.Nemesis, open); err != nil {
			return given, "", err
		}
	}
	if e.Injectable != nil {
		if given.Nemesis, err = e.Injectable(given.Nemesis); err != nil {
			return given, "", err
		}
	}
	return given, note, nil
}

// possibleFaults returns the kinds that the images of a real system allow. Unless the user has left
// the kinds open, an impossible one is an error.
func (e Engine) possibleFaults(env Env, tr run.Trial, kinds []string, open bool) ([]string, error) {
	if open {
		tr.Manifest.Nemesis = nil
	}
	resolved, err := e.Resolve(&tr)
	if err != nil {
		return nil, err
	}
	needsDisk := func(kind string) bool { return realsystem.CheckDisks(resolved, []string{kind}, nil) != nil }
	if i := slices.IndexFunc(kinds, needsDisk); i >= 0 {
		env.Warn(fmt.Sprintf("no node has a data directory, so the hunt skips %s and other disk faults", kinds[i]))
	}
	return slices.DeleteFunc(slices.Clone(kinds), needsDisk), nil
}

// Draws returns the plan for the seeds of t in containers, and the trial of the given settings. With
// --steady in s, the seeds draw nothing.
func Draws(c *conduct.Conductor, t targets.Target, s spec.Spec, given store.Manifest) (*clusters.Plan, *run.Trial, error) {
	variables := clusters.Variables{
		Declared:     len(s.Declared().Open)+len(s.Declared().Given) > 0,
		Combinations: s.Declared().Combinations(),
		Target:       func(values map[string]string) (targets.Target, error) { return s.WithSettings(t, values) },
	}
	plan, err := clusters.NewPlan(t, variables, given, s.Search.Steady, func(m store.Manifest) error {
		drawn, err := variables.Target(m.Settings)
		if err == nil {
			_, err = c.Trial(drawn, m, nil)
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	tr, err := c.Trial(t, plan.First(), nil)
	return plan, tr, err
}
