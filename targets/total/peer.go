package total

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/group"
)

const (
	failAfter  = time.Second // shortest silence after which a node takes over
	failSpread = time.Second // random further time, so that one node comes first
	endMax     = 512         // most entries that a sequencer numbers before a majority has stored them
)

// These are the messages between nodes with order=sequencer. They also send submit, and fetch
// to copy delivered messages.
type (
	// propose has all entries that the sequencer has numbered and not delivered. Before
	// these it has delivered From entries. It is also a heartbeat.
	propose struct {
		Epoch   uint64  `json:"epoch"`
		From    int     `json:"from"`
		Entries []entry `json:"entries,omitempty"`
	}
	// stored reports the length of the sender's log, as far as it is that of the epoch. To
	// a sequencer of an earlier epoch, it reports that it was replaced.
	stored struct {
		Epoch uint64 `json:"epoch"`
		Len   int    `json:"len,omitempty"`
	}
	// copied answers fetch with messages that the sender has delivered. Total is the number of
	// all that it has delivered, and Epoch the latest one that it knows.
	copied struct {
		Epoch   uint64  `json:"epoch"`
		Total   int     `json:"total"`
		Entries []entry `json:"entries"`
	}
	// takeover asks a node to obey the sender as sequencer of a new epoch. The sender has
	// delivered From entries.
	takeover struct {
		Epoch uint64 `json:"epoch"`
		From  int    `json:"from"`
	}
	// promise agrees to a takeover. It has the rest of the sender's log, the number of messages
	// that the sender has delivered, and the epoch from which the others come.
	promise struct {
		Epoch     uint64  `json:"epoch"`
		Stored    uint64  `json:"stored"`
		Delivered int     `json:"delivered"`
		Len       int     `json:"len"`
		Entries   []entry `json:"entries,omitempty"`
	}
)

// peer is a node of a group in which another node takes over if the sequencer is silent.
// That takes a consensus on the numbers. It follows Liskov and Cowling, "Viewstamped
// Replication Revisited", MIT-CSAIL-TR-2012-021, 2012:
//
//   - Each sequencer has an epoch, and nodes obey only the highest one that they know.
//   - A message is delivered once a majority has stored its number in the same epoch.
//   - A new sequencer first learns what a majority has stored, and continues with the log of
//     the latest epoch. This log has all messages that any node has delivered.
//
// A node stores the undelivered end of the sequencer's log together with its epoch, in one
// write. An epoch without its log would make an old log look like the latest.
type peer struct {
	bug string
	outbox
	log      group.Log[entry] // delivered messages
	end      end              // what follows them, also on disk
	promised uint64           // the epoch that this node obeys, also on disk

	heard    time.Duration // time of the latest message from the sequencer
	patience time.Duration // silence after which this node takes over
	fetching bool          // a fetch was sent since the last tick
	answered bool          // a heartbeat was answered since the last tick
	deaf     bool          // this node was an unanswered sequencer, and has heard nothing since

	active    bool                 // this node is the sequencer
	followers map[node.ID]follower // as sequencer: the others, once they have answered
	proposed  int                  // as sequencer: length of the log that others were sent
	promises  map[node.ID]promise  // during a takeover: answers of others; nil otherwise

	before int // messages delivered before the takeover, which the planted bug resends-delivered forgets
}

// follower is what a sequencer knows of another node.
type follower struct {
	len   int           // length of the log that it has stored
	heard time.Duration // time of its latest answer
}

// end is the undelivered end of a sequencer's log.
type end struct {
	Epoch   uint64
	Entries []entry
}

// len returns the number of entries that this node has stored, delivered or not.
func (m *peer) len() int { return m.log.Len() + len(m.end.Entries) }

func (m *peer) Start(env *node.Env) {
	m.log.Load(env)
	m.outbox.load(env)
	env.Read("end", &m.end)
	env.Read("promised", &m.promised)
	env.Sync() // also writes that a crash left unsynced
	if sequencer(env, m.promised) == env.ID && m.end.Epoch == m.promised {
		m.lead(env) // again: all that it has proposed in this epoch is in its log
	} else if m.promised > 0 {
		env.Role("member", m.promised)
	}
	m.wait(env)
	env.After(tick, "tick")
}

// wait restarts the time after which this node takes over.
func (m *peer) wait(env *node.Env) {
	m.heard = env.Now
	m.patience = failAfter + time.Duration(env.Rand("patience").Int64N(int64(failSpread)))
}

func (m *peer) Request(env *node.Env, r node.Request) {
	m.log.Serve(env, r, func(env *node.Env, r node.Request) {
		env.Send(sequencer(env, m.promised), submit{[]entry{m.accept(env, r)}})
	})
}

func (m *peer) Receive(env *node.Env, from node.ID, message any) {
	if m.deaf {
		m.deaf = false
		m.wait(env) // another node may be the sequencer by now
	}
	switch message := message.(type) {
	case submit:
		if m.active {
			m.order(env, message.Entries)
		}
	case propose:
		m.store(env, from, message)
	case stored:
		if message.Epoch > m.promised {
			m.obey(env, message.Epoch)
			m.wait(env)
			env.Sync()
		} else if m.active && message.Epoch == m.promised {
			m.followers[from] = follower{max(m.followers[from].len, message.Len), env.Now}
			m.commit(env)
		}
	case takeover:
		m.yield(env, from, message)
	case promise:
		if m.promises != nil && message.Epoch == m.promised {
			m.promises[from] = message
			m.succeed(env)
		}
	case fetch:
		if message.From < m.log.Len() {
			env.Send(from, copied{m.promised, m.log.Len(), m.log.From(message.From, batchMax)})
		}
	case copied:
		m.copy(env, from, message)
	}
}

