package cluster

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/blackbox/egress"
)

// fences keep the containers from the host and from other machines. A fence consists of firewall rules in a container's
// network namespace. The agent that owns the namespace raises it before the container first starts.
// The engine's settings cannot do this: even on an internal network, containers reach the host at the bridge's address.
type fences struct {
	cl *Cluster
	// survey sets these.
	subnets    []netip.Prefix
	broadcasts []netip.Addr // of subnets
	host       []netip.Addr // the addresses of the engine's machine within subnets

	mu      sync.Mutex
	roles   map[*Link]string    // of the containers behind the agents that run
	blocked map[string][]string // destinations, by role
}

// The host hears a packet to broadcast or to a group in localGroups, such as that of all hosts or of mDNS. It hears
// another multicast group only after one of its programs has joined that group on the run's new bridge.
var broadcast, localGroups = netip.MustParseAddr("255.255.255.255"), netip.MustParsePrefix("224.0.0.0/24")

// openTo returns the addresses outside the run that the containers with a role may reach.
func (fs *fences) openTo(role string) (open []egress.Address, err error) {
	for _, text := range fs.cl.System().Egress[role] {
		a, err := egress.Parse(text)
		if err != nil {
			return nil, fmt.Errorf("%s is %q: want %w", egress.AllowKey, text, err)
		}
		open = append(open, a)
	}
	return open, nil
}

// pinNames adds each open name of a role to the /etc/hosts of an agent, unless that has the name. The fence blocks
// DNS servers, and a name must keep the addresses that the fence lets pass.
func (fs *fences) pinNames(ctx context.Context, role string, agent *container.HostConfig) error {
	open, err := fs.openTo(role)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(open, func(a egress.Address) bool { return egress.NamesHost(a.Name) }) {
		open = append(open, egress.Address{Name: egress.HostName})
	}
	for _, a := range open {
		hasName := func(entry string) bool { return strings.HasPrefix(strings.ToLower(entry), a.Name+":") }
		if a.Name == "" || slices.ContainsFunc(agent.ExtraHosts, hasName) {
			continue
		}
		targets, err := lookUp(ctx, a.Name)
		if err != nil {
			return fmt.Errorf("%s: %w", egress.AllowKey, err)
		}
		for _, target := range targets {
			agent.ExtraHosts = append(agent.ExtraHosts, a.Name+":"+target)
		}
	}
	return nil
}

// lookUp returns the addresses of a name as extra_hosts spells them.
func lookUp(ctx context.Context, name string) (targets []string, err error) {
	if egress.NamesHost(name) {
		return []string{egress.Host}, nil
	}
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip4", name)
	if err != nil {
		return nil, fmt.Errorf("%w. Check the name, or give it an address in extra_hosts", err)
	}
	for _, addr := range found {
		if addr.IsLoopback() { // the name is one of this machine
			return []string{egress.Host}, nil
		}
		targets = append(targets, addr.Unmap().String())
	}
	return targets, nil
}

