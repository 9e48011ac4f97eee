// Package extent measures the whole damage of which an anomaly is one example: how many writes are
// missing, from when to when, and at which node. A result keeps only a few anomalies of each kind, so
// the measures come from the history. They decide no verdict.
//
// Measuring is deterministic, and takes time in proportion to the size of the history.
package extent

import (
	"slices"
	"sync"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/meaning"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A Shape is a class of damage. Hunts group their finds by it, so one defect must have the same shape in
// nearly all of its runs. For that reason one stretch and scattered holes have the same shape: the
// timing of the faults decides between them. The shape "" means that none applies.
type Shape string

// The shapes. Lines of --known contain these words.
const (
	// Tail means that the system went on acknowledging writes after some time, but hardly any of them appeared.
	Tail Shape = "tail"
	// Gaps means that some acknowledged writes are missing, and the system kept later ones.
	Gaps Shape = "gaps"
	// OneNode means that a node differs from others for good, or from its own earlier numbering of the writes.
	OneNode Shape = "one-node"
	// Unacknowledged means that a client read a value whose write was never acknowledged, and that no
	// acknowledged write is missing. This is a dirty read.
	Unacknowledged Shape = "unacknowledged"
	// Deletes means that a watch skipped only deletes.
	Deletes Shape = "deletes"
	// Updates means that a watch skipped writes, and not only deletes. Unlike with Gaps, the store has not undone them.
	Updates Shape = "updates"
	// Duplicates means that a watch returned changes that it had passed already.
	Duplicates Shape = "duplicates"
	// Future means that a watch returned changes, although it was to begin at a revision that the store had not reached.
	Future Shape = "future"
)

// Shapes returns all shapes except "".
func Shapes() []Shape {
	return []Shape{Tail, Gaps, OneNode, Unacknowledged, Deletes, Updates, Duplicates, Future}
}

// A Unit is the kind of thing that a Damage counts.
type Unit int

// The units.
const (
	Uncounted Unit = iota // the damage has no count
	Elements              // elements of sets or lists that the last reads lack
	Enqueued              // elements that never came out of their queue
	Messages              // messages of logs that no poll returned, or that final polls left out
	Effects               // effects of requests that did not arrive downstream
	Writes                // writes of registers that were undone
	Changes               // changes that a watch skipped or repeated
	Amount                // the sum that counters lack
	Requests              // requests that no node has served; only From and To are set
)

// Damage is the extent of a defect in one run. The zero Damage means that it could not be measured.
type Damage struct {
	Shape Shape
	Unit  Unit
	// Words describe the missing Elements, if the operations that insert them have words of their own.
	Words meaning.Words
	// Missing is the number of acknowledged writes that are missing, and Of the number of all. For the
	// shape Unacknowledged, Missing counts the values that were read, never acknowledged, and then gone or refused.
	Missing, Of int
	// Seen is the number of missing writes that a read had returned before they vanished.
	Seen int
	// Later is the number of writes that were acknowledged after the last missing one, and that the system has kept.
	Later int
	// Node is the node that differs from the others, if the shape is OneNode and the history shows which one it is.
	Node string
	// Writer is the node that acknowledged all missing writes, if the system has kept those of other nodes.
	Writer string
	// From and To are the ops at the edges of the damage. For a loss, they acknowledge the first and the last
	// missing write. For a Tail, From is its first write, and To is histories.Never. For Requests, From is the
	// last one that succeeded, and To is the anomaly's last op.
	From, To int
	// Progress is the last op that returned a write from before a Tail for the first time. It is 0 if that
	// op is a node's first final read, whose time says nothing.
	Progress int
	// Backlog reports that Progress is a last read, so the missing writes may only be late. The shape is
	// then "", and the other fields are those of a Tail.
	Backlog bool
	// Stretches divide the missing writes, in the order of time. The last one of a Tail is the tail itself, and
	// its counts include the writes after its To.
	Stretches []Stretch
	// Dirty is the anomaly's dirty read, if the shape is Unacknowledged.
	Dirty DirtyRead
}

// A Stretch is a series of missing writes that were acknowledged one after the other.
type Stretch struct {
	From, To int // the acknowledgements of its first and last missing write
	Missing  int // the number of its missing writes
	Kept     int // the number of writes between From and To that the system has kept
	Unread   int // the number of writes between From and To that no read came late enough to check
}

// A DirtyRead is a call that found a value whose write was never acknowledged.
type DirtyRead struct {
	Value string // as JSON
	Write int    // the completion of the write, or its invocation if it has none
	Read  int    // the completion of the call that found the value
	Gone  int    // the completion of a later call that shows the value to be gone, or -1
}

// An Index measures the damage of one run. It reads the history only when needed, and keeps what it has read.
type Index struct {
	h   histories.History
	all []checker.Anomaly

	early                   func() *Index // of the history before its canaries; it returns nil if there are none
	line                    func() *timeline.Timeline
	collections, deliveries func() *ledger
	registers               func() *registers
	changes                 func() []change
	skips                   func() skips
	counters                func() Damage
	rift                    func() rift
}

// NewIndex returns the Index of the history h, whose anomalies are all.
func NewIndex(h histories.History, all []checker.Anomaly) *Index {
	x := &Index{h: h, all: slices.DeleteFunc(slices.Clone(all), func(a checker.Anomaly) bool { return !inHistory(h, a) })}
	x.line = sync.OnceValue(func() *timeline.Timeline { return timeline.Of(h) })
	x.collections = sync.OnceValue(func() *ledger { return readCollections(h).settle(x.line(), x.all) })
	x.deliveries = sync.OnceValue(func() *ledger { return readDeliveries(h).settle(x.line(), x.all) })
	x.registers = sync.OnceValue(func() *registers { return readRegisters(h, x.line()) })
	x.changes = sync.OnceValue(func() []change { return readChanges(h) })
	x.skips = sync.OnceValue(func() skips { return readSkips(h, x.changes()) })
	x.counters = sync.OnceValue(func() Damage { return readCounters(h) })
	x.rift = sync.OnceValue(x.findRift)
	x.early = sync.OnceValue(func() *Index {
		if before, ok := catchup.BeforeCanaries(h); ok {
			return NewIndex(before, all)
		}
		return nil
	})
	return x
}

// Of returns the damage of which the anomaly a is a part. Callers must not modify its slices.
func (x *Index) Of(a checker.Anomaly) Damage {
	if !inHistory(x.h, a) {
		return Damage{}
	}
	if early := x.early(); early != nil && inHistory(early.h, a) {
		return early.Of(a)
	}
	if _, _, ok := contradiction(x.h, a); ok {
		return x.rift().Damage
	}
	last := slices.Max(a.Ops)
	if !x.h.Process(last).Client() {
		return Damage{}
	}
	d, followsRifts := x.measure(a)
	if !followsRifts {
		return d
	}
	if r := x.rift(); r.Shape != "" && r.since <= last && (r.Shape != d.Shape || x.h.F(last) == "watch") {
		return r.Damage
	}
	return d
}

// measure returns the damage that the calls of clients show for the anomaly a. followsRifts reports whether
// a rift before a would explain it better.
func (x *Index) measure(a checker.Anomaly) (d Damage, followsRifts bool) {
	switch kinds.TraitsOf(a.Kind).Measure {
	case kinds.RegistersOrElements:
		if kinds.Reads(x.h.F(slices.Max(a.Ops))) {
			return x.registers().damage(a), true
		}
		return x.collections().damage(a), false
	case kinds.Elements, kinds.ProvenElements:
		d = x.collections().damage(a)
		return d, d.Shape == ""
	case kinds.Backlog:
		return x.collections().damage(a), false
	case kinds.Deliveries:
		return x.deliveries().damage(a), false
	case kinds.Registers:
		return x.registers().damage(a), true
	case kinds.SkippedChanges:
		return x.skips().damage(a), true
	case kinds.RepeatedChanges:
		return x.repetition(a), true
	case kinds.EarlierRift:
		return Damage{}, true
	case kinds.Increments:
		return x.counters(), false
	case kinds.Downtime:
		return x.outage(a), false
	}
	return Damage{}, false
}

// outage returns the damage of a system that has stopped serving requests. It returns none unless the anomaly a is about
// all nodes, and the last success is a request of the load before a. The time of a final request says nothing.
func (x *Index) outage(a checker.Anomaly) Damage {
	first, last := slices.Min(a.Ops), slices.Max(a.Ops)
	served := last
	for served >= 0 && (x.h.Type(served) != histories.OK || !x.h.Process(served).Client()) {
		served--
	}
	if !fact.WholeSystem.In(a.Facts) || served < 0 || served >= first || x.h.Final(served) {
		return Damage{}
	}
	return Damage{Unit: Requests, From: served, To: last}
}

// inHistory reports whether a has ops, and all of them are in h.
func inHistory(h histories.History, a checker.Anomaly) bool {
	return len(a.Ops) > 0 && slices.Min(a.Ops) >= 0 && slices.Max(a.Ops) < h.Len()
}

// invocation returns the invocation of the call to which op i belongs, or i if there is none.
func invocation(h histories.History, i int) int {
	if j := h.Pair(i); j >= 0 && j < i {
		return j
	}
	return i
}

// lastOp returns the completion of a call, or its invocation if it has none.
func lastOp(c histories.Span) int {
	if c.End == histories.Never {
		return c.Begin
	}
	return c.End
}
