//go:build linux

package agent

import (
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/tcpfault"
)

// A queue holds packets that the kernel passes to the agent by NFQUEUE
// (linux/netfilter/nfnetlink_queue.h). A pacer decides when to release them.
//
// Delays need a queue at the receiver's input. At the sender's output, held packets would
// count against the limit of TCP's small queues, and throughput would collapse. Bandwidth
// limits need a queue at the output, because TCP's small queues are made for them.
//
// The queue does not use github.com/florianl/go-nfqueue, which takes two to three times the processor
// time per packet (v2.0.3). That library reads each message twice, and allocates a page for it.
type queue struct {
	num   uint16
	fd    int // netlink socket
	timer int // timerfd; timers of the Go runtime would be late by more than many delays last

	mu    sync.Mutex
	pace  *pacer
	held  packetHeap
	seq   uint64 // number of packets so far
	alarm int64  // time to which the timer was last set
}

// Constants of linux/netfilter/nfnetlink_queue.h.
const (
	nfqMsgPacket  = 0
	nfqMsgVerdict = 1
	nfqMsgConfig  = 2

	nfqAttrPacketHeader  = 1
	nfqAttrVerdictHeader = 2
	nfqAttrPayload       = 10
	nfqAttrPacketLen     = 13 // length of a packet that was not copied completely

	nfqConfigCommand = 1
	nfqConfigParams  = 2
	nfqConfigMaxLen  = 3
	nfqConfigMask    = 4
	nfqConfigFlags   = 5

	nfqBind       = 1
	nfqCopyPacket = 2
	nfqFailOpen   = 1 // packets pass if the queue is full
	nfqGSO        = 4 // the kernel does not split large packets into segments
)

const (
	queueLen      = 65536
	queueCopy     = tcpfault.HeadSize // bytes copied of each packet
	queueSockSize = 16 << 20
	netfilterSize = 20     // size of a netlink header and a netfilter header
	attributeType = 0x3fff // masks the type of a netlink attribute, without its flags
)

// openQueue begins to handle the packets that the kernel puts into queue num of this
// network namespace. The queue stays open until the agent ends.
func openQueue(num uint16) (*queue, error) {
	q, err := bindQueue(num)
	if err != nil {
		return nil, err
	}
	if q.timer, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC); err != nil {
		unix.Close(q.fd)
		return nil, err
	}
	go readForever(q.fd, q.hold)
	go readForever(q.timer, func([]byte) { q.hold(nil) })
	return q, nil
}

// bindQueue returns the queue num. The caller must read its packets, and send a verdict on each.
func bindQueue(num uint16) (*queue, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_NETFILTER)
	if err != nil {
		return nil, err
	}
	q := &queue{num: num, fd: fd, pace: &pacer{}}
	if err := q.configure(); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("queue %d: %w", num, err)
	}
	return q, nil
}

// readForever calls handle with each message of the descriptor fd. It waits in the runtime's
// poller, which needs no thread of its own.
func readForever(fd int, handle func([]byte)) {
	_ = unix.SetNonblock(fd, true) // fails only for a closed descriptor
	f := os.NewFile(uintptr(fd), "queue")
	buf := make([]byte, 64<<10)
	for {
		if n, err := f.Read(buf); err == nil {
			handle(buf[:n])
		} else if errors.Is(err, unix.EBADF) {
			return
		}
	}
}

