package tcpfault

import "net/netip"

// fate says what happens to the packets of a connection.
type fate int

const (
	intact fate = iota
	mute        // the server's packets are dropped
	dead        // all packets are dropped
	reset       // each packet is answered by a reset of both ends
)

// A connection is the state of one TCP connection, as far as its packets have shown it.
type connection struct {
	caller, server end
	accepted       bool   // the node is the server
	peer           string // the node at the other end, or nemesis.Clients
	// epoch is the Tracker's epoch when the connection was opened. It is 0 if the Tracker has not seen that.
	epoch int
	asked bool // the server has sent no data since the caller's last data

	probe  bool // it belongs to the agents, and not to the system
	tested byte // the letter of the kind of fault that the probe tests

	fate     fate
	brokenBy string // id of the fault
	counted  bool   // the toll of that fault has it
}

// An end is one side of a connection.
type end struct {
	address netip.AddrPort
	expects uint32 // the next sequence number that this end will accept, if known is set
	known   bool
}

// ends returns the sender and the receiver of s.
func (c *connection) ends(s segment) (sender, receiver *end) {
	if s.from == c.caller.address {
		return &c.caller, &c.server
	}
	return &c.server, &c.caller
}

// follow notes the sequence numbers that the ends of a broken connection expect after s.
func (c *connection) follow(s segment, passes bool) {
	sender, receiver := c.ends(s)
	if s.flags&flagACK != 0 {
		sender.expects, sender.known = s.ack, true
	}
	switch {
	case passes:
		receiver.expects, receiver.known = s.seq+uint32(s.size), true
	case !receiver.known:
		receiver.expects, receiver.known = s.seq, true
	}
}

// resets returns the packets that end the connection at both ends. Each end gets two, since a number
// that stems from a keepalive probe or a FIN is one too low.
func (c *connection) resets() (packets [][]byte) {
	for _, pair := range [][2]end{{c.caller, c.server}, {c.server, c.caller}} {
		if from, to := pair[0], pair[1]; to.known {
			packets = append(packets, resetPacket(from.address, to.address, to.expects), resetPacket(from.address, to.address, to.expects+1))
		}
	}
	return packets
}
