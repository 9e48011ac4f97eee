//go:build linux

package agent

import (
	"cmp"
	"container/heap"
	"math"
	"math/rand/v2"
)

// A pacer decides how long packets are held back, by delays and by rate limits. Each of
// these applies to packets from or to one peer's address, or to all packets if the
// address is zero. Times are in ns of the kernel's monotonic clock.
type pacer struct {
	hold   []peerHold
	limits []rateLimit
	deaf   [][4]byte           // senders whose packets are dropped instead of released
	first  map[[4]byte][4]byte // maps the further addresses of each peer to the one that hold and limits have
	rand   *rand.Rand
}

type peerHold struct {
	peer [4]byte
	Hold
}

// A rateLimit simulates a link with limited bandwidth, over which packets go one after
// the other.
type rateLimit struct {
	peer [4]byte
	rate int64 // bytes per second
	free int64 // time when the last packet so far has passed
}

// releaseTime returns when to release a packet that arrived at now. size is in bytes, and
// peer is the address of the packet's sender or receiver. If ok is false, the packet must
// be dropped, because too many packets wait for a rate limit.
func (p *pacer) releaseTime(now int64, size int, peer [4]byte) (at int64, ok bool) {
	at = now
	peer = cmp.Or(p.first[peer], peer)
	for _, h := range p.hold {
		if !appliesTo(h.peer, peer) || h.Probability < 1 && p.rand.Float64() >= h.Probability {
			continue
		}
		at += int64(h.Delay)
		if h.Jitter > 0 {
			at += p.rand.Int64N(2*int64(h.Jitter)+1) - int64(h.Jitter)
		}
	}
	for _, l := range p.limits { // dropped packets do not use up bandwidth
		if appliesTo(l.peer, peer) && l.free-at > int64(Backlog(l.rate)) {
			return 0, false
		}
	}
	for i := range p.limits {
		l := &p.limits[i]
		if !appliesTo(l.peer, peer) {
			continue
		}
		// A packet has passed when its last byte has: even a single one is delayed.
		l.free = max(l.free, at) + int64(float64(size)/float64(l.rate)*1e9)
		at = l.free
	}
	return at, true
}

// latest returns the last time at which p could release a packet that arrived at the given time. Under a
// rate limit, there is no such bound.
func (p *pacer) latest(arrived int64, peer [4]byte) int64 {
	peer = cmp.Or(p.first[peer], peer)
	for _, l := range p.limits {
		if appliesTo(l.peer, peer) {
			return math.MaxInt64
		}
	}
	at := arrived
	for _, h := range p.hold {
		if appliesTo(h.peer, peer) {
			at += int64(h.Delay + h.Jitter)
		}
	}
	return at
}

// appliesTo reports whether a delay or rate limit for the address said applies to a
// packet from or to peer.
func appliesTo(said, peer [4]byte) bool { return said == [4]byte{} || said == peer }

// continueFrom makes new packets wait behind those that the pacer before still holds for
// a rate limit.
func (p *pacer) continueFrom(before *pacer) {
	for i := range p.limits {
		for _, l := range before.limits {
			if l.peer == p.limits[i].peer {
				p.limits[i].free = l.free
			}
		}
	}
}

// A heldPacket is a packet in a queue of the kernel that waits for its release.
type heldPacket struct {
	at  int64  // time of the release
	seq uint64 // order of arrival, for packets with the same time
	id  uint32 // the kernel's id of the packet

	arrived int64
	peer    [4]byte
}

// packetHeap is a heap of packets, ordered by the time of their release.
type packetHeap []heldPacket

var _ heap.Interface = (*packetHeap)(nil)

// hasten moves the release of each packet forward to the latest time that p allows.
func (h *packetHeap) hasten(p *pacer) {
	for i, held := range *h {
		(*h)[i].at = min(held.at, p.latest(held.arrived, held.peer))
	}
	heap.Init(h)
}

func (h packetHeap) Len() int { return len(h) }
func (h packetHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || h[i].at == h[j].at && h[i].seq < h[j].seq
}
func (h packetHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

// Push implements heap.Interface.
func (h *packetHeap) Push(x any) { *h = append(*h, x.(heldPacket)) }

// Pop implements heap.Interface.
func (h *packetHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
