package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A Capability reports whether faults of a kind can be injected. Reason says why not, or
// under which condition.
type Capability struct {
	Kind   nemesis.Kind `json:"kind"`
	OK     bool         `json:"ok"`
	Reason string       `json:"reason,omitempty"`
}

// needsData is the condition of the kinds that act on files.
const needsData = "for a real system with a data directory"

// limitedToOwnNodes returns the capability of a kind that always works for torture's own nodes. err says why
// it does not work for real systems, or is nil.
func limitedToOwnNodes(k nemesis.Kind, err error) Capability {
	if err != nil {
		return Capability{Kind: k, OK: true, Reason: "but not for real systems: " + err.Error()}
	}
	return Capability{Kind: k, OK: true}
}

// abilities are the results of Doctor's trials on a Docker engine.
type abilities struct {
	agent    map[string]string // for each ability of an agent, the error of trying it, or ""
	selinux  bool              // the engine confines its containers with SELinux
	pause    error             // of pausing a container
	clock    error             // of shifting the clock of a process
	volatile error             // of mounting a disk that loses unsynced writes
}

// Doctor tries what each kind of fault needs, with an agent of its own, and returns the
// result for all kinds. It returns an error if no agent can be started. Like New, it may
// have to build torture first. Then it calls say with a message, and only ctx limits the
// time of the build.
func Doctor(ctx context.Context, say func(string)) ([]Capability, error) {
	return doctor(ctx, Config{Say: say})
}

func doctor(ctx context.Context, cfg Config) ([]Capability, error) {
	cfg.RunID, cfg.Nodes = fmt.Sprintf("doctor-%d", os.Getpid()), []string{"n1"}
	w, err := newWorld(cfg)
	if err != nil {
		return nil, err
	}
	var a abilities
	err = w.cluster.TryAgent(ctx, func(ctx context.Context, m *cluster.Member) error {
		cli := w.cluster.Engine
		if err := w.cluster.ChooseAddresses(ctx); err != nil {
			return err
		}
		answer, err := m.Link.Ask(ctx, agent.Request{Able: true})
		if err != nil {
			return err
		}
		a.agent = answer.Able
		if a.selinux, err = enforcesSELinux(ctx, cli); err != nil {
			return err
		}
		a.pause = errors.Join(cli.ContainerPause(ctx, m.AgentID), cli.ContainerUnpause(ctx, m.AgentID))
		a.clock = w.clock.tryClock(ctx, m)
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	a.volatile = tryVolatile(ctx, cfg)
	return w.capabilities(a), ctx.Err()
}

// tryVolatile returns an error unless an agent can mount a disk that loses unsynced writes.
func tryVolatile(ctx context.Context, cfg Config) error {
	n := system.Node{Name: "n1", Port: cluster.HTTPPort, Data: []string{engine.DataDir}}
	cfg.Say, cfg.Foreign = nil, &Foreign{System: system.System{Nodes: []system.Node{n}}, Writeback: system.WritebackNone}
	w, err := newWorld(cfg)
	if err != nil {
		return err
	}
	return w.cluster.TryAgent(ctx, func(ctx context.Context, m *cluster.Member) error {
		if err := m.SendHello(ctx); err != nil {
			return err
		}
		_, err := m.Guest.(*cluster.ForeignNode).MountVolatile(ctx)
		return err
	})
}

// enforcesSELinux reports whether the Docker engine confines its containers with SELinux.
func enforcesSELinux(ctx context.Context, cli *client.Client) (bool, error) {
	info, err := cli.Info(ctx)
	if err != nil {
		return false, fmt.Errorf("ask the docker engine at %s for its settings: %w", cli.DaemonHost(), err)
	}
	return slices.ContainsFunc(info.SecurityOptions, func(o string) bool { return strings.HasPrefix(o, "name=selinux") }), nil
}

// capabilities returns the capability of each kind of fault on an engine with the abilities a.
func (w *World) capabilities(a abilities) (found []Capability) {
	for _, k := range allKinds {
		found = append(found, w.families[k].capability(k, a))
	}
	return found
}
