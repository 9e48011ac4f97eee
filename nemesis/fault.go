// Package nemesis defines the faults of a run and the schedules that inject them. It only
// describes faults: package sim carries them out in the simulator, and package docker in
// containers.
//
// A run has time for only a few faults, so independent draws would seldom reach the states in which
// systems break. The random schedule therefore cycles through victims and durations, and makes some
// faults coincide on purpose (followup.go, series.go, disk.go, timeofday.go).
//
// A run in containers is costly, and must not end up vacuous. There the random schedule also adapts
// to the state of the cluster (turns.go, starved.go, pace.go, slow.go, overtime.go).
package nemesis

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A Fault is a disturbance of some nodes or links, in force from its injection to its
// cure. Faults may overlap: a node that two faults pause continues only after both
// cures.
type Fault struct {
	ID      string   `json:"id"` // unique in a run, e.g. partition-3
	Kind    Kind     `json:"kind"`
	Targets []string `json:"targets,omitempty"` // names of the victims
	Params  Params   `json:"params,omitzero"`
}

// Params are the parameters of a fault. Each kind of fault uses only some of the fields.
type Params struct {
	// Shape is jump, strobe or drift for a clock fault. For disk it is slow, stall, fail-write,
	// fail-sync or full, and for corrupt it is flip, truncate, older or misplace. For a partition
	// it only documents how Drop was chosen, for example as halves. For reply-loss it may be
	// silent, and for upgrade migrate or restart. Other kinds have no shape.
	Shape string `json:"shape,omitempty"`
	// Wait makes a step of an upgrade last until its victims are healthy. The run ends at a victim that never is, and
	// after a failed migration. Without Wait, the victims only have to pass the probe alive.
	Wait bool `json:"wait,omitempty"`
	// Drop describes a partition: it maps a node to the peers that it does not hear.
	// Jepsen calls this a grudge.
	Drop map[string][]string `json:"drop,omitempty"`
	// Held means that messages which a partition stops arrive after its cure, as with
	// TCP. Otherwise they are lost. In containers TCP decides, and Held has no effect.
	Held bool `json:"held,omitempty"`
	// From and To restrict a fault to the messages from one node to another. They replace
	// Fault.Targets. Only loss, delay, duplicate, reorder and bandwidth faults can have
	// them, and the faults of connections. In those, From may be Clients.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// Links restricts a fault to several links, in place of From and To. It maps each sender to
	// its receivers. Every kind that can have From and To can have Links.
	Links map[string][]string `json:"links,omitempty"`
	// At maps each victim of a kill or power fault to the point in its event handlers
	// where it crashes. Further points are for the crashes in Then. Without Then, a second
	// point is for another crash during the restart. If At is nil, the simulator draws the
	// points. In containers At has no effect.
	At map[string][]Place `json:"at,omitempty"`
	// Then has the kinds of further crashes of a kill or power fault, each kill or power. After
	// the cure, each victim restarts and crashes once for each of them, before its next sync.
	// The cure completes after the last restart. Only the simulator supports Then.
	Then []Kind `json:"then,omitempty"`
	// Probability is the chance of each message to be lost, duplicated or overtaken, in a
	// fault of the kind loss, duplicate or reorder. It is above 0 and at most 1. For reset and
	// reply-loss, 0 stands for 1.
	Probability float64 `json:"probability,omitempty"`
	// Delay and Jitter describe a delay fault: each message takes longer by a time drawn
	// uniformly from Delay ± Jitter. In a reorder fault, some messages are held for the
	// time Delay, so that later ones overtake them. A slow disk adds Delay to each sync.
	Delay  histories.Duration `json:"delay,omitempty"`
	Jitter histories.Duration `json:"jitter,omitempty"`
	// Rate is the throughput of a link in a bandwidth fault, in bytes per second.
	Rate int64 `json:"rate,omitempty"`
	// Offset is the time by which a clock fault moves the wall clock. With the shape jump
	// it moves once, with strobe back and forth.
	Offset histories.Duration `json:"offset,omitempty"`
	// Period is the time after which a strobing clock jumps again, back or forth. Only
	// clock faults with the shape strobe have it.
	Period histories.Duration `json:"period,omitempty"`
	// Drift is the error of the clocks' speed in a clock fault: with 0.1 they run 10 %
	// faster.
	Drift float64 `json:"drift,omitempty"`
	// F names the administrative operation that a maintenance fault requests, such as a
	// shard split. Value is the operation's argument. Undo names the operation that the
	// cure requests. It is empty if no operation reverses F.
	F     string          `json:"f,omitempty"`
	Undo  string          `json:"undo,omitempty"`
	Value json.RawMessage `json:"value,omitempty"`
	// Once limits a disk fault with the shape fail-write or fail-sync to the first such call at each victim.
	Once bool `json:"once,omitempty"`
	// File is a pattern of the files that a disk or corrupt fault affects. "": any file.
	File string `json:"file,omitempty"`
	// Byte, Bit, Length and Source place the damage of a corrupt fault. Byte is the offset of the
	// flip, of the cut, or within the block. Bit counts from 0, the least significant. Length is the
	// size of a block, and Source the offset of the block that is misplaced. Those that are missing,
	// or beyond the end of the file, are drawn.
	Byte   *int64 `json:"byte,omitempty"`
	Bit    *int   `json:"bit,omitempty"`
	Length int64  `json:"length,omitempty"`
	Source *int64 `json:"source,omitempty"`
	// Trigger is the event at which a fault of any kind falls. nil: it falls at once.
	Trigger *Trigger `json:"trigger,omitempty"`
}

