// Package crdt implements conflict-free replicated data types. Each replica accepts
// updates on its own and sends them to the others in the background. Replicas that know
// the same updates give the same answers.
//
//   - Replicas exchange deltas: Almeida, Shoker and Baquero, "Delta state replicated data
//     types", Journal of Parallel and Distributed Computing 111, 2018. A delta covers an
//     interval of updates without gaps. If the interval is no longer available, the whole
//     state is sent.
//   - The types are those of Shapiro, Preguiça, Baquero and Zawirski, "A comprehensive
//     study of convergent and commutative replicated data types", INRIA RR-7506, 2011.
//   - The sequence is the replicated growable array of Roh, Jeon, Kim and Lee, JPDC
//     71(3), 2011, in the form of a tree.
//
// Periodically each replica sends its version vector to a random peer. The peer answers
// with the updates that the replica lacks, and asks for those that it lacks itself.
//
// This package is part of torture's implementation, and is not meant for users.
package crdt

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/reload"
	"github.com/torture-harness/torture/node"
)

const (
	tick      = 100 * time.Millisecond // interval of the exchanges that a replica starts
	recentMin = 128                    // minimum number of recent changes that a replica keeps for deltas
)

// have tells a peer which updates the sender knows. The peer answers with a delta if the
// sender lacks some. If Asks is set and the peer lacks some, it also answers with its own
// version vector.
type have struct {
	Known vector
	Asks  bool
}

// Messages is the codec of the messages between nodes: version vectors and deltas.
var Messages = node.Messages(have{}, delta{})

// replica is a node with a full copy of the one replicated object.
type replica struct {
	kind, bug string
	state
	// recent holds the latest changes: for each, the dots it removed and the version
	// vector after it. The first element is the version vector before them all.
	recent []delta
	clock  uint64 // hybrid logical clock: latest timestamp of all items seen
}

// New returns a replica.
func New(o node.Options) node.Node {
	return &replica{kind: kindOf(o), bug: o.Bug, state: state{Items: map[node.ID][]item{}}, recent: make([]delta, 1)}
}

func (m *replica) Start(env *node.Env) {
	for _, i := range reload.All[item](env, "item/") {
		m.add(i)
		if m.bug != "clock-starts-anew" {
			m.clock = max(m.clock, i.Time)
		}
	}
	env.Read("known", &m.Known)
	if m.bug == "forget-own-slot" {
		m.Known = slices.DeleteFunc(m.Known, func(d dot) bool { return d.By == env.ID })
	}
	m.recent[0].Known = m.Known
	if m.bug != "start-before-sync" {
		env.Sync() // also writes that a crash left unsynced
	}
	env.After(tick, "tick")
}

func (m *replica) Request(env *node.Env, r node.Request) {
	if r.F == "read" {
		env.Reply(r, read(m.kind, m.after(nil)), node.Ext{Name: "vv", Value: m.Known.Counts()})
		return
	}
	put, gone, err := m.update(m.kind, r, env.ID)
	if err != nil {
		env.Fail(r, err.Error())
		return
	}
	own := dot{By: env.ID, N: m.Known.Last(env.ID) + 1}
	d := delta{Before: m.Known, Known: m.Known.With(own)}
	observed := []record.Pair{}
	for _, i := range gone {
		d.Gone, observed = append(d.Gone, i.dot), append(observed, record.Dot(i.By, i.N))
	}
	// The record has what the answer has, as it exists even if the client gets no answer.
	u := record.CRDTUpdate{F: r.F, Value: r.Value, Dot: record.Dot(own.By, own.N)}
	ext := []node.Ext{{Name: "dot", Value: u.Dot}}
	if put != nil {
		// The time of day in ms, but later than all known items.
		put.dot, put.Time = own, max(uint64(max(env.Wall.Milliseconds(), 0)), m.clock+1)
		d.Items = []item{*put}
		u.TS, u.Ctx = record.Timestamp(put.Time, own.By), m.Known.Counts()
		ext = append(ext, node.Ext{Name: "ts", Value: u.TS}, node.Ext{Name: "ctx", Value: u.Ctx})
	} else {
		u.Observed = &observed
		ext = append(ext, node.Ext{Name: "observed", Value: observed})
	}
	m.store(env, d, record.Note(u))
	if m.bug != "ack-before-sync" { // then the next delta from a peer syncs it
		env.Sync()
	}
	env.Reply(r, r.Value, ext...)
}

