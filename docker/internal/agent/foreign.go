//go:build linux

package agent

import (
	"fmt"
	"maps"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/tcpfault"
)

// selectByAddress sends all packets between the node and its peers through the chains heard and
// said, except for answers to probes and forged resets. It accepts them afterwards, so that no rule for clients
// applies to a peer that uses the clients' port.
func (s ruleset) selectByAddress(h Hello, in, out, heard, said *nftables.Chain) error {
	const ttlOffset = 8 // in the IPv4 header
	forged := []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: ttlOffset, Len: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{tcpfault.ForgedTTL}},
	}
	s.add(in, protocol(unix.IPPROTO_TCP), forged, verdict(expr.VerdictAccept))
	s.add(out, protocol(unix.IPPROTO_TCP), forged, verdict(expr.VerdictAccept))
	for _, p := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
		s.add(in, protocol(p), port(fromPort, h.Peer, h.Peer+1), verdict(expr.VerdictAccept))
		s.add(out, protocol(p), port(fromPort, h.Peer, h.Peer+1), verdict(expr.VerdictAccept))
	}
	for _, peer := range slices.Sorted(maps.Keys(h.Peers)) {
		all, err := addresses(h, peer)
		if err != nil {
			return err
		}
		for _, addr := range all {
			s.add(in, ip(fromAddr, addr), jump(heard))
			s.add(in, ip(fromAddr, addr), verdict(expr.VerdictAccept))
			s.add(out, ip(toAddr, addr), jump(said))
			s.add(out, ip(toAddr, addr), verdict(expr.VerdictAccept))
		}
	}
	return nil
}

// dropCounted drops the TCP and UDP packets from addr, and counts those that are not probes.
func (s ruleset) dropCounted(h Hello, cut *nftables.Chain, peer string, addr [4]byte) {
	for _, p := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
		from := slices.Concat(ip(fromAddr, addr), protocol(p))
		s.add(cut, from, port(toPort, h.Peer, h.Peer+1), verdict(expr.VerdictDrop))
		s.addRule(&nftables.Rule{
			Table: s.table, Chain: cut, UserData: []byte(peer),
			Exprs: slices.Concat(from, []expr.Any{&expr.Counter{}}, verdict(expr.VerdictDrop)),
		})
	}
}

// dropped returns for each peer how many of the system's packets from it were dropped so far.
func (u *kernelRules) dropped() (map[string]int64, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.count()
}

// count adds the counters of the rules in force to those of earlier rules. The caller holds u.mu.
func (u *kernelRules) count() (map[string]int64, error) {
	sum := map[string]int64{}
	maps.Copy(sum, u.earlier)
	if !u.counting {
		return sum, nil
	}
	conn, err := nftables.New()
	if err != nil {
		return nil, err
	}
	table := &nftables.Table{Name: tableName, Family: nftables.TableFamilyIPv4}
	rules, err := conn.GetRules(table, &nftables.Chain{Name: cutChain, Table: table})
	if err != nil {
		return nil, fmt.Errorf("read the counters of dropped packets: %w", err)
	}
	for _, r := range rules {
		for _, e := range r.Exprs {
			if c, ok := e.(*expr.Counter); ok {
				sum[string(r.UserData)] += int64(c.Packets)
			}
		}
	}
	return sum, nil
}
