package main

import (
	"slices"
	"sync"
	"time"
)

const (
	heartbeat = 50 * time.Millisecond
	// silence is the time for which a node supports no election, after its start or a leader's message.
	silence = 400 * time.Millisecond
	// lease is the time for which a leader relies on that, from the moment that it sent the message.
	lease = 300 * time.Millisecond
)

// A node is a replica. The mutex guards all fields but name and peers, and the peers' progress.
type node struct {
	name  string
	peers map[string]*peer // all other nodes, members or not

	mu sync.Mutex
	*state
	leader   string    // of the term; "": unknown
	heard    time.Time // the last message of a leader, or the start
	deadline time.Time // of the next campaign
	drained  bool
	applied  chan struct{}            // closed and replaced when the machine advances
	waiting  map[position]chan answer // the entries of clients
}

// A position identifies an entry.
type position struct{ index, term int }

// A peer has a leader's knowledge of another node.
type peer struct {
	wake     chan struct{} // asks for a message before the next heartbeat
	sendFrom int           // the next message has the entries after this index
	match    int           // the peer has the leader's log up to this index
	promised time.Time     // the peer supports no election before this time
}

func newNode(name string, nodes []string, dir string) *node {
	n := &node{
		name: name, peers: map[string]*peer{}, state: recoverState(dir, nodes),
		applied: make(chan struct{}), waiting: map[position]chan answer{},
	}
	for _, other := range nodes {
		if other != name {
			n.peers[other] = &peer{wake: make(chan struct{}, 1)}
		}
	}
	n.heard = time.Now() // an earlier process may have made a promise
	n.postponeCampaign()
	return n
}

// start begins elections and replication. A node without peers leads when start returns.
func (n *node) start() {
	if len(n.peers) == 0 {
		n.setTerm(n.term+1, n.name)
		n.lead()
		return
	}
	for name, p := range n.peers {
		go n.replicate(name, p)
	}
	go func() {
		for range time.Tick(heartbeat / 2) {
			n.campaign()
		}
	}()
}

// quorum reports whether a majority of the members agrees.
func (n *node) quorum(agrees func(name string) bool) bool {
	members, _ := n.members()
	count := 0
	for _, name := range n.nodes() {
		counts := slices.Contains(members, name) || *defect == removedMemberCounts
		if counts && agrees(name) {
			count++
		}
	}
	return count > len(members)/2
}

// nodes returns the names of all nodes, members or not.
func (n *node) nodes() []string {
	names := []string{n.name}
	for name := range n.peers {
		names = append(names, name)
	}
	return names
}

// removed reports whether the node knows that a committed change has removed it.
func (n *node) removed() bool {
	members, committed := n.members()
	return committed && !slices.Contains(members, n.name)
}

// observe enters a term if it is a later one.
func (n *node) observe(term int) {
	if term > n.term {
		n.leader = ""
		n.setTerm(term, "")
	}
}

// leaseClock returns the time by which a leader measures its lease.
func leaseClock() time.Time {
	if *defect == leaseByTimeOfDay {
		return time.UnixMilli(time.Now().UnixMilli())
	}
	return time.Now()
}

// holdsLease reports whether the node leads, and no other node can have been elected since.
func (n *node) holdsLease() bool {
	now := leaseClock()
	return n.leader == n.name && n.quorum(func(name string) bool { return name == n.name || now.Before(n.peers[name].promised) })
}

// serves reports whether the node holds the lease, and has applied all entries of earlier terms.
func (n *node) serves() bool { return n.holdsLease() && n.machine.Term == n.term }

// commit applies the entries up to an index, and answers their clients.
func (n *node) commit(index int) {
	for n.machine.Index < index {
		a := n.machine.apply(n.after(n.machine.Index)[0])
		if client := n.waiting[position{n.machine.Index, n.machine.Term}]; client != nil {
			client <- a
		}
	}
	close(n.applied)
	n.applied = make(chan struct{})
}
