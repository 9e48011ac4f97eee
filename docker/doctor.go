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

// needs maps kinds of faults to the ability that an agent needs for them. Kinds that are
// missing here need only the Docker engine and the node.
var needs = map[nemesis.Kind]string{
	nemesis.Partition: agent.AbleFilter,
	nemesis.Client:    agent.AbleFilter,
	nemesis.Loss:      agent.AbleLoss,
	nemesis.Duplicate: agent.AbleDuplicate,
	nemesis.Delay:     agent.AbleQueue,
	nemesis.Reorder:   agent.AbleQueue,
	nemesis.Bandwidth: agent.AbleQueue,
}

// Doctor tries what each kind of fault needs, with an agent of its own, and returns the
// result for all kinds. It returns an error if no agent can be started. Like New, it may
// have to build torture first. Then it calls say with a message, and only ctx limits the
// time of the build.
func Doctor(ctx context.Context, say func(string)) ([]Capability, error) {
	return doctor(ctx, Config{Say: say})
}

func doctor(ctx context.Context, cfg Config) (found []Capability, err error) {
	err = withAgent(ctx, cfg, func(ctx context.Context, m *member) error {
		w := m.w
		if err := w.chooseAddresses(ctx); err != nil {
			return err
		}
		able, err := m.link.ask(ctx, agent.Request{Able: true})
		if err != nil {
			return err
		}
		selinux, err := enforcesSELinux(ctx, w.cli)
		if err != nil {
			return err
		}
		pause := errors.Join(w.cli.ContainerPause(ctx, m.agentID), w.cli.ContainerUnpause(ctx, m.agentID))
		found = capabilities(able.Able, pause, selinux)
		if err := m.tryClock(ctx); err != nil {
			found[slices.Index(nemesis.Kinds, nemesis.Clock)].Reason = "but not for real systems: " + err.Error()
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	const needsData = "for a real system with a data directory"
	disk := Capability{Kind: nemesis.Disk, OK: true, Reason: needsData}
	if err := tryVolatile(ctx, cfg); err != nil {
		found[slices.Index(nemesis.Kinds, nemesis.Power)].Reason = "but not for real systems: " + err.Error()
		disk.OK, disk.Reason = false, err.Error()
	}
	return append(found, Capability{Kind: nemesis.Corrupt, OK: true, Reason: needsData}, disk), ctx.Err()
}

// tryVolatile returns an error unless an agent can mount a disk that loses unsynced writes.
func tryVolatile(ctx context.Context, cfg Config) error {
	n := system.Node{Name: "n1", Port: httpPort, Data: []string{engine.DataDir}}
	cfg.Say, cfg.Foreign = nil, &Foreign{System: system.System{Nodes: []system.Node{n}}, Writeback: system.WritebackNone}
	return withAgent(ctx, cfg, func(ctx context.Context, m *member) error {
		if err := m.sendHello(ctx); err != nil {
			return err
		}
		_, err := m.guest.(*foreign).mountVolatile(ctx)
		return err
	})
}

// withAgent calls try with the running agent of a node that is never started.
func withAgent(ctx context.Context, cfg Config, try func(context.Context, *member) error) (err error) {
	cfg.RunID, cfg.Nodes = fmt.Sprintf("doctor-%d", os.Getpid()), []string{"n1"}
	w, err := newWorld(cfg)
	if err != nil {
		return err
	}
	if w.info, err = engine.Inspect(ctx, w.cli); err != nil {
		return errors.Join(err, w.cli.Close())
	}
	if err := w.chooseBindings(ctx); err != nil {
		return errors.Join(err, w.cli.Close())
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	return w.prepareAndStart(ctx, func(ctx context.Context) error {
		if err := w.members[0].startAgent(ctx); err != nil {
			return err
		}
		return try(ctx, w.members[0])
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

// capabilities returns which kinds of faults can be injected. able maps each ability of
// an agent to "", or to the error of trying it. pause is the error of pausing a
// container. If selinux is true, SELinux is named as a possible cause.
func capabilities(able map[string]string, pause error, selinux bool) (found []Capability) {
	for _, k := range nemesis.Kinds {
		c := Capability{Kind: k, OK: true}
		if what, ok := needs[k]; ok && able[what] != "" {
			c.OK, c.Reason = false, "the kernel or the engine's settings do not allow an agent to "+abilityText[what]+": "+able[what]
			if selinux {
				c.Reason += ". SELinux may be the cause: ausearch -m avc lists what it has denied"
			}
		}
		switch {
		case k == nemesis.Pause && pause != nil:
			c.OK, c.Reason = false, pause.Error()
		case k == nemesis.Membership:
			c.Reason = "if the target has operations to join and leave, or a compose file has x-torture.members"
		case k == nemesis.Maintenance:
			c.Reason = "if the target has other operations for administrators, or a compose file has x-torture.admin"
		}
		found = append(found, c)
	}
	return found
}

// abilityText maps each ability of an agent to its description in messages.
var abilityText = map[string]string{
	agent.AbleFilter:    "drop packets",
	agent.AbleLoss:      "drop packets by chance",
	agent.AbleDuplicate: "send packets twice",
	agent.AbleQueue:     "hold packets",
}
