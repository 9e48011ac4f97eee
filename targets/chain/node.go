// Package chain implements chain replication. Updates enter at the head of a chain of
// nodes and pass through all of them to the tail. An update is committed once the tail
// has it. A configuration node defines the chain: it removes silent nodes, and adds them
// again behind the tail when they return. An administrator can ask it to replace a healthy
// node: this leaves the chain, and joins it again in the same way.
//
// It follows van Renesse and Schneider, "Chain Replication for Supporting High Throughput
// and Availability", OSDI 2004. Reads at all nodes follow Terrace and Freedman, "Object
// Storage on CRAQ", USENIX ATC 2009. Both papers assume that a failed node never returns.
// Here nodes can be slow, paused or isolated, and come back. This has consequences:
//
//   - Each new chain has a higher epoch. Nodes ignore messages of another epoch.
//   - A node answers a read only after it has verified that it is still in the chain.
//   - While the configuration node is down, the chain cannot change, and reads wait
//     unless a lease allows them.
//
// Clients may send operations to any replica. It forwards updates to the head until they
// are committed, and reads to the tail. With the flag reads=craq it answers reads itself.
// It first asks the tail which updates are committed, unless it knows that no update of
// the object is pending.
//
// # Records
//
// Nodes add the records of the checker chain to the history, which docs/reference/generated/records.md describes. The
// configuration node adds chain. A node adds snapshot when it joins behind the tail, and lease
// only with the flag leases=true.
//
// # Answers
//
// An answer has these fields:
//
//   - epoch: the epoch of the node's chain
//   - op: for an update, its name
//   - seq: for a read, the length of the log that was read
//   - by: for a read, the node that confirmed that these updates are committed
//
// This package is part of torture's implementation, and is not meant for users.
package chain

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/inplace"
)

const (
	tick        = 100 * time.Millisecond // interval of heartbeats and retransmissions
	failAfter   = time.Second            // silence after which a node counts as failed
	leaseSpan   = 700 * time.Millisecond // validity of a lease; shorter than failAfter, to allow for clock drift
	retryAfter  = 3 * tick               // time until an unanswered operation is forwarded again
	forgetAfter = 10 * time.Second       // time after which no client waits for an answer
	batchMax    = 512                    // maximum number of updates in one message
)

// view is a chain, the head first, with its epoch.
type view struct {
	Epoch uint64    `json:"epoch"`
	Chain []node.ID `json:"chain"`
	// New is the tail if it joined recently and may still lack committed updates,
	// otherwise "".
	New node.ID `json:"new,omitempty"`
}

// latest returns the chain that is stored on the node's disk. Initially all replicas form
// the chain.
func latest(env *node.Env) view {
	v := view{Epoch: 1, Chain: env.Nodes("replica")}
	env.Read("view", &v)
	return v
}

func (v view) tail() node.ID { return v.Chain[len(v.Chain)-1] }

// entry is an update in the log, or a read that is being forwarded. The name is unique,
// so that the head recognizes an update that is forwarded twice.
type entry struct {
	Name string `json:"name"`
	kit.Op
}

// NeverChangedInMemory implements reload.Immutable.
func (entry) NeverChangedInMemory() {}

// These are the messages between nodes. Nodes ignore those of another epoch, except beat
// and word.
type (
	// dated is the part that most messages share: the epoch of the sender's chain.
	dated struct {
		Epoch uint64 `json:"epoch"`
	}
	// ask forwards a client's operation to the head or the tail.
	ask struct {
		dated
		entry
	}
	// told answers a read that another node has forwarded. At is the number of updates
	// that are known to be committed. Value is the result of the read. With the flag
	// reads=craq it is empty, because the node that forwarded the read uses its own
	// state.
	told struct {
		ask
		At    int             `json:"at"`
		Value json.RawMessage `json:"value,omitempty"`
	}
	// pass carries updates to the successor. The first of them has index From in the log.
	// Len is the length of the sender's log.
	pass struct {
		dated
		From    int     `json:"from"`
		Entries []entry `json:"entries,omitempty"`
		Len     int     `json:"len"`
	}
	// ack reports to the predecessor how many updates the tail has, and how long the
	// sender's log is. If More is set, it asks for the following updates.
	ack struct {
		dated
		Done int  `json:"done"`
		Len  int  `json:"len"`
		More bool `json:"more,omitempty"`
	}
	// beat is a heartbeat to the configuration node. It also asks whether the sender's
	// chain is still valid. Now is the time on the sender's clock.
	beat struct {
		dated
		Life int           `json:"life,omitempty"`
		Now  time.Duration `json:"now,omitempty"`
		// The sender has all committed updates, as far as it knows.
		Complete bool `json:"complete,omitempty"`
		// The sender has a predecessor but no longer hears from it.
		Lost bool `json:"lost,omitempty"`
		// The sender no longer hears from the configuration node. A deaf head would otherwise stay
		// in the chain, because all other nodes still hear it.
		Deaf bool `json:"deaf,omitempty"`
	}
	// word announces the current chain. It also answers the heartbeat of a node that
	// knows this chain, and Beat is then a copy of the heartbeat. With this answer the
	// node has a lease. It will not be removed from the chain until leaseSpan after
	// Beat.Now, when it sent the heartbeat.
	word struct {
		view
		Beat beat `json:"beat"`
	}
)

