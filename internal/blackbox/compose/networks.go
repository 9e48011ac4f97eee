package compose

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/torture-harness/torture/system"
)

// networkNames returns the keys of the networks of s, the one with the highest priority first.
func (s *service) networkNames() []string {
	if len(s.Networks) == 0 { // it has a network_mode
		return []string{"default"}
	}
	return s.NetworksByPriority()
}

// aliases returns the DNS names of a replica of s. The engine resolves each as NAME.NETWORK too.
func (r *reader) aliases(s *service, replica int) []string {
	container := cmp.Or(s.ContainerName, fmt.Sprintf("%s-%s-%d", r.project.Name, s.Name, replica+1))
	all := append(s.names(), container)
	for _, key := range s.networkNames() {
		if network := r.project.Networks[key].Name; network != "" {
			all = append(all, s.Name+"."+network, container+"."+network, cmp.Or(s.Hostname, s.Name)+"."+network)
		}
	}
	return distinct(all)
}

// networks returns the networks that the services use, and attaches the services to them. It returns
// nil if one network with any addresses will do.
func (r *reader) networks(services []*service) (all []system.Network) {
	users := map[string][]*service{}
	for _, s := range services {
		r.checkNetworkMode(s)
		for _, name := range s.networkNames() {
			if at := r.item(s, "networks", name); name != "default" && r.declared("networks", name) == nil && !at.invalid {
				r.wrong(at, "network %s is not declared. Add it to the top-level networks", name)
			}
			users[name] = append(users[name], s)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(users)) {
		all = append(all, r.network(name, users[name]))
	}
	if len(all) == 1 && all[0].Subnet == "" {
		return nil
	}
	for _, s := range services {
		for _, name := range s.networkNames() {
			s.node.Networks = append(s.node.Networks, system.Attachment{Network: name, Address: s.address(name)})
		}
	}
	return all
}

func (s *service) address(network string) string {
	if attached := s.Networks[network]; attached != nil {
		return attached.Ipv4Address
	}
	return ""
}

// needsHostNetwork reports whether s wants the network stack of the host or of another container.
func (s *service) needsHostNetwork() bool {
	return !slices.Contains([]string{"", "bridge", "default", "none"}, s.NetworkMode)
}

func (r *reader) checkNetworkMode(s *service) {
	if at := s.at("network_mode"); s.needsHostNetwork() {
		r.wrong(at, "network_mode: %s is not supported, since each container needs its own address for faults. Remove it, or pass --treat %s=off", s.NetworkMode, s.Name)
	} else if s.NetworkMode != "" {
		r.noteOnce("network_mode", at, "network_mode: %s is ignored: the container joins the default network", s.NetworkMode)
	}
}

// network returns the network with that key, and checks the static addresses of its users.
func (r *reader) network(name string, users []*service) system.Network {
	n, subnet := system.Network{Name: name}, netip.Prefix{}
	for _, pool := range r.project.Networks[name].Ipam.Config {
		if pool == nil || pool.Subnet == "" {
			continue
		}
		if prefix, err := netip.ParsePrefix(pool.Subnet); err != nil {
			r.wrong(r.declared("networks", name).near("ipam", "config"), "subnet is %q: want a range such as 172.28.0.0/16", pool.Subnet)
		} else if prefix.Addr().Is4() && !subnet.IsValid() {
			subnet, n.Gateway = prefix.Masked(), pool.Gateway
		}
	}
	stated, owners := subnet.IsValid(), map[netip.Addr]string{}
	for _, s := range filter(users, func(s *service) bool { return s.address(name) != "" }) {
		at := s.at("networks", name, "ipv4_address")
		address, err := netip.ParseAddr(s.address(name))
		switch {
		case err != nil || !address.Is4():
			r.wrong(at, "ipv4_address is %q: want an address such as 172.28.0.11", s.address(name))
		case stated && !subnet.Contains(address):
			r.wrong(at, "%s is outside of %s, the subnet of network %s. Change one of them", address, subnet, name)
		case owners[address] != "":
			r.wrong(at, "service %s has the address %s too. Choose another one", owners[address], address)
		case len(s.nodes) > 1:
			r.wrong(at, "%d replicas cannot share the address %s. Remove it", len(s.nodes), address)
		case !stated:
			subnet = widen(subnet, address)
		}
		owners[address] = s.Name
	}
	if subnet.IsValid() {
		n.Subnet = subnet.String()
	}
	if subnet.IsValid() && !stated {
		r.note(cmp.Or(r.declared("networks", name), users[0].at()), "network %s has no subnet, so it gets %s for its static addresses", name, subnet)
	}
	return n
}

// widen returns the smallest subnet of at least 256 addresses that contains subnet and address.
func widen(subnet netip.Prefix, address netip.Addr) netip.Prefix {
	if !subnet.IsValid() {
		subnet = netip.PrefixFrom(address, 24)
	}
	for !subnet.Contains(address) {
		subnet = netip.PrefixFrom(subnet.Addr(), subnet.Bits()-1)
	}
	return subnet.Masked()
}
