package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/go-connections/nat"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
)

// agentSettings returns the settings that all agents with a network namespace have.
func agentSettings() *container.HostConfig {
	host := Confined()
	// Only the harness needs the agent's output.
	host.LogConfig = container.LogConfig{Type: "none"}
	host.CapAdd = []string{"NET_ADMIN"}
	// SELinux would deny the agent the kernel's packet filter, despite its capability, and
	// files that the node created. Without SELinux, this option has no effect.
	host.SecurityOpt = append(host.SecurityOpt, "label=disable")
	return host
}

// agentConfig returns the process of such an agent.
func (cl *Cluster) agentConfig(hostname string, env []string) *container.Config {
	return &container.Config{
		Image: cl.Image, Cmd: AgentCommand(), Env: env, Hostname: hostname, User: "0:0", Labels: cl.Labels(engine.RoleAgent),
		OpenStdin: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}
}

// startAgent creates and starts the agent's container. This container brings the volume
// that node and agent share, and the network namespace that the node will join.
func (m *Member) startAgent(ctx context.Context) error {
	cl, t := m.cl, m.Guest.Traits()
	host, exposed := agentSettings(), nat.PortSet{}
	host.PortBindings = nat.PortMap{}
	for _, number := range append([]uint16{t.port}, t.ports[:min(len(t.ports), publishedMax)]...) {
		exposed[tcp(number)], host.PortBindings[tcp(number)] = struct{}{}, cl.publisher.portBindings()
	}
	if err := m.Guest.equipAgent(ctx, host); err != nil {
		return err
	}
	if cl.Config.Sabotage == SabotagePowerless {
		host.CapAdd = nil
	}
	var env []string
	if len(host.Devices) == 0 { // only the file systems of volatile disks need several threads
		env = append(env, "GOMAXPROCS=1")
	}
	if cl.Config.Sabotage == SabotageLiar {
		env = append(env, agent.Sabotage+"="+agent.SabotageAck)
	}
	config := cl.agentConfig(t.names[0], env)
	config.ExposedPorts = exposed
	created, err := cl.Networks.createConnected(ctx, cl.Name(m.Name, engine.RoleAgent), config, host, m.attachments(), t.names)
	if err != nil {
		if strings.Contains(err.Error(), "/dev/fuse") { // Podman looks for devices before the start
			err = VolatileError{err}
		}
		return m.Errorf("create the fault agent: %w", err)
	}
	m.AgentID = created.ID
	if err := cl.checkWarnings(m.Name, created.Warnings); err != nil {
		return err
	}
	m.Link = m.newLink()
	if err := m.Link.Attach(ctx); err != nil {
		return m.Errorf("attach to the fault agent: %w", err)
	}
	waiting, failed := cl.Engine.ContainerWait(cl.Ctx, m.AgentID, container.WaitConditionNextExit)
	if err := waitError(failed); err != nil {
		return m.Errorf("monitor the fault agent: %w", err)
	}
	if err := cl.Engine.ContainerStart(ctx, m.AgentID, container.StartOptions{}); err != nil {
		if len(host.Devices) > 0 && !errors.Is(err, context.DeadlineExceeded) {
			err = VolatileError{err}
		}
		return m.Errorf("start the fault agent: %w", advisePublish(err))
	}
	go m.watchAgent(waiting, failed)
	return m.findAddresses(ctx)
}

// newLink returns a link to the node's agent that is not connected yet.
func (m *Member) newLink() *Link {
	return &Link{cli: m.cl.Engine, ID: m.AgentID, records: m.records.add, resume: m.resumeAgent, lost: m.agentLost}
}

// watchAgent waits for the end of the agent. Then it ends the run with an error, because
// faults of the node could no longer be cured.
func (m *Member) watchAgent(waiting <-chan container.WaitResponse, failed <-chan error) {
	select {
	case r := <-waiting:
		switch words := m.Link.LastOutput(); {
		case m.cl.Ctx.Err() != nil:
		case words == "" && r.StatusCode != 0:
			// An agent that fails by itself prints an error first.
			m.cl.Fail(&Disturbed{fmt.Sprintf("the agent of %s was ended from outside, with exit code %d", m.Name, r.StatusCode)})
		default:
			m.cl.Fail(m.Errorf("the fault agent ended with exit code %d: %q", r.StatusCode, words))
		}
	case err := <-failed:
		if m.cl.Ctx.Err() == nil {
			m.cl.Fail(m.cl.diagnose(m.Errorf("monitor the fault agent: %w", err)))
		}
	}
}

