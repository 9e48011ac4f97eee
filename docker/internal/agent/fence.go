//go:build linux

package agent

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/internal/blackbox/egress"
)

const (
	// fenceTable is apart from the tables of faults, whose changes therefore never touch it.
	fenceTable = "torture-egress"
	// lockedTable is a copy of fenceTable that no other process can change. It cannot replace fenceTable,
	// since the kernel removes it when the agent ends.
	lockedTable = fenceTable + "-locked"
	// fencePriority lets the fence see the destinations that result from NAT, before the tap queues a packet.
	fencePriority = -1
	// blockedSet has the first destinations that the fence has blocked, at most blockedMax.
	blockedSet = "blocked"
	blockedMax = 16
	dnsPort    = 53
)

// A fence keeps the packets of the agent's network namespace within the run.
type fence struct {
	mu     sync.Mutex
	owner  *nftables.Conn // of lockedTable, which lasts as long as this connection
	record *nftables.Set  // the blockedSet that packets meet first; nil: there is no fence
}

// raise installs the rules for f. It must precede the first fault, since it adds base chains: see begin.
func (fc *fence) raise(ctx context.Context, f control.Fence) error {
	fc.mu.Lock()
	defer fc.mu.Unlock()
	open, err := resolveOpen(ctx, f)
	if err != nil {
		return err
	}
	f.Open = open
	conn, err := nftables.New(nftables.WithSockOptions(enlargeNetlink))
	if err != nil {
		return err
	}
	table := conn.AddTable(&nftables.Table{Name: fenceTable, Family: nftables.TableFamilyINet})
	fc.record, err = installFence(conn, table, fencePriority, f)
	if err != nil || !f.Locked {
		return err
	}
	table = &nftables.Table{Name: lockedTable, Family: nftables.TableFamilyINet}
	own := func(c *netlink.Conn) error { return addOwnedTable(c, table) }
	fc.owner, err = nftables.New(nftables.AsLasting(), nftables.WithSockOptions(enlargeNetlink, own))
	if err != nil {
		return fmt.Errorf("lock the rules against a container with NET_ADMIN, which needs Linux 5.12: %w", err)
	}
	fc.record, err = installFence(fc.owner, table, fencePriority-1, f)
	return err
}

// resolveOpen returns f.Open with ranges in place of names. It reads only /etc/hosts, which the agent shares with the
// container behind the fence. So both mean the same address by a name.
func resolveOpen(ctx context.Context, f control.Fence) (open []egress.Address, err error) {
	hostsFile := net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("the engine has not added it to /etc/hosts")
	}}
	for _, a := range f.Open {
		if a.Name == "" {
			open = append(open, a)
			continue
		}
		found, err := hostsFile.LookupNetIP(ctx, "ip4", a.Name)
		if err != nil {
			return nil, err
		}
		if a.Name == egress.Host {
			found = append(found, f.Host...)
		}
		for _, addr := range found {
			open = append(open, egress.Address{Range: egress.Only(addr.Unmap()), Port: a.Port})
		}
	}
	return open, nil
}

// addOwnedTable adds a table that only c can change, and that nft flush ruleset spares. Package nftables sets no flags of tables.
func addOwnedTable(c *netlink.Conn, table *nftables.Table) error {
	const ownerFlag = 2 // NFT_TABLE_F_OWNER
	batch := func(kind netlink.HeaderType) netlink.Message {
		return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request}, Data: []byte{0, 0, 0, unix.NFNL_SUBSYS_NFTABLES}}
	}
	data := attribute([]byte{byte(table.Family), 0, 0, 0}, unix.NFTA_TABLE_NAME, []byte(table.Name+"\x00"))
	data = attribute(data, unix.NFTA_TABLE_FLAGS, binary.BigEndian.AppendUint32(nil, ownerFlag))
	header := netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWTABLE, Flags: netlink.Request | netlink.Acknowledge | netlink.Create}
	_, err := c.SendMessages([]netlink.Message{batch(unix.NFNL_MSG_BATCH_BEGIN), {Header: header, Data: data}, batch(unix.NFNL_MSG_BATCH_END)})
	if err != nil {
		return err
	}
	_, err = c.Receive()
	return err
}

