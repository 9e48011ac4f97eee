package primary

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/node"
)

// Failover uses terms, as Raft does. The monitor assigns each term to one primary. Without
// a monitor, the first term lasts for ever. A member that has accepted a term refuses
// entries from primaries of earlier terms.
//
// A primary begins its term with an entry that changes nothing. If two logs have an entry
// of the same term at the same index, they are equal up to there. The more advanced of two
// logs is the one whose last entry has the higher term or, with equal terms, the longer
// one. If a replica's log differs from its primary's, the replica removes its own entries.
//
// With sync=quorum no acknowledged write is lost: a majority holds it, and every majority
// that accepts a new term has one of these nodes. Reads return only what a majority holds,
// so no node goes back to an older state. A primary counts the copies of earlier terms'
// entries only together with an entry of its own term (section 5.4.2 and figure 8 of the
// Raft paper).

// lead names the primary of a term. Primary is "" while none is chosen yet. The monitor
// sends this message to all members repeatedly, and they answer with an ack. All nodes
// keep the latest lead on disk, so no term has two primaries.
type lead struct {
	Term    uint64  `json:"term"`
	Primary node.ID `json:"primary,omitempty"`
}

// enterTerm makes the member primary or replica of term l. It does nothing if l is older
// than the member's term, or if the member already has this role in it.
func (m *member) enterTerm(env *node.Env, l lead) {
	if l.Term < m.Term || l.Term == m.Term && (l.Primary != env.ID || m.isPrimary) {
		return
	}
	m.lead, m.isPrimary = l, l.Primary == env.ID
	m.followers, m.waiting = nil, nil // the outcome of pending operations is unknown now, so their clients time out
	env.Role(map[bool]string{true: "primary", false: "replica"}[m.isPrimary], m.Term)
	env.Write("lead", l)
	env.Sync() // also writes that a crash in the earlier role left unsynced
	if !m.isPrimary {
		return
	}
	for _, id := range slices.Concat(env.Nodes("primary"), env.Nodes("replica")) {
		if id != env.ID { // sent is a guess, which the answer to the first heartbeat corrects
			m.followers = append(m.followers, &follower{id: id, sent: m.log.Len(), rewound: math.MaxInt})
		}
	}
	if m.end(m.log.Len()).Term < m.Term {
		m.append(env, entry{Op: fmt.Sprintf("%s.term%d", env.ID, m.Term), Term: m.Term})
	}
	m.advance(env)
}

// monitor replaces a primary that has been silent for too long. First it asks the members
// to accept a new term. Then it promotes the one with the most advanced log among those
// that accepted. If writes need a majority (flag sync=quorum), it waits until a majority
// has accepted. A monitor keeps no data.
type monitor struct {
	node.Options
	lead                         // latest term and its primary
	silentTicks int              // ticks since the last message from the primary
	accepted    map[node.ID]bool // members that have accepted the next term
	best        node.ID          // member with the most advanced log among those in accepted
	end         end              // end of the log of member best
}

// NewMonitor returns a monitor.
func NewMonitor(o node.Options) node.Node {
	return &monitor{Options: o, accepted: map[node.ID]bool{}}
}

func (m *monitor) Start(env *node.Env) {
	m.lead = lead{1, env.Nodes("primary")[0]}
	env.Read("lead", &m.lead)
	if m.Bug != "announces-unsynced" {
		env.Sync() // a promotion that a crash left unsynced, before members learn of it
	}
	env.After(tick, "tick")
}

// Request answers the operation "primary" with the name of the current primary. It
// rejects all other operations.
func (m *monitor) Request(env *node.Env, r node.Request) {
	if r.F != "primary" {
		env.Fail(r, "the monitor keeps no data")
		return
	}
	env.Reply(r, m.Primary, node.Ext{Name: "term", Value: m.Term})
}

func (m *monitor) Receive(_ *node.Env, from node.ID, message any) {
	switch a := message.(ack); {
	case a.Term == m.Term && from == m.Primary:
		m.silentTicks = 0
	case a.Term == m.Term+1:
		further := cmp.Or(cmp.Compare(a.End.Term, m.end.Term), cmp.Compare(a.End.Idx, m.end.Idx)) > 0
		if len(m.accepted) == 0 || further && m.Bug != "promote-laggard" {
			m.best, m.end = from, a.End
		}
		m.accepted[from] = true
	}
}

func (m *monitor) Timer(env *node.Env, _ string) {
	env.After(tick, "tick")
	m.silentTicks++
	if n := len(m.accepted); 2*n > len(env.Peers)-1 || n > 0 && m.Flag("sync") != "quorum" {
		m.lead, m.silentTicks, m.accepted = lead{m.Term + 1, m.best}, 0, map[node.ID]bool{}
		env.Write("lead", m.lead)
		env.Sync()
	}
	next := m.lead
	if m.silentTicks >= silentMax || len(m.accepted) > 0 {
		next = lead{Term: m.Term + 1}
	}
	env.BroadcastOthers(next)
}
