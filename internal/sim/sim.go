// Package sim simulates a cluster in one goroutine and in virtual time. A seed decides
// the network, disks, clocks and crashes: the same seed and the same operations give
// the same history. Within the contract of package node, the simulator chooses the
// behaviour that is hardest for nodes.
//
// A process can hold one simulation at a time, because the simulator replaces
// crypto/rand.Reader, which is global.
package sim

import (
	"context"
	"crypto/rand"
	"io"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// Config describes a simulated cluster.
type Config struct {
	Seed     uint64                      // decides everything that is random
	Nodes    []string                    // names of the nodes
	Roles    []string                    // the declared role of each node; nil: none
	New      func(name string) node.Node // returns a node in its initial state; called at each start of its process
	Messages node.Codec                  // encodes the messages between nodes
	Timeout  time.Duration               // after this time without an answer, an operation completes as info; 0: 1 s
	Primary  string                      // the role of a leading node, such as leader; empty: no node leads
	Members  string                      // the operation that lists the members of a node's group; empty: there is none
	// Conditions are the properties of links and clocks without faults. The zero value
	// stands for TCP connections in one rack, with all nodes up at once.
	Conditions store.Conditions
	// Far are faults of kind delay that last as long as the world, for nodes in distant
	// places. They are not cured.
	Far []nemesis.Fault
	// MessagesMax limits the messages between nodes in one second of virtual time. A
	// long message counts as several. Beyond the limit, the world records message-storm
	// and stops. 0 means 100,000.
	MessagesMax int
	// Service is the virtual time in which a node handles one message, request or
	// timer, and Sync the time of one sync of its disk. 0 means no time.
	Service, Sync time.Duration
	// MustSync reports whether a change must be durable before its node next sends a message or
	// answers a client. The world records a node that acts earlier, or before its first sync after
	// a kill. nil: nodes may sync when they like.
	MustSync func(node.Change) bool
	// NewLeaders makes the world add a histories.TriggerRecord for each leader but the first.
	NewLeaders bool
	// Sabotage makes the world enact faults wrongly. Only tests set it.
	Sabotage Sabotage
}

// A World is a simulated cluster. It implements run.World.
type World struct {
	cfg      Config
	now      histories.Time // the virtual time
	agenda   agenda
	ids      []node.ID
	names    []string
	index    map[node.ID]int32 // index of each node in ids, names, machines and players
	machines []*machine
	links    []link                    // links between all pairs of nodes; way returns the index
	faults   *ledger.Ledger            // the active and the cured faults
	began    map[string]histories.Time // time at which each fault was injected, by its id
	onsets   map[victim]onset          // state of the victims when a fault was injected
	acts     map[string][]bool         // results of actsOn, by the id of the fault
	players  []histories.Player        // roles of the nodes; a change replaces the slice
	led      bool                      // some node has been a leader
	gaps     gaps                      // crash points where nodes have been
	streams  map[string]*stream        // random numbers, by the name of the decision
	lender   lender
	tracer   *tracer   // nil: nothing is traced
	handling handling  // the event handler that runs now
	entropy  io.Reader // the original crypto/rand.Reader, which Close restores

	done []histories.Op // completions and records; Wait returns done[head] next
	head int

	budget budget
	steps  uint64 // number of events that nodes have handled
	over   bool   // the simulation has stopped, and a record says why
}

// Kinds of events.
const (
	arrive  = iota // a message arrives at a node
	ring           // a timer fires
	request        // a client's operation reaches a node, after a pause or a wait in its inbox
	expire         // a call times out
	deliver        // an answer arrives at its client
	served         // the service time of the first event in a node's inbox is over
	act            // the function event.act is called
)

// An event is something that will happen to a node or a client. kind determines which
// fields are set.
type event struct {
	kind     uint8
	turn     bool   // the event has waited in the inbox of its node, which handles it now
	from, to int32  // indices of the sending and the receiving node
	life     uint32 // the event is ignored if the node has another life, that is, has restarted
	version  uint32 // the event is ignored if its timer has another version
	timer    *timer
	body     []byte // the encoded message
	call     *call
	act      func()
	probe    *probe // not nil: this is no real event; the simulator only tests how far it would get
}

// New returns a cluster whose nodes start once Wait lets time pass. The caller must
// close it.
func New(cfg Config) *World {
	if cfg.Timeout <= 0 {
		cfg.Timeout = time.Second
	}
	if cfg.MessagesMax <= 0 {
		cfg.MessagesMax = 100_000
	}
	n := len(cfg.Nodes)
	w := &World{
		cfg:     cfg,
		names:   slices.Clone(cfg.Nodes),
		index:   map[node.ID]int32{},
		links:   make([]link, n*n),
		streams: map[string]*stream{},
		faults:  ledger.New(cfg.Nodes, cfg.Members != "", cfg.Sabotage),
		began:   map[string]histories.Time{},
		onsets:  map[victim]onset{},
		acts:    map[string][]bool{},
		lender:  newLender(),
		entropy: rand.Reader,
		budget:  budget{max: cfg.MessagesMax},
	}
	for i, name := range cfg.Nodes {
		id := node.ID(name)
		w.ids, w.index[id] = append(w.ids, id), int32(i)
		w.machines = append(w.machines, &machine{
			id: id, index: int32(i), process: histories.Named(name),
			draws: map[string]*stream{}, entropy: &entropy{w, *named(cfg.Seed, "crypto/"+name)},
		})
		w.players = append(w.players, histories.Player{Node: name})
		if cfg.Roles != nil {
			w.players[i].Declared = cfg.Roles[i]
		}
	}
	w.conditions()
	for _, m := range w.machines {
		d := w.stream("boot/" + string(m.id)).draw(w.now)
		late := d.between(0, float64(cfg.Conditions.Late)) // clients may be there before all nodes are
		w.after(time.Duration(late), func() { w.start(m) })
	}
	return w
}

// Close restores crypto/rand.Reader.
func (w *World) Close() error {
	rand.Reader = w.entropy
	return nil
}

// Now returns the virtual time.
func (w *World) Now() histories.Time { return w.now }

// Nodes returns the names of the nodes, in a fixed order.
func (w *World) Nodes() []string { return w.names }

// Stamp does nothing: the order of the history already shows which operation came
// first. Container runs need timestamps for that.
func (w *World) Stamp(*histories.Op) {}

// Steps returns the number of events that nodes have handled so far, including starts.
func (w *World) Steps() uint64 { return w.steps }

// Roles returns the declared role of each node, and the role that it has announced
// last. The caller must not modify the result.
func (w *World) Roles() []histories.Player { return w.players }

// plays records the role and the term that the node of m has announced. An empty role
// means that the node is down.
func (w *World) plays(m *machine, role string, term uint64) {
	w.players = slices.Clone(w.players) // a generator may still hold the old ones
	p := &w.players[m.index]
	p.Plays, p.Term = role, term
}

// announceLeader records that the node of m has become a leader, if Config.NewLeaders asks for that.
func (w *World) announceLeader(m *machine) {
	if w.cfg.NewLeaders && w.led {
		event := histories.Encode(histories.Trigger{On: nemesis.OnLeader})
		w.emit(histories.Op{Process: histories.World, Type: histories.Info, F: histories.TriggerRecord, Node: w.names[m.index], Value: event})
	}
	w.led = true
}

// Wait lets virtual time pass until there is a completion or a record, and returns it.
// If there is none before until, ok is false.
func (w *World) Wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	for n := 0; ; n++ {
		if w.head < len(w.done) {
			op := w.done[w.head]
			w.done[w.head] = histories.Op{}
			if w.head++; w.head == len(w.done) {
				w.done, w.head = w.done[:0], 0
			}
			return op, true, nil
		}
		if n&1023 == 1023 && ctx.Err() != nil {
			return histories.Op{}, false, ctx.Err()
		}
		at, ok := w.agenda.next()
		if !ok || at > until || w.over {
			w.now = max(w.now, until)
			return histories.Op{}, false, nil
		}
		w.now = max(w.now, at)
		_, ev := w.agenda.pop()
		w.happen(&ev)
	}
}

