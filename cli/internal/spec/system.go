package spec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/compose"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/database/drivers"
	"github.com/torture-harness/torture/internal/blackbox/outside"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// OwnSystem returns the target that stands for a user's system before its declaration is read.
func OwnSystem() targets.Target {
	return targets.OfSystem(system.System{Nodes: slices.Repeat([]system.Node{{Role: "SERVICE"}}, 3)})
}

// OwnFaults is the default of --nemesis for a user's system. These faults need nothing declared.
const OwnFaults = "kill,partition,pause"

// DeclaredFaults returns the kinds of faults that the declaration s of the target t adds to OwnFaults.
func DeclaredFaults(t targets.Target, s system.System) (kinds []string) {
	for _, k := range t.Faults {
		named := slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return slices.Contains(n.Survives, string(k)) })
		if named || !slices.Contains(targets.SystemFaults, k) {
			kinds = append(kinds, string(k))
		}
	}
	return kinds
}

// Declare returns the user's system that s describes. warn gets the lines that say how a compose file is
// understood, even if it has mistakes, since a flag may be the remedy. inform gets notes on slow work.
func (s Spec) Declare(ctx context.Context, warn, inform func(string)) (realsystem.Declaration, error) {
	d, p, err := s.Understand(ctx, func(image system.Image) []string { return containers.Volumes(ctx, image, inform) })
	for _, line := range Lines(p) {
		warn(line)
	}
	return d, err
}

// Lines returns the notes and the table of p.
func Lines(p compose.Project) []string {
	lines := slices.Clone(p.Notes)
	for line := range strings.Lines(p.Summary) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// Understand is like Declare, and returns the project if s names a compose file. volumes is that of
// compose.Options. If it is nil, Understand contacts no engine.
func (s Spec) Understand(ctx context.Context, volumes func(system.Image) []string) (d realsystem.Declaration, p compose.Project, err error) {
	if d, p, err = s.readSystem(ctx, volumes); err == nil {
		_, err = drivers.Of(d.System, 0) // it checks the URL's parameters and files
	}
	return d, p, err
}

func (s Spec) readSystem(ctx context.Context, volumes func(system.Image) []string) (d realsystem.Declaration, p compose.Project, err error) {
	own := s.System
	if len(own.At) > 0 {
		if d.System, err = own.running(); err != nil {
			return d, p, fmt.Errorf("--at: %w", err)
		}
		d.System.Secrets = realsystem.SecretsOfCommands(s.Drill.Fault, s.Drill.Heal).Values()
		return d, p, own.Nodes.Apply(d.System.Nodes)
	}
	if dir := os.Getenv(pod.DeclaredVariable); dir != "" {
		d, err = realsystem.Import(store.Dir(dir))
		return d, p, err
	}
	if len(own.Compose) == 0 {
		if d.System, err = own.ofImage(s.Base.Nodes); err != nil {
			return d, p, err
		}
		return d, p, errors.Join(own.Nodes.Apply(d.System.Nodes), outside.CheckImage(d.System))
	}
	p, err = compose.Load(ctx, compose.Options{
		Files: own.Compose, Treat: own.Nodes.Treat, Ports: own.Nodes.Port, Data: own.Nodes.Data, Alive: own.Nodes.Alive, FatalLogs: own.Nodes.FatalLog,
		EnvFiles: own.EnvFiles, Profiles: own.Profiles, Volumes: volumes, Database: own.composeDatabase(),
	})
	if err != nil {
		return d, p, err
	}
	d = realsystem.NewDeclaration(p.System, p.Settings, p.Given, func(values map[string]string) (system.System, error) { return p.With(ctx, values) })
	return d, p, realsystem.CheckClientIn(p.System, p.Services, own.ClientIn)
}

// For returns s with the defaults for the system from Declare, and the target of that system.
func (s Spec) For(d realsystem.Declaration) (Spec, targets.Target) {
	declared := d.System
	s.declared, s.Base.Settings = d, d.Given
	if len(s.System.At) > 0 {
		s.Nemesis, s.Base.FirstKey = "none", cmp.Or(hunted.FirstKey(), realsystem.NewFirstKey())
	}
	for _, n := range declared.Nodes {
		s.Base.Services = append(s.Base.Services, n.Role)
	}
	t := realsystem.OfSystem(declared)
	if u, ok := realsystem.DatabaseOf(&declared); ok {
		s = s.withDatabaseDefaults(t, u)
	}
	if !s.Given("nemesis") {
		s.Nemesis = strings.Join(append([]string{s.Nemesis}, DeclaredFaults(t, declared)...), ",")
	}
	return s, t
}

// Amended returns t with the programs and the images that s names.
func (s Spec) Amended(t targets.Target) (_ targets.Target, err error) {
	if t, err = s.withPrograms(t); err != nil {
		return t, err
	}
	if s.Target != "" && dburl.Is(s.System.Client) {
		return t, fmt.Errorf("--client: %s has its own client, and a URL is for your own system. Pass it with --compose or --at, in place of the target", s.Target)
	}
	if t, err = realsystem.Amended(t, s.System.program(), s.System.Image); err != nil {
		return t, err
	}
	if t, err = realsystem.WithUpgrades(t, s.System.Upgrades); err != nil {
		return t, err
	}
	return realsystem.WithClientIn(t, s.System.ClientIn, s.System.Client)
}

// withPrograms returns t with the generator and the judge of s.
func (s Spec) withPrograms(t targets.Target) (targets.Target, error) {
	programs := s.givenFlags(named("generator", "judge"))
	if len(programs) == 0 {
		return t, nil
	}
	for _, f := range programs {
		if err := CheckCommand(f.Name, s.Text(f.Name)); err != nil {
			return t, err
		}
	}
	if name := s.firstGiven(having(drawsOps)); name != "" && s.Given("generator") {
		return t, fmt.Errorf("--generator and --%s: the generator chooses all operations, and --judge judges them. Leave out --%[1]s", name)
	}
	declared := t.System(targets.Params{})
	var errs [2]error
	declared.Generator, errs[0] = realsystem.Program(s.System.Generator)
	declared.Judge, errs[1] = realsystem.Program(s.System.Judge)
	return realsystem.OfSystem(declared), errors.Join(errs[:]...)
}
