package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/compose"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A DryRun is the result of --dry-run: what torture has understood of a command line.
type DryRun struct {
	Command   string        `json:"dry-run"` // run or hunt
	Target    string        `json:"target"`
	World     string        `json:"world"`
	Services  []dryRunRow   `json:"services,omitempty"`
	Nodes     int           `json:"nodes,omitempty"`
	Faults    []string      `json:"faults"`
	Aim       string        `json:"aim,omitempty"`
	Schedule  string        `json:"schedule,omitempty"` // path of the file
	Seed      *uint64       `json:"seed,omitempty"`     // of a run whose settings it has drawn
	Seeds     int           `json:"seeds,omitempty"`    // of a hunt
	Workload  string        `json:"workload,omitempty"` // this and the following are absent if the seeds of a hunt draw them
	Clients   int           `json:"clients,omitempty"`
	Budget    string        `json:"budget,omitempty"`
	TimeLimit time.Duration `json:"time-limit,omitempty"`
	Notes     []string      `json:"notes,omitempty"`
	Unchecked []string      `json:"unchecked,omitempty"` // what only a real run can show
}

// DryRun plans the run or the hunt of s as far as that needs no engine.
func (p Planner) DryRun(t targets.Target, s spec.Spec, project compose.Project) (d DryRun, err error) {
	note := func(line string) { d.Notes = append(d.Notes, line) }
	plan := p.planRunWithoutEngine
	if s.Command == spec.Hunt {
		plan = p.planHuntWithoutEngine
	}
	tr, err := plan(t, s, note)
	if err != nil {
		return d, err
	}
	m := tr.Manifest
	d.Command, d.Target, d.World, d.Aim, d.Schedule = s.Command, t.Name, m.World, m.Aim, s.Schedule
	d.Nodes, d.Faults, d.Workload, d.Clients, d.Budget, d.TimeLimit = m.Nodes, append([]string{}, drill.Faults(m)...), m.Workload, m.Clients, m.Budget, m.TimeLimit
	if s.Command == spec.Hunt {
		d.describeHunt(s)
	} else if m.Swarm {
		d.Seed = &m.Seed
	}
	if m.Drill != nil {
		d.Budget = "" // none limits a command
		if note(fmt.Sprintf("after %v of load, a run would execute: %s", drill.Calm(m), m.Drill.Fault)); m.Drill.Heal != "" {
			note(fmt.Sprintf("%v after the end of that command, it would execute: %s", m.Interval, m.Drill.Heal))
		}
	}
	if tr.System != nil {
		if err := p.checkImages(*tr.System); err != nil {
			return d, err
		}
		if url := tr.System.Database; url != "" && project.Summary == "" { // the table of a compose file names its client
			note("built-in client: " + realsystem.Secrets(tr.System, nil).Command(url))
		}
		d.Services = dryRunRows(*tr.System, project)
		for _, line := range append([]string{realsystem.SharedNotice(*tr.System, m.Nemesis, tr.Triggers()), upgrade.Notice(*tr.System)}, upgrade.Warnings(*tr.System)...) {
			if line != "" {
				note(line)
			}
		}
	}
	d.Unchecked = unchecked(s, tr)
	return d, nil
}

// checkImages returns an error if a node or a job has a malformed image or recipe, in its present or its next version.
func (p Planner) checkImages(s system.System) error {
	for _, n := range slices.Concat(s.Nodes, s.Jobs) {
		if n.Image == (system.Image{}) { // the system runs already
			continue
		}
		if err := p.CheckImage(n.Image); err != nil {
			return fmt.Errorf("service %s: %w", n.Role, err)
		}
		if err := p.CheckImage(upgrade.Next(n).Image); err != nil {
			return fmt.Errorf("the upgrade of service %s: %w", n.Role, err)
		}
	}
	return nil
}

func (p Planner) planRunWithoutEngine(t targets.Target, s spec.Spec, note func(string)) (*run.Trial, error) {
	t, err := s.Amended(t)
	if err != nil {
		return nil, err
	}
	var place run.Place
	switch {
	case s.External():
		place = external.Place()
	case s.World != spec.Auto:
		place, err = Select(s.World, p.Conductor.Places)
	case t.System != nil:
		place, err = Select(worldkind.ForImages().Name, p.Conductor.Places)
	default:
		place = run.Simulator()
	}
	if err != nil {
		return nil, err
	}
	tr, _, err := p.Run(t, s, campaign.Engine{Place: place}, note)
	return tr, err
}

