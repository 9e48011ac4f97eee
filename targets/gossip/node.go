// Package gossip implements leaderless replication of keys and values. Every replica
// accepts reads and writes on its own, and exchanges versions with the others in the
// background.
//
//   - Exchanges are anti-entropy by push and pull with a random peer: Demers, Greene,
//     Hauser, Irish, Larson, Shenker, Sturgis, Swinehart and Terry, "Epidemic algorithms
//     for replicated database maintenance", PODC 1987.
//   - Versions have dotted version vectors: Preguiça, Baquero, Almeida, Fonte and
//     Gonçalves, "Dotted version vectors: logical clocks for optimistic replication",
//     arXiv:1011.5808, 2010.
//   - A replica knows the updates of each peer without gaps. One version vector for all
//     keys therefore describes its state: Gonçalves, Almeida, Baquero and Fonte, "Concise
//     server-wide causality management for eventually consistent data stores", DAIS 2015.
//     An exchange costs one vector and the versions that one side lacks.
//
// Of concurrent versions, a key keeps all (siblings) or the latest, as the flag resolve
// says. A delete is a version without a value, a tombstone. Replicas keep it until no
// replica can bring back the deleted value.
//
// # Records
//
// Replicas add the records of the checker gossip to the history, which docs/reference/generated/records.md describes.
// They add final-state for each key in response to the operation final.
//
// This package is part of torture's implementation, and is not meant for users.
package gossip

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

const (
	round = 100 * time.Millisecond // time between two exchanges that a replica starts
	// number of recent versions among which a replica looks for a write that a
	// coordinator repeats
	recentMax = 256
)

// These are the messages between nodes.
type (
	// news is a message of an exchange between two replicas. Seen is the sender's version
	// vector. An exchange has up to three messages. The first has only the vector. The
	// second adds the versions that the first replica lacks, the third those that the
	// second one lacks.
	news struct {
		Turn     int // 0 in the first message of the exchange, 1 in the second, 2 in the third
		Seen     kit.Vector
		Versions versions
	}
	// ask is a message in which a coordinator forwards a client's operation to a replica.
	// It carries the version to write or, for a read, only the key.
	ask struct {
		F string
		version
	}
	// told is a replica's answer to a coordinator that forwarded an operation. It has the
	// versions that were read, or the one that was written. If it has none after a write,
	// the replica rejected the write because its timestamp is too old.
	told struct {
		Op       string
		Versions versions
		Seen     kit.Vector // after a read: updates that the replica has seen
		Time     uint64     // latest timestamp that the replica has seen
	}
)

// Messages is the codec of the messages between nodes.
var Messages = node.Messages(news{}, ask{}, told{})

// replica stores all keys and accepts reads and writes.
type replica struct {
	resolve, bug string

	seen     kit.Vector // updates received, also those that are replaced by now
	versions versions   // current versions of all keys, the latest last
	floor    uint64     // latest timestamp of a collected tombstone
	recent   versions   // versions received last
	// peersSeen holds what each peer had seen at its last message, as far as this replica
	// has seen it too. A tombstone that all peers have seen can be collected: every
	// version that it hides is then known to be replaced, even if it arrives late.
	peersSeen map[node.ID]kit.Vector
}

// New returns a replica.
func New(o node.Options) node.Node {
	return &replica{resolve: o.Flag("resolve"), bug: o.Bug, peersSeen: map[node.ID]kit.Vector{}}
}

func (m *replica) Start(env *node.Env) {
	env.Sync() // also writes that a crash left unsynced
	env.Read("seen", &m.seen)
	env.Read("floor", &m.floor)
	for _, place := range env.Keys("key/") {
		var held versions
		env.Read(place, &held)
		m.versions = append(m.versions, held...)
	}
	m.recent = slices.Clone(m.versions)
	if m.bug == "forget-own-counter" {
		m.seen = slices.DeleteFunc(m.seen, func(d kit.Dot) bool { return d.By == env.ID })
	}
	env.After(round, "round")
}

func (m *replica) Request(env *node.Env, r node.Request) {
	if r.F == "final" {
		for _, key := range m.versions.keys() {
			record.Add(env, record.GossipFinalState(m.state(key, m.versions.of(key).without(version.isDelete))))
		}
		env.Reply(r, m.seen.Counts())
	} else if q, ok := parseRequest(env, r, m.resolve, m.latest()); ok {
		q.Past = m.context(q.Key)
		answer(env, r, m.resolve, m.serve(env, q))
	}
}

// serve executes an operation. If a coordinator repeats a recent write, serve returns the
// version of the first attempt.
func (m *replica) serve(env *node.Env, q ask) told {
	if q.F == "read" {
		return told{q.Op, m.versions.of(q.Key).without(version.isDelete), m.context(q.Key), m.latest()}
	}
	v := q.version
	if i := slices.IndexFunc(m.recent, func(v version) bool { return v.Op != "" && v.Op == q.Op }); i >= 0 {
		v = m.recent[i]
	} else if m.resolve == "lww" && v.Time <= m.floor {
		return told{Op: q.Op, Time: m.latest()} // a new timestamp could make it win over a write that had replaced it elsewhere
	} else {
		v.Dot = kit.Dot{By: env.ID, N: m.seen.Last(env.ID) + 1}
		if m.resolve == "lww-wall" {
			v.Time = max(v.Time, m.floor+1) // it must win over the tombstone, which others may still have
		}
		m.merge(env, kit.Vector{v.Dot}, versions{v}, record.Note(v.accepted(q.F)))
	}
	return told{q.Op, versions{v}, nil, m.latest()}
}

