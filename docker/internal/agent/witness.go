//go:build linux

package agent

import (
	"errors"
	"fmt"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// The witness counts the packets in which a node says anything to another container or to a client.
// It has a table of its own, so that its counters outlast changes of the faults' rules.
const witnessTable = "torture-witness"

// startWitness counts from zero: UDP packets, and TCP segments with the flag PSH, which ends each
// write. The agent's own probes do not count.
func startWitness(h Hello) error {
	s, err := begin(witnessTable)
	if err != nil {
		return err
	}
	const push = 0x08
	pushes := tcpFlags(push, expr.CmpOpEq, push)
	out := s.out
	s.add(out, loopbackOut(), verdict(expr.VerdictAccept))
	for _, p := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
		s.add(out, protocol(p), port(fromPort, h.Peer, h.Peer+1), verdict(expr.VerdictAccept))
		s.add(out, protocol(p), port(toPort, h.Peer, h.Peer+1), verdict(expr.VerdictAccept))
	}
	s.add(out, protocol(unix.IPPROTO_TCP), pushes, []expr.Any{&expr.Counter{}})
	s.add(out, protocol(unix.IPPROTO_UDP), []expr.Any{&expr.Counter{}})
	if err := s.conn.Flush(); err != nil {
		return fmt.Errorf("count the node's packets: %w", err)
	}
	return nil
}

// witnessed returns the number of packets since startWitness.
func witnessed() (packets int64, err error) {
	conn, err := nftables.New()
	if err != nil {
		return 0, err
	}
	table := &nftables.Table{Name: witnessTable, Family: nftables.TableFamilyIPv4}
	rules, err := conn.GetRules(table, &nftables.Chain{Name: outChain, Table: table})
	counters := 0
	for _, r := range rules {
		for _, e := range r.Exprs {
			if c, ok := e.(*expr.Counter); ok {
				counters, packets = counters+1, packets+int64(c.Packets)
			}
		}
	}
	if err == nil && counters != 2 {
		err = errors.New("the node has removed the counters of its packets")
	}
	return packets, err
}
