package tcpfault

import (
	"encoding/binary"
	"net/netip"
)

// HeadSize is the number of bytes of a packet that a Tracker needs: the largest headers of IPv4 and
// TCP, and one byte of data.
const HeadSize = 60 + 60 + 1

// ForgedTTL is the time to live of forged resets. No operating system uses it as its initial value, so packet
// filters can spare them. Otherwise a partition could drop the reset of a cure, and the peer would wait on a dead connection for good.
const ForgedTTL = 213

// Flags of the TCP header (RFC 9293, section 3.1).
const (
	flagSYN = 0x02
	flagRST = 0x04
	flagACK = 0x10
)

const (
	protocolTCP   = 6
	headerMin     = 20 // size of an IPv4 or TCP header without options
	fragmentsMask = 0x1fff
)

// A segment describes a TCP packet.
type segment struct {
	from, to netip.AddrPort
	seq, ack uint32
	flags    byte
	size     int  // bytes of data
	first    byte // the first of them
}

// opens reports whether s is a caller's request for a new connection.
func (s segment) opens() bool { return s.flags&(flagSYN|flagACK) == flagSYN }

// parse returns the segment in an IPv4 packet of the given size, which begins with head. The result is
// false if the packet has no complete TCP header.
func parse(head []byte, size int) (s segment, ok bool) {
	if len(head) < headerMin || head[0]>>4 != 4 || head[9] != protocolTCP {
		return s, false
	}
	ipSize, laterFragment := int(head[0]&0x0f)*4, binary.BigEndian.Uint16(head[6:])&fragmentsMask != 0
	if laterFragment || len(head) < ipSize+headerMin {
		return s, false
	}
	tcp := head[ipSize:]
	tcpSize := int(tcp[12]>>4) * 4
	s = segment{
		from:  netip.AddrPortFrom(netip.AddrFrom4([4]byte(head[12:])), binary.BigEndian.Uint16(tcp)),
		to:    netip.AddrPortFrom(netip.AddrFrom4([4]byte(head[16:])), binary.BigEndian.Uint16(tcp[2:])),
		seq:   binary.BigEndian.Uint32(tcp[4:]),
		ack:   binary.BigEndian.Uint32(tcp[8:]),
		flags: tcp[13],
		size:  max(0, size-ipSize-tcpSize),
	}
	if len(tcp) > tcpSize {
		s.first = tcp[tcpSize]
	}
	return s, true
}

// resetPacket returns an IPv4 packet that resets the connection at its receiver, if seq is the next
// sequence number that the receiver expects (RFC 5961, section 3.2). The kernel completes the IPv4 header.
func resetPacket(from, to netip.AddrPort, seq uint32) []byte {
	p := make([]byte, 2*headerMin)
	p[0], p[8], p[9] = 4<<4|headerMin/4, ForgedTTL, protocolTCP
	copy(p[12:], from.Addr().AsSlice())
	copy(p[16:], to.Addr().AsSlice())
	tcp := p[headerMin:]
	binary.BigEndian.PutUint16(tcp, from.Port())
	binary.BigEndian.PutUint16(tcp[2:], to.Port())
	binary.BigEndian.PutUint32(tcp[4:], seq)
	tcp[12], tcp[13] = headerMin/4<<4, flagRST

	// The checksum covers the protocol, the length, both addresses and the TCP header.
	sum := uint32(protocolTCP + len(tcp))
	for i := 12; i < len(p); i += 2 {
		sum += uint32(binary.BigEndian.Uint16(p[i:]))
	}
	for sum > 0xffff {
		sum = sum&0xffff + sum>>16
	}
	binary.BigEndian.PutUint16(tcp[16:], ^uint16(sum))
	return p
}