func (m *replica) Receive(env *node.Env, from node.ID, message any) {
	switch message := message.(type) {
	case ask:
		env.Send(from, m.serve(env, message))
	case news:
		if message.Turn > 0 && !m.seen.Covers(message.Seen) {
			m.merge(env, message.Seen, message.Versions)
		}
		if m.seen.Covers(message.Seen) {
			m.peersSeen[from] = m.peersSeen[from].With(message.Seen...)
		}
		if message.Turn < 2 && !slices.Equal(m.seen, message.Seen) {
			env.Send(from, news{message.Turn + 1, m.seen, m.versions.without(func(v version) bool {
				return message.Seen.Has(v.Dot) || m.bug == "no-transitive-gossip" && v.By != env.ID
			})})
		}
	}
}

func (m *replica) Timer(env *node.Env, _ string) {
	others := slices.DeleteFunc(slices.Clone(env.Nodes("replica")), func(id node.ID) bool { return id == env.ID })
	m.collect(env, others)
	env.Send(others[env.Rand("peer").IntN(len(others))], news{Seen: m.seen})
	env.After(round, "round")
}

// collect removes the tombstones (versions that stand for a delete) that all other
// replicas have seen.
func (m *replica) collect(env *node.Env, others []node.ID) {
	old := func(v version) bool {
		return v.isDelete() && !slices.ContainsFunc(others, func(id node.ID) bool {
			seen, met := m.peersSeen[id]
			return !seen.Has(v.Dot) && (met || m.bug != "early-tombstone-gc")
		})
	}
	rest := m.versions.without(old)
	gone := m.versions.without(func(v version) bool { return !old(v) })
	if len(gone) == 0 {
		return
	}
	var notes []node.Change
	for _, v := range gone {
		m.floor = max(m.floor, v.Time)
		notes = append(notes, record.Note(record.GossipCollected{Key: json.RawMessage(v.Key), Dots: versions{v}.dots()}))
	}
	if m.bug == "floor-written-apart" {
		m.store(env, rest, gone, notes...)
		env.Write("floor", m.floor) // the next sync makes it durable
		return
	}
	m.store(env, rest, gone, append(notes, node.Put("floor", m.floor))...)
}

// latest returns the latest timestamp that the replica has seen. It looks only at current
// versions and collected tombstones, because no version is replaced by one with an
// earlier timestamp.
func (m *replica) latest() uint64 {
	latest := m.floor
	for _, v := range m.versions {
		latest = max(latest, v.Time)
	}
	return latest
}

// context returns the updates that count as seen by a client that reads or writes this
// key here: all that the replica has seen. With the flag resolve=siblings, it adds the
// updates that the writers of the key's current versions had seen. Some of these updates
// may not have reached this replica yet.
func (m *replica) context(key string) kit.Vector {
	seen := m.seen
	if m.resolve == "siblings" {
		for _, v := range m.versions.of(key) {
			seen = seen.With(v.Past...)
		}
	}
	return seen
}

// replaces reports whether version w replaces v. It does if its writer had seen v or, if
// the last write wins, if it is later.
func (m *replica) replaces(w, v version) bool {
	switch {
	case w.Key != v.Key:
		return false
	case m.bug == "lww-tie-by-arrival" && w.Time == v.Time && m.seen.Has(w.Dot) != m.seen.Has(v.Dot):
		return m.seen.Has(w.Dot)
	case m.resolve != "siblings":
		return later(w, v) > 0
	case m.bug == "vector-compare-swapped":
		return v.Past.Has(w.Dot)
	case m.bug == "drop-sibling": // as with version vectors that have no dots
		return w.Past.Has(v.Dot) || w.By == v.By && w.N > v.N
	}
	return w.Past.Has(v.Dot)
}

// merge adds versions from a client or a peer, and drops those that are now replaced.
// Afterwards the replica counts all updates in the vector seen as received. The same
// write to disk also includes the notes, which are records for the history.
func (m *replica) merge(env *node.Env, seen kit.Vector, some versions, notes ...node.Change) {
	// A version that is here or was replaced counts as seen, unless the replica has forgotten its own counter. Its peers
	// then return versions that it holds, and each restart would multiply their copies.
	fresh := some.without(func(v version) bool { return m.seen.Has(v.Dot) || slices.ContainsFunc(m.versions, v.equal) })
	all := slices.Concat(m.versions, fresh)
	slices.SortFunc(all, later)
	rest := all.without(func(v version) bool {
		return slices.ContainsFunc(all, func(w version) bool { return m.replaces(w, v) })
	})
	m.recent = append(m.recent, fresh...)
	m.recent = m.recent[max(0, len(m.recent)-recentMax):]
	m.seen = m.seen.With(seen...)
	m.store(env, rest, fresh, notes...)
}

// store replaces the replica's versions of all keys by the list current, in memory and on
// disk. The list changed has the versions that were added or removed. The history gets a
// new state record for each of their keys. The same atomic write to disk includes the
// given changes.
func (m *replica) store(env *node.Env, current, changed versions, changes ...node.Change) {
	m.versions = current
	for _, key := range changed.keys() {
		held := current.of(key)
		kept := node.Put("key/"+key, held)
		if len(held) == 0 {
			kept = node.Del("key/" + key)
		}
		changes = append(changes, kept, record.Note(m.state(key, held)))
		if gone := held.without(func(v version) bool { return !v.isDelete() }); len(gone) > 0 {
			changes = append(changes, record.Note(record.GossipTombstone{Key: json.RawMessage(key), Dots: gone.dots()}))
		}
	}
	env.Batch(append(changes, node.Put("seen", m.seen))...)
	if m.bug != "ack-before-sync" {
		env.Sync() // before the answer, and before peers learn that it was seen
	}
}

func (m *replica) state(key string, held versions) record.GossipState {
	return record.GossipState{Key: json.RawMessage(key), Live: held.dots(), Covered: m.context(key).Counts()}
}