// ActsOn reports whether f affects messages on their way between two nodes. It is
// false for every kind that does not affect links, such as kill. For a fault of connections,
// it reports whether f affects those that from has opened, and from may be Clients.
func (f Fault) ActsOn(from, to string) bool {
	if f.Kind == Partition {
		return from != to && slices.Contains(f.Params.Drop[to], from)
	}
	if !f.Kind.perLink() {
		return false
	}
	if f.Params.From != "" {
		return f.Params.From == from && f.Params.To == to
	}
	if len(f.Params.Links) > 0 {
		return slices.Contains(f.Params.Links[from], to)
	}
	if f.Kind.breaksConnections() && slices.Contains(f.Targets, from) {
		return from != to
	}
	victim := to
	if table[f.Kind].sender {
		victim = from
	}
	return from != to && slices.Contains(f.Targets, victim)
}

// Renamed returns f with rename(n) in place of each node n. This includes nodes in the
// argument of an administrative operation.
func (f Fault) Renamed(rename func(string) string) Fault {
	name := func(n string) string {
		if n == Clients {
			return n
		}
		return rename(n)
	}
	f.Targets = renamedNodes(f.Targets, name)
	f.Params.Drop, f.Params.Links = renamedPeers(f.Params.Drop, name), renamedPeers(f.Params.Links, name)
	if f.Params.At != nil {
		at := map[string][]Place{}
		for n, places := range f.Params.At { // the order makes no difference
			at[name(n)] = places
		}
		f.Params.At = at
	}
	if f.Params.From != "" {
		f.Params.From, f.Params.To = name(f.Params.From), name(f.Params.To)
	}
	if t := f.Params.Trigger; t != nil && t.Node != "" {
		f.Params.Trigger = new(*t)
		f.Params.Trigger.Node = name(t.Node)
	}
	if t := f.Params.Trigger; t != nil && nodeName.MatchString(t.To) {
		f.Params.Trigger = new(*t)
		f.Params.Trigger.To = name(t.To)
	}
	if f.Params.Value != nil {
		f.Params.Value = quotedNode.ReplaceAllFunc(f.Params.Value, func(quoted []byte) []byte {
			return []byte(`"` + name(string(quoted[1:len(quoted)-1])) + `"`)
		})
	}
	return f
}

// quotedNode matches the name of a node in JSON, with its quotes.
var quotedNode = regexp.MustCompile(`"n[0-9]+"`)

// Same reports whether f and g are equal. It ignores the order of nodes, and the points
// in their event handlers where they crash (Params.At).
func (f Fault) Same(g Fault) bool {
	for _, p := range []*Fault{&f, &g} {
		*p = p.Renamed(func(n string) string { return n }) // a copy, to be sorted
		slices.Sort(p.Targets)
		p.Params.At = nil
		for _, from := range p.Params.Drop {
			slices.Sort(from)
		}
		for _, to := range p.Params.Links {
			slices.Sort(to)
		}
	}
	return reflect.DeepEqual(f, g)
}

