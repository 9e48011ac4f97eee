package docker

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/docker/go-connections/nat"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
)

// uncancelled returns a context for a request that creates an object on the Docker
// engine. Cancelling ctx does not cancel such a request: the engine might still carry it
// out, and nobody would remove the object. The deadline is that of ctx, but at most
// engine.Timeout from now. If ctx has already ended, so has the result.
func uncancelled(ctx context.Context) (context.Context, context.CancelFunc) {
	until := time.Now().Add(engine.Timeout)
	if limit, ok := ctx.Deadline(); ok && limit.Before(until) {
		until = limit
	}
	made, cancel := context.WithDeadline(context.WithoutCancel(ctx), until)
	if ctx.Err() != nil {
		cancel() // no new request may begin
	}
	return made, cancel
}

// createNetwork creates the run's own bridge network. It is not an internal network,
// since those cannot publish ports. Instead, masquerading is off, so that containers
// cannot reach other networks. IPv6 is off even if the engine enables it by default, since
// the agents' rules do not apply to it.
func (w *World) createNetwork(ctx context.Context) error {
	ctx, cancel := uncancelled(ctx)
	defer cancel()
	_, err := w.cli.NetworkCreate(ctx, w.name(), network.CreateOptions{
		Driver:     "bridge",
		EnableIPv6: new(false),
		Labels:     engine.Labels(w.cfg.RunID),
		Options:    map[string]string{"com.docker.network.bridge.enable_ip_masquerade": "false"},
	})
	if w.noteUnconfirmed(w.name(), err); err != nil {
		return fmt.Errorf("create docker network %s: %w. To list the networks that earlier runs left, run %s clean", w.name(), err, w.cfg.Program)
	}
	return nil
}

// startAgent creates and starts the agent's container. This container brings the volume
// that node and agent share, and the network namespace that the node will join.
func (m *member) startAgent(ctx context.Context) error {
	w, t := m.w, m.guest.traits()
	port := nat.Port(fmt.Sprintf("%d/tcp", t.port))
	host := confined()
	host.NetworkMode = container.NetworkMode(w.name())
	host.PortBindings = nat.PortMap{port: w.portBindings()}
	// Only the harness needs the agent's output.
	host.LogConfig = container.LogConfig{Type: "none"}
	host.CapAdd = []string{"NET_ADMIN"}
	// SELinux would deny the agent the kernel's packet filter, despite its capability, and
	// files that the node created. Without SELinux, this option has no effect.
	host.SecurityOpt = append(host.SecurityOpt, "label=disable")
	if err := m.guest.equipAgent(ctx, host); err != nil {
		return err
	}
	if w.cfg.Sabotage == Powerless {
		host.CapAdd = nil
	}
	var env []string
	if len(host.Devices) == 0 { // only the file systems of volatile disks need several threads
		env = append(env, "GOMAXPROCS=1")
	}
	if w.cfg.Sabotage == Liar {
		env = append(env, agent.Sabotage+"="+agent.SabotageAck)
	}
	creating, cancel := uncancelled(ctx)
	defer cancel()
	created, err := w.cli.ContainerCreate(creating, &container.Config{
		Image: w.image, Cmd: agentCommand(), Env: env, Hostname: t.names[0], User: "0:0",
		OpenStdin: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		ExposedPorts: nat.PortSet{port: {}},
		Labels:       w.labels(engine.RoleAgent),
	}, host, &network.NetworkingConfig{
		EndpointsConfig: map[string]*network.EndpointSettings{w.name(): {Aliases: t.names}},
	}, nil, w.name(m.name, engine.RoleAgent))
	if w.noteUnconfirmed(w.name(m.name, engine.RoleAgent), err); err != nil {
		return m.errorf("create the fault agent: %w", err)
	}
	m.agentID = created.ID
	if err := m.checkWarnings(created.Warnings); err != nil {
		return err
	}
	m.link = &link{cli: w.cli, id: m.agentID, records: m.records.add, resume: m.resumeAgent, lost: m.agentLost}
	if err := m.link.attach(ctx); err != nil {
		return m.errorf("attach to the fault agent: %w", err)
	}
	waiting, failed := w.cli.ContainerWait(w.ctx, m.agentID, container.WaitConditionNextExit)
	if err := waitError(failed); err != nil {
		return m.errorf("monitor the fault agent: %w", err)
	}
	if err := w.cli.ContainerStart(ctx, m.agentID, container.StartOptions{}); err != nil {
		if len(host.Devices) > 0 {
			err = fmt.Errorf("%w. %s", err, powerNeeds)
		}
		return m.errorf("start the fault agent: %w", advisePublish(err))
	}
	go m.watchAgent(waiting, failed)
	return m.findAddresses(ctx, port)
}

