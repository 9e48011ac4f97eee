package cluster

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/system"
)

// A NIC is the interface of a node in one network.
type NIC struct {
	network string // name in the system's declaration
	IP, mac string
}

// Networks are the bridge networks of a cluster.
type Networks struct{ cl *Cluster }

// name returns the engine's name of a declared network.
func (ns *Networks) name(declared string) string {
	i := slices.IndexFunc(ns.cl.System().Networks, func(n system.Network) bool { return n.Name == declared })
	if i <= 0 {
		return ns.cl.Name()
	}
	return ns.cl.Name(strconv.Itoa(i+1), declared)
}

// createAll creates the run's own bridge networks. Those with a subnet come first, since the
// engine might choose that subnet for another one.
func (ns *Networks) createAll(ctx context.Context) error {
	for _, fixed := range []bool{true, false} {
		for _, n := range engine.Networks(ns.cl.System()) {
			if fixed != (n.Subnet != "") {
				continue
			}
			if err := ns.create(ctx, n); err != nil {
				return err
			}
		}
	}
	return nil
}

// create creates a bridge network. Besides the fences, its settings keep containers from other networks, unless the system
// has Egress. On Docker, masquerading is off, since an internal network could not publish ports. Podman ignores that option, so
// its network is internal. Rootless Podman still publishes ports, and the machine of rootful Podman
// reaches the containers' own addresses.
//
// IPv6 is off even if the engine enables it by default, since the agents' rules do not apply to it.
func (ns *Networks) create(ctx context.Context, n system.Network) error {
	ctx, cancel := Uncancelled(ctx)
	defer cancel()
	name, routed := ns.name(n.Name), len(ns.cl.System().Egress) > 0
	_, err := ns.cl.Engine.NetworkCreate(ctx, name, network.CreateOptions{
		Driver:     "bridge",
		Internal:   ns.cl.Podman && !routed,
		EnableIPv6: new(false),
		IPAM:       engine.Addressing(ns.cl.System(), n),
		Labels:     engine.Labels(ns.cl.Config.RunID),
		Options:    map[string]string{"com.docker.network.bridge.enable_ip_masquerade": strconv.FormatBool(routed)},
	})
	if ns.cl.noteUnconfirmed(name, err); err == nil {
		return nil
	}
	if conflict := ns.subnetConflict(ctx, n); conflict != nil {
		ns.cl.Fail(conflict) // so that Start does not suspect the engine
		return conflict
	}
	return fmt.Errorf("create docker network %s: %w. To list the networks that earlier runs left, run %s clean", name, err, ns.cl.Config.Program)
}

// subnetConflict returns an error if one of the engine's networks has addresses of n's subnet.
func (ns *Networks) subnetConflict(ctx context.Context, n system.Network) error {
	subnet, err := netip.ParsePrefix(n.Subnet)
	if err != nil {
		return nil
	}
	others, _ := ns.cl.Engine.NetworkList(ctx, network.ListOptions{}) // the caller has the engine's own error
	for _, other := range others {
		for _, config := range other.IPAM.Config {
			if used, _ := netip.ParsePrefix(config.Subnet); !used.Overlaps(subnet) {
				continue
			}
			remedy := "Remove that network, as docker compose down does, or change the subnet"
			if run := other.Labels[engine.LabelRun]; run != "" {
				remedy = fmt.Sprintf("It belongs to the run %s. Wait for its end; if it has crashed, run %s clean %[1]s", run, ns.cl.Config.Program)
			}
			return fmt.Errorf("network %s needs the subnet %s, but the docker network %s uses %s. %s", n.Name, n.Subnet, other.Name, config.Subnet, remedy)
		}
	}
	return nil
}

// createConnected creates a container in the networks, where it has the given host names. The
// ID is set whenever the container exists, even with an error.
func (ns *Networks) createConnected(ctx context.Context, name string, config *container.Config, host *container.HostConfig, networks []system.Attachment, names []string) (container.CreateResponse, error) {
	endpoint := func(a system.Attachment) *network.EndpointSettings {
		e := &network.EndpointSettings{Aliases: names}
		if a.Address != "" {
			e.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: a.Address}
		}
		return e
	}
	first := ns.name(networks[0].Network)
	host.NetworkMode = container.NetworkMode(first)
	created, err := ns.cl.CreateContainer(ctx, name, config, host, &network.NetworkingConfig{
		EndpointsConfig: map[string]*network.EndpointSettings{first: endpoint(networks[0])},
	})
	if err != nil {
		return created, err
	}
	for _, a := range networks[1:] { // engines before version 25 accept only one at the creation
		if err := ns.cl.Engine.NetworkConnect(ctx, ns.name(a.Network), created.ID, endpoint(a)); err != nil {
			return created, fmt.Errorf("join network %s: %w", a.Network, err)
		}
	}
	return created, nil
}

// attachments returns the networks that the node joins.
func (m *Member) attachments() []system.Attachment {
	n, _ := m.cl.System().Node(m.Name)
	return engine.Attachments(m.cl.System(), n)
}

// Routes returns the addresses of the node to in the networks that it shares with from. In a cluster
// with one network, the result is one empty address, which stands for the only one.
func (ns *Networks) Routes(from, to *Member) (addresses []string) {
	if len(ns.cl.System().Networks) < 2 {
		return []string{""}
	}
	for _, theirs := range to.NICs {
		if slices.ContainsFunc(from.NICs, func(own NIC) bool { return own.network == theirs.network }) {
			addresses = append(addresses, theirs.IP)
		}
	}
	return addresses
}
