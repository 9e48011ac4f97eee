package shapes

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/all"
)

// role says what an operation does with the values of an object.
type role uint8

const (
	plain      role = iota // its values are not those of the object, or the checker verifies their shapes
	writes                 // its argument is a value
	swaps                  // its argument is [old, new]
	returnsOne             // its answer is a value
	returnsAll             // its answer is a list of values
	returnsAny             // its answer is a value or a list of them
	transacts              // its micro-operations write and return values
)

type operation struct {
	name string
	role role
}

// observes reports whether the operation serves to show values of the object.
func (o operation) observes() bool {
	return o.role == returnsOne || o.role == returnsAll || o.role == returnsAny || o.name == "read"
}

// trait is a set of properties of a checker.
type trait uint32

const (
	matches          trait = 1 << iota // a value that was read must equal one that was written
	collects                           // the object holds many values
	ignoresUnwritten                   // the checker skips a value that nobody wrote, so a wrong shape hides anomalies
	lateValues                         // the checker accepts a written value that only the completion has
	judgesFinals                       // reads of the final phase have a stricter rule than others
	judgesAnyName                      // the checker does not look at the names of operations
	othersWrite                        // the checker takes other operations for writes
	locks                              // the operations are those of a lock, and may have fencing tokens
	owned                              // only the holder releases the lock
	hasSessions                        // the checker takes each process for a session
	distinguishes                      // the answers must differ from each other
	keepsAccounts                      // the operations are those of a bank
	nullIsEmpty                        // a balance of null is that of a deleted account
	suggestsItsInit                    // the checker itself suggests an initial value
	judgesRecords                      // the checker is for torture's own nodes, but accepts a history of clients alone
	joinsKeys                          // the checker judges all registers together, by the order within each session
)

// workload is what a checker expects of the operations of clients.
type workload struct {
	ops    []operation
	traits trait
	number string // a field with a whole number that the checker reads, such as version
}

func (w workload) is(t trait) bool { return w.traits&t != 0 }

func (w workload) has(name string) bool {
	return slices.ContainsFunc(w.ops, func(o operation) bool { return o.name == name })
}

func (w workload) with(t trait) workload {
	w.traits |= t
	return w
}

func (w workload) names() string {
	var names []string
	for _, o := range w.ops {
		names = append(names, o.name)
	}
	return strings.Join(names, ", ")
}

// named returns operations with the role plain.
func named(names ...string) (ops []operation) {
	for _, name := range names {
		ops = append(ops, operation{name, plain})
	}
	return ops
}

// container returns the workload of a queue or stack.
func container(put, take string, more ...operation) workload {
	return workload{ops: append([]operation{{put, writes}, {take, returnsOne}}, more...), traits: matches | collects}
}

// replicated returns the workload of a replicated data type with the given updates.
func replicated(updates ...string) workload {
	return workload{ops: named(append(updates, "read")...), traits: judgesRecords}
}

var (
	registers    = workload{ops: []operation{{"write", writes}, {"read", returnsOne}, {"cas", swaps}, {"delete", plain}}, traits: matches}
	transactions = workload{ops: []operation{{"txn", transacts}}, traits: matches}
	keyValue     = workload{ops: []operation{{"write", writes}, {"read", returnsOne}, {"cas", swaps}, {"delete", plain}, {"read-init", returnsOne}}, traits: matches | joinsKeys}
	sets         = workload{ops: []operation{{"add", writes}, {"read", returnsAll}}, traits: matches | collects | judgesFinals}
	counters     = workload{ops: []operation{{"add", writes}, {"read", returnsOne}}}
	queues       = container("enqueue", "dequeue")
	drained      = container("enqueue", "dequeue", operation{"drain", returnsAll}).with(lateValues)
	replicas     = workload{ops: named("read", "write", "cas", "delete", "add", "append", "txn"), traits: judgesRecords}
	mutexes      = workload{ops: named("acquire", "release"), traits: locks}
	logs         = workload{
		ops:    append([]operation{{"send", transacts}, {"poll", transacts}, {"txn", transacts}}, named("assign", "subscribe", "crash", "debug-topic-partitions")...),
		traits: matches,
	}
)