func (q *queue) configure() error {
	if err := unix.Bind(q.fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}
	// Without these options, a burst of packets may overflow the socket, and some would
	// not be delayed. That is not worth an error.
	_ = unix.SetsockoptInt(q.fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, queueSockSize)
	_ = unix.SetsockoptInt(q.fd, unix.SOL_NETLINK, unix.NETLINK_NO_ENOBUFS, 1)
	var maxLen [4]byte
	binary.BigEndian.PutUint32(maxLen[:], queueLen)
	// Large packets of many segments can be delayed as they are. At a low bandwidth, each
	// would take too long, so the kernel splits them for the outgoing queue.
	flags := []byte{0, 0, 0, nfqFailOpen | nfqGSO}
	if q.num == queueOut {
		flags[3] = nfqFailOpen
	}
	for _, attrs := range [][]byte{
		attribute(nil, nfqConfigCommand, []byte{nfqBind, 0, 0, 0}),
		attribute(attribute(nil, nfqConfigParams, []byte{0, 0, 0, queueCopy, nfqCopyPacket}), nfqConfigMaxLen, maxLen[:]),
		attribute(attribute(nil, nfqConfigMask, []byte{0, 0, 0, nfqFailOpen | nfqGSO}), nfqConfigFlags, flags),
	} {
		if err := q.sendConfig(attrs); err != nil {
			return err
		}
	}
	return nil
}

// sendConfig sends a configuration to the kernel, and waits for its acknowledgement.
func (q *queue) sendConfig(attrs []byte) error {
	m := message(nfqMsgConfig, unix.NLM_F_REQUEST|unix.NLM_F_ACK, q.num, attrs)
	if err := unix.Sendto(q.fd, m, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}
	buf := make([]byte, 4096)
	n, _, err := unix.Recvfrom(q.fd, buf, 0)
	if err != nil {
		return err
	}
	if n < netfilterSize || binary.NativeEndian.Uint16(buf[4:]) != unix.NLMSG_ERROR {
		return errors.New("the kernel did not acknowledge the configuration")
	}
	if e := int32(binary.NativeEndian.Uint32(buf[unix.SizeofNlMsghdr:])); e != 0 {
		return unix.Errno(-e)
	}
	return nil
}

// setPacer makes p the pacer of packets that arrive from now on. New packets wait behind
// those that are held for a rate limit. Otherwise every change of rules would double the
// bandwidth for a while, and packets would overtake others. For the same reason, no held
// packet waits longer than p could make it wait.
func (q *queue) setPacer(p pacer) {
	p.rand = rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	q.mu.Lock()
	p.continueFrom(q.pace)
	q.pace = &p
	q.held.hasten(&p)
	q.mu.Unlock()
	q.hold(nil)
}

// hold takes the packets in a message of the kernel, which may be empty. Then it releases all
// packets that are due, and sets the timer for the next one.
func (q *queue) hold(message []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := monotonic()
	for p := range packets(message) {
		at, ok := q.pace.releaseTime(now, p.size, p.peer(q.num))
		if !ok {
			q.sendVerdict(p.id, drop)
			continue
		}
		q.seq++
		heap.Push(&q.held, heldPacket{at: at, arrived: now, seq: q.seq, id: p.id, peer: p.peer(q.num)})
	}
	q.releaseUntil(now)
	if len(q.held) > 0 && q.held[0].at != q.alarm {
		q.alarm = q.held[0].at
		_ = unix.TimerfdSettime(q.timer, unix.TFD_TIMER_ABSTIME, &unix.ItimerSpec{Value: unix.NsecToTimespec(q.alarm)}, nil) // the arguments are valid
	}
}

// releaseUntil releases the packets that are due at the time t. A partition that has begun
// meanwhile stops them, as it does in the simulator. The caller holds q.mu.
func (q *queue) releaseUntil(t int64) {
	for len(q.held) > 0 && q.held[0].at <= t {
		if p := heap.Pop(&q.held).(heldPacket); slices.Contains(q.pace.deaf, p.peer) {
			q.sendVerdict(p.id, drop)
		} else {
			q.sendVerdict(p.id, pass)
		}
	}
}

// Verdicts on a packet, from linux/netfilter.h.
const (
	drop = 0
	pass = 1
)