// order numbers the entries that have no number yet. If too many are undelivered, it ignores
// the others, and their nodes send them again.
func (m *peer) order(env *node.Env, entries []entry) {
	had := m.len()
	for _, e := range entries {
		if len(m.end.Entries) < endMax && !m.numbered(e) {
			e.Seq = m.len()
			m.end.Entries = append(m.end.Entries, e)
		}
	}
	if m.len() == had {
		return
	}
	env.Write("end", m.end)
	env.Sync()
	if m.proposed <= m.log.Len() { // otherwise they follow once the others have stored the earlier ones
		m.propose(env)
	}
	m.commit(env)
}

// numbered reports whether a message has a number already.
func (m *peer) numbered(e entry) bool {
	same := func(o entry) bool { return o.ID == e.ID }
	delivered := m.log.Has(e.ID)
	if m.bug == "resends-delivered" {
		delivered = slices.ContainsFunc(m.log.All()[m.before:], same)
	}
	return delivered || slices.ContainsFunc(m.end.Entries, same)
}

// propose sends the undelivered entries to all nodes.
func (m *peer) propose(env *node.Env) {
	m.proposed = m.len()
	env.BroadcastOthers(propose{m.promised, m.log.Len(), m.end.Entries})
}

// commit delivers the entries that a majority has stored, and informs the others.
func (m *peer) commit(env *node.Env) {
	lengths := []int{m.len()}
	for _, p := range env.Peers {
		if p != env.ID {
			lengths = append(lengths, m.followers[p].len)
		}
	}
	slices.Sort(lengths)
	if n := lengths[(len(lengths)-1)/2]; n > m.log.Len() {
		m.deliver(env, n)
		m.propose(env)
	}
}

// deliver moves entries from the end to the log of delivered messages, until this has n.
func (m *peer) deliver(env *node.Env, n int) {
	count := min(n-m.log.Len(), len(m.end.Entries))
	if count <= 0 {
		return
	}
	ready := m.end.Entries[:count]
	m.end.Entries = slices.Clone(m.end.Entries[count:])
	m.append(env, ready)
}

// append adds entries to the log of delivered messages on disk, and answers their clients.
func (m *peer) append(env *node.Env, entries []entry) {
	changes := []node.Change{node.Put("end", m.end)}
	for _, e := range entries {
		changes = append(changes, m.remove(e.ID)...)
		changes = append(changes, m.log.Add(e, e.Seq)...)
	}
	env.Batch(changes...)
	env.Sync()
	m.answer(env, entries)
}

// store replaces the end of this node's log by that of the sequencer. It first delivers what
// the sequencer has delivered. A node that lacks some of these messages copies them first,
// since its log would have a gap.
func (m *peer) store(env *node.Env, from node.ID, p propose) {
	if p.Epoch < m.promised && m.bug != "two-sequencers" {
		env.Send(from, stored{Epoch: m.promised})
		return
	}
	m.obey(env, p.Epoch)
	m.wait(env)
	if m.end.Epoch == p.Epoch {
		m.deliver(env, p.From)
	}
	if m.log.Len() < p.From {
		env.Sync() // the epoch
		m.fetch(env, from)
		return
	}
	entries := p.Entries[min(m.log.Len()-p.From, len(p.Entries)):]
	if m.end.Epoch != p.Epoch || len(entries) > len(m.end.Entries) {
		m.end = end{p.Epoch, entries}
		if m.bug != "ack-before-write" {
			env.Write("end", m.end)
		}
	}
	env.Sync()
	if len(p.Entries) > 0 || !m.answered { // the sequencer must hear from a majority
		m.answered = true
		env.Send(from, stored{p.Epoch, m.len()})
	}
}

// fetch asks a node for delivered messages that this one lacks, at most once in each tick.
func (m *peer) fetch(env *node.Env, from node.ID) {
	if !m.fetching {
		m.fetching = true
		env.Send(from, fetch{m.log.Len()})
	}
}

// copy delivers messages that another node has delivered, and asks for the next ones. They may
// come from a later epoch than this node knows. It must obey this epoch: otherwise, an earlier
// sequencer could take them for messages of its own that have the same numbers.
func (m *peer) copy(env *node.Env, from node.ID, c copied) {
	m.obey(env, c.Epoch)
	had := m.log.Len() - c.Entries[0].Seq
	if had < 0 || had >= len(c.Entries) {
		env.Sync() // the epoch
		return
	}
	entries := c.Entries[had:]
	m.end.Entries = slices.Clone(m.end.Entries[min(len(entries), len(m.end.Entries)):])
	m.append(env, entries)
	if m.log.Len() < c.Total {
		m.fetching = true
		env.Send(from, fetch{m.log.Len()})
	}
}

func (m *peer) Timer(env *node.Env, _ string) {
	m.fetching, m.answered = false, false
	switch {
	case m.active && m.unanswered(env): // silence makes another node take over
		m.active, m.deaf = false, true
		env.Role("member", m.promised)
	case m.active:
		m.propose(env)
	case m.promises != nil:
		env.BroadcastOthers(takeover{m.promised, m.log.Len()})
	case env.Now-m.heard >= m.patience && !m.deaf:
		m.takeOver(env)
		if m.promises != nil {
			env.BroadcastOthers(takeover{m.promised, m.log.Len()})
		}
	}
	m.resend(env, sequencer(env, m.promised))
	env.After(tick, "tick")
}
