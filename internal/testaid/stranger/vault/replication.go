package main

import (
	"slices"
	"time"
)

// An update is a leader's message to another node.
type update struct {
	Leader           string
	Term, Commit     int
	After, AfterTerm int // the entry before Entries
	Entries          []entry
	Machine          []byte // the leader's machine at After, if it has discarded entries that the node needs
}

// propose appends an entry to the leader's log.
func (n *node) propose(e entry) {
	e.Term = n.term
	n.write(n.last(), e)
	n.wakePeers()
	n.advance()
}

func (n *node) wakePeers() {
	for _, p := range n.peers {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// advance commits the leader's entries that a quorum has. A removed leader then resigns.
func (n *node) advance() {
	for i := n.last(); i > n.machine.Index && n.termAt(i) == n.term; i-- {
		if n.quorum(func(name string) bool { return name == n.name || n.peers[name].match >= i }) {
			n.commit(i)
		}
	}
	if n.removed() {
		n.leader = ""
	}
}

// replicate sends updates to a peer whenever the node leads. It never returns.
func (n *node) replicate(name string, p *peer) {
	var c connection
	for {
		select {
		case <-p.wake:
		case <-time.After(heartbeat):
		}
		u := n.updateFor(p)
		if u == nil {
			continue
		}
		sent := leaseClock()
		if a := c.call(address(name), request{Update: u, Timeout: silence.Seconds()}); a.Type == "ok" {
			n.acknowledge(p, u.Term, sent, a)
		} else {
			time.Sleep(heartbeat)
		}
	}
}

// updateFor returns the next update for a peer, or nil if the node does not lead.
func (n *node) updateFor(p *peer) *update {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leader != n.name {
		return nil
	}
	u := &update{Leader: n.name, Term: n.term, Commit: n.machine.Index, After: p.sendFrom}
	if u.After < n.base {
		u.After, u.Machine = n.machine.Index, encode(n.machine)
	}
	u.AfterTerm, u.Entries = n.termAt(u.After), slices.Clone(n.after(u.After))
	return u
}

// acknowledge takes a peer's answer to an update of a term.
func (n *node) acknowledge(p *peer, term int, sent time.Time, a answer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observe(a.Term)
	if n.leader != n.name || n.term != term {
		return
	}
	if until := sent.Add(lease); until.After(p.promised) {
		p.promised = until
	}
	p.match = min(a.Index, n.last())
	p.sendFrom = p.match
	n.advance()
}

// follow takes an update. The answer has an index up to which the log equals the leader's.
func (n *node) follow(u update) answer {
	n.observe(u.Term)
	if u.Term < n.term {
		return answer{Type: "ok", Term: n.term}
	}
	n.leader, n.heard = u.Leader, time.Now()
	n.postponeCampaign()
	if u.Machine != nil && u.After > n.machine.Index && !n.has(u.After, u.AfterTerm) {
		n.install(u.Machine)
	}
	if !n.has(u.After, u.AfterTerm) {
		return answer{Type: "ok", Term: n.term, Index: n.machine.Index} // every later leader has the committed entries
	}
	for i, e := range u.Entries {
		if !n.has(u.After+i+1, e.Term) {
			n.write(u.After+i, u.Entries[i:]...)
			break
		}
	}
	match := u.After + len(u.Entries)
	n.commit(min(u.Commit, match))
	return answer{Type: "ok", Term: n.term, Index: match}
}