// sendVerdict tells the kernel to drop a packet or to let it pass.
func (q *queue) sendVerdict(id, fate uint32) {
	v := binary.BigEndian.AppendUint32(nil, fate)
	v = binary.BigEndian.AppendUint32(v, id)
	m := message(nfqMsgVerdict, unix.NLM_F_REQUEST, q.num, attribute(nil, nfqAttrVerdictHeader, v))
	for range 100 {
		err := unix.Sendto(q.fd, m, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK})
		if err != unix.EINTR && err != unix.EAGAIN && err != unix.ENOBUFS {
			return // done, or the packet disappeared with its interface
		}
		time.Sleep(100 * time.Microsecond)
	}
}

// A packet describes a packet that the kernel has queued.
type packet struct {
	id   uint32
	size int    // in bytes
	head []byte // first bytes of the packet from its IPv4 header on, at most queueCopy

	outbound bool // the node sends it
}

// peer returns the address of the other node: the sender of an incoming packet, the
// receiver of an outgoing one. num is the queue of the packet. The address is zero if the
// packet is too short.
func (p packet) peer(num uint16) (addr [4]byte) {
	offset := fromAddr
	if num == queueOut {
		offset = toAddr
	}
	if len(p.head) >= offset+len(addr) {
		copy(addr[:], p.head[offset:])
	}
	return addr
}

// packets returns the queued packets that a netlink message describes.
func packets(b []byte) iter.Seq[packet] {
	return func(yield func(packet) bool) {
		for len(b) >= unix.SizeofNlMsghdr {
			size := int(binary.NativeEndian.Uint32(b))
			if size < unix.SizeofNlMsghdr || size > len(b) {
				return
			}
			if binary.NativeEndian.Uint16(b[4:]) == unix.NFNL_SUBSYS_QUEUE<<8|nfqMsgPacket && size >= netfilterSize {
				if p, ok := readPacket(b[netfilterSize:size]); ok && !yield(p) {
					return
				}
			}
			b = b[min(align(size), len(b)):]
		}
	}
}

// readPacket parses the netlink attributes of one queued packet. The result is false if
// they contain no packet id.
func readPacket(b []byte) (p packet, ok bool) {
	whole := false
	for len(b) >= unix.SizeofNlAttr {
		n := int(binary.NativeEndian.Uint16(b))
		if n < unix.SizeofNlAttr || n > len(b) {
			break
		}
		value := b[unix.SizeofNlAttr:n]
		switch kind := binary.NativeEndian.Uint16(b[2:]) & attributeType; {
		case kind == nfqAttrPacketHeader && len(value) >= 7: // struct nfqnl_msg_packet_hdr { be32 id; be16 protocol; u8 hook; }
			p.id, p.outbound, ok = binary.BigEndian.Uint32(value), value[6] == unix.NF_INET_LOCAL_OUT, true
		case kind == nfqAttrPacketLen && len(value) >= 4:
			p.size, whole = int(binary.BigEndian.Uint32(value)), true
		case kind == nfqAttrPayload:
			if p.head = value; !whole {
				p.size = len(value)
			}
		}
		b = b[min(align(n), len(b)):]
	}
	return p, ok
}

// message returns a netlink message to the kernel's packet queues.
func message(kind byte, flags uint16, num uint16, attrs []byte) []byte {
	b := binary.NativeEndian.AppendUint32(nil, uint32(netfilterSize+len(attrs)))
	b = binary.NativeEndian.AppendUint16(b, unix.NFNL_SUBSYS_QUEUE<<8|uint16(kind))
	b = binary.NativeEndian.AppendUint16(b, flags)
	b = append(b, 0, 0, 0, 0, 0, 0, 0, 0) // sequence number and port
	b = append(b, unix.AF_UNSPEC, 0)
	b = binary.BigEndian.AppendUint16(b, num)
	return append(b, attrs...)
}

// attribute appends a netlink attribute to b.
func attribute(b []byte, kind uint16, value []byte) []byte {
	b = binary.NativeEndian.AppendUint16(b, uint16(unix.SizeofNlAttr+len(value)))
	b = binary.NativeEndian.AppendUint16(b, kind)
	b = append(b, value...)
	return append(b, make([]byte, align(len(value))-len(value))...)
}

func align(n int) int { return (n + 3) &^ 3 }