// learn merges d into the state, and keeps the change for later deltas to peers. It
// returns the items that were added, and the dots of those that were removed. A dot is
// the name of the update that added an item.
func (m *replica) learn(d delta) (put []item, gone []dot) {
	put, gone = m.merge(d)
	for _, i := range put {
		m.clock = max(m.clock, i.Time)
	}
	m.recent = append(m.recent, delta{Gone: gone, Known: m.Known})
	if len(m.recent) > 2*recentMin {
		if m.bug == "interval-too-long" {
			m.recent[recentMin].Known = m.recent[recentMin-1].Known
		}
		m.recent = slices.Clone(m.recent[recentMin:])
	}
	return put, gone
}

// store merges d into the state, in memory and on disk. It writes the given changes in
// the same batch. One of them can be a note, which adds a record to the history once the
// batch is durable.
func (m *replica) store(env *node.Env, d delta, changes ...node.Change) {
	put, gone := m.learn(d)
	for _, i := range put {
		changes = append(changes, node.Put(diskKey(i.dot), i))
	}
	for _, g := range gone {
		changes = append(changes, node.Del(diskKey(g)))
	}
	env.Batch(append(changes, node.Put("known", m.Known))...)
}

// diskKey returns the key under which the disk has the item that update d added.
func diskKey(d dot) string { return fmt.Sprintf("item/%016x/%s", d.N, d.By) }

func (m *replica) Receive(env *node.Env, from node.ID, message any) {
	switch message := message.(type) {
	case have:
		if !message.Known.Covers(m.Known) {
			env.Send(from, m.deltaFor(message.Known))
		}
		if message.Asks && !m.Known.Covers(message.Known) {
			env.Send(from, have{Known: m.Known})
		}
	case delta:
		if !m.Known.Covers(message.Known) {
			m.store(env, m.corrupt(message))
			env.Sync() // before peers learn that it is known, since they do not send it again
		}
	}
}

// corrupt returns d, a delta from a peer, as a planted bug distorts it. Without a bug, d
// stays the same.
func (m *replica) corrupt(d delta) delta {
	switch m.bug {
	case "merge-adds":
		d.Gone, d.Before = nil, d.Known
	case "orset-remove-unseen":
		for _, i := range m.after(nil) {
			if slices.ContainsFunc(m.withValue(i.Value), func(same item) bool { return slices.Contains(d.Gone, same.dot) }) {
				d.Gone = append(d.Gone, i.dot)
			}
		}
	case "lww-tie-by-arrival":
		d.Items = slices.DeleteFunc(d.Items, func(late item) bool {
			return slices.ContainsFunc(m.after(nil), func(i item) bool { return i.Time == late.Time && i.dot != late.dot })
		})
	case "rga-order-by-arrival":
		for k := range d.Items {
			m.clock = max(m.clock, d.Items[k].Time)
			d.Items[k].Time %= 1 << 40 // older than all items of its own
		}
	}
	return d
}

// deltaFor returns everything that a peer with version vector v lacks. If this replica no
// longer keeps all changes since v, the result is its whole state.
func (m *replica) deltaFor(v vector) delta {
	d := delta{Known: m.Known}
	for i, change := range m.recent {
		if v.Covers(change.Known) || i == 0 && m.bug == "delta-lost" {
			d.Before = change.Known
			continue
		}
		for _, g := range change.Gone {
			if d.Before.Has(g) {
				d.Gone = append(d.Gone, g)
			}
		}
	}
	d.Items = m.after(d.Before)
	return d
}

func (m *replica) Timer(env *node.Env, _ string) {
	if others := len(env.Peers) - 1; others > 0 {
		i := env.Rand("peer").IntN(others)
		if m.bug == "one-peer" {
			i = 0
		}
		if env.Peers[i] == env.ID {
			i = others
		}
		env.Send(env.Peers[i], have{Known: m.Known, Asks: true})
	}
	env.After(tick, "tick")
}
