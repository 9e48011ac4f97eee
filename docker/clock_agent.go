package docker

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/vdso"
)

// clockTimeout limits a request to a clock's agent.
const clockTimeout = 10 * time.Second

// plainRuntimes run a container's programs as processes of the engine's kernel. Under gVisor or in a
// virtual machine, the PID namespace would hold the sandbox instead of the node.
var plainRuntimes = []string{"", "runc", "crun", "youki", "oci", "nvidia", "io.containerd.runc.v2", "io.containerd.runtime.v1.linux"}

// A clockAgent is an agent that shifts the time of day of a foreign node. It has a container of its own
// in the node's PID namespace, so the node gains no privilege, and the agent sees no other process. The
// kernel ends it together with the node's process 1.
type clockAgent struct {
	mu      sync.Mutex
	link    *link // nil: there is no container yet
	life    int   // of the node, for which the container was created
	started bool
	created int // number of containers so far
}

// noLife marks the container of a clockAgent as useless, so that the next request gets a new one.
const noLife = -1

// ask sends r to the agent beside the container with that ID, which belongs to m. It starts the agent if
// there is none for the current process of m.
func (a *clockAgent) ask(ctx context.Context, m *member, id string, r vdso.Request) ([]vdso.Reading, error) {
	l, err := a.connect(ctx, m, id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	answer, err := l.control(ctx, control.Request{Clock: &r})
	if err == errLost {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.link == l {
			a.life = noLife
		}
		return nil, fmt.Errorf("the clock's agent has ended: %q", l.lastOutput())
	}
	return answer.Clock, err
}

// connect returns the link to the running agent for the current process of m.
func (a *clockAgent) connect(ctx context.Context, m *member, id string) (*link, error) {
	if err := a.prepare(ctx, m, id); err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.started {
		return a.link, nil
	}
	if err := m.w.cli.ContainerStart(ctx, a.link.id, container.StartOptions{}); err != nil {
		a.life = noLife
		return nil, fmt.Errorf("start the clock's agent: %w", err)
	}
	a.started = true
	return a.link, nil
}

// prepare creates the agent's container for the current process of m, unless it exists. That process
// need not run yet.
func (a *clockAgent) prepare(ctx context.Context, m *member, id string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	life := m.currentLife()
	if a.link != nil && a.life == life {
		return nil
	}
	if a.link != nil { // two agents must not undo each other's offsets
		a.link.close()
		if err := engine.RemoveContainer(ctx, m.w.cli, a.link.id); err != nil {
			return err
		}
	}
	a.created++
	l, err := m.w.createClockAgent(ctx, m.w.name(m.name, "clock", strconv.Itoa(a.created)), id)
	if err == nil {
		a.link, a.life, a.started = l, life, false
	}
	return err
}

// createClockAgent creates an agent with this name for the PID namespace of the container with that ID.
func (w *World) createClockAgent(ctx context.Context, name, id string) (*link, error) {
	c, err := engine.InspectContainer(ctx, w.cli, id)
	if err != nil {
		return nil, err
	}
	if runtime := c.HostConfig.Runtime; !slices.Contains(plainRuntimes, runtime) {
		return nil, fmt.Errorf("the container has the runtime %s, which may hide its processes in a sandbox; runc and crun do not", runtime)
	}
	host := confined()
	host.PidMode, host.NetworkMode, host.Runtime = container.PidMode("container:"+id), "none", c.HostConfig.Runtime
	host.LogConfig = container.LogConfig{Type: "none"}
	host.CapAdd = []string{"SYS_PTRACE", "DAC_OVERRIDE"}
	// SELinux and AppArmor let a process trace only those with its own label or profile.
	host.SecurityOpt = append(host.SecurityOpt, "label=disable", "apparmor=unconfined")
	env := []string{"GOMAXPROCS=1"}
	switch w.cfg.Sabotage {
	case Powerless:
		host.CapAdd = nil
	case Liar:
		env = append(env, agent.Sabotage+"="+agent.SabotageAck)
	}
	creating, done := uncancelled(ctx)
	defer done()
	created, err := w.cli.ContainerCreate(creating, &container.Config{
		Image: w.image, Cmd: agentCommand(), Env: env, User: "0:0", Labels: w.labels(engine.RoleAgent),
		OpenStdin: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, host, nil, nil, name)
	if w.noteUnconfirmed(name, err); err != nil {
		return nil, fmt.Errorf("create the clock's agent: %w", err)
	}
	// The next request notices a connection that stays broken.
	l := &link{cli: w.cli, id: created.ID, resume: func() {}, lost: func(error) {}}
	if err := l.attach(creating); err != nil {
		return nil, fmt.Errorf("attach to the clock's agent: %w", err)
	}
	context.AfterFunc(w.ctx, l.close)
	return l, nil
}

// tryClock returns an error unless a clock's agent can shift the time of day of m's own agent.
func (m *member) tryClock(ctx context.Context) error {
	offset := time.Hour
	readings, err := new(clockAgent).ask(ctx, m, m.agentID, vdso.Request{Offset: &offset, Read: true})
	if err != nil {
		return err
	}
	if got, ok := judgeReadings(readings, offset); !ok {
		return fmt.Errorf("a jump by %v shows as %s", offset, got)
	}
	return nil
}