// Evidence is the observed result of an injection or a cure. It is the value with
// which the operation of the nemesis completes.
type Evidence struct {
	ID       string  `json:"id"`
	Kind     Kind    `json:"kind"`
	Verified bool    `json:"verified"` // the fault was seen to be in force, or after a cure to be over
	Checks   []Check `json:"checks,omitempty"`
	// Holders are the IDs of other faults that hide the effect of an injected fault, or
	// prolong that of a cured one. For example, a node continues after the cure of a
	// pause only if no other fault pauses it.
	Holders []string `json:"holders,omitempty"`
	// TimedOut means that the injection or the cure has failed for lack of time, and was not refused.
	TimedOut bool `json:"timed-out,omitempty"`
	// Dropped is the number of a foreign system's own packets that a partition has dropped. Only
	// its cure has it.
	Dropped *int64 `json:"dropped,omitempty"`
	// Lost is the number of a foreign system's unsynced bytes that a power loss has discarded.
	// Only its injection has it.
	Lost *int64 `json:"lost,omitempty"`
	// LostNames is the number of changes of directories that a power loss has undone. Names has some of
	// them for each victim, first those that most likely held data.
	LostNames int        `json:"lost-names,omitempty"`
	Names     []LostName `json:"names,omitempty"`
	// LostFiles is the number of files whose unsynced data was dropped. Files has some of them for each
	// victim. The injection of a power loss has them, and the cure of a disk fault.
	LostFiles int        `json:"lost-files,omitempty"`
	Files     []LostFile `json:"files,omitempty"`
	// WholeSyncs is the number of times that sync, syncfs or the kernel has made a victim's data durable since its
	// previous power loss. Only the injection of a power loss has it, and only if the disks detect such syncs.
	WholeSyncs *int `json:"whole-syncs,omitempty"`
	// Affected is the number of a foreign system's own calls that a disk fault has failed or delayed. Only
	// its cure has it.
	Affected *int64 `json:"affected,omitempty"`
	// Written is the number of bytes that a foreign system has so far written to its data
	// directories under load. Only the injection of a power loss has it.
	Written *int64 `json:"written,omitempty"`
	// Elsewhere has, by node, some files that were written instead, if Written is 0.
	Elsewhere map[string][]string `json:"elsewhere,omitempty"`
	// Model describes the model of the disk or the clock with which the fault was injected into a
	// foreign system. A reader needs it to judge whether real hardware could do the same.
	Model string `json:"model,omitempty"`
	// Latency is the time from a new leader, or a line of a log, until the fault that fell on this
	// event was in force. Only an injection in containers has it.
	Latency histories.Duration `json:"latency,omitempty"`
	// Point is the crash point of a fault with a trigger on the disk. Only its injection has it.
	Point *Point `json:"point,omitempty"`
	// Sent is the message after which a crash with the trigger send fell. Only its injection has it.
	Sent *Sent `json:"sent,omitempty"`
	// Broken counts a foreign system's own connections that a fault of connections has broken. Only its cure
	// has it. It is empty, and not nil, if the fault has broken none.
	Broken []BrokenConnections `json:"broken,omitzero"`
}

// Check is one observation at a victim of a fault. It shows whether the fault is in force
// or, after its cure, over.
type Check struct {
	Node string `json:"node"`
	Peer string `json:"peer,omitempty"` // the node at the other end of an observed link
	Want string `json:"want"`           // expected observation: "unreachable", "down", "offset 2s"
	Got  string `json:"got"`            // actual observation
	OK   bool   `json:"ok"`
}

// Conclude returns e with the field Verified computed from Checks and Holders. It is true
// if there is at least one of either, and no check has failed.
//
// Holders are other faults that hide the effect of this one, or have the same effect.
// Without checks they prove a cure, but not an injection: after an injection, the caller
// must then reset Verified.
func (e Evidence) Conclude() Evidence {
	e.Verified = len(e.Checks) > 0 || len(e.Holders) > 0
	for _, c := range e.Checks {
		e.Verified = e.Verified && c.OK
	}
	return e
}

// InjectOp returns the invocation that injects f. Its completion has Evidence as
// value. The type is ok if f is in force, fail if it certainly is not, and info if
// that is unknown.
func InjectOp(f Fault) histories.Op {
	return histories.Op{Process: f.Kind.Process(), Type: histories.Invoke, F: histories.Inject, Value: histories.Encode(f)}
}

// CureOp returns the invocation that ends f. Its value has only the ID and the kind of
// f. Its completion is like that of InjectOp, with ok if f is over.
func CureOp(f Fault) histories.Op {
	return histories.Op{Process: f.Kind.Process(), Type: histories.Invoke, F: histories.Cure, Value: histories.Encode(Fault{ID: f.ID, Kind: f.Kind})}
}

// Decode returns the fault that op injects or cures. It validates an injected fault. A
// cured one has only an ID and a kind.
func Decode(op histories.Op) (Fault, error) {
	f, err := histories.Decode[Fault](op)
	if err != nil {
		return f, err
	}
	if err := f.Validate(); err != nil && op.F == histories.Inject {
		return f, fmt.Errorf("op %d: %w", op.Index, err)
	}
	if f.ID == "" {
		return f, fmt.Errorf("op %d: %s: the fault has no id", op.Index, op.F)
	}
	return f, nil
}

// UnmarshalJSON rejects unknown fields, and parameters that do not belong to the
// fault's kind. Otherwise a typo in a schedule written by hand could turn a fault into
// a harmless one.
func (f *Fault) UnmarshalJSON(b []byte) error {
	var given struct {
		Kind   Kind
		Params json.RawMessage
	}
	if err := json.Unmarshal(b, &given); err != nil {
		return err
	}
	if err := given.Kind.checkParams(given.Params); err != nil {
		return err
	}
	type plain Fault
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode((*plain)(f))
}

var _ json.Unmarshaler = (*Fault)(nil)
