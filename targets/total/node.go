// Package total implements total order broadcast. Nodes send their messages to a sequencer,
// which numbers them. All nodes deliver the messages in the order of the numbers. The flag
// order selects one of three algorithms:
//
//   - fixed: the first node is always the sequencer. The type member has this algorithm.
//   - sequencer: if the sequencer fails, another node takes over. See the type peer.
//   - raft: the order is that of a Raft log, whose leader is the sequencer. See the type voter.
//
// The first follows Défago, Schiper and Urbán, "Total order broadcast and multicast
// algorithms: Taxonomy and survey", ACM Computing Surveys 36(4), 2004, section 4.1: the class
// fixed sequencer, variant unicast–broadcast. Their processes never return after a crash. Here
// they do, with these consequences:
//
//   - Messages have unique IDs, so that a retry is recognized.
//   - Logs, numbers and undelivered messages are on disk.
//   - No other node takes over as sequencer. While it is down, broadcasts wait.
//
// Package group describes the records that nodes add to the history.
//
// This package is part of torture's implementation, and is not meant for users.
package total

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/group"
	"github.com/torture-harness/torture/targets/raft"
)

const (
	tick     = 100 * time.Millisecond // interval of retransmissions
	batchMax = 128                    // most broadcast messages in one network message
)

// entry is a broadcast message.
type entry struct {
	group.Message
	Seq int `json:"n,omitempty"` // number from 0, once the sequencer has assigned it
	// Early marks an entry that the planted bug local-first delivered before it had a
	// number. Seq is then a guess.
	Early bool `json:"early,omitempty"`
}

// NeverChangedInMemory implements reload.Immutable.
func (entry) NeverChangedInMemory() {}

// These are the messages between nodes.
type (
	// submit is a message that asks the sequencer to number the entries in it. The
	// sequencer ignores entries that it has already numbered.
	submit struct {
		Entries []entry `json:"entries"`
	}
	// ordered is a message in which the sequencer sends numbered entries. There is at
	// least one, and their numbers are consecutive. Total is the count of all entries
	// numbered so far.
	ordered struct {
		Entries []entry `json:"entries"`
		Total   int     `json:"total"`
	}
	// fetch is a message that asks the sequencer for the entries from number From on. The
	// sequencer does not answer if it has no such entries.
	fetch struct {
		From int `json:"from"`
	}
)

// Messages is the codec of the messages between nodes.
var Messages = raft.MessagesWith(submit{}, ordered{}, fetch{}, propose{}, stored{}, copied{}, takeover{}, promise{})

// member is a node of a group with a fixed sequencer, which is a member too.
type member struct {
	bug string

	log  group.Log[entry] // delivered messages in order
	next int              // number of the next message to deliver

	outbox

	fetching bool          // a fetch was sent since the last tick
	unsaved  []node.Change // changes that the planted bug sequencer-reuses-numbers writes to disk too late
}

// New returns a node of the group: the sequencer or another member. The node learns which
// of them it is from the Env that its methods receive.
func New(o node.Options) node.Node {
	switch o.Flag("order") {
	case "sequencer":
		return &peer{bug: o.Bug}
	case "raft":
		return newVoter()
	}
	return &member{bug: o.Bug}
}

func sequencerOf(env *node.Env) node.ID { return env.Nodes("sequencer")[0] }

// sequences reports whether this node is the sequencer.
func (m *member) sequences(env *node.Env) bool { return env.Is("sequencer") }

func (m *member) Start(env *node.Env) {
	m.log.Load(env)
	for _, e := range m.log.All() {
		if !e.Early {
			m.next = e.Seq + 1
		}
	}
	m.outbox.load(env)
	// Sync also what the node wrote before a crash but did not sync, before
	// others see it.
	env.Sync()
	env.After(tick, "tick")
}

func (m *member) Request(env *node.Env, r node.Request) {
	m.log.Serve(env, r, m.broadcast)
}

// broadcast accepts a client's message, and sends it to the sequencer. The client gets its
// answer when this node has delivered the message.
func (m *member) broadcast(env *node.Env, r node.Request) {
	e := m.accept(env, r)
	env.Send(sequencerOf(env), submit{[]entry{e}})
	if m.bug == "local-first" && !m.sequences(env) {
		e.Seq, e.Early = m.next, true
		m.deliver(env, []entry{e})
	}
}

func (m *member) Receive(env *node.Env, from node.ID, message any) {
	switch message := message.(type) {
	case submit:
		if m.sequences(env) {
			m.order(env, message.Entries)
		}
	case ordered:
		if !m.sequences(env) {
			m.ordered(env, message)
		}
	case fetch:
		if m.sequences(env) && message.From < m.log.Len() {
			env.Send(from, m.entriesAfter(message.From))
		}
	}
}

// order assigns the next numbers to the entries that have none yet, and sends them to all
// nodes.
func (m *member) order(env *node.Env, entries []entry) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e entry) bool { return m.log.Has(e.ID) })
	if len(entries) == 0 {
		return // nodes that lack them fetch them
	}
	for i := range entries {
		entries[i].Seq = m.next + i
	}
	m.deliver(env, entries)
	env.BroadcastOthers(ordered{entries, m.next})
}

// entriesAfter returns the next entries for a node that has already delivered the given
// number of entries.
func (m *member) entriesAfter(delivered int) ordered {
	return ordered{m.log.From(delivered, batchMax), m.next}
}

// ordered delivers those of the received entries that come next in the log, and fetches
// missing ones. If there are further entries after a delivery, it fetches them at once.
// Otherwise it sends at most one fetch in each tick. Thus duplicated and reordered
// messages cannot multiply.
func (m *member) ordered(env *node.Env, o ordered) {
	from := o.Entries[0].Seq
	if m.bug == "deliver-gap" {
		m.next = max(m.next, from)
	}
	switch had := m.next - from; {
	case had < 0:
		if m.fetching {
			return
		}
	case had < len(o.Entries):
		m.deliver(env, o.Entries[had:])
		if m.next >= o.Total {
			return
		}
	default:
		return
	}
	m.fetching = true
	env.Send(sequencerOf(env), fetch{m.next})
}

// deliver appends entries to the log on disk, and then answers the clients that sent them
// to this node.
func (m *member) deliver(env *node.Env, entries []entry) {
	first := m.log.Len()
	var changes []node.Change
	for _, e := range entries {
		changes = append(changes, m.moveToLog(e)...)
	}
	if m.bug == "sequencer-reuses-numbers" && m.sequences(env) {
		m.unsaved = append(m.unsaved, changes...) // until the timer fires
	} else {
		env.Batch(changes...)
		env.Sync()
	}
	m.answer(env, m.log.All()[first:])
}

// moveToLog appends e to the log, and removes it from the undelivered messages of this
// node's clients. It returns the changes to write to disk.
func (m *member) moveToLog(e entry) (changes []node.Change) {
	if !e.Early {
		m.next = e.Seq + 1
		changes = m.remove(e.ID)
		if m.bug == "local-first" && m.log.Has(e.ID) {
			return changes
		}
	}
	return append(changes, m.log.Add(e, e.Seq)...)
}

func (m *member) Timer(env *node.Env, _ string) {
	if len(m.unsaved) > 0 {
		env.Batch(m.unsaved...)
		env.Sync()
		m.unsaved = nil
	}
	m.resend(env, sequencerOf(env))
	m.fetching = false
	if !m.sequences(env) {
		env.Send(sequencerOf(env), fetch{m.next})
	}
	env.After(tick, "tick")
}
