package docker

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/vdso"
)

// clockTimeout limits a request to a clock's agent.
const clockTimeout = 10 * time.Second

// A clockAgent is an agent that shifts the time of day of a foreign node. It has a container of its own
// in the node's PID namespace, so the node gains no privilege, and the agent sees no other process. The
// kernel ends it together with the node's process 1.
type clockAgent struct {
	mu      sync.Mutex
	link    *cluster.Link // nil: there is no container yet
	life    int           // of the node, for which the container was created
	started bool
	created int // number of containers so far
}

// noLife marks the container of a clockAgent as useless, so that the next request gets a new one.
const noLife = -1

// ask sends r to the agent beside the container with that ID, which belongs to m. It starts the agent if
// there is none for the current process of m.
func (a *clockAgent) ask(ctx context.Context, cl *cluster.Cluster, m *cluster.Member, id string, r vdso.Request) ([]vdso.Reading, error) {
	l, err := a.connect(ctx, cl, m, id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	answer, err := l.Control(ctx, control.Request{Clock: &r})
	if err == cluster.ErrLost {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.link == l {
			a.life = noLife
		}
		return nil, fmt.Errorf("the clock's agent has ended: %q", l.LastOutput())
	}
	return answer.Clock, err
}

// connect returns the link to the running agent for the current process of m.
func (a *clockAgent) connect(ctx context.Context, cl *cluster.Cluster, m *cluster.Member, id string) (*cluster.Link, error) {
	if err := a.prepare(ctx, cl, m, id); err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.started {
		return a.link, nil
	}
	if err := cl.Engine.ContainerStart(ctx, a.link.ID, container.StartOptions{}); err != nil {
		a.life = noLife
		return nil, fmt.Errorf("start the clock's agent: %w", err)
	}
	a.started = true
	return a.link, nil
}

// prepare creates the agent's container for the current process of m, unless it exists. On Docker, that
// process need not run yet.
func (a *clockAgent) prepare(ctx context.Context, cl *cluster.Cluster, m *cluster.Member, id string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	life := m.Life()
	if a.link != nil && a.life == life {
		return nil
	}
	if err := a.removeLocked(ctx, cl); err != nil { // two agents must not undo each other's offsets
		return err
	}
	a.created++
	l, err := createClockAgent(ctx, cl, cl.Name(m.Name, "clock", strconv.Itoa(a.created)), id)
	if err != nil {
		return err
	}
	a.link, a.life, a.started = l, noLife, false
	if err := l.Attach(ctx); err != nil {
		return fmt.Errorf("attach to the clock's agent: %w", err)
	}
	a.life = life
	return nil
}

// remove removes the agent's container, if there is one. Podman requires that before the removal of the node's.
func (a *clockAgent) remove(ctx context.Context, cl *cluster.Cluster) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.removeLocked(ctx, cl)
}

func (a *clockAgent) removeLocked(ctx context.Context, cl *cluster.Cluster) error {
	if a.link == nil {
		return nil
	}
	a.life = noLife
	a.link.Close()
	return engine.RemoveContainer(ctx, cl.Engine, a.link.ID)
}

// createClockAgent creates an agent with this name for the PID namespace of the container with that ID.
// The link is not connected yet.
func createClockAgent(ctx context.Context, cl *cluster.Cluster, name, id string) (*cluster.Link, error) {
	c, err := engine.InspectContainer(ctx, cl.Engine, id)
	if err != nil {
		return nil, err
	}
	if runtime := c.HostConfig.Runtime; !engine.IsPlainRuntime(runtime) {
		return nil, fmt.Errorf("the container has the runtime %s, which may hide its processes in a sandbox; runc and crun do not", runtime)
	}
	host := cluster.Confined()
	host.PidMode, host.NetworkMode, host.Runtime = container.PidMode("container:"+id), "none", c.HostConfig.Runtime
	host.LogConfig = container.LogConfig{Type: "none"}
	host.CapAdd = []string{"SYS_PTRACE", "DAC_OVERRIDE"}
	// SELinux and AppArmor let a process trace only those with its own label or profile.
	host.SecurityOpt = append(host.SecurityOpt, "label=disable", "apparmor=unconfined")
	env := []string{"GOMAXPROCS=1"}
	switch cl.Config.Sabotage {
	case Powerless:
		host.CapAdd = nil
	case Liar:
		env = append(env, agent.Sabotage+"="+agent.SabotageAck)
	}
	created, err := cl.CreateContainer(ctx, name, &container.Config{
		Image: cl.Image, Cmd: cluster.AgentCommand(), Env: env, User: "0:0", Labels: cl.Labels(engine.RoleClock),
		OpenStdin: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, host, nil)
	if err != nil {
		return nil, fmt.Errorf("create the clock's agent: %w", err)
	}
	l := cluster.NewPlainLink(cl.Engine, created.ID)
	context.AfterFunc(cl.Ctx, l.Close)
	return l, nil
}

// tryClock returns an error unless a clock's agent can shift the time of day of m's own agent.
func (ck *clockFaults) tryClock(ctx context.Context, m *cluster.Member) error {
	offset := time.Hour
	readings, err := new(clockAgent).ask(ctx, ck.cluster, m, m.AgentID, vdso.Request{Offset: &offset, Read: true})
	if err != nil {
		return err
	}
	if got, ok := judgeReadings(readings, offset); !ok {
		return fmt.Errorf("a jump by %v shows as %s", offset, got)
	}
	return nil
}
