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

// pinNeighbours adds a permanent ARP entry for each peer in h.Hardware. Such entries do not count
// against the kernel's limit.
func pinNeighbours(h Hello) error {
	if len(h.Hardware) == 0 {
		return nil
	}
	all, err := net.Interfaces()
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(i net.Interface) bool { return i.HardwareAddr.String() == h.Hardware[h.Node] })
	if i < 0 {
		return fmt.Errorf("no interface has the hardware address %s", h.Hardware[h.Node])
	}
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	head, err := binary.Append(nil, binary.NativeEndian, unix.NdMsg{Family: unix.AF_INET, Ifindex: int32(all[i].Index), State: unix.NUD_PERMANENT})
	if err != nil {
		return err
	}
	for peer := range h.Peers {
		ip, err := address(h, peer)
		if err != nil {
			return err
		}
		mac, err := net.ParseMAC(h.Hardware[peer])
		if err != nil {
			return fmt.Errorf("peer %s: %w", peer, err)
		}
		if _, err := conn.Execute(netlink.Message{
			Header: netlink.Header{Type: unix.RTM_NEWNEIGH, Flags: netlink.Request | netlink.Acknowledge | netlink.Create | netlink.Replace},
			Data:   attribute(attribute(slices.Clip(head), unix.NDA_DST, ip[:]), unix.NDA_LLADDR, mac),
		}); err != nil {
			return fmt.Errorf("add an ARP entry for %s: %w", peer, err)
		}
	}
	return nil
}