func (d dated) epoch() uint64 { return d.Epoch }

// Messages is the codec of the messages between nodes.
var Messages = node.Messages(beat{}, word{}, ask{}, told{}, pass{}, ack{})

// replica is a node with data. It is in the chain, or copies the log to join it.
type replica struct {
	bug    string
	craq   bool // all nodes of the chain answer reads, not only the tail
	leases bool // a lease from the configuration node suffices to answer reads

	view
	position int // position in the chain, from 0; outside of it, the length of the chain
	// The log has all committed updates or, if the node is outside of the chain, all that
	// the tail had when they were last compared.
	complete         bool
	predecessorHeard time.Duration // time of the last updates from the predecessor

	log       kit.Log[entry]
	names     map[string]bool // names of the updates in log
	committed int             // number of updates that are known to be committed
	objects   inplace.Objects // state after all committed updates
	tailLen   int             // number of updates that the tail of this epoch is known to have

	confirmedAt  time.Duration // time of the latest beat whose answer confirmed the chain
	unanswered   int           // ticks since the latest message from the configuration node
	askedAt      time.Duration // time of the latest beat
	recordedEnd  time.Duration // end of the lease according to the latest record
	pendingReads []pendingRead // reads that wait until this node has verified that it is in the chain
	waiting      []*waiter     // unanswered operations of this node's clients, in order of arrival
}

// New returns a replica.
func New(o node.Options) node.Node {
	return &replica{bug: o.Bug, craq: o.Flag("reads") == "craq", leases: o.Bool("leases"), names: map[string]bool{}, confirmedAt: -leaseSpan}
}

func (m *replica) Start(env *node.Env) {
	m.log.Load(env)
	for _, e := range m.log.All() {
		m.names[e.Name] = true
	}
	env.Sync() // also writes that a crash left unsynced
	m.beginEpoch(env, latest(env))
}

// enterEpoch installs a new chain. A node outside of the chain keeps only committed
// updates and copies the rest again. Its other updates may have been replaced in the
// chain.
func (m *replica) enterEpoch(env *node.Env, v view) {
	m.recordLease(env, true)
	changes := []node.Change{node.Put("view", v)}
	if v.New == env.ID {
		changes = append(changes, record.Note(record.ChainSnapshot{Epoch: v.Epoch, Seqs: m.log.Len()}))
	}
	if !slices.Contains(v.Chain, env.ID) && m.bug != "keeps-old-log" {
		for _, e := range m.log.All()[m.committed:] {
			delete(m.names, e.Name)
		}
		changes = append(changes, m.log.Cut(m.committed)...)
	}
	env.Batch(changes...)
	env.Sync()
	m.beginEpoch(env, v)
}

// beginEpoch resets the state that belongs to one epoch, in which the chain stays the
// same. It forwards unanswered operations again at once, because nodes ignore messages of
// earlier epochs. It also runs after a restart.
func (m *replica) beginEpoch(env *node.Env, v view) {
	m.view, m.predecessorHeard, m.tailLen, m.pendingReads = v, env.Now, 0, nil
	m.position = slices.Index(append(slices.Clone(v.Chain), env.ID), env.ID)
	m.complete = m.position < len(v.Chain) && (v.New != env.ID || m.bug == "complete-too-soon")
	env.Role(m.role(), m.Epoch)
	m.propagate(env, m.log.Len())
	for _, w := range m.waiting {
		w.retry = kit.Retry{}
	}
	m.Timer(env, "tick")
}

func (m *replica) role() string {
	switch m.position {
	case len(m.Chain):
		return "spare"
	case 0:
		return "head"
	case len(m.Chain) - 1:
		return "tail"
	}
	return "middle"
}

func (m *replica) Receive(env *node.Env, from node.ID, message any) {
	if w, ok := message.(word); ok {
		wasDeaf := m.deaf()
		if m.unanswered = 0; wasDeaf && w.Epoch == m.Epoch {
			m.beat(env) // for a lease
		}
		if w.Epoch > m.Epoch {
			m.enterEpoch(env, w.view)
		}
		if w.Epoch == m.Epoch && w.Beat.Life == env.Life {
			m.confirmedAt = max(m.confirmedAt, w.Beat.Now)
			m.serveReads(env)
		}
		return
	}
	if message.(interface{ epoch() uint64 }).epoch() != m.Epoch {
		return
	}
	switch message := message.(type) {
	case ask:
		m.accept(env, from, message)
	case told:
		m.finishRead(env, from, message)
	case pass:
		m.receiveUpdates(env, message)
	case ack:
		m.commit(env, message.Done)
		if message.More {
			m.pass(env, from, message.Len)
		}
	}
}

