package nodetest

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/node"
)

// world is a cluster of nodes under a script's control. No time passes and no message
// arrives unless a method says so.
type world struct {
	Algorithm
	options node.Options
	seed    uint64
	ids     []node.ID
	roles   []string // declared role of each node in ids
	members map[node.ID]*member
	packets []packet      // messages on their way
	cuts    []filter      // messages that the network loses
	now     time.Duration // time since the cluster was created
	records []Record
	on      observer
}

// observer is notified when a node performs an effect, when its process dies, and when a
// note becomes durable. A note is a record for the history that belongs to a write.
type observer interface {
	effect(m *member, e node.Effect)
	noted(m *member, note node.Change) // called when a note becomes durable
	died(m *member, cause *node.Panic) // cause is nil if the node did not panic
}

// member is a node of the cluster with its disk, clock and timers.
type member struct {
	id       node.ID
	life     int       // number of starts
	node     node.Node // nil while the node is down
	env      *node.Env
	clock    clock
	disk     store                    // all writes
	synced   store                    // durable writes
	notes    []node.Change            // notes written since the last sync
	timers   map[string]time.Duration // when each set timer is due, by the node's clock
	requests uint64                   // number of the latest request
	open     map[uint64]bool          // numbers of the requests that have no answer yet
	draws    map[string]*draws        // random numbers, by decision
	crashIn  int                      // effects left until the node crashes; 0: no crash is planned
	power    bool                     // the crash is a power loss, which undoes unsynced writes
}

// store is the contents of a disk.
type store map[string][]byte

func (s store) Read(key string) ([]byte, bool) { b, ok := s[key]; return b, ok }

func (s store) Keys(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(k string) bool { return !strings.HasPrefix(k, prefix) })
}

// newWorld returns a cluster of nodes that are not started yet.
func newWorld(a Algorithm, o node.Options, seed uint64, ids ...node.ID) *world {
	w := &world{Algorithm: a, options: o, seed: seed, ids: ids, members: map[node.ID]*member{}}
	for i, id := range ids {
		if n := len(a.Roles); n > 0 {
			w.roles = append(w.roles, a.Roles[min(i, n-1)])
		}
		w.members[id] = &member{id: id, disk: store{}, synced: store{}, draws: map[string]*draws{}}
	}
	return w
}

// boot starts m's process.
func (w *world) boot(m *member) {
	m.life++
	m.timers, m.requests, m.open = map[string]time.Duration{}, 0, map[uint64]bool{}
	m.env = node.NewEnv(w.host(m))
	w.step(m, func() {
		m.node = w.New(w.options)
		m.node.Start(m.env)
	})
}

func (w *world) host(m *member) node.Host {
	return node.Host{ID: m.id, Life: m.life, Peers: w.ids, Roles: w.roles, Codec: w.Messages, Disk: m.disk, Rand: w.rand(m)}
}

func (w *world) request(m *member, f string, key, value []byte) error {
	m.requests++
	r, err := node.NewRequest(m.requests, f, key, value)
	if err == nil {
		m.open[r.ID] = true
		w.step(m, func() { m.node.Request(m.env, r) })
	}
	return err
}

func (w *world) receive(p packet) {
	m := w.members[p.to]
	if m.node == nil {
		return
	}
	w.step(m, func() {
		v, err := w.Messages.Decode(p.body)
		if err != nil {
			panic(err)
		}
		m.node.Receive(m.env, p.from, v)
	})
}

// crash ends m's process. If the process panicked, cause describes the panic, otherwise
// it is nil.
func (w *world) crash(m *member, cause *node.Panic) {
	m.node, m.crashIn = nil, 0
	if m.power && cause == nil { // a panic is no power loss, even after an earlier one
		m.disk, m.notes = maps.Clone(m.synced), nil
	}
	w.records = append(w.records, Record{Time: w.now, Node: m.id, F: "crash"})
	w.on.died(m, cause)
}

// step lets m handle an event, and then performs the requested effects in order. If the
// script has planned a crash after one of them, the later ones do not happen. While m
// handles the event, crypto/rand returns m's own random numbers.
func (w *world) step(m *member, handle func()) {
	was := rand.Reader
	rand.Reader = w.draws(m, "entropy")
	m.env.Begin(m.clock.now(w.now), m.clock.wall(w.now))
	p := node.Protect(handle)
	effects := m.env.End()
	rand.Reader = was
	if p != nil {
		w.crash(m, p)
		return
	}
	for _, e := range effects {
		w.perform(m, e)
		if m.crashIn--; m.crashIn == 0 {
			w.crash(m, nil)
			return
		}
		m.crashIn = max(m.crashIn, 0)
	}
}

func (w *world) perform(m *member, e node.Effect) {
	if e.Kind == node.Answer {
		e = m.answer(e)
	}
	w.on.effect(m, e)
	switch e.Kind {
	case node.Send:
		w.send(packet{m.id, e.To, e.Body, w.now + latency})
	case node.SetTimer:
		delete(m.timers, e.Name)
		if e.After >= 0 {
			m.timers[e.Name] = m.env.Now + e.After
		}
	case node.Write:
		for _, ch := range e.Changes {
			switch ch.Kind {
			case node.PutChange:
				m.disk[ch.Key] = ch.Value
			case node.DeleteChange:
				delete(m.disk, ch.Key)
			case node.NoteChange:
				m.notes = append(m.notes, ch)
			}
		}
	case node.Sync:
		m.synced = maps.Clone(m.disk)
		for _, n := range m.notes {
			w.on.noted(m, n)
			w.records = append(w.records, Record{w.now, m.id, n.Key, json.RawMessage(n.Value)})
		}
		m.notes = nil
	case node.Record:
		w.records = append(w.records, Record{w.now, m.id, e.Name, e.Value})
	}
}

// answer closes the request that e answers, and returns e. If the answer breaks the contract, the
// result is the record that a history gets in its place. After a restart, an answer to an unknown
// request may belong to an earlier life, and is no breach.
func (m *member) answer(e node.Effect) node.Effect {
	var breach string
	switch {
	case m.open[e.Req]:
		delete(m.open, e.Req)
		return e
	case e.Req > 0 && e.Req <= m.requests:
		breach = "answered-twice"
	case m.life == 1:
		breach = "answered-unasked"
	default:
		return e
	}
	return node.Effect{Kind: node.Record, Name: breach, Value: node.Note(breach, e.Unclaimed()).Value}
}