// installFence fills table with the rules for f, whose Open has no names. It returns the table's blockedSet.
func installFence(conn *nftables.Conn, table *nftables.Table, priority nftables.ChainPriority, f control.Fence) (*nftables.Set, error) {
	s := ruleset{conn: conn, table: table, sizes: map[string]int{}}
	record := &nftables.Set{
		Table: table, Name: blockedSet, Dynamic: true, Size: blockedMax,
		KeyType: nftables.MustConcatSetType(nftables.TypeIPAddr, nftables.TypeInetService),
	}
	err := conn.AddSet(record, nil)
	if err != nil {
		return nil, err
	}
	check, block := conn.AddChain(&nftables.Chain{Name: "check", Table: table}), conn.AddChain(&nftables.Chain{Name: "block", Table: table})
	for name, hook := range map[string]*nftables.ChainHook{outChain: nftables.ChainHookOutput, "forward": nftables.ChainHookForward} {
		s.add(conn.AddChain(&nftables.Chain{Name: name, Table: table, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: &priority}), jump(check))
	}

	accept := verdict(expr.VerdictAccept)
	s.add(check, loopbackOut(), accept)
	// Connection tracking cannot be relied on for TCP: faults forge resets, and make it lose track of connections.
	s.add(check, protocol(unix.IPPROTO_TCP), opensNoConnection(), accept)
	s.add(check, isReply(), accept)
	for _, a := range f.Open {
		if a.Port == 0 {
			s.add(check, toRange(a.Range), accept)
			continue
		}
		for _, p := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
			s.add(check, toRange(a.Range), protocol(p), port(toPort, a.Port, a.Port), accept)
		}
	}
	for _, addr := range f.Host {
		s.add(check, toRange(egress.Only(addr)), jump(block))
	}
	for _, r := range f.Overheard {
		s.add(check, toRange(r), protocol(unix.IPPROTO_UDP), jump(block))
	}
	for _, inside := range slices.Concat(f.Subnets, unrouted) {
		s.add(check, toRange(inside), accept)
	}
	s.add(check, jump(block))

	for _, p := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
		s.add(block, isIPv4(), protocol(p), addDestination(record))
	}
	// A reset fails the connection at once. Without it, a service would hang where it could go on.
	s.add(block, protocol(unix.IPPROTO_TCP), []expr.Any{&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}})
	s.add(block, verdict(expr.VerdictDrop))
	return record, conn.Flush()
}

// unrouted are the destinations that no bridge passes on to another network. Clusters find their members by multicast.
var unrouted = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("224.0.0.0/4"), netip.MustParsePrefix("255.255.255.255/32")}

func isIPv4() []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.NFPROTO_IPV4}},
	}
}

// toRange returns expressions that match the packets to a range of IPv4 addresses.
func toRange(r netip.Prefix) []expr.Any {
	return append(isIPv4(),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: toAddr, Len: 4},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: net.CIDRMask(r.Bits(), 32), Xor: make([]byte, 4)},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: r.Masked().Addr().AsSlice()},
	)
}

// opensNoConnection returns expressions that match all TCP segments but the first of a connection.
func opensNoConnection() []expr.Any {
	const syn, ack = 0x02, 0x10
	return tcpFlags(syn|ack, expr.CmpOpNeq, syn)
}

// isReply returns expressions that match the packets of an exchange that the other side has begun.
func isReply() []expr.Any {
	const reply = 1 // IP_CT_DIR_REPLY
	return []expr.Any{&expr.Ct{Key: expr.CtKeyDIRECTION, Register: 1}, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{reply}}}
}

// addDestination returns expressions that add the address and the port of an IPv4 packet to set. They leave out DNS,
// since the engine's resolver asks its upstream servers for each name that no container has at the moment.
func addDestination(set *nftables.Set) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: unix.NFT_REG32_00, Base: expr.PayloadBaseNetworkHeader, Offset: toAddr, Len: 4},
		&expr.Payload{DestRegister: unix.NFT_REG32_01, Base: expr.PayloadBaseTransportHeader, Offset: toPort, Len: 2},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: unix.NFT_REG32_01, Data: binary.BigEndian.AppendUint16(nil, dnsPort)},
		&expr.Dynset{SrcRegKey: unix.NFT_REG32_00, SetID: set.ID, SetName: set.Name, Operation: unix.NFT_DYNSET_OP_ADD},
	}
}

// blocked returns the first destinations of TCP and UDP packets that the fence has blocked.
func (fc *fence) blocked() (all []netip.AddrPort, err error) {
	fc.mu.Lock()
	defer fc.mu.Unlock()
	if fc.record == nil {
		return nil, nil
	}
	elements, err := new(nftables.Conn).GetSetElements(fc.record)
	for _, e := range elements {
		all = append(all, netip.AddrPortFrom(netip.AddrFrom4([4]byte(e.Key)), binary.BigEndian.Uint16(e.Key[4:])))
	}
	return all, err
}