// raise makes the agent at l raise its fence, for a container with this role and these settings. After an error, the
// container must not start.
func (fs *fences) raise(ctx context.Context, l *Link, role string, settings container.HostConfig) error {
	open, err := fs.openTo(role)
	if err != nil || slices.ContainsFunc(open, egress.Address.IsEverywhere) {
		return err
	}
	f := control.Fence{Subnets: fs.subnets, Host: fs.host, Open: open, Locked: engine.AdministersNetwork(settings)}
	f.Overheard = []netip.Prefix{localGroups, egress.Only(broadcast)}
	for _, addr := range fs.broadcasts {
		f.Overheard = append(f.Overheard, egress.Only(addr))
		for _, a := range open {
			if a.Range.Contains(broadcast) {
				f.Open = append(f.Open, egress.Address{Range: egress.Only(addr), Port: a.Port})
			}
		}
	}
	if fs.cl.Podman { // its server for the containers' names listens at the gateway
		const dnsPort = 53
		for _, addr := range fs.host {
			f.Open = append(f.Open, egress.Address{Range: egress.Only(addr), Port: dnsPort})
		}
	}
	ctx, cancel := engine.WithTimeout(ctx, fs.cl.Engine, engine.Timeout)
	defer cancel()
	if engine.IsPlainRuntime(settings.Runtime) {
		_, err = l.Control(ctx, control.Request{Fence: &f})
	} else {
		err = fmt.Errorf("the runtime %s may send packets past the kernel's firewall", settings.Runtime)
	}
	if err != nil {
		return fmt.Errorf("torture cannot keep the container from the host and other machines: %w. To run it all the same, give its service this setting in a compose file: x-torture: {%s}",
			err, egress.Setting(egress.AllowKey, []string{egress.Everywhere}))
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.roles[l] = role
	return nil
}

// raiseFence raises the fence of a node. torture's own nodes do their I/O through package node, which reaches only
// peers. So they may run on an engine without a packet filter.
func (m *Member) raiseFence(ctx context.Context) error {
	f, foreign := m.Guest.(*ForeignNode)
	role, settings := m.Name, container.HostConfig{}
	if foreign {
		role, settings = f.Node.Role, f.Settings
	}
	err := m.cl.fences.raise(ctx, m.Link, role, settings)
	if err != nil && foreign {
		return m.Errorf("%w", err)
	} else if err != nil {
		m.cl.Log.Warn("a node has no firewall", zap.String("node", m.Name), zap.Error(err))
	}
	return nil
}

// retire notes what the fence of the agent at l has blocked, and forgets that agent.
func (fs *fences) retire(l *Link) {
	ctx, cancel := context.WithTimeout(context.Background(), CallTimeout)
	defer cancel()
	answer, _ := l.Control(ctx, control.Request{Blocked: true}) // the result only adds advice
	fs.mu.Lock()
	defer fs.mu.Unlock()
	role, known := fs.roles[l]
	if !known {
		return
	}
	delete(fs.roles, l)
	for _, to := range answer.Blocked {
		address := to.String()
		switch { // the subnets may differ in the next run
		case slices.Contains(fs.host, to.Addr()):
			address = fmt.Sprintf("%s:%d", egress.Host, to.Port())
		case slices.Contains(fs.broadcasts, to.Addr()):
			address = netip.AddrPortFrom(broadcast, to.Port()).String()
		}
		fs.blocked[role] = slices.Compact(slices.Sorted(slices.Values(append(fs.blocked[role], address))))
	}
}

// report returns a message for each role with blocked packets since the last call. It is for the end of a run.
func (fs *fences) report() (messages []string) {
	fs.mu.Lock()
	links := slices.Collect(maps.Keys(fs.roles))
	fs.mu.Unlock()
	_ = parallel.Each(links, func(l *Link) error {
		fs.retire(l)
		return nil
	})
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for _, role := range slices.Sorted(maps.Keys(fs.blocked)) {
		addresses := fs.blocked[role]
		setting := egress.Setting(egress.AllowKey, slices.Concat(fs.cl.System().Egress[role], addresses))
		messages = append(messages, fmt.Sprintf("torture blocked connections from %s to %s, outside the run. If the test may change data there, give that service this setting in a compose file: x-torture: {%s}",
			role, strings.Join(addresses, ", "), setting))
	}
	clear(fs.blocked)
	return messages
}

// survey reads the addresses of the run's networks, which the engine may have chosen.
func (fs *fences) survey(ctx context.Context) error {
	interfaces, err := net.InterfaceAddrs()
	if err != nil {
		return fmt.Errorf("list the addresses of this machine: %w", err)
	}
	var own []netip.Addr
	for _, i := range interfaces {
		prefix, _ := netip.ParsePrefix(i.String()) // an invalid address is in no subnet
		own = append(own, prefix.Addr())
	}
	for _, n := range engine.Networks(fs.cl.System()) {
		name := fs.cl.Networks.name(n.Name)
		created, err := fs.cl.Engine.NetworkInspect(ctx, name, network.InspectOptions{})
		if err != nil {
			return fmt.Errorf("inspect docker network %s: %w", name, err)
		}
		for _, config := range created.IPAM.Config {
			subnet, _ := netip.ParsePrefix(config.Subnet)
			gateway, _ := netip.ParseAddr(config.Gateway)
			if subnet.Addr().Is4() {
				fs.addNetwork(subnet, gateway, own)
			}
		}
	}
	return nil
}

// addNetwork adds a subnet of the run. gateway may be invalid, and own are the addresses of torture's machine.
func (fs *fences) addNetwork(subnet netip.Prefix, gateway netip.Addr, own []netip.Addr) {
	if !gateway.IsValid() {
		gateway = subnet.Masked().Addr().Next()
	}
	last := subnet.Addr().As4()
	for i, mask := range net.CIDRMask(subnet.Bits(), 32) {
		last[i] |= ^mask
	}
	fs.subnets, fs.broadcasts = append(fs.subnets, subnet), append(fs.broadcasts, netip.AddrFrom4(last))
	if !slices.Contains(own, gateway) { // the engine runs on another machine
		own = []netip.Addr{gateway}
	}
	// A declared subnet may overlap with another network of the host, which answers for all its addresses on each bridge.
	for _, addr := range own {
		if subnet.Contains(addr) {
			fs.host = append(fs.host, addr)
		}
	}
}
