package tcpfault

import (
	"context"
	"slices"
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// burst is the longest time for which a node may go on talking to the peer of a trap. A transaction
// takes several messages, and the window of a dual write opens after the last of them.
const burst = 25 * time.Millisecond

// A trap springs when the node, having sent data to one of the peers in To, turns to another party. It springs
// at the end of the burst at the latest. From then on no TCP data leaves the node, as if its process had ended.
type trap struct {
	Trap
	peer   string        // the peer of the node's latest message; "": the node has sent to none of To
	sprung bool          // the node's output is stopped
	over   chan struct{} // closed when the trap springs or is released
}

// Arm sets a trap, unless its fault already has one.
func (t *Tracker) Arm(p Trap) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.traps[p.Fault] == nil {
		t.traps[p.Fault] = &trap{Trap: p, over: make(chan struct{})}
	}
}

// Await waits until the trap of a fault springs, and returns the peer to which the node has last sent.
// It returns "" if there is no such trap, or if the trap is released or ctx ends first.
func (t *Tracker) Await(ctx context.Context, fault string) string {
	t.mu.Lock()
	p := t.traps[fault]
	t.mu.Unlock()
	if p == nil {
		return ""
	}
	select {
	case <-p.over:
	case <-ctx.Done():
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !p.sprung {
		return ""
	}
	return p.peer
}

// Release removes the trap of a fault. It resets the connections whose data the trap has dropped, since the
// kernel would otherwise send that data even after the end of the process.
func (t *Tracker) Release(fault string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.traps[fault]; p != nil && !p.sprung {
		close(p.over)
	}
	delete(t.traps, fault)
	t.resetSilent(fault)
}

// applyTraps advances the traps at s, which the node sends over c, and which would arrive.
func (t *Tracker) applyTraps(c *connection, s segment) {
	if s.size == 0 && !s.opens() {
		return
	}
	for _, p := range t.traps {
		switch awaited := p.awaits(c.peer); {
		case p.sprung:
		case awaited && s.size > 0:
			if p.peer == "" {
				time.AfterFunc(burst, func() { t.endBurst(p) })
			}
			p.peer = c.peer
		case !awaited && p.peer != "":
			p.spring()
		}
		if p.sprung {
			c.fate, c.brokenBy = dead, p.Fault
		}
	}
}

// awaits reports whether a message to peer begins or continues the burst of p.
func (p *trap) awaits(peer string) bool {
	switch {
	case p.To != nil:
		return slices.Contains(p.To, peer)
	case p.peer != "":
		return peer == p.peer
	}
	return peer != nemesis.Clients
}

func (p *trap) spring() {
	p.sprung = true
	close(p.over)
}

// endBurst springs p, unless it has sprung or was released.
func (t *Tracker) endBurst(p *trap) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.traps[p.Fault] == p && !p.sprung {
		p.spring()
	}
}
