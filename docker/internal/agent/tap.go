//go:build linux

package agent

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/tcpfault"
)

const (
	// tapTable is apart from the table of Rules, so that each can change without the other.
	tapTable = "torture-connections"
	// forgedMark is the firewall mark of the packets that the agent forges.
	forgedMark = 0x746f7274
)

// A tap passes the node's TCP packets through a tcpfault.Tracker. That costs a round trip to the agent for
// each packet, so the tap is open only while the Tracker has a rule or a trap.
type tap struct {
	prober tcpfault.Prober

	mu      sync.Mutex
	tracker *tcpfault.Tracker // nil until needed
	open    bool
	version uint64
}

// serveConnections performs a request about the node's connections. An agent that is sabotaged breaks none.
func (a *agent) serveConnections(ctx context.Context, h Hello, r tcpfault.Request) (resp tcpfault.Response, err error) {
	t := &a.tap
	switch {
	case r.Serve:
		return resp, t.prober.Serve(h.Peer)
	case r.Hold != nil:
		return resp, t.prober.Hold(ctx, *r.Hold, h.Peer)
	case r.Try != nil:
		resp.Outcome, err = t.prober.Try(ctx, *r.Try, h.Peer)
		return resp, err
	case a.sabotaged:
		return resp, nil
	}
	tracker, err := t.start(h)
	if err != nil {
		return resp, err
	}
	queue := a.ruler.queueExpression()
	switch {
	case r.Toll != "":
		resp.Tolls = tracker.Tolls(r.Toll)
	case r.Await != "":
		resp.SentTo = tracker.Await(ctx, r.Await)
	case r.Arm != nil:
		err = t.change(h, queue, func() { tracker.Arm(*r.Arm) })
	case r.Release != "":
		err = t.change(h, queue, func() { tracker.Release(r.Release) })
	case r.Rules != nil:
		err = t.change(h, queue, func() {
			if r.Rules.Version >= t.version { // else a later request has overtaken this one
				t.version = r.Rules.Version
				tracker.SetRules(r.Rules.All)
			}
		})
	}
	return resp, err
}

// start returns the tracker. The first call connects it to the kernel's queue and to a raw socket.
func (t *tap) start(h Hello) (*tcpfault.Tracker, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tracker != nil {
		return t.tracker, nil
	}
	n := tcpfault.Node{Name: h.Node, Peers: map[netip.Addr]string{}, ProbePort: h.Peer}
	for peer := range h.Peers {
		all, err := addresses(h, peer)
		if err != nil {
			return nil, err
		}
		for _, addr := range all {
			n.Peers[netip.AddrFrom4(addr)] = peer
		}
	}
	raw, err := openRawSocket()
	if err != nil {
		return nil, err
	}
	q, err := bindQueue(queueTap)
	if err != nil {
		unix.Close(raw)
		return nil, err
	}
	n.Send = func(packet []byte) {
		// An end that has missed a reset gets another one when it next sends.
		_ = unix.Sendto(raw, packet, unix.MSG_DONTWAIT, &unix.SockaddrInet4{Addr: [4]byte(packet[toAddr:])})
	}
	tracker := tcpfault.NewTracker(n)
	go readForever(q.fd, func(message []byte) {
		for p := range packets(message) {
			if tracker.Passes(p.head, p.size, p.outbound) {
				q.sendVerdict(p.id, pass)
			} else {
				q.sendVerdict(p.id, drop)
			}
		}
	})
	t.tracker = tracker
	return tracker, nil
}

// openRawSocket returns a socket that sends whole IPv4 packets with the mark forgedMark.
func openRawSocket() (int, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err != nil {
		return 0, fmt.Errorf("open a raw socket: %w", err)
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, forgedMark); err != nil {
		unix.Close(fd)
		return 0, fmt.Errorf("mark a raw socket: %w", err)
	}
	return fd, nil
}

// tryRawSocket returns the error of opening a raw socket.
func tryRawSocket() error {
	fd, err := openRawSocket()
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// change calls apply, which changes the tracker. It then opens or closes the tap as the tracker needs.
func (t *tap) change(h Hello, queue func(uint16) expr.Any, apply func()) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	apply()
	wanted := !t.tracker.Idle()
	if wanted == t.open {
		return nil
	}
	s, err := begin(tapTable)
	if err != nil {
		return err
	}
	if wanted {
		ports, err := listeningPorts()
		if err != nil {
			return err
		}
		t.tracker.Restart(ports)
		s.addTap(h, queue)
	}
	if err := s.conn.Flush(); err != nil {
		return fmt.Errorf("set the kernel's rules for connections: %w", err)
	}
	t.open = wanted
	return nil
}

// addTap sends the node's TCP packets to queueTap, after the table of Rules has let them pass. On the
// loopback interface, only the agent's probes of itself go there.
func (s ruleset) addTap(h Hello, queue func(uint16) expr.Any) {
	in, out := s.in, s.out
	tcp, tapped, accept := protocol(unix.IPPROTO_TCP), []expr.Any{queue(queueTap)}, verdict(expr.VerdictAccept)
	forged := []expr.Any{
		&expr.Meta{Key: expr.MetaKeyMARK, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binaryutil.NativeEndian.PutUint32(forgedMark)},
	}
	s.add(in, loopbackIn(), accept)
	s.add(in, tcp, tapped)
	s.add(out, forged, accept)
	s.add(out, tcp, port(fromPort, h.Peer, h.Peer), tapped)
	s.add(out, tcp, port(toPort, h.Peer, h.Peer), tapped)
	s.add(out, loopbackOut(), accept)
	s.add(out, tcp, tapped)
}

// listeningPorts returns the TCP ports at which the node accepts connections. A socket of IPv6 may accept those of IPv4 too.
func listeningPorts() (map[uint16]bool, error) {
	const localAddress, state, listen = 1, 3, "0A" // two columns of the table, and the state TCP_LISTEN
	ports := map[uint16]bool{}
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, err := os.ReadFile(file)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // a kernel may lack IPv6
			return nil, err
		}
		for line := range strings.Lines(string(table)) {
			columns := strings.Fields(line)
			if len(columns) <= state || columns[state] != listen {
				continue
			}
			_, hex, _ := strings.Cut(columns[localAddress], ":")
			port, err := strconv.ParseUint(hex, 16, 16)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			ports[uint16(port)] = true
		}
	}
	return ports, nil
}
