// Package containers offers package docker as a run.Place, for torture's own nodes and for real
// systems.
package containers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database/drivers"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// Options are the user's choices for runs in containers.
type Options struct {
	Binary   string          // path of the program for the containers; "": this program, or a build of its source
	Publish  string          // address at which clients reach the nodes; "": the engine's address
	Sabotage docker.Sabotage // makes faults fail silently, to test that torture notices; "" outside of tests
	Say      func(string)    // prints why the image takes long; nil: nothing is printed
}

// Place returns the world that runs nodes in containers on a Docker Engine.
func (o Options) Place() run.Place {
	w := worldkind.Containers
	return run.Place{
		Name: w.Name, Title: w.Title, Kinds: slices.Sorted(slices.Values(append(docker.Kinds(), nemesis.RealKinds...))),
		Timeout: 5 * time.Second, Interval: 3 * time.Second, TimeLimit: func([]string) time.Duration { return time.Minute },
		Ready: o.ready, Resolve: resolve, Launch: o.launch,
	}
}

// AnswersSoon returns an error unless an engine answers within 3 s. The time is short, so that an
// engine that hangs does not delay a run that can use the simulator instead.
func AnswersSoon(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	_, err := docker.Available(ctx)
	return err
}

func (o Options) ready(ctx context.Context) (string, error) {
	info, err := docker.Prepare(ctx, o.Binary, o.Say)
	return fmt.Sprintf("%s %s answers", info.Product, info.Version), err
}

func resolve(ctx context.Context, tr *run.Trial, say func(string)) (system.System, error) {
	s, err := docker.Resolve(ctx, *tr.System, say)
	if err != nil {
		return s, err
	}
	if line := realsystem.Adopted(*tr.System, s); line != "" && targetkind.Of(tr.Manifest).UserDeclared {
		say(line)
	}
	if err := realsystem.CheckDisks(s, tr.Manifest.Nemesis, tr.Triggers()); err != nil {
		return s, err
	}
	if tr.Manifest.SyncTime > 0 && !slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return len(n.Data) > 0 }) {
		return s, errors.New("--sync-time needs a data directory, but no node has one. Declare a volume in the compose file, or pass --data")
	}
	for _, line := range []string{realsystem.SharedNotice(s, tr.Manifest.Nemesis, tr.Triggers()), upgrade.Notice(s), upgrade.DataNotice(s)} {
		if line != "" {
			say(line)
		}
	}
	for _, line := range upgrade.Warnings(s) {
		say(line)
	}
	return s, nil
}

// Volumes returns the directories that an image declares as volumes. It gets the image if the engine
// lacks it. The result is nil if that fails, which the run then reports.
func Volumes(ctx context.Context, image system.Image, say func(string)) []string {
	s, err := docker.Resolve(ctx, system.System{Nodes: []system.Node{{Image: image, Port: 1}}}, say)
	if err != nil {
		return nil
	}
	return s.Nodes[0].Data
}

func (o Options) launch(ctx context.Context, tr *run.Trial, s run.Setting) (run.World, error) {
	m, t := tr.Manifest, tr.Target
	patterns, _ := t.LogPatterns() // NewTrial has compiled them before
	cfg := docker.Config{
		RunID: m.ID, Dir: s.Dir, Nodes: tr.Nodes, Roles: tr.Cast.Roles(), Target: t.Name, Options: tr.Options(), Timeout: m.Timeout,
		Primary: t.Primary, Members: t.Members, CPUs: m.CPUs, Far: tr.Far(), LogPatterns: patterns, Triggers: tr.Triggers(),
		Binary: o.Binary, Publish: o.Publish, Sabotage: o.Sabotage, Log: s.Log, Say: s.Say, Program: s.Program,
	}
	if tr.System != nil {
		connect, err := drivers.Connect(t, tr.Workload, *tr.System, m.FirstKey, store.Dir(s.Dir))
		if err != nil {
			return nil, err
		}
		cfg.Foreign = &docker.Foreign{
			System: *tr.System, Connect: connect,
			Requests: tr.Workload.Requests, Workload: m.Workload, Clients: m.Clients, First: tr.First(), Seed: m.Seed,
			AskAll:    targetkind.Of(m).UserDeclared, // a wrong guess or declaration may have made a node of a helper
			Writeback: system.Writeback(m.Writeback),
			SyncTime:  m.SyncTime,
			Corrupt:   slices.ContainsFunc(m.Nemesis, faultkind.Damages),
			Clocks:    realsystem.ShiftsClocks(m.Nemesis, tr.Script),

			Connections: realsystem.TapsConnections(m.Nemesis, tr.Script, tr.Triggers()),
		}
	}
	return docker.New(ctx, cfg)
}