// workloads has the checkers of clients' operations, each model of linearizable, and each data type
// of crdt. The other checkers need the records of torture's own nodes, or judge the health of a run.
var workloads = map[string]workload{
	"list-append":    transactions.with(collects),
	"append":         transactions.with(collects),
	"rw-register":    transactions,
	"weak-isolation": transactions,
	"long-fork":      {ops: []operation{{"txn", transacts}, {"read", plain}, {"write", plain}}},
	"monotonic-keys": {ops: named("read", "inc"), traits: judgesAnyName},
	"bank":           {ops: []operation{{"transfer", plain}, {"read", returnsAny}}, traits: keepsAccounts},

	"set":                sets,
	"set-full":           sets,
	"jobs":               {ops: []operation{{"submit", writes}, {"read", returnsAll}}, traits: sets.traits},
	"counter":            counters.with(judgesFinals),
	"key-value":          keyValue,
	"staleness":          {ops: registers.ops[:3], traits: matches | ignoresUnwritten},
	"session":            {ops: named("write", "read"), traits: othersWrite | hasSessions, number: "version"},
	"watch":              {ops: named("write", "watch", "read", "delete", "compact-before")},
	"versioned-register": {ops: named("write", "read", "cas"), traits: othersWrite},

	"queue":              drained,
	"total-queue":        drained,
	"unique-ids":         {ops: []operation{{"generate", returnsOne}}, traits: distinguishes},
	"g2":                 {ops: named("insert")},
	"causal-reverse":     {ops: []operation{{"write", writes}, {"read", returnsAll}}, traits: matches | collects | lateValues},
	"causal-register":    {ops: named("read-init", "write", "read")},
	"dirty-reads":        {ops: []operation{{"write", writes}, {"read", returnsAny}, {"strong-read", returnsAll}}, traits: matches | collects | lateValues | ignoresUnwritten},
	"monotonic":          {ops: []operation{{"add", plain}, {"read", returnsAll}}, traits: judgesFinals},
	"sequential-subkeys": {ops: []operation{{"write", plain}, {"read", returnsAll}}},

	"kafka":           logs,
	"broadcast":       {ops: []operation{{"broadcast", writes}, {"read", returnsAll}}, traits: matches | collects | lateValues | judgesFinals},
	"lock":            {ops: named("acquire", "release", "write", "locked"), traits: locks | owned},
	"lock-holders":    {ops: named("acquire", "release", "write"), traits: locks},
	"leader-election": {ops: named("leader"), traits: judgesAnyName, number: "term"},

	"raft":              replicas,
	"primary-replica":   replicas,
	"chain":             replicas,
	"gossip":            {ops: named("read", "write", "delete"), traits: judgesRecords},
	"crdt/g-counter":    replicated("add"),
	"crdt/pn-counter":   replicated("add"),
	"crdt/lww-counter":  replicated("add"),
	"crdt/g-set":        replicated("add"),
	"crdt/or-set":       replicated("add", "remove"),
	"crdt/lww-register": replicated("write"),
	"crdt/mv-register":  replicated("write"),
	"crdt/rga":          replicated("insert", "delete"),

	"linearizable/register":        registers.with(suggestsItsInit),
	"linearizable/cas-register":    registers.with(suggestsItsInit),
	"linearizable/multi-register":  transactions.with(suggestsItsInit),
	"linearizable/counter":         counters.with(suggestsItsInit),
	"linearizable/fetch-and-add":   {ops: []operation{{"fetch-and-add", plain}, {"read", returnsOne}}},
	"linearizable/queue":           queues.with(suggestsItsInit),
	"linearizable/unordered-queue": queues.with(suggestsItsInit),
	"linearizable/priority-queue":  queues.with(suggestsItsInit),
	"linearizable/stack":           container("push", "pop").with(suggestsItsInit),
	"linearizable/set":             {ops: append(slices.Clone(sets.ops), operation{"remove", writes}, operation{"contains", writes}), traits: matches | collects},
	"linearizable/log":             {ops: []operation{{"append", writes}, {"read", returnsAll}}, traits: matches | collects},
	"linearizable/mutex":           mutexes,
	"linearizable/semaphore":       mutexes,
	"linearizable/owner-mutex":     mutexes.with(owned),
	"linearizable/reentrant-mutex": mutexes.with(owned),
}

// workloadOf returns the workload of a checker. ok is false if the table lacks it.
func workloadOf(c all.Choice) (w workload, ok bool) {
	name := c.Checker
	switch name {
	case "crdt":
		dataType, _ := OptionOf(c.Options, "kind")
		name += "/" + cmp.Or(dataType, "g-counter")
	case "linearizable":
		model, _ := OptionOf(c.Options, "model")
		name += "/" + cmp.Or(model, "register")
	}
	w, ok = workloads[name]
	if siblings, _ := OptionOf(c.Options, "siblings"); siblings == "true" {
		w.ops = []operation{{"write", writes}, {"read", returnsAny}, {"cas", swaps}, {"delete", plain}}
	}
	if allAccounts, _ := OptionOf(c.Options, "all-accounts"); allAccounts == "false" {
		w = w.with(nullIsEmpty)
	}
	if fenced, _ := OptionOf(c.Options, "fenced"); fenced == "true" || name == "lock-holders" {
		w.number = "token"
	}
	return w, ok
}

// OptionOf returns the value of the last option called name in a list of name=value. A JSON
// string loses its quotes.
func OptionOf(options []string, name string) (value string, ok bool) {
	for _, o := range slices.Backward(options) {
		if value, ok := strings.CutPrefix(o, name+"="); ok {
			if len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"' {
				value = value[1 : len(value)-1]
			}
			return value, true
		}
	}
	return "", false
}
