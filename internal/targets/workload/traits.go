package workload

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Traits are the properties of a workload that code other than its generator and checker needs.
// With the zero Traits, a workload shows only defects that make nodes fail.
type Traits struct {
	// Immediate means that the default guarantee holds at any moment, and not only after some time.
	Immediate bool
	// Stale means that the default guarantee allows stale reads, so that replicas may lag.
	Stale bool
	// Registers means that its operations read and write registers, in any proportion. None of its
	// models needs the replicas to converge.
	Registers bool
	// FreshKeys means that it replaces its keys during a run, so that its clients accept any key.
	FreshKeys bool
	// WritesOnce means that each of its writes has one new key and a unique value.
	WritesOnce bool
	// ManyClients means that the work of its default checker grows slowly with the number of clients.
	ManyClients bool
	// Consumes means that reading takes the elements away, so a late one can come out when the load resumes.
	Consumes bool
	// BuiltinOnly means that a user's workload of the same name lacks these traits. It is for traits that rely on
	// the built-in generator. Cost, Files, Consumes and ManyClients hold by the name alone, since their
	// readers have only a manifest.
	BuiltinOnly bool

	// Cost is that of one operation. The zero Cost stands for operations with one small value.
	Cost Cost
	// CatchUpLimit returns the time for which its final operations may wait for data. nil stands for Waits.Usual.
	CatchUpLimit func(Waits) time.Duration
	// WatchesRecovery means that its CatchUp takes the place of the pause for recovery, and so sees when a backlog has drained.
	WatchesRecovery bool
	// Files says how a history file of the workload is checked.
	Files Files

	// Application means that it tests a service that is built on stores. Hunts then break connections unasked, and try the
	// leads for applications first.
	Application bool
	// Workers means that processes in the background take its work from a broker. Hunts begin with faults at those.
	Workers bool

	shows    symptoms   // those that its operations can reveal
	access   accessFunc // needed if shows is not 0
	allows   symptoms   // those of shows that its checker lets pass
	stricter guarantee  // one that forbids these

	// checkerOf returns the checker of a guarantee that its results advise, given that guarantee's model.
	// It may be nil or return nil, and the advice is then given unchecked.
	checkerOf func(model string) checker.Checker

	converges bool // final reads must be up to date, although it allows stale reads
	oneKey    bool // it tests one shard of a sharded system

	defects   []Defect                     // its rows of the table particular
	footprint func(histories.Op) footprint // needed for defects of isolation
	beyond    string                       // defects that it never shows, although a reader may expect that

	// adapt changes the traits in the evidence to fit the run's model or history. It may be nil.
	adapt func(*evidence)
}

// A Cost has the bytes that one operation needs: the memory of its check and report, and its lines in the history.
//
// The memory of register and list-append is the peak that BenchmarkLongRun measures. That of the others is 0.6 times
// the peak of torture check DIR on 60,000 operations, since a long run collects its garbage sooner. The history has no
// padding, so large values cost nothing.
type Cost struct{ Memory, Disk int64 }

// For returns t, or no traits if t is BuiltinOnly and the workload of its name is not the built-in one.
func (t Traits) For(builtin bool) Traits {
	if t.BuiltinOnly && !builtin {
		return Traits{}
	}
	return t
}

// Shows reports whether d is among the defects that are particular to the workload.
func (t Traits) Shows(d Defect) bool { return slices.Contains(t.defects, d) }

// NeedsNoQuorum reports whether the default guarantee lets a node acknowledge writes while it is cut off from all others.
func (t Traits) NeedsNoQuorum() bool { return t.allows&loneWrites != 0 }

// symptoms is a set of the ways in which defects show in the results of operations.
type symptoms int

const (
	staleReads symptoms = 1 << iota // a node answers reads from its old state
	loneWrites                      // a node acknowledges writes that the others lack
	lostWrites                      // acknowledged writes are gone for good

	allSymptoms = staleReads | loneWrites | lostWrites
)

// forbidden returns the symptoms that make a run invalid.
func (t Traits) forbidden() symptoms { return t.shows &^ t.allows }

// noticed returns the symptoms whose defects can make a run invalid. If the replicas must converge, a lone write
// is allowed, but the final reads show its loss.
func (t Traits) noticed() symptoms {
	if t.converges {
		return t.forbidden() | loneWrites
	}
	return t.forbidden()
}

// An access lists the keys that an operation reads and writes. A key counts as read only if the
// result would show a write that is missing.
type access struct {
	reads, writes []string
	overwrites    bool // the writes hide earlier writes to their keys from later reads
}

// An accessFunc returns the access of a client's invocation, or of its completion with type ok.
type accessFunc func(histories.Op) access

// objectAccess is the accessFunc of operations on the one object that Op.Key names.
func objectAccess(op histories.Op) access {
	key := []string{string(op.Key)}
	if gen.ReadOnly(op) {
		return access{reads: key}
	}
	return access{writes: key, overwrites: op.F == "write" || op.F == "delete"}
}

type keySet map[string]bool

func (s keySet) add(keys []string) {
	for _, key := range keys {
		s[key] = true
	}
}

func (s keySet) hasAny(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return s[key] })
}