// watchAgent waits for the end of the agent. Then it ends the run with an error, because
// faults of the node could no longer be cured.
func (m *member) watchAgent(waiting <-chan container.WaitResponse, failed <-chan error) {
	select {
	case r := <-waiting:
		switch words := m.link.lastOutput(); {
		case m.w.ctx.Err() != nil:
		case words == "" && r.StatusCode != 0:
			// An agent that fails by itself prints an error first.
			m.w.fail(&Disturbed{fmt.Sprintf("the agent of %s was ended from outside, with exit code %d", m.name, r.StatusCode)})
		default:
			m.w.fail(m.errorf("the fault agent ended with exit code %d: %q", r.StatusCode, words))
		}
	case err := <-failed:
		if m.w.ctx.Err() == nil {
			m.w.fail(m.w.diagnose(m.errorf("monitor the fault agent: %w", err)))
		}
	}
}

// findAddresses sets the addresses at which torture may reach the agent. They are also
// those of the node, since the node uses the agent's network namespace.
func (m *member) findAddresses(ctx context.Context, port nat.Port) error {
	c, err := engine.InspectContainer(ctx, m.w.cli, m.agentID)
	if err != nil {
		return m.errorf("inspect the fault agent: %w", err)
	}
	e := c.NetworkSettings.Networks[m.w.name()]
	published := c.NetworkSettings.Ports[port]
	if e == nil || e.IPAddress == "" || len(published) == 0 {
		return m.errorf("the fault agent has no address or no published port: its container ended with exit code %d", c.State.ExitCode)
	}
	m.ip, m.mac = e.IPAddress, e.MacAddress
	m.addresses = m.w.addressesOf(m.ip, m.guest.traits().port, published)
	return nil
}

// startNode tells the agent the peers' addresses, and starts the node's container. It
// returns when the node answers.
func (m *member) startNode(ctx context.Context) error {
	greeting, cancel := context.WithTimeout(ctx, engine.Timeout)
	defer cancel()
	if err := m.sendHello(greeting); err != nil {
		return m.errorf("connect to the fault agent: %w", err)
	}
	return m.guest.launch(ctx)
}

// createNode creates the node's container in the agent's network namespace. It adds the settings
// that all guests have.
func (m *member) createNode(ctx context.Context, config *container.Config, host *container.HostConfig) error {
	w := m.w
	config.AttachStdout, config.AttachStderr, config.Labels = true, true, w.labels(engine.RoleNode)
	host.NetworkMode = container.NetworkMode("container:" + m.agentID)
	if w.cfg.CPUs > 0 { // in short periods, so that a node never pauses for long
		const period = 10 * time.Millisecond
		host.CPUPeriod = period.Microseconds()
		host.CPUQuota = max(time.Millisecond.Microseconds(), int64(w.cfg.CPUs*float64(period.Microseconds())))
	}
	// The run's directory has the node's log. This copy is for the command docker logs.
	host.LogConfig = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "16m", "max-file": "1"}}
	creating, done := uncancelled(ctx)
	defer done()
	created, err := w.cli.ContainerCreate(creating, config, host, nil, nil, w.name(m.name))
	if w.noteUnconfirmed(w.name(m.name), err); err != nil {
		return m.errorf("create: %w", err)
	}
	m.nodeID = created.ID
	return m.checkWarnings(created.Warnings)
}

