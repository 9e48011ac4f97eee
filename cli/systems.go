package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/runlog"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

// separateSystems moves the real systems from a.targets to a.systems.
func (a *app) separateSystems() {
	all := a.targets
	a.targets = nil
	for _, t := range all {
		if t.System == nil {
			a.targets = append(a.targets, t)
		} else {
			a.systems = append(a.systems, t)
		}
	}
}

// catalogue returns all targets, real systems included.
func (a *app) catalogue() targets.Catalogue { return slices.Concat(a.targets, a.systems) }

// simulated returns the target with that name, for a command that needs the simulator.
func (a *app) simulated(name string) (targets.Target, error) {
	if slices.Contains(a.systems.Names(), name) {
		return targets.Target{}, fmt.Errorf("%s is a real system, and this command needs the simulator. Use %[2]s run %[1]s, or %[2]s findings", name, a.torture())
	}
	return a.targets.Named(name)
}

// resolveSystem gets the images of the trial's system.
func resolveSystem(ctx context.Context, tr *run.Trial, say func(string)) (system.System, error) {
	s, err := docker.Resolve(ctx, *tr.System, say)
	if err == nil && tr.Manifest.Writeback != "" && !slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return len(n.Data) > 0 }) {
		err = errors.New("the fault power needs a data directory, but no node has one. Declare a volume in the compose file, pass --data with --image, or leave power out of --nemesis")
	}
	return s, err
}

// foreignOf returns the cluster of the trial's system, or nil if its nodes are torture's own.
// dir is the run's directory.
func foreignOf(tr *run.Trial, dir string) *docker.Foreign {
	if tr.System == nil {
		return nil
	}
	m := tr.Manifest
	f := &docker.Foreign{
		System: *tr.System, Connect: tr.Target.Connect, Workload: m.Workload, Clients: m.Clients, First: tr.First(),
		Writeback: system.Writeback(m.Writeback), Seed: m.Seed,
	}
	if p := tr.System.Client; p != nil {
		logs := runlog.New(store.Dir(dir), nil)
		f.Connect = program.Connect(*p, tr.Workload.Requests, func(node string) (io.WriteCloser, error) {
			return logs.Open(node, store.ClientLogName)
		})
	}
	return f
}
