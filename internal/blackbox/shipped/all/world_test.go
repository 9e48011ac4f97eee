package all

import (
	"context"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/system/padding"
	"github.com/torture-harness/torture/nemesis"
)

// A behaviour says how a store differs from a correct and fast one. Each field may be zero.
type behaviour struct {
	faultless bool // no node is killed
	incurable bool // the end of the kill is not verified

	// answer decides the outcome of an operation that arrives at op.Node at op.Time. With OK, the
	// store performs it. With Fail, the node refuses it with the error. With Info, the client times
	// out, and the store performs it at once, later or never.
	answer func(op histories.Op) (outcome histories.Type, err string)
	// replica returns the node whose copy of the data serves op. By default that is op.Node.
	replica func(op histories.Op) string
	// loses reports whether a write at the replica from never reaches the replica to, which may be the same.
	loses func(from, to string, now histories.Time) bool
	// arrives returns when a write reaches the other replicas. It takes the place of lag.
	arrives func(written histories.Time) histories.Time
	// resurrects reports whether a read of a deleted register returns its last value.
	resurrects func(read histories.Op) bool
	// service replaces the workload's entry in services.
	service service
	// probe answers the probe system.Replica.
	probe prober
	// watchesAfter returns the revision after which a watch really begins.
	watchesAfter func(*transaction, watchRequest) int64

	latency     time.Duration // the most that a request or an answer takes, beyond a millisecond
	lag         time.Duration // until a write reaches the other replicas
	invents     bool          // the store keeps other values than those that clients wrote
	tears       bool          // a value loses a byte at the end of its first sector
	strips      bool          // a padded value loses all its padding
	forgets     bool          // the first final operation finds all data gone
	stuck       string        // a key that drops all writes
	misreads    bool          // final reads return a value that no client wrote
	releasesAny bool          // a release frees a lock whatever its token
	hidesStale  bool          // a release with a stale token succeeds without an effect
}

// A world is a run.World in virtual time, whose nodes are the replicas of a store in memory. Its only
// fault is a kill, which loses no data.
type world struct {
	behaviour
	serve   service
	nodes   []string
	roles   []histories.Player
	timeout time.Duration
	rand    *rand.Rand

	now      histories.Time
	timers   []timer        // in the order of their times
	ready    []histories.Op // for Wait
	down     []string
	replicas map[string]replica
	revision int64
	padded   padding.Ledger

	idleSince histories.Time // the start of the final samples; 0: not yet
}

type timer struct {
	at   histories.Time
	fire func()
}

func (w *world) Nodes() []string            { return w.nodes }
func (w *world) Roles() []histories.Player  { return w.roles }
func (w *world) Now() histories.Time        { return w.now }
func (w *world) Stamp(*histories.Op)        {}
func (w *world) Heal(context.Context) error { return nil }
func (w *world) Close() error               { return nil }

func (w *world) Wait(_ context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	for len(w.ready) == 0 && len(w.timers) > 0 && w.timers[0].at <= until {
		next := w.timers[0]
		w.now, w.timers = next.at, w.timers[1:]
		next.fire()
	}
	if len(w.ready) == 0 {
		w.now = max(w.now, until)
		return op, false, nil
	}
	op, w.ready = w.ready[0], w.ready[1:]
	return op, true, nil
}

func (w *world) Invoke(op histories.Op) {
	op.Value, op.Ext = w.padded.Pad(op), nil
	if op.Process.Client() {
		w.after(w.delay(), func() { w.receive(op) })
	} else {
		w.after(time.Millisecond, func() { w.enact(op) })
	}
}

func (w *world) after(d time.Duration, fire func()) {
	at := w.now.Add(d)
	i := sort.Search(len(w.timers), func(i int) bool { return w.timers[i].at > at })
	w.timers = slices.Insert(w.timers, i, timer{at, fire})
}

func (w *world) delay() time.Duration {
	return 1 + time.Duration(w.rand.Int64N(int64(time.Millisecond+w.latency)))
}

// receive handles the arrival of a client's operation at its node.
func (w *world) receive(op histories.Op) {
	op.Time = w.now
	done, wait := op, w.delay()
	done.Type = histories.OK
	if slices.Contains(w.down, op.Node) {
		done.Type, done.Error = histories.Fail, "connection refused"
	} else if w.answer != nil {
		done.Type, done.Error = w.answer(op)
	}
	switch done.Type {
	case histories.OK:
		done = w.perform(op)
	case histories.Info:
		wait = w.timeout
		if fate := w.rand.IntN(3); fate < 2 {
			w.after(time.Duration(fate)*2*w.timeout, func() { w.perform(op) })
		}
	}
	done.Value, _ = w.padded.Unpad(op, done.Value)
	w.after(wait, func() { w.ready = append(w.ready, done) })
}

// enact injects or cures a kill.
func (w *world) enact(op histories.Op) {
	fault := as[nemesis.Fault](op.Value)
	record := func(p histories.Process, f string, value any) {
		w.ready = append(w.ready, histories.Op{Process: p, Type: histories.Info, F: f, Value: histories.Encode(value)})
	}
	op.Type, op.Value = histories.OK, histories.Encode(nemesis.Evidence{ID: fault.ID, Kind: fault.Kind, Verified: true})
	if op.F == histories.Inject {
		for _, node := range fault.Targets {
			record(histories.Named(node), histories.CrashRecord, histories.Crash{Kind: string(fault.Kind)})
		}
		w.down, w.ready = fault.Targets, append(w.ready, op)
		return
	}
	if w.incurable {
		op.Type, op.Value = histories.Info, histories.Encode(nemesis.Evidence{ID: fault.ID, Kind: fault.Kind})
		w.ready = append(w.ready, op)
		return
	}
	for _, node := range w.down {
		record(histories.Named(node), histories.RestartRecord, nil)
	}
	w.down, w.ready = nil, append(w.ready, op)
	record(histories.World, histories.HealRecord, nil)
}
