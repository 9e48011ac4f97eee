//go:build linux

package agent

import (
	"encoding/binary"
	"fmt"
	"net"
	"slices"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// learnableNodes is the size of the largest cluster that works without permanent ARP entries. All
// network namespaces of a machine share one limit for learned entries, by default 1,024. A larger
// cluster exceeds it, and then loses packets without a fault.
const learnableNodes = 32

// pinNeighbours adds a permanent ARP entry for each interface of a peer in one of the node's networks,
// if its hardware address is known. Such entries do not count against the kernel's limit.
func pinNeighbours(h Hello) error {
	if len(h.Hardware) == 0 {
		return nil
	}
	subnets, err := ownSubnets()
	if err != nil {
		return err
	}
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	for peer := range h.Peers {
		for _, theirs := range interfaces(h, peer) {
			ip := net.ParseIP(theirs.Address).To4()
			i := slices.IndexFunc(subnets, func(s subnet) bool { return s.Contains(ip) })
			if i < 0 || theirs.Hardware == "" {
				continue
			}
			if err := pin(conn, subnets[i].index, ip, theirs.Hardware); err != nil {
				return fmt.Errorf("add an ARP entry for %s: %w", peer, err)
			}
		}
	}
	return nil
}

// A subnet is a network of the node, with the index of the node's interface in it.
type subnet struct {
	*net.IPNet
	index int
}

func ownSubnets() (subnets []subnet, err error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, i := range all {
		addrs, err := i.Addrs()
		if err != nil {
			return nil, err
		}
		for _, a := range addrs {
			if n, ok := a.(*net.IPNet); ok {
				subnets = append(subnets, subnet{n, i.Index})
			}
		}
	}
	return subnets, nil
}

// pin adds a permanent ARP entry at the interface with that index.
func pin(conn *netlink.Conn, index int, ip net.IP, hardware string) error {
	mac, err := net.ParseMAC(hardware)
	if err != nil {
		return err
	}
	head, err := binary.Append(nil, binary.NativeEndian, unix.NdMsg{Family: unix.AF_INET, Ifindex: int32(index), State: unix.NUD_PERMANENT})
	if err != nil {
		return err
	}
	_, err = conn.Execute(netlink.Message{
		Header: netlink.Header{Type: unix.RTM_NEWNEIGH, Flags: netlink.Request | netlink.Acknowledge | netlink.Create | netlink.Replace},
		Data:   attribute(attribute(head, unix.NDA_DST, ip), unix.NDA_LLADDR, mac),
	})
	return err
}