// sendHello tells the agent its node and the peers' addresses.
// It is called at the start, and whenever a broken connection was restored.
func (m *member) sendHello(ctx context.Context) error {
	h := agent.Hello{Node: m.name, Peers: map[string]string{}, Hardware: map[string]string{}, HTTP: m.guest.traits().port}
	for _, p := range m.w.members {
		if p.mac != "" {
			h.Hardware[p.name] = p.mac
		}
		if p != m {
			h.Peers[p.name] = p.ip
		}
	}
	return m.guest.greet(ctx, h)
}

// resumeAgent calls sendHello after a broken connection to the agent was restored.
func (m *member) resumeAgent() {
	ctx, cancel := context.WithTimeout(m.w.ctx, engine.Timeout)
	defer cancel()
	if err := m.sendHello(ctx); err != nil {
		m.agentLost(err)
	}
}

// agentLost ends the run with an error, because the agent runs but cannot be reached any
// more.
func (m *member) agentLost(err error) {
	if m.w.ctx.Err() == nil {
		m.w.fail(m.w.diagnose(m.errorf("reconnect to the fault agent: %w", err)))
	}
}

// checkWarnings returns an error if the Docker engine warns that it does not enforce a
// limit, such as Config.CPUs. Without that limit, the run would measure something else.
// Other warnings are logged.
func (m *member) checkWarnings(warnings []string) error {
	for _, warning := range warnings {
		if discardsLimit(warning) {
			return m.errorf("the docker engine at %s does not enforce a limit: %q. Omit --cpus, or delegate the cpu controller to a rootless engine", m.w.info.Host, warning)
		}
		m.w.log.Warn("the docker engine warns", zap.String("node", m.name), zap.String("warning", warning))
	}
	return nil
}

// discardsLimit reports whether the Docker engine's warning says that it ignores a limit.
// Engines also warn about ignored settings of other kinds.
func discardsLimit(warning string) bool {
	w := strings.ToLower(warning)
	limits := []string{"limit", "quota", "period", "cpuset", "shares"}
	return strings.Contains(w, "discarded") && slices.ContainsFunc(limits, func(l string) bool { return strings.Contains(w, l) })
}

// labels returns the labels of a container of the run with this role.
func (w *World) labels(role string) map[string]string {
	l := engine.Labels(w.cfg.RunID)
	l[engine.LabelRole] = role
	return l
}

// confined returns the settings of a container without capabilities, and with a read-only file
// system.
func confined() *container.HostConfig {
	return &container.HostConfig{CapDrop: []string{"ALL"}, ReadonlyRootfs: true, SecurityOpt: []string{"no-new-privileges"}}
}

// adviseDoctor adds to a Docker engine's error the advice to run torture doctor.
func (w *World) adviseDoctor(err error) error {
	return fmt.Errorf("%w. Run %s doctor to check the docker engine", err, w.cfg.Program)
}

// diagnose adds advice to err, the error of a request to the Docker engine. If the engine
// has stopped, the result says that first. A stopping engine breaks its connections one
// by one, so diagnose queries it for about a second.
func (w *World) diagnose(err error) error {
	for range 5 {
		if engine.Check(context.Background(), w.cli) != nil {
			return w.adviseDoctor(fmt.Errorf("the docker engine at %s is gone: %w", w.info.Host, err))
		}
		time.Sleep(200 * time.Millisecond)
	}
	return w.adviseDoctor(err)
}

// demultiplex copies a container's output to w. In r, the Docker engine has multiplexed
// stdout and stderr.
func demultiplex(w io.Writer, r io.Reader) error {
	_, err := stdcopy.StdCopy(w, w, r)
	return err
}
