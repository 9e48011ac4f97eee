package workload

import (
	"slices"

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
	// Checker is the checker that judges a history file of the workload, followed by its options, between spaces.
	// It is empty if the choice depends on the model or the history; package filecheck then makes it.
	Checker string
	// BuiltinOnly means that a user's workload of the same name lacks these traits. Each new row needs it, since
	// a user may already have that name.
	BuiltinOnly bool

	shows    symptoms   // those that its operations can reveal
	access   accessFunc // needed if shows is not 0
	allows   symptoms   // those of shows that its checker lets pass
	stricter guarantee  // one that forbids these

	converges bool // final reads must be up to date, although it allows stale reads
	oneKey    bool // it tests one shard of a sharded system

	defects   []Defect                     // its rows of the table particular
	footprint func(histories.Op) footprint // needed for defects of isolation
	beyond    string                       // defects that it never shows, although a reader may expect that

	// adapt changes the traits in the evidence to fit the run's model or history. It may be nil.
	adapt func(*evidence)
}

var isolationDefects = []Defect{dirtyReads, lostUpdates, readSkew, writeSkew, longForks}

const (
	anyLoss        = "lost writes and stale reads"
	consumerGroups = "defects of consumer groups (no workload commits offsets)"
)

// workloads has the traits of each workload, by its name. If a target gives a name a meaning of its
// own, the key is TARGET/WORKLOAD.
var workloads = map[string]Traits{
	"register": {Immediate: true, Registers: true, shows: allSymptoms, access: objectAccess, adapt: adaptToSessions},
	"cas":      {Checker: "linearizable model=cas-register", Immediate: true, Registers: true, shows: allSymptoms, access: objectAccess},
	"set":      {Checker: "set-full linearizable=true", Immediate: true, shows: allSymptoms, access: objectAccess, oneKey: true},
	"eventual-set": {Checker: "set-full settles=true", shows: allSymptoms, access: objectAccess, oneKey: true,
		allows: staleReads | loneWrites, stricter: guarantee{workload: "set"}, converges: true},
	"append": {Checker: "list-append each-list=true", Immediate: true, shows: allSymptoms, access: txnAccess, adapt: adaptToEachList},

	// Transactions over several keys.
	"list-append": {Immediate: true, shows: allSymptoms, access: txnAccess, adapt: adaptToLists,
		defects: isolationDefects, footprint: txnFootprint},
	"rw-register": {Immediate: true, shows: allSymptoms, access: txnAccess, adapt: adaptToIsolation,
		defects: isolationDefects, footprint: registerFootprint},
	"long-fork": {Immediate: true, Stale: true, shows: allSymptoms, access: txnAccess, adapt: adaptToIsolation,
		defects: []Defect{longForks}, footprint: txnFootprint},
	"bank": {Immediate: true, Stale: true, beyond: anyLoss + " (they keep the total: --workload set)",
		defects: []Defect{lostUpdates, readSkew}, footprint: bankFootprint},

	// Messages. They show no stale reads: a poll or a dequeue may always come up empty.
	"queue": {shows: loneWrites | lostWrites, access: queueAccess, adapt: adaptToMissingElements, oneKey: true,
		defects: []Defect{lostElements, redelivery, overtaking}},
	"kafka": {Checker: "kafka", shows: loneWrites | lostWrites, access: logAccess, beyond: consumerGroups,
		defects: []Defect{skippedMessages}},
	"kafka-txn": {Checker: "kafka", shows: loneWrites | lostWrites, access: logAccess, beyond: consumerGroups,
		defects: []Defect{abortedPolls, partialCommits, skippedMessages}},

	// Coordination.
	"lock": {Immediate: true, shows: loneWrites | lostWrites, access: numberingAccess("acquire"),
		defects: []Defect{doubleGrants, foreignReleases}},
	"counter": {Checker: "counter strict=true", shows: allSymptoms, access: objectAccess, adapt: discountBlurredReads},
	"unique-ids": {Checker: "unique-ids", Immediate: true, shows: loneWrites | lostWrites, access: numberingAccess("generate"), oneKey: true,
		adapt: adaptToRandomIDs},
	"watch": {Checker: "watch", shows: loneWrites | lostWrites, access: numberingAccess("write"),
		defects: []Defect{lossyResumption, earlyProgress}},

	// Applications. Their reads may lag until the end.
	"idempotency": {Checker: "idempotency", shows: loneWrites | lostWrites, access: accountAccess,
		defects: []Defect{IgnoredKeys, RacingKeys, LocalKeys, VolatileKeys, KeyApart, DualWrite, BlindRedelivery},
		beyond:  "idempotency keys that expire too soon, stay locked forever, or are reused for another request (no workload tests these)"},
	"jobs": {BuiltinOnly: true, shows: loneWrites | lostWrites, access: objectAccess, oneKey: true},

	// A generator program.
	"own": {beyond: anyLoss + " (only the judge knows whether it would see them)"},

	// Shipped systems.
	"etcd/compact": {shows: allSymptoms, access: objectAccess},
	"etcd/lock":    {},

	// Targets whose guarantees are not about reads and writes of keys.
	"broadcast": {}, "calls": {}, "once": {}, "scan": {}, "service": {}, "transfers": {}, "updates": {},
}

// Of returns the traits of a workload. target is empty for a user's system. A workload of another
// module has the zero Traits, unless it has the name of a known one.
func Of(target, name string) Traits {
	if t, ok := workloads[target+"/"+name]; ok {
		return t
	}
	return workloads[name]
}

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