func (p Planner) planHuntWithoutEngine(t targets.Target, s spec.Spec, note func(string)) (*run.Trial, error) {
	env, err := p.HuntEnv(t, s, note)
	if err != nil {
		return nil, err
	}
	plan := new(campaign.Simulator).Plan
	if s.External() {
		plan = campaign.PlanSoak
	} else if s.SpawnsNodes() {
		place, err := Select(s.World, p.Conductor.Places)
		if err != nil {
			return nil, err
		}
		plan = campaign.Engine{Place: place}.Plan
	}
	c, err := plan(env, t, s)
	if err != nil {
		return nil, err
	}
	if c.Note != "" {
		note(c.Note)
	}
	if line := BudgetNote(s.Base.Budget, run.Largest(t, s.Base)); line != "" {
		note(line)
	}
	p.WarnOfHuntShortage(c, note)
	tr := *c.Trial
	if s.SpawnsNodes() && c.Spec.Nemesis != "none" { // the trial has only the faults of one seed
		tr.Manifest.Nemesis = strings.Split(c.Spec.Nemesis, ",")
	}
	return &tr, nil
}

// describeHunt adds the seeds of the hunt s, and removes the settings that they draw.
func (d *DryRun) describeHunt(s spec.Spec) {
	if !s.Endless() {
		d.Seeds = s.Search.Share().Seeds
	}
	if s.Search.Steady {
		return
	}
	d.Workload, d.Clients, d.Budget, d.TimeLimit, d.Aim = s.Base.Workload, s.Base.Clients, s.Text("budget"), s.Base.TimeLimit, s.Base.Aim
	if !targetkind.Of(s.Base).ListsNodes && !s.Given("nodes") {
		d.Nodes = 0
	}
}

// unchecked returns the conditions of a run that a dry run cannot verify.
func unchecked(s spec.Spec, tr *run.Trial) (open []string) {
	switch {
	case s.Given("on"):
		open = append(open, "the cluster and the registry")
	case len(s.System.At) > 0:
		open = append(open, "whether the nodes answer")
	case s.World == spec.Auto && tr.System == nil:
		open = append(open, "containers, which the run uses if Docker is available")
	case s.NeedsEngine() || tr.System != nil:
		open = append(open, "the Docker engine, and which faults it supports")
	}
	if tr.System == nil {
		return open
	}
	if len(s.System.At) == 0 {
		open = append(open, "the images, with their ports and volumes")
		if realsystem.CheckDisks(*tr.System, tr.Manifest.Nemesis, tr.Triggers()) != nil {
			open = append(open, "whether an image has a volume, which faults of disks need, since no node declares a data directory")
		}
	}
	if len(realsystem.Programs(*tr.System)) > 0 {
		open = append(open, "your programs, such as the client")
	}
	return open
}

// Lines returns d for a terminal, without the services, which the table of a compose file shows.
func (d DryRun) Lines() []string {
	var settings []string
	if d.Seed != nil {
		settings = append(settings, fmt.Sprint("seed ", *d.Seed))
	}
	for _, setting := range []struct {
		known bool
		text  string
	}{
		{d.Seeds > 0, plural.Count(d.Seeds, "seed")},
		{d.Nodes > 0, plural.Count(d.Nodes, "node")},
		{d.Clients > 0, plural.Count(d.Clients, "client")},
		{d.Workload != "", "workload " + d.Workload},
		{d.TimeLimit > 0, "time limit " + d.TimeLimit.String()},
	} {
		if setting.known {
			settings = append(settings, setting.text)
		}
	}
	faults := cmp.Or(strings.Join(d.Faults, ", "), "none")
	for _, part := range [][2]string{{"from the schedule ", d.Schedule}, {"aim ", d.Aim}, {"nodes that may be down at once: ", d.Budget}} {
		if part[1] != "" && len(d.Faults) > 0 {
			faults += "; " + part[0] + part[1]
		}
	}
	lines := append(slices.Clone(d.Notes), fmt.Sprintf("%-9s  system %s (--world %s): %s", d.Command, d.Target, d.World, strings.Join(settings, ", ")), "faults     "+faults)
	if d.Unchecked != nil {
		lines = append(lines, "A dry run does not check: "+strings.Join(d.Unchecked, "; "))
	}
	return append(lines, "The dry run found no problem. Nothing was started.")
}
