package kinds

import (
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/meaning"
)

// A Checker is what other code needs to know about a checker of this module.
type Checker struct {
	// Kinds are the kinds of anomalies that it reports, most severe first.
	Kinds []Kind
	// Operations are those that it expects of clients. A checker has none if it needs the records of torture's own nodes,
	// or judges the health of a run.
	Operations meaning.Set
	// ByType replaces Operations if an option selects the data type.
	ByType map[string]meaning.Set
	// Causes says which skipped operations of a file can explain each kind.
	Causes Causes
	// Guess lets torture check choose the checker for a file.
	Guess Guess
	// Models has the options that stand for each value of --model, between spaces. It is nil if the checker has
	// an option model of its own, or only one guarantee.
	Models map[string]string
	// NeedsEnd means that its anomalies prove nothing while the run of a real system goes on.
	NeedsEnd bool
}

// A Guess describes the files that suit a checker. Such a file has the checker's first operation, no operation that
// the checker lacks, and values of the declared forms. With the zero Guess, only the rules in checker/all can choose the checker.
// These rules come first, so the operations must fit none of them: an insert must not be called add.
type Guess struct {
	Phrase       string   // what the operations are, such as "generated ids"
	Alternatives []string // options that check other guarantees, as name=value
}

// checkers has each checker that reports anomalies, by its name.
var checkers = map[string]Checker{
	"list-append":    {Kinds: listAppend, Causes: ofTransactions, Operations: transactions.With(meaning.Collects)},
	"append":         {Kinds: listAppend, Causes: ofTransactions, Operations: transactions.With(meaning.Collects)},
	"rw-register":    {Kinds: rwRegister, Causes: ofTransactions, Operations: transactions},
	"weak-isolation": {Kinds: weakIsolation, Causes: ofTransactions, Operations: transactions},
	"monotonic-keys": {Kinds: monotonicKeys, Operations: meaning.Set{Ops: named("read", "inc"), Traits: meaning.JudgesAnyName}},

	"linearizable":       {Kinds: linearizable, ByType: linearizableTypes},
	"versioned-register": {Kinds: versionedRegister, Causes: ofVersions, Operations: meaning.Set{Ops: named("write", "read", "cas"), Traits: meaning.OthersWrite}},
	"session": {Kinds: session, Causes: ofVersions,
		Operations: meaning.Set{Ops: named("write", "read"), Traits: meaning.OthersWrite | meaning.HasSessions, Number: "version"}},
	"staleness": {Kinds: staleness, Causes: Causes{Restart: "version-order"},
		Operations: meaning.Set{Ops: registers.Ops[:3], Traits: meaning.Matches | meaning.IgnoresUnwritten}},
	"watch": {Kinds: watch, Causes: ofWatches, Operations: meaning.Set{Ops: named("write", "watch", "read", "delete", "compact-before")}},
	"lock": {Kinds: lock, Causes: ofTokens,
		Operations: meaning.Set{Ops: named("acquire", "release", "write", "locked"), Traits: meaning.Locks | meaning.Owned}},
	"lock-holders":    {Kinds: lockHolders, Causes: ofTokens, Operations: meaning.Set{Ops: named("acquire", "release", "write"), Traits: meaning.Locks}},
	"leader-election": {Kinds: leaderElection, Operations: meaning.Set{Ops: named("leader"), Traits: meaning.JudgesAnyName, Number: "term"}},
	"key-value":       {Kinds: keyValue, Causes: Causes{Addition: "ThinAirRead AbortedRead", Restart: "WriteCOInitRead"}, Operations: keyValueOps},

	"set":         {Kinds: set, Causes: ofElements, Operations: sets},
	"set-full":    {Kinds: setFull, Causes: ofElements, Operations: sets},
	"jobs":        backgroundJobs,
	"counter":     {Kinds: counter, Operations: counters.With(meaning.JudgesFinals)},
	"queue":       {Kinds: queue, Causes: ofElements, Operations: drained},
	"total-queue": {Kinds: totalQueue, Causes: ofElements, Operations: drained},
	"unique-ids": {Kinds: uniqueIDs, Causes: Causes{Restart: "duplicated"}, Guess: Guess{Phrase: "generated ids"},
		Operations: meaning.Set{Ops: []meaning.Operation{op("generate", meaning.ReturnsOne)}, Traits: meaning.Distinguishes}},
	"bank": {Kinds: bank,
		Operations: meaning.Set{Ops: []meaning.Operation{op("transfer", meaning.Plain), op("read", meaning.ReturnsAny)}, Traits: meaning.KeepsAccounts}},
	"g2": {Kinds: g2, Causes: Causes{Removal: "G2"}, Operations: meaning.Set{Ops: named("insert")}},
	"long-fork": {Kinds: longForks, Causes: ofTransactions,
		Operations: meaning.Set{Ops: []meaning.Operation{op("txn", meaning.Transacts), op("read", meaning.Plain), op("write", meaning.Plain)}}},
	"causal-reverse": {Kinds: causalReverse, Causes: ofElements,
		Operations: meaning.Set{Ops: []meaning.Operation{op("write", meaning.Writes), op("read", meaning.ReturnsAll)}, Traits: meaning.Matches | meaning.Collects | meaning.LateValues}},
	"monotonic": {Kinds: monotonic, Causes: Causes{Addition: "revived", Removal: "lost", NoUpdate: "off-order-ts"},
		Operations: meaning.Set{Ops: []meaning.Operation{op("add", meaning.Plain), op("read", meaning.ReturnsAll)}, Traits: meaning.JudgesFinals}},
	"sequential-subkeys": {Kinds: sequentialSubkeys, Causes: ofElements,
		Operations: meaning.Set{Ops: []meaning.Operation{op("write", meaning.Plain), op("read", meaning.ReturnsAll)}}},
	"dirty-reads": {Kinds: dirtyReads, Causes: ofElements,
		Operations: meaning.Set{Ops: []meaning.Operation{op("write", meaning.Writes), op("read", meaning.ReturnsAny), op("strong-read", meaning.ReturnsAll)}, Traits: meaning.Matches | meaning.Collects | meaning.LateValues | meaning.IgnoresUnwritten}},
	"causal-register": {Kinds: causalRegister, Guess: Guess{Phrase: "registers with one causal session each"},
		Operations: meaning.Set{Ops: named("read-init", "write", "read")}},
	"kafka": {Kinds: kafka, Causes: ofLogs, Operations: logOps},

	"raft":            {Kinds: raft, Operations: replicaOps},
	"primary-replica": {Kinds: primaryReplica, Operations: replicaOps},
	"chain":           {Kinds: chain, Operations: replicaOps},
	"broadcast": {Kinds: broadcast, Causes: ofElements, Guess: Guess{Phrase: "broadcasts", Alternatives: []string{"order=total"}},
		Operations: meaning.Set{Ops: []meaning.Operation{op("broadcast", meaning.Writes), op("read", meaning.ReturnsAll)}, Traits: meaning.Matches | meaning.Collects | meaning.LateValues | meaning.JudgesFinals}},
	"gossip":        {Kinds: gossip, Operations: meaning.Set{Ops: named("read", "write", "delete"), Traits: meaning.JudgesRecords}},
	"crdt":          {Kinds: crdt, ByType: crdtTypes},
	"atomic-commit": {Kinds: atomicCommit},
	"partitioning":  {Kinds: partitioning},
	"movement":      {Kinds: movement},
	"breaker":       {Kinds: breaker},
	"retry":         {Kinds: retry},
	"idempotency":   {Kinds: idempotency, NeedsEnd: true},

	"panics":       {Kinds: panics},
	"contract":     {Kinds: contract},
	"recovery":     {Kinds: recovery},
	"availability": {Kinds: availability},
	"storm":        {Kinds: storm},
	"stats":        {Kinds: stats},
	"logs":         {Kinds: logs},
	"replicas":     {Kinds: replicas},
	"answers":      {Kinds: answers},
	"outages":      {Kinds: outages},
	"deployment":   {Kinds: deployment},
	"echo":         {Kinds: echo},
	"offsets":      {Kinds: offsets},
	"share-of-ok":  {Kinds: shareOfOK},
}

