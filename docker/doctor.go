package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/internal/histories/runclock"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A Capability reports whether faults of a kind can be injected. Reason says why not, or
// under which condition.
type Capability struct {
	Kind   nemesis.Kind `json:"kind"`
	OK     bool         `json:"ok"`
	Reason string       `json:"reason,omitempty"`
	// BuiltInOnly is set if OK holds only for torture's own nodes, and not for real systems.
	BuiltInOnly bool `json:"built-in-only,omitempty"`
}

// notForRealSystems begins the reason of a Capability with BuiltInOnly.
const notForRealSystems = "but not for real systems: "

// unlimited reports whether the engine can inject the kind into any node.
func (c Capability) unlimited() bool { return c.OK && !c.BuiltInOnly }

// refusal returns the reason why c is not unlimited.
func (c Capability) refusal() string { return strings.TrimPrefix(c.Reason, notForRealSystems) }

// needsData is the condition of the kinds that act on files.
const needsData = "for a real system with a data directory"

// limitedToOwnNodes returns the capability of a kind that always works for torture's own nodes. err says why
// it does not work for real systems, or is nil.
func limitedToOwnNodes(k nemesis.Kind, err error) Capability {
	if err != nil {
		return Capability{Kind: k, OK: true, BuiltInOnly: true, Reason: notForRealSystems + err.Error()}
	}
	return Capability{Kind: k, OK: true}
}

// abilities are the results of trials on a Docker engine.
type abilities struct {
	agent    map[string]string // for each ability of an agent, the error of trying it, or ""
	selinux  bool              // the engine confines its containers with SELinux
	loopback bool              // see Member.ClientsUseLoopback
	pause    error             // of pausing a container
	clock    error             // of shifting the clock of a process
	volatile error             // of running a node on a disk that loses unsynced writes
}

// A Diagnosis describes an engine that can run nodes.
type Diagnosis struct {
	Faults []Capability // of all kinds
	// ClockOffset is the time by which the engine's clock is ahead of this machine's. It is negative if
	// the engine's clock is behind.
	ClockOffset time.Duration
}

// Diagnose takes a node through its whole life, compares the clocks, and tries what each kind of fault
// needs. It returns an error if the engine cannot start, restart, save or remove the node. The result
// replaces the records of Refusals.
//
// Diagnose ignores the fields of cfg that describe a run and its nodes. Like New, it may have to build
// torture first. Only ctx limits the time of that build.
func Diagnose(ctx context.Context, cfg Config) (Diagnosis, error) {
	w, err := newWorld(Config{})
	if err != nil {
		return Diagnosis{}, err
	}
	defer w.cluster.Engine.Close()
	cache, err := engine.OpenCache(ctx, w.cluster.Engine)
	if err != nil {
		return Diagnosis{}, err
	}
	var a abilities
	var d Diagnosis
	err = runTrial(ctx, cfg, "", func(ctx context.Context, w *World, m *cluster.ForeignNode) (err error) {
		if err := tryLife(ctx, w, m); err != nil {
			return err
		}
		if d.ClockOffset, err = clockOffset(ctx, m.Link); err != nil {
			return fmt.Errorf("read the engine's clock: %w", err)
		}
		return a.tryAgent(ctx, w, m, true)
	})
	if err != nil {
		return Diagnosis{}, err
	}
	if err := a.tryVolatile(ctx, cfg, tryLife); err != nil {
		return Diagnosis{}, err
	}
	d.Faults = w.capabilities(a)
	for _, c := range d.Faults {
		cache.Set(string(c.Kind), c.unlimited())
	}
	return d, nil
}

// clockOffset returns Diagnosis.ClockOffset.
func clockOffset(ctx context.Context, l *cluster.Link) (time.Duration, error) {
	var last runclock.Reading
	origin, err := runclock.Measure(runclock.From(time.Now()), func() (runclock.Reading, error) {
		r, err := l.Control(ctx, control.Request{Time: true})
		last = r.Time
		return last, err
	})
	return time.Duration(last.Wall - (origin + last.Monotonic)), err
}

// tryAgent sets the abilities that the agent of m can show. The clock needs a further container, and is
// tried only if withClock is set. An error means that the trial had no result.
func (a *abilities) tryAgent(ctx context.Context, w *World, m *cluster.ForeignNode, withClock bool) error {
	cli := w.cluster.Engine
	answer, err := m.Link.Ask(ctx, agent.Request{Able: true})
	if err != nil {
		return err
	}
	a.agent, a.loopback = answer.Able, m.ClientsUseLoopback()
	if a.selinux, err = enforcesSELinux(ctx, cli); err != nil {
		return err
	}
	a.pause = cluster.Retry(ctx, func() error { return cli.ContainerPause(ctx, m.AgentID) })
	if a.pause == nil {
		if err := cli.ContainerUnpause(ctx, m.AgentID); err != nil {
			return fmt.Errorf("resume a paused container: %w", err)
		}
	}
	if withClock {
		a.clock = w.clock.tryClock(ctx, m.Member)
	}
	return inconclusive(ctx, a.pause, a.clock)
}

// tryVolatile sets a.volatile to the error of try on a volatile disk, or to the engine's refusal of such
// a disk. It returns other errors, such as the lack of a free subnet: the trial then had no result.
func (a *abilities) tryVolatile(ctx context.Context, cfg Config, try trial) error {
	cfg.Say = nil // the notes would repeat those of the other trial, or of the run
	// The start of a container can also fail by chance, so only a repeated failure counts.
	for range 2 {
		a.volatile = nil
		err := runTrial(ctx, cfg, system.WritebackNone, func(ctx context.Context, w *World, m *cluster.ForeignNode) error {
			a.volatile = try(ctx, w, m)
			return a.volatile
		})
		if a.volatile == nil && !errors.As(err, new(cluster.VolatileError)) {
			return err
		}
		a.volatile = err
		if err := inconclusive(ctx, err); err != nil {
			return err
		}
	}
	return nil
}

// inconclusive returns an error if ctx has ended, or if one of the results of trials is a timeout or a
// lost connection. Such a result does not show that the engine lacks an ability.
func inconclusive(ctx context.Context, results ...error) error {
	for _, err := range results {
		if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, cluster.ErrLost) || client.IsErrConnectionFailed(err) {
			return err
		}
	}
	return context.Cause(ctx)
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
