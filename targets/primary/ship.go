package primary

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// end identifies the last entry of a log, or of the first part of a log, by index and
// term. The index of the first entry is 1. If two logs have an entry with the same index
// and term, they are equal up to this entry.
type end struct {
	Idx  int    `json:"idx"`
	Term uint64 `json:"term"`
}

// These are the messages between the primary and its replicas.
type (
	// ship carries log entries from the primary to a replica. After identifies the entry
	// before them, so that the replica can compare the logs up to there. Without entries
	// it is a heartbeat.
	ship struct {
		Term      uint64  `json:"term"` // term of the primary
		After     end     `json:"after"`
		Committed int     `json:"safe,omitempty"` // number of entries that the primary knows to be committed
		Entries   []entry `json:"entries,omitempty"`
	}
	// ack answers each ship, which carries log entries, and each lead, which announces a
	// term. The replica has the log up to End on disk.
	//
	// If Refused is set, the replica rejected the entries, because its log lacks the one
	// before them. Then its log can agree with the primary's at most up to End.
	ack struct {
		Term    uint64 `json:"term"` // term of the replica
		End     end    `json:"end"`
		Refused bool   `json:"refused,omitempty"`
	}
)

// Messages is the codec of the messages between nodes.
var Messages = node.Messages(ship{}, ack{}, lead{})

// follower is the primary's view of a replica.
//
// The primary sends entries before earlier ones are acknowledged. A replica that misses
// one message refuses the following ones. The primary then goes back to the index up to
// which the logs may agree, and sends the entries from there again.
//
// Within one tick, a refusal counts only if the primary must go back further than for
// earlier ones. Otherwise each refused message would cause a new one, and duplicated
// messages would multiply.
type follower struct {
	id      node.ID
	match   int // entries that the replica is known to have
	sent    int // entries sent so far
	rewound int // lowest value to which sent was moved back in this tick
}

// end returns the index and the term of the log entry with index idx. For 0, before the
// first entry, both are 0.
func (m *member) end(idx int) end {
	if idx == 0 {
		return end{}
	}
	return end{idx, m.log.All()[idx-1].Term}
}

// commonEnd compares this log with another one, of which only the entry e is known. It
// returns the last entry of this log that the other log may also have. It relies on terms
// that never decrease within a log.
func (m *member) commonEnd(e end) end {
	own := m.end(min(e.Idx, m.log.Len()))
	for own.Term > e.Term {
		own = m.end(own.Idx - 1)
	}
	return own
}

// ship sends the next entries to a replica, unless too many are unacknowledged. If it
// sends no entries and heartbeat is set, it sends a heartbeat. The answer to either shows
// how far the replica is.
func (m *member) ship(env *node.Env, f *follower, heartbeat bool) {
	var next []entry
	if f.sent-f.match < pipelineMax {
		next = m.log.From(f.sent, batchMax)
	}
	if len(next) > 0 || heartbeat {
		env.Send(f.id, ship{m.Term, m.end(f.sent), m.committed, next})
		f.sent += len(next)
	}
}

// shipped handles entries from the primary, and acknowledges or refuses them.
func (m *member) shipped(env *node.Env, from node.ID, s ship) {
	for m.Bug == "replica-skips-gap" && len(s.Entries) == 0 && m.log.Len() < s.After.Idx {
		env.Batch(m.log.Add(entry{Op: "skipped", Term: s.After.Term}))
	}
	if agreed := m.commonEnd(s.After); s.Term < m.Term || agreed != s.After {
		for i, e := range s.Entries {
			if m.Bug == "replica-reorders" { // it refuses them too, so they arrive again
				env.Batch(record.Note(record.PrimaryApply{Idx: s.After.Idx + i + 1, Op: e.Op}))
				m.objects.Apply(e.Changes...)
			}
		}
		env.Send(from, ack{m.Term, agreed, true})
		return
	}
	m.replicate(env, s.After.Idx, s.Entries)
	last := m.end(s.After.Idx + len(s.Entries)) // later entries of this log may differ from the primary's
	m.committed = max(m.committed, min(s.Committed, last.Idx))
	env.Send(from, ack{m.Term, last, false})
}

// replicate makes entries follow the first n entries of a replica's log. It keeps those
// that are already there. At the first difference, it removes the rest of the old log.
func (m *member) replicate(env *node.Env, n int, entries []entry) {
	for len(entries) > 0 && n < m.log.Len() && (m.end(n+1).Term == entries[0].Term || m.Bug == "no-truncate") {
		n, entries = n+1, entries[1:]
	}
	if len(entries) == 0 {
		return
	}
	changes := m.log.Cut(n)
	if len(changes) > 0 {
		changes = append(changes, record.Note(record.PrimaryTruncate{Idx: n}))
		m.committed, m.shownBefore = min(m.committed, n), min(m.shownBefore, n)
		m.applyLog()
	}
	for _, e := range entries {
		changes = append(changes, m.log.Add(e), record.Note(record.PrimaryApply{Idx: m.log.Len(), Op: e.Op}))
	}
	env.Batch(append(changes, record.Note(record.PrimaryHeld{Idx: m.log.Len()}))...)
	env.Sync()
}

// acked updates the primary's view of a replica. It ignores acknowledgements of earlier
// terms.
func (m *member) acked(env *node.Env, from node.ID, a ack) {
	i := slices.IndexFunc(m.followers, func(f *follower) bool { return f.id == from })
	if a.Term < m.Term || i < 0 {
		return
	}
	f, agreed := m.followers[i], m.commonEnd(a.End)
	if agreed == a.End {
		f.match = max(f.match, agreed.Idx)
	}
	if a.Refused && agreed.Idx < f.rewound {
		f.sent, f.rewound = max(f.match, agreed.Idx), agreed.Idx
	}
	m.advance(env)
}

// advance commits entries that enough nodes hold, answers the clients that waited for
// them, and sends new entries to replicas. It commits entries only if the last of them is
// of the current term. A later primary may lack entries of earlier terms, even if many
// nodes hold them.
func (m *member) advance(env *node.Env) {
	if m.isPrimary {
		held := []int{m.log.Len()}
		for _, f := range m.followers {
			held = append(held, f.match)
		}
		slices.Sort(held)
		copies := map[string]int{"one": min(1, len(m.followers)), "quorum": len(held) / 2}[m.Flag("sync")]
		if m.Bug == "counts-itself" {
			copies--
		}
		if n := held[len(held)-1-copies]; m.end(n).Term == m.Term {
			m.committed = max(m.committed, n)
		}
	}
	for len(m.waiting) > 0 && m.waiting[0].needs <= m.committed {
		if w := m.waiting[0]; w.err != nil {
			env.Fail(w.request, w.err.Error())
		} else {
			env.Reply(w.request, w.result, w.ext...)
		}
		m.waiting = m.waiting[1:]
	}
	for _, f := range m.followers {
		m.ship(env, f, false)
	}
}
