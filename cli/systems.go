package cli

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/targets"
)

// separateSystems moves the real systems from a.targets to a.systems, and adds the target of --bin. It drops what the names of a user hide.
func (a *app) separateSystems() {
	all := append(slices.Clip(a.targets), programs.Target()).Unambiguous()
	a.targets = nil
	for _, t := range all {
		switch {
		case t.Programs:
			a.programs = targets.Catalogue{t}
		case t.System == nil:
			a.targets = append(a.targets, t)
		default:
			a.systems = append(a.systems, t)
		}
	}
}

// catalogue returns all targets, real systems included.
func (a *app) catalogue() targets.Catalogue { return slices.Concat(a.targets, a.programs, a.systems) }

// hiddenCheckers returns the built-in checkers whose names other checkers have taken.
// A target may also list a built-in checker itself, which then has the same description.
func (a *app) hiddenCheckers() checker.Registry {
	visible := a.catalogue().Checkers()
	builtin := slices.DeleteFunc(a.catalogue(), func(t targets.Target) bool { return !t.Builtin })
	return slices.DeleteFunc(builtin.Checkers(), func(d checker.Declaration) bool {
		return slices.ContainsFunc(visible, func(v checker.Declaration) bool { return v.Name == d.Name && v.Doc == d.Doc })
	})
}

// simulated returns the target with that name, for a command that needs the simulator.
func (a *app) simulated(name string) (targets.Target, error) {
	if slices.Contains(a.systems.Names(), name) {
		return targets.Target{}, fmt.Errorf("%s is a real system, and this command needs the simulator. Use %[2]s run %[1]s, %[2]s hunt %[1]s, or %[2]s findings", name, a.torture())
	}
	if slices.Contains(a.programs.Names(), name) {
		return targets.Target{}, fmt.Errorf("%s runs your own program, which only two commands do. Use %[2]s run --bin, or %[2]s hunt --bin", name, a.torture())
	}
	return a.targets.Named(name)
}
