package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/adapter/containers"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/targets"
)

// planRun returns the trial that s describes in engine.Place, and the kinds of faults that it was given. t must
// be amended. Only the functions of engine contact an engine. warn gets the notes for the user.
func (a *app) planRun(t targets.Target, s spec.Spec, engine campaign.Engine, warn func(string)) (_ *run.Trial, faults []string, err error) {
	place := engine.Place
	m, note, err := a.givenSettings(t, s, engine, warn)
	if err != nil {
		return nil, nil, err
	}
	m.Seed = s.Seed
	if !s.Given("seed") {
		m.Seed = newSeed()
	}
	var drawn store.Manifest // the settings before the seed draws the open ones
	switch {
	case !s.Swarm:
	case s.Schedule != "":
		return nil, nil, errors.New("--swarm picks the faults, so it works only without a schedule. Leave one of the flags out")
	case !place.Repeatable() && s.World == spec.Auto:
		return nil, nil, errors.New("--swarm repeats a seed of a hunt, and each world picks different settings. Pass --world sim or --world docker")
	case !place.Repeatable():
		plan, _, err := campaign.Draws(a.conductor(), t, s, m)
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
		if _, err := a.conductor().Trial(t, m, nil); err != nil {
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
		if script, err = readFaults(a.limits, s.Schedule, t.With(t.FlagsOf(m.Bug, m.Flags)), &m); err != nil {
			return nil, nil, err
		}
		if len(s.System.Upgrades) > 0 && !slices.Contains(m.Nemesis, string(nemesis.Upgrade)) {
			return nil, nil, fmt.Errorf("--upgrade: %s has no fault upgrade. Add its steps to the schedule, or leave the flag out", s.Schedule)
		}
	}
	tr, err := a.conductor().Trial(t, m, script)
	if err != nil {
		return nil, nil, err
	}
	if place.Name == containers.Name && s.Schedule != "" && engine.Injectable != nil {
		if _, err := engine.Injectable(m.Nemesis); err != nil {
			return nil, nil, err
		}
	}
	size := tr.Manifest.Nodes
	if s.Swarm && place.Repeatable() { // the same note as in a hunt, where other seeds draw more nodes
		size = run.Largest(t, drawn)
	}
	if line := budgetNote(tr.Manifest.Budget, size); line != "" {
		warn(line)
	}
	if m.Budget == "" && strings.Contains(tr.Manifest.Budget, "=") {
		warn(fmt.Sprintf("note: faults spare a majority of each quorum, as with --budget %q. --budget minority lifts that", tr.Manifest.Budget))
	}
	if note != "" {
		warn(note)
	}
	a.warnOfRunShortage(tr, warn)
	return tr, m.Nemesis, nil
}

// withMistake returns err, the error of the engine, followed by a mistake in the flags or the schedule of the run s
// if there is one. The exit code stays that of err.
func (a *app) withMistake(err error, t targets.Target, s spec.Spec) error {
	if !errors.As(err, new(failure)) {
		return err
	}
	_, _, mistake := a.planRun(t, s, campaign.Engine{Place: a.containers.Place()}, func(string) {})
	if mistake == nil {
		return err
	}
	return failed(fmt.Errorf("%w\nThe run would not start with an engine either: %w", err, mistake))
}

// givenSettings returns the settings of a run before its seed draws any, and a note for the user. With --swarm, a real
// system has the default faults of a hunt. A run has fewer by default, so its seed would draw other settings than in the hunt.
func (a *app) givenSettings(t targets.Target, s spec.Spec, engine campaign.Engine, warn func(string)) (store.Manifest, string, error) {
	drawsFaults := engine.Place.Name == containers.Name && s.Schedule == ""
	if drawsFaults && s.Swarm && t.System != nil && !s.Given("nemesis") {
		return engine.Given(campaign.Env{Conductor: a.conductor(), Warn: warn}, t, s)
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