// happen lets ev take effect, at the present virtual time.
func (w *World) happen(ev *event) {
	switch ev.kind {
	case arrive:
		w.arrive(ev)
	case ring:
		w.ring(ev)
	case request:
		w.request(ev)
	case expire:
		w.finish(ev.call, histories.Info, nil, "timeout", nil)
	case deliver:
		w.emit(ev.call.op)
	case served:
		w.served(w.machines[ev.to], ev.life)
	case act:
		ev.act()
	}
}

// Invoke begins op and returns at once. An operation of a client goes to op.Node. An
// operation of a nemesis injects or cures a fault. Wait returns the completion.
func (w *World) Invoke(op histories.Op) {
	if op.Process.Nemesis() {
		w.nemesis(op)
		return
	}
	w.call(w.machine(op.Node), &call{op: op})
}

// emit adds completions and records to the history, at the present virtual time:
// World.Wait returns them next.
func (w *World) emit(ops ...histories.Op) { w.done = append(w.done, ops...) }

// record adds a record to the history: f is its name, and p the process that it is
// about.
func (w *World) record(p histories.Process, f string, value any) {
	w.emit(histories.Op{Process: p, Type: histories.Info, F: f, Value: histories.Encode(value)})
}

// after calls f when d of virtual time has passed.
func (w *World) after(d time.Duration, f func()) {
	w.agenda.push(w.now.Add(d), event{kind: act, act: f})
}

// stream returns the random numbers for the decision with the given name. Changing a
// name changes the run of every seed.
func (w *World) stream(name string) *stream { return w.streamOf(w.streams, "", name) }

// streamOf returns known[name]. If it is missing, streamOf creates it, from prefix and
// name.
func (w *World) streamOf(known map[string]*stream, prefix, name string) *stream {
	s := known[name]
	if s == nil {
		s = named(w.cfg.Seed, prefix+name)
		known[name] = s
	}
	return s
}