// findAddresses sets the addresses at which torture may reach the agent. They are also
// those of the node, since the node uses the agent's network namespace.
func (m *Member) findAddresses(ctx context.Context) error {
	c, err := engine.InspectContainer(ctx, m.cl.Engine, m.AgentID)
	if err != nil {
		return m.Errorf("inspect the fault agent: %w", err)
	}
	port := m.Guest.Traits().port
	m.published, m.NICs = c.NetworkSettings.Ports, nil
	for _, a := range m.attachments() {
		e := c.NetworkSettings.Networks[m.cl.Networks.name(a.Network)]
		if e == nil || e.IPAddress == "" || len(m.published[tcp(port)]) == 0 {
			return m.Errorf("the fault agent has no address or no published port: its container ended with exit code %d", c.State.ExitCode)
		}
		m.NICs = append(m.NICs, NIC{a.Network, e.IPAddress, e.MacAddress})
	}
	m.IP = m.NICs[0].IP
	m.addresses = m.cl.publisher.addressesOf(m.IP, port, m.published[tcp(port)])
	return nil
}

// startNode tells the agent the peers' addresses, and starts the node's container. It
// returns when the node answers.
func (m *Member) startNode(ctx context.Context) error {
	greeting, cancel := engine.WithTimeout(ctx, m.cl.Engine, engine.Timeout)
	defer cancel()
	if err := m.SendHello(greeting); err != nil {
		return m.Errorf("connect to the fault agent: %w", err)
	}
	return m.Guest.launch(ctx)
}

// engineLog makes the engine keep a copy of a container's log, for the command docker logs. torture
// reads the one in the run's directory.
var engineLog = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "16m", "max-file": "1"}}

// createNode creates the node's container in the agent's network namespace. It adds the settings
// that all guests have.
func (m *Member) createNode(ctx context.Context, config *container.Config, host *container.HostConfig) error {
	cl := m.cl
	config.AttachStdout, config.AttachStderr, config.Labels = true, true, cl.Labels(engine.RoleNode)
	host.NetworkMode = container.NetworkMode("container:" + m.AgentID)
	if cl.Config.CPUs > 0 { // replaces a declared limit; its periods are short, so that a node never pauses for long
		const period = 10 * time.Millisecond
		host.CPUPeriod = period.Microseconds()
		host.CPUQuota = max(time.Millisecond.Microseconds(), int64(cl.Config.CPUs*float64(period.Microseconds())))
	}
	if host.CPUQuota > 0 {
		m.quotaPeriod.Store(cmp.Or(host.CPUPeriod, engine.CPUPeriod) * int64(time.Microsecond))
	}
	host.LogConfig = engineLog
	created, err := cl.CreateContainer(ctx, cl.Name(m.Name), config, host, nil)
	if err != nil {
		return m.Errorf("create: %w", err)
	}
	if n, _ := cl.System().Node(m.Name); !m.Renewable() && n.Upgrade == nil {
		m.NodeID = created.ID
	} else if m.NodeID == "" {
		m.NodeID = cl.Name(m.Name) // which outlasts the container
	}
	return cl.checkWarnings(m.Name, created.Warnings)
}

// SendHello tells the agent its node and the peers' addresses.
// It is called at the start, and whenever a broken connection was restored.
func (m *Member) SendHello(ctx context.Context) error {
	t := m.Guest.Traits()
	h := agent.Hello{Node: m.Name, Peers: map[string]string{}, Hardware: map[string]string{}, HTTP: t.port, Ports: t.ports}
	for _, p := range m.cl.PeersOf(m) {
		h.Peers[p.Name] = p.IP
		for i, n := range p.NICs {
			if i > 0 {
				h.Further = append(h.Further, agent.Interface{Peer: p.Name, Address: n.IP, Hardware: n.mac})
			} else if n.mac != "" {
				h.Hardware[p.Name] = n.mac
			}
		}
	}
	return m.Guest.greet(ctx, h)
}

// resumeAgent calls SendHello after a broken connection to the agent was restored.
func (m *Member) resumeAgent() {
	ctx, cancel := engine.WithTimeout(m.cl.Ctx, m.cl.Engine, engine.Timeout)
	defer cancel()
	if err := m.SendHello(ctx); err != nil {
		m.agentLost(err)
	}
}

// agentLost ends the run with an error, because the agent runs but cannot be reached any
// more.
func (m *Member) agentLost(err error) {
	if m.cl.Ctx.Err() == nil {
		m.cl.Fail(m.cl.diagnose(m.Errorf("reconnect to the fault agent: %w", err)))
	}
}