func (m *replica) Timer(env *node.Env, _ string) {
	if m.bug == "ack-before-sync" {
		env.Sync()
	}
	m.recordLease(env, false)
	m.waiting = slices.DeleteFunc(m.waiting, func(w *waiter) bool { return env.Now-w.since >= forgetAfter })
	for _, w := range slices.Clone(m.waiting) {
		if w.retry.Due(env.Now) {
			m.forward(env, w)
		}
	}
	m.acknowledge(env, true)
	m.beat(env)
	m.unanswered++
	env.After(tick, "tick")
}

// beat sends a heartbeat to the configuration node, which also asks whether the chain is
// still valid.
func (m *replica) beat(env *node.Env) {
	m.askedAt = env.Now
	lost := env.Now-m.predecessorHeard >= failAfter
	env.Send(env.Nodes("configuration")[0], beat{dated{m.Epoch}, env.Life, env.Now, m.complete, lost, m.deaf()})
}

// deaf reports whether the configuration node has been silent for so long that it counts as failed.
func (m *replica) deaf() bool { return m.unanswered >= int(failAfter/tick) }

// append adds updates to the log on disk, and then passes them on.
func (m *replica) append(env *node.Env, entries []entry) {
	had := m.log.Len()
	var changes []node.Change
	for _, e := range entries {
		m.names[e.Name] = true
		changes = append(changes, m.log.Add(e))
		if m.position < len(m.Chain) {
			changes = append(changes, record.Note(m.appended(e)))
		}
	}
	env.Batch(changes...)
	if m.bug != "ack-before-sync" { // then the next timer syncs
		env.Sync()
	}
	m.propagate(env, had)
}

// appended returns the record of e, the last entry of the log. The head also shows the request.
func (m *replica) appended(e entry) record.ChainAppend {
	a := record.ChainAppend{Epoch: m.Epoch, Seq: m.log.Len(), Op: e.Name}
	if m.position == 0 {
		a.F, a.Key, a.Value = e.F, json.RawMessage(e.Key), json.RawMessage(e.Value)
	}
	return a
}

// propagate sends updates to the next node of the chain, beginning with the one at the
// given index. It sends a message even if there are none, because the answer shows the
// next node's progress.
//
// The tail has no next node, and commits its updates instead. So does a node outside of
// the chain, because it copies only updates that the tail has.
func (m *replica) propagate(env *node.Env, from int) {
	if m.position+1 < len(m.Chain) {
		m.pass(env, m.Chain[m.position+1], from)
	} else {
		m.commit(env, m.log.Len())
	}
}

func (m *replica) pass(env *node.Env, to node.ID, from int) {
	from = min(from, m.log.Len())
	env.Send(to, pass{dated{m.Epoch}, from, m.log.From(from, batchMax), m.log.Len()})
}

// receiveUpdates appends the updates that follow the log. If updates before them are
// missing, or if the predecessor has more, it asks for them. It never answers old updates
// with a request, so that duplicated messages cannot multiply.
func (m *replica) receiveUpdates(env *node.Env, p pass) {
	m.predecessorHeard = env.Now
	had := m.log.Len() - p.From
	if m.bug == "apply-out-of-order" || m.bug == "drop-inflight-on-splice" && m.Epoch > 1 {
		for ; had < 0; had++ { // skip what is missing
			env.Batch(m.log.Add(entry{"skipped", kit.Op{F: "read"}}))
		}
	}
	if 0 <= had && had < len(p.Entries) {
		m.append(env, p.Entries[had:])
	}
	switch all := m.log.Len() >= p.Len; {
	case !all && had < len(p.Entries):
		m.acknowledge(env, true)
	case all && !m.complete:
		m.complete = true
		m.beat(env)
	}
}

// commit applies the updates that the tail has, answers their clients at this node, and
// informs the predecessor.
func (m *replica) commit(env *node.Env, atTail int) {
	if atTail = min(atTail, m.log.Len()); atTail <= m.tailLen {
		return
	}
	m.tailLen = atTail
	for m.committed < atTail {
		e := m.log.All()[m.committed]
		changes, value, err := m.objects.Do(e.Op)
		m.objects.Apply(changes...)
		m.committed++
		m.answer(env, e.Name, value, err, node.Ext{Name: "op", Value: e.Name})
	}
	m.acknowledge(env, false)
}

// acknowledge reports the state of this node to its predecessor. If more is set, it also
// asks for further updates.
func (m *replica) acknowledge(env *node.Env, more bool) {
	if m.position > 0 {
		env.Send(m.Chain[m.position-1], ack{dated{m.Epoch}, m.tailLen, m.log.Len(), more})
	}
}
