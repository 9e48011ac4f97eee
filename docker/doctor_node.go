package docker

import (
	"archive/tar"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/trialnode"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

// trialNode declares package trialnode as a real system. tryLife adds the image.
var trialNode = system.Node{
	Name: "n1", Role: "trial", Command: cluster.AgentCommand(), Env: []string{trialnode.Variable + "=1"},
	User: fmt.Sprint(engine.NodeUser), Port: trialnode.Port, Data: []string{trialnode.Dir},
}

// A trial gets a world in which only the agent of the node m runs.
type trial func(ctx context.Context, w *World, m *cluster.ForeignNode) error

// runTrial calls try in a cluster of its own, and removes the cluster. If try has started the node, its
// disk must have been saved too. writeback has the meaning of Foreign.Writeback.
func runTrial(ctx context.Context, cfg Config, writeback system.Writeback, try trial) error {
	if writeback != "" {
		return runTrialWith(ctx, cfg, writeback, false, try)
	}
	started := false
	noting := func(ctx context.Context, w *World, m *cluster.ForeignNode) error {
		started = true
		return try(ctx, w, m)
	}
	for range 2 { // the start of a container can also fail by chance
		if err := runTrialWith(ctx, cfg, writeback, true, noting); started || inconclusive(ctx, err) != nil {
			return err
		}
	}
	// An engine may refuse to start an agent with NET_RAW, which only the faults of connections need.
	return runTrialWith(ctx, cfg, writeback, false, try)
}

// runTrialWith is one attempt of runTrial. connections has the meaning of Foreign.Connections.
func runTrialWith(ctx context.Context, cfg Config, writeback system.Writeback, connections bool, try trial) error {
	dir, err := os.MkdirTemp("", "torture-doctor-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	w, err := newWorld(Config{
		RunID: fmt.Sprintf("doctor-%d", rand.Uint32()), Dir: dir, Nodes: []string{trialNode.Name},
		Foreign: &Foreign{System: system.System{Nodes: []system.Node{trialNode}}, Writeback: writeback, Connections: connections},
		Binary:  cfg.Binary, Publish: cfg.Publish, Say: cfg.Say, Log: cfg.Log, Program: cfg.Program, Sabotage: cfg.Sabotage,
	})
	if err != nil {
		return err
	}
	m := w.cluster.Foreigner(trialNode.Name)
	err = w.cluster.TryAgent(ctx, func(ctx context.Context, _ *cluster.Member) error { return try(ctx, w, m) })
	if err != nil || m.Life() == 0 {
		return err
	}
	if err := findSavedFile(store.Dir(dir).NodePath(m.Name, store.DiskName)); err != nil {
		return m.Errorf("the saved disk lacks the node's file: %w", err)
	}
	return nil
}

// tryMount mounts the node's volatile disk. Unlike tryLife, it works with a Config.Binary that lacks
// package trialnode.
func tryMount(ctx context.Context, _ *World, m *cluster.ForeignNode) error {
	if err := m.SendHello(ctx); err != nil {
		return err
	}
	_, err := m.MountVolatile(ctx)
	return err
}

// tryLife starts the node, crashes it, restarts it and stops it. After each start, a client must reach the
// node, and the node must have its data. With a volatile disk, the crash is a power loss.
func tryLife(ctx context.Context, w *World, m *cluster.ForeignNode) error {
	m.Node.Image.ID = w.cluster.Image
	read := func() error { return cluster.CallForWord(ctx, m.Address, trialnode.Answer(m.Life())) }
	crash := func() error {
		if w.cluster.Config.Foreign.Writeback != "" {
			return w.power.cut(ctx, m.Member)
		}
		return m.Kill(ctx, "kill")
	}
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"connect to a container", func() error { return w.cluster.ChooseAddresses(ctx) }},
		{"start a node", func() error { return m.TryNode(ctx) }},
		{"call a node", func() error { return cluster.Retry(ctx, read) }},
		{"crash a node", crash},
		{"restart a node", func() error { return m.Start(ctx) }},
		{"await a restarted node", func() error { return m.Healthy(ctx) }},
		{"read a node's data after its restart", func() error { return cluster.Retry(ctx, read) }},
		{"stop a node", func() error { return w.process.stop(ctx, m.Member, nil) }},
	} {
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

// findSavedFile returns an error unless the archive of the trial node's disk has the node's file.
func findSavedFile(archive string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	unpacked, err := zstd.NewReader(f)
	if err != nil {
		return err
	}
	defer unpacked.Close()
	for files := tar.NewReader(unpacked); ; {
		h, err := files.Next()
		if err != nil || path.Base(h.Name) == trialnode.File {
			return err
		}
	}
}
