package main

import (
	"log"
	"math/rand/v2"
	"time"
)

// A ballot asks for a vote.
type ballot struct {
	Candidate           string
	Term                int
	LastIndex, LastTerm int
	Trial               bool // a pre-vote, which changes nothing
}

func (n *node) postponeCampaign() { n.deadline = time.Now().Add(silence + rand.N(silence)) }

// campaign holds an election if one is due.
func (n *node) campaign() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leader == n.name || n.drained || n.removed() || time.Now().Before(n.deadline) {
		return
	}
	n.leader = ""
	n.postponeCampaign()
	term := n.term + 1
	if !n.poll(term, true) || n.term >= term || time.Since(n.heard) < silence {
		return
	}
	n.leader = ""
	n.setTerm(term, n.name)
	if n.poll(term, false) && n.term == term {
		n.lead()
	}
}

// poll reports whether a quorum votes for the node. It releases the mutex while it waits.
func (n *node) poll(term int, trial bool) bool {
	type vote struct {
		voter string
		answer
	}
	b := &ballot{n.name, term, n.last(), n.termAt(n.last()), trial}
	votes := make(chan vote, len(n.peers))
	for name := range n.peers {
		go func() {
			var c connection
			defer c.close()
			votes <- vote{name, c.call(address(name), request{Ballot: b, Timeout: (silence / 2).Seconds()})}
		}()
	}
	granted := map[string]bool{n.name: true}
	won := func() bool { return n.quorum(func(name string) bool { return granted[name] }) }
	for pending := len(n.peers); pending > 0 && !won(); pending-- {
		n.mu.Unlock()
		v := <-votes
		n.mu.Lock()
		n.observe(v.Term)
		granted[v.voter] = v.Type == "ok"
	}
	return won()
}

// judge answers a ballot.
func (n *node) judge(b ballot) answer {
	if n.holdsLease() || time.Since(n.heard) < silence {
		return answer{Type: "fail", Term: n.term}
	}
	if !b.Trial {
		n.observe(b.Term)
	}
	lastTerm := n.termAt(n.last())
	upToDate := b.LastTerm > lastTerm || b.LastTerm == lastTerm && b.LastIndex >= n.last()
	free := b.Term > n.term || b.Term == n.term && (n.vote == "" || n.vote == b.Candidate)
	if !upToDate || !free {
		return answer{Type: "fail", Term: n.term}
	}
	if !b.Trial {
		n.setTerm(b.Term, b.Candidate)
		n.postponeCampaign()
	}
	return answer{Type: "ok", Term: n.term}
}

// lead makes the node the leader of its term.
func (n *node) lead() {
	log.Printf("leading in term %d", n.term)
	n.leader = n.name
	for _, p := range n.peers {
		p.sendFrom, p.match, p.promised = n.last(), 0, time.Time{}
	}
	n.propose(entry{})
}
