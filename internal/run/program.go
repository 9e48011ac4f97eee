package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// This file has what differs if the simulated nodes are processes of a user's program.

// simulation returns a new simulated world for the trial. Programs write their logs to the run's directory dir, unless it is "".
func (tr *Trial) simulation(ctx context.Context, dir string) (World, error) {
	p := tr.Manifest.Program
	if p == nil {
		return tr.Simulated(), nil
	}
	w, err := programs.Start(ctx, programs.Config{
		Simulator: tr.simulator(), Workload: tr.Workload.Name, Options: tr.Options(), Rate: tr.Manifest.Rate, RealTime: p.RealTime != "", Dir: dir,
	})
	if err != nil {
		return nil, err
	}
	return w, nil
}

// completeProgram sets Manifest.Program if the target has programs, and otherwise clears it. The flags must be complete.
func (tr *Trial) completeProgram() {
	m := &tr.Manifest
	if !tr.Target.Programs {
		m.Program = nil
		return
	}
	p := *cmp.Or(m.Program, &store.Program{})
	if programs.AsksForRealTime(node.Options{Flags: m.Flags}) {
		p.RealTime = "--real-time was given"
	}
	m.Program, tr.Place.paced = &p, p.RealTime != ""
}

// checkProgram returns an error if the trial asks for something that a program cannot do.
func (tr *Trial) checkProgram() error {
	p := tr.Manifest.Program
	skews := func(op histories.Op) bool {
		f, err := nemesis.Decode(op)
		return op.Process.Nemesis() && err == nil && faultkind.Skews(f.Kind)
	}
	switch {
	case p == nil:
	case !tr.Place.InProcess():
		return errors.New("--bin runs the program in the simulator. Leave out --world")
	case p.RealTime != "" && (slices.ContainsFunc(tr.kinds, faultkind.Skews) || slices.ContainsFunc(tr.Script, skews)):
		return fmt.Errorf("the fault clock needs virtual time, which this run lacks: %s. Leave that fault out", p.RealTime)
	default:
		return maelstrom.CheckOptions(node.Options{Flags: tr.Manifest.Flags})
	}
	return nil
}

// forProgram is Draw for a target with programs. It draws only among the selected faults, since drawn links would
// lose messages unasked, and a drawn load takes a program too long.
func (d drawing) forProgram(m store.Manifest) store.Manifest {
	d.given = d.target
	m.Nodes = cmp.Or(m.Nodes, d.target.Size())
	d.faults(&m)
	return m
}
