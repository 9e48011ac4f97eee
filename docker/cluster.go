package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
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

// startAgent creates and starts the agent's container. This container brings the volume
// that node and agent share, and the network namespace that the node will join.
func (m *member) startAgent(ctx context.Context) error {
	w, t := m.w, m.guest.traits()
	host, exposed := confined(), nat.PortSet{}
	host.PortBindings = nat.PortMap{}
	for _, number := range append([]uint16{t.port}, t.ports[:min(len(t.ports), publishedMax)]...) {
		exposed[tcp(number)], host.PortBindings[tcp(number)] = struct{}{}, w.portBindings()
	}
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
	created, err := w.createConnected(ctx, w.name(m.name, engine.RoleAgent), &container.Config{
		Image: w.image, Cmd: agentCommand(), Env: env, Hostname: t.names[0], User: "0:0",
		OpenStdin: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		ExposedPorts: exposed,
		Labels:       w.labels(engine.RoleAgent),
	}, host, m.attachments(), t.names)
	if err != nil {
		return m.errorf("create the fault agent: %w", err)
	}
	m.agentID = created.ID
	if err := w.checkWarnings(m.name, created.Warnings); err != nil {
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
		if len(host.Devices) > 0 && !errors.Is(err, context.DeadlineExceeded) {
			err = fmt.Errorf("%w. %s", err, powerNeeds)
		}
		return m.errorf("start the fault agent: %w", advisePublish(err))
	}
	go m.watchAgent(waiting, failed)
	return m.findAddresses(ctx)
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
func (m *member) findAddresses(ctx context.Context) error {
	c, err := engine.InspectContainer(ctx, m.w.cli, m.agentID)
	if err != nil {
		return m.errorf("inspect the fault agent: %w", err)
	}
	port := m.guest.traits().port
	m.published, m.nics = c.NetworkSettings.Ports, nil
	for _, a := range m.attachments() {
		e := c.NetworkSettings.Networks[m.w.networkName(a.Network)]
		if e == nil || e.IPAddress == "" || len(m.published[tcp(port)]) == 0 {
			return m.errorf("the fault agent has no address or no published port: its container ended with exit code %d", c.State.ExitCode)
		}
		m.nics = append(m.nics, nic{a.Network, e.IPAddress, e.MacAddress})
	}
	m.ip = m.nics[0].ip
	m.addresses = m.w.addressesOf(m.ip, port, m.published[tcp(port)])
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

// engineLog makes the engine keep a copy of a container's log, for the command docker logs. torture
// reads the one in the run's directory.
var engineLog = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "16m", "max-file": "1"}}

// createNode creates the node's container in the agent's network namespace. It adds the settings
// that all guests have.
func (m *member) createNode(ctx context.Context, config *container.Config, host *container.HostConfig) error {
	w := m.w
	config.AttachStdout, config.AttachStderr, config.Labels = true, true, w.labels(engine.RoleNode)
	host.NetworkMode = container.NetworkMode("container:" + m.agentID)
	if w.cfg.CPUs > 0 { // replaces a declared limit; its periods are short, so that a node never pauses for long
		const period = 10 * time.Millisecond
		host.CPUPeriod = period.Microseconds()
		host.CPUQuota = max(time.Millisecond.Microseconds(), int64(w.cfg.CPUs*float64(period.Microseconds())))
	}
	host.LogConfig = engineLog
	creating, done := uncancelled(ctx)
	defer done()
	created, err := w.cli.ContainerCreate(creating, config, host, nil, nil, w.name(m.name))
	if w.noteUnconfirmed(w.name(m.name), err); err != nil {
		return m.errorf("create: %w", err)
	}
	if !m.renewable() {
		m.nodeID = created.ID
	} else if m.nodeID == "" {
		m.nodeID = w.name(m.name) // which outlasts the container
	}
	return w.checkWarnings(m.name, created.Warnings)
}

// sendHello tells the agent its node and the peers' addresses.
// It is called at the start, and whenever a broken connection was restored.
func (m *member) sendHello(ctx context.Context) error {
	t := m.guest.traits()
	h := agent.Hello{Node: m.name, Peers: map[string]string{}, Hardware: map[string]string{}, HTTP: t.port, Ports: t.ports}
	for _, p := range m.w.peersOf(m) {
		h.Peers[p.name] = p.ip
		for i, n := range p.nics {
			if i > 0 {
				h.Further = append(h.Further, agent.Interface{Peer: p.name, Address: n.ip, Hardware: n.mac})
			} else if n.mac != "" {
				h.Hardware[p.name] = n.mac
			}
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
// Other warnings are logged. name is that of the node.
func (w *World) checkWarnings(name string, warnings []string) error {
	for _, warning := range warnings {
		if discardsLimit(warning) {
			return fmt.Errorf("node %s: the docker engine at %s does not enforce a limit: %q. Omit --cpus or the declared limit, or delegate its controller to a rootless engine", name, w.info.Host, warning)
		}
		w.log.Warn("the docker engine warns", zap.String("node", name), zap.String("warning", warning))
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
