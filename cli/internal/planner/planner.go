// Package planner turns the settings of the commands run and hunt into a trial, and finds their mistakes before anything
// starts. It also makes the result of --dry-run.
package planner

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/jobfiles"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A Planner has the parts of the program that plans depend on.
type Planner struct {
	Conductor  *conduct.Conductor
	CheckImage func(system.Image) error // returns an error for a malformed name or recipe
}

// Run returns the trial that s describes in engine.Place, and the kinds of faults that it was given. t must
// be amended. Only the functions of engine contact an engine. warn gets the notes for the user.
func (p Planner) Run(t targets.Target, s spec.Spec, engine campaign.Engine, warn func(string)) (_ *run.Trial, faults []string, err error) {
	place := engine.Place
	m, note, err := p.givenSettings(t, s, engine, warn)
	if err != nil {
		return nil, nil, err
	}
	m.Seed = s.Seed
	if !s.Given("seed") {
		m.Seed = spec.NewSeed()
	}
	var drawn store.Manifest // the settings before the seed draws the open ones
	switch {
	case !s.Swarm:
	case s.Schedule != "":
		return nil, nil, errors.New("--swarm picks the faults, so it works only without a schedule. Leave one of the flags out")
	case !place.Repeatable() && s.World == spec.Auto:
		return nil, nil, errors.New("--swarm repeats a seed of a hunt, and each world picks different settings. Pass --world sim or --world docker")
	case !place.Repeatable():
		plan, _, err := campaign.Draws(p.Conductor, t, s, m)
		if err != nil {
			return nil, nil, err
		}
		m = plan.Manifest(m.Seed)
		if t, err = s.WithSettings(t, m.Settings); err != nil {
			return nil, nil, err
		}
	default:
		if m.Triggers != nil {
			return nil, nil, errors.New("--swarm repeats a seed of a hunt, whose faults have no triggers. Pass only one of --swarm and --trigger")
		}
		if _, err := p.Conductor.Trial(t, m, nil); err != nil {
			return nil, nil, err
		}
		drawn, m = m, run.Draw(t, m)
	}
	if place.External {
		m.Recovery = s.RecoveryAt(m.Workload)
	}
	var script []histories.Op
	if s.Schedule != "" {
		if err := s.CheckSchedule(); err != nil {
			return nil, nil, err
		}
		if script, err = readFaults(p.Conductor.Limits, s.Schedule, t.With(t.FlagsOf(m.Bug, m.Flags)), &m); err != nil {
			return nil, nil, err
		}
		if len(s.System.Upgrades) > 0 && !slices.Contains(m.Nemesis, string(nemesis.Upgrade)) {
			return nil, nil, fmt.Errorf("--upgrade: %s has no fault upgrade. Add its steps to the schedule, or leave the flag out", s.Schedule)
		}
	}
	tr, err := p.Conductor.Trial(t, m, script)
	if err != nil {
		return nil, nil, err
	}
	if s.Schedule != "" && engine.Injectable != nil {
		if _, err := engine.Injectable(m.Nemesis); err != nil {
			return nil, nil, err
		}
	}
	size := tr.Manifest.Nodes
	if s.Swarm && place.Repeatable() { // the same note as in a hunt, where other seeds draw more nodes
		size = run.Largest(t, drawn)
	}
	if line := BudgetNote(tr.Manifest.Budget, size); line != "" {
		warn(line)
	}
	if m.Budget == "" && strings.Contains(tr.Manifest.Budget, "=") {
		warn(fmt.Sprintf("note: faults spare a majority of each quorum, as with --budget %q. --budget minority lifts that", tr.Manifest.Budget))
	}
	if note != "" {
		warn(note)
	}
	p.warnOfRunShortage(tr, warn)
	return tr, drill.Faults(m), nil
}

// givenSettings returns the settings of a run before its seed draws any, and a note for the user. With --swarm, a real
// system has the default faults of a hunt. A run has fewer by default, so its seed would draw other settings than in the hunt.
func (p Planner) givenSettings(t targets.Target, s spec.Spec, engine campaign.Engine, warn func(string)) (store.Manifest, string, error) {
	drawsFaults := worldkind.Named(engine.Place.Name).Spawns && s.Schedule == ""
	if drawsFaults && s.Swarm && t.System != nil && !s.Given("nemesis") {
		return engine.Given(campaign.Env{Conductor: p.Conductor, Warn: warn}, t, s)
	}
	m, note, err := s.Manifest(t, engine.Place)
	if err == nil && drawsFaults && engine.Injectable != nil {
		m.Nemesis, err = engine.Injectable(m.Nemesis)
	}
	return m, note, err
}

// readFaults reads the schedule at path, and notes its kinds of faults in m. The result has
// nodes of t in place of their roles.
func readFaults(limits store.Limits, path string, t targets.Target, m *store.Manifest) ([]histories.Op, error) {
	s, lines, err := limits.ReadScheduleLines(path)
	if err != nil {
		return nil, err
	}
	cluster := t.Cluster(cmp.Or(m.Nodes, t.Size()))
	if s.Ops, err = nemesis.ResolveSchedule(s.Ops, path, lines, cluster); err != nil {
		return nil, err
	}
	if err := nemesis.CheckScript(s.Ops, cluster.Nodes); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	m.Schedule, m.Nemesis = true, nil
	for _, op := range s.Ops {
		if f, err := nemesis.Decode(op); err == nil && op.F == histories.Inject && !slices.Contains(m.Nemesis, string(f.Kind)) {
			m.Nemesis = append(m.Nemesis, string(f.Kind))
		}
	}
	return s.Ops, nil
}

// BudgetNote returns a note if a limit of the budget exceeds the number of nodes, or else "".
func BudgetNote(budget string, nodes int) string {
	for _, limit := range strings.Split(budget, ";") {
		_, amount, ofRole := strings.Cut(limit, "=")
		if !ofRole {
			amount = limit
		}
		if n, err := strconv.Atoi(strings.TrimSpace(amount)); err == nil && n > nodes {
			return fmt.Sprintf("note: --budget %s: the cluster has %s, so faults may stop all of them, as with --budget all", conduct.Quoted(budget), plural.Count(nodes, "node"))
		}
	}
	return ""
}

// Select returns the world that a value of --world names, which is the simulator or one of places.
// It does not contact an engine.
func Select(asked string, places []run.Place) (run.Place, error) {
	for _, place := range append([]run.Place{run.Simulator()}, places...) {
		if place.Name == asked && worldkind.Named(asked).Selectable {
			return place, nil
		}
	}
	return run.Place{}, fmt.Errorf("--world %s: want %s", asked, plural.List(append([]string{spec.Auto}, spec.Worlds()...), "or"))
}

// HuntEnv checks the flags of the search, and returns what the hunt of t needs from this program.
func (p Planner) HuntEnv(t targets.Target, s spec.Spec, warn func(string)) (env campaign.Env, err error) {
	if err := s.CheckHunt(); err != nil {
		return env, err
	}
	env = campaign.Env{Conductor: p.Conductor, Class: jobfiles.ClassOf(t, s.Text), Warn: warn}
	if s.Search.Known != "" {
		if env.Known, err = hunts.ReadKnown(s.Search.Known); err != nil {
			return env, fmt.Errorf("--known: %w", err)
		}
	}
	return env, nil
}
