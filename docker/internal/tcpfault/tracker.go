package tcpfault

import (
	"cmp"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"

	"github.com/torture-harness/torture/nemesis"
)

// Node describes the node of a Tracker.
type Node struct {
	Name  string
	Peers map[netip.Addr]string // names of the other nodes; any other address is a client's
	// ProbePort is the port at which agents answer probes.
	ProbePort uint16
	// Send passes an IPv4 packet to the kernel. The packet must not come back to the Tracker.
	Send func(packet []byte)
}

// A Tracker follows the TCP connections of a node, and applies rules and traps to their packets. It is
// safe for concurrent use.
type Tracker struct {
	node Node

	mu          sync.Mutex
	rules       []installed
	traps       map[string]*trap // by the id of the fault
	epoch       int              // number of rules that were ever installed
	listening   map[uint16]bool
	connections map[[2]netip.AddrPort]*connection // by caller and server
	tolls       map[string]map[[2]string]*tally   // by fault, and by the names of caller and server
}

// installed is a rule with the epoch at which it came into force.
type installed struct {
	Rule
	epoch int
}

// NewTracker returns a Tracker without rules.
func NewTracker(n Node) *Tracker {
	return &Tracker{node: n, traps: map[string]*trap{}, connections: map[[2]netip.AddrPort]*connection{}, tolls: map[string]map[[2]string]*tally{}}
}

// Restart forgets all connections. Call it before an idle Tracker gets packets again.
// listening has the node's open ports, which reveal the server of a connection that is already open.
func (t *Tracker) Restart(listening map[uint16]bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.listening = listening
	clear(t.connections)
}

// Idle reports whether the Tracker has neither rules nor traps, and so needs no packets.
func (t *Tracker) Idle() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.rules)+len(t.traps) == 0
}

// SetRules replaces the rules. It resets the connections that a removed rule has left silent. Otherwise a
// lost reply would arrive after all, and a server would keep its end of a dead connection for hours.
func (t *Tracker) SetRules(rules []Rule) {
	t.mu.Lock()
	defer t.mu.Unlock()
	epochs := map[string]int{}
	for _, r := range t.rules {
		epochs[r.Fault] = r.epoch
	}
	t.rules = nil
	for _, r := range rules {
		epoch, kept := epochs[r.Fault]
		if !kept {
			t.epoch++
			epoch = t.epoch
			delete(t.tolls, r.Fault) // a schedule may use an id again
		}
		t.rules = append(t.rules, installed{r, epoch})
		delete(epochs, r.Fault)
	}
	for removed := range epochs {
		t.resetSilent(removed)
	}
}

// resetSilent resets the connections whose packets the given fault drops. The caller holds t.mu.
func (t *Tracker) resetSilent(fault string) {
	for _, c := range t.connections {
		if c.brokenBy == fault && c.fate != reset {
			c.fate = reset
			t.sendResets(c)
		}
	}
}

func (t *Tracker) sendResets(c *connection) {
	for _, packet := range c.resets() {
		t.node.Send(packet)
	}
}

// Passes reports whether the kernel may deliver an IPv4 packet of the given size. head is the beginning of
// the packet, up to HeadSize. outbound means that the node sends it.
func (t *Tracker) Passes(head []byte, size int, outbound bool) bool {
	s, isTCP := parse(head, size)
	if !isTCP {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.connectionOf(s, outbound)
	fromCaller := s.from == c.caller.address
	if c.fate == intact {
		t.applyRules(c, s, fromCaller)
	}
	delivers := c.fate == intact || c.fate == mute && fromCaller
	if delivers && outbound && !c.probe {
		t.applyTraps(c, s)
	}
	if c.fate == intact {
		return true
	}
	passes := c.fate == mute && fromCaller
	c.follow(s, passes)
	if s.size > 0 {
		t.count(c)
	}
	if c.fate != reset {
		return passes
	}
	if s.flags&flagRST != 0 {
		return true
	}
	t.sendResets(c)
	return false
}

// connectionOf returns the connection of s, and adds it if it is new.
func (t *Tracker) connectionOf(s segment, outbound bool) *connection {
	forward, backward := [2]netip.AddrPort{s.from, s.to}, [2]netip.AddrPort{s.to, s.from}
	if c := cmp.Or(t.connections[forward], t.connections[backward]); c != nil && !s.opens() {
		return c
	}
	local, remote := s.to, s.from
	if outbound {
		local, remote = remote, local
	}
	if remote.Addr().IsLoopback() && remote.Port() == t.node.ProbePort { // an agent probes itself
		local, remote = remote, local
	}
	c := &connection{peer: cmp.Or(t.node.Peers[remote.Addr()], nemesis.Clients)}
	if s.opens() {
		c.accepted, c.epoch = s.to == local, t.epoch
	} else {
		c.accepted, c.asked = t.listening[local.Port()], true // the request may have come before the first rule
	}
	c.caller.address, c.server.address = local, remote
	if c.accepted {
		c.caller.address, c.server.address = remote, local
	}
	c.probe = c.server.address.Port() == t.node.ProbePort
	delete(t.connections, backward)
	t.connections[[2]netip.AddrPort{c.caller.address, c.server.address}] = c
	return c
}

// applyRules breaks the intact connection c, if a rule demands that at s.
func (t *Tracker) applyRules(c *connection, s segment, fromCaller bool) {
	isReply := s.size > 0 && !fromCaller && c.asked
	if s.size > 0 {
		c.asked = fromCaller
	}
	if c.probe && fromCaller && s.size > 0 {
		c.tested = s.first
	}
	for _, r := range t.rules {
		if !r.covers(c) {
			continue
		}
		drawn := c.probe || rand.Float64() < r.Probability // one probe must suffice
		switch {
		case r.Kind == nemesis.Blackhole && c.epoch < r.epoch:
			c.fate = dead
		case r.Kind == nemesis.Reset && s.size > 0 && drawn:
			c.fate = reset
		case r.Kind == nemesis.ReplyLoss && isReply && drawn && r.Silent:
			c.fate = mute
		case r.Kind == nemesis.ReplyLoss && isReply && drawn:
			c.fate = reset
		default:
			continue
		}
		c.brokenBy = r.Fault
		return
	}
}

// covers reports whether r applies to c. A probe meets only the kind that it tests, and only at its
// server. So faults of other kinds cannot imitate or hide the effect of r.
func (r Rule) covers(c *connection) bool {
	if c.probe && (!c.accepted || c.tested != letters[r.Kind]) {
		return false
	}
	return r.Callers == nil || c.accepted && slices.Contains(r.Callers, c.peer)
}