// CheckerNamed returns the declaration of a checker. It is zero for a checker of another module. The caller must not change its slices and maps.
func CheckerNamed(name string) Checker { return checkers[name] }

// Checkers returns the sorted names of the checkers that report anomalies.
func Checkers() []string { return slices.Sorted(maps.Keys(checkers)) }

// Models returns the sorted names in the Models of all checkers.
func Models() (names []string) {
	for _, c := range checkers { // the order makes no difference
		names = slices.AppendSeq(names, maps.Keys(c.Models))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ModelOptions returns the sorted names of the options in the Models of all checkers.
func ModelOptions() (names []string) {
	for _, c := range checkers { // the order makes no difference
		for _, options := range c.Models {
			for option := range strings.FieldsSeq(options) {
				name, _, _ := strings.Cut(option, "=")
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// AddForTest adds a row to the table of checkers, and returns a function that removes it. No other goroutine may
// use this package during either call.
func AddForTest(name string, c Checker) (remove func()) {
	checkers[name] = c
	index = newIndex()
	return func() {
		delete(checkers, name)
		index = newIndex()
	}
}

// byName has the parts of the table that hold for a name, whichever checker uses it.
type byName struct {
	rules                 map[string]string // of each kind, without those that are narrow or reworded for one checker
	traits                map[string]Traits
	reads, inserts, takes map[string]bool // by operation
}

var index = newIndex()

func newIndex() byName {
	x := byName{map[string]string{}, map[string]Traits{}, map[string]bool{}, map[string]bool{}, map[string]bool{}}
	for _, c := range checkers { // the order makes no difference, as each kind is declared once
		for _, k := range c.Kinds {
			x.traits[k.Name] = k.Traits
			if !k.specific {
				x.rules[k.Name] = k.Rule
			}
		}
		for _, set := range append(slices.Collect(maps.Values(c.ByType)), c.Operations) {
			for _, o := range set.Ops {
				x.reads[o.Name] = x.reads[o.Name] || o.Reads
				x.inserts[o.Name] = x.inserts[o.Name] || o.Inserts
				x.takes[o.Name] = x.takes[o.Name] || o.Takes
			}
		}
	}
	return x
}
