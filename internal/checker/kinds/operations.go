package kinds

import (
	"bytes"
	"slices"

	"github.com/torture-harness/torture/internal/histories/meaning"
)

// Operations that several checkers expect.
var (
	registers    = meaning.Set{Ops: []meaning.Operation{op("write", meaning.Writes), op("read", meaning.ReturnsOne), op("cas", meaning.Swaps), op("delete", meaning.Plain)}, Traits: meaning.Matches}
	transactions = meaning.Set{Ops: []meaning.Operation{op("txn", meaning.Transacts)}, Traits: meaning.Matches}
	keyValueOps  = meaning.Set{Ops: []meaning.Operation{op("write", meaning.Writes), op("read", meaning.ReturnsOne), op("cas", meaning.Swaps), op("delete", meaning.Plain), op("read-init", meaning.ReturnsOne)}, Traits: meaning.Matches | meaning.JoinsKeys}
	sets         = meaning.Set{Ops: []meaning.Operation{{Name: "add", Role: meaning.Writes, Inserts: true}, op("read", meaning.ReturnsAll)}, Traits: meaning.Matches | meaning.Collects | meaning.JudgesFinals}
	counters     = meaning.Set{Ops: []meaning.Operation{op("add", meaning.Writes), op("read", meaning.ReturnsOne)}}
	queues       = container("enqueue", "dequeue")
	drained      = container("enqueue", "dequeue", op("drain", meaning.ReturnsAll)).With(meaning.LateValues)
	replicaOps   = meaning.Set{Ops: named("read", "write", "cas", "delete", "add", "append", "txn"), Traits: meaning.JudgesRecords}
	mutexes      = meaning.Set{Ops: named("acquire", "release"), Traits: meaning.Locks}
	logOps       = meaning.Set{
		Ops:    append([]meaning.Operation{op("send", meaning.Transacts), op("poll", meaning.Transacts), op("txn", meaning.Transacts)}, named("assign", "subscribe", "crash", "debug-topic-partitions")...),
		Traits: meaning.Matches,
	}
)

// Siblings are the operations of a register whose reads return all concurrent values.
var Siblings = meaning.Set{Ops: []meaning.Operation{op("write", meaning.Writes), op("read", meaning.ReturnsAny), op("cas", meaning.Swaps), op("delete", meaning.Plain)}}

// linearizableTypes has the operations of each model of the checker linearizable.
var linearizableTypes = map[string]meaning.Set{
	"register":        registers.With(meaning.SuggestsItsInit),
	"cas-register":    registers.With(meaning.SuggestsItsInit),
	"multi-register":  transactions.With(meaning.SuggestsItsInit),
	"counter":         counters.With(meaning.SuggestsItsInit),
	"fetch-and-add":   {Ops: []meaning.Operation{op("fetch-and-add", meaning.Plain), op("read", meaning.ReturnsOne)}},
	"queue":           queues.With(meaning.SuggestsItsInit),
	"unordered-queue": queues.With(meaning.SuggestsItsInit),
	"priority-queue":  queues.With(meaning.SuggestsItsInit),
	"stack":           container("push", "pop").With(meaning.SuggestsItsInit),
	"set":             {Ops: append(slices.Clone(sets.Ops), op("remove", meaning.Writes), op("contains", meaning.Writes)), Traits: meaning.Matches | meaning.Collects},
	"log":             {Ops: []meaning.Operation{op("append", meaning.Writes), op("read", meaning.ReturnsAll)}, Traits: meaning.Matches | meaning.Collects},
	"mutex":           mutexes,
	"semaphore":       mutexes,
	"owner-mutex":     mutexes.With(meaning.Owned),
	"reentrant-mutex": mutexes.With(meaning.Owned),
}

// crdtTypes has the operations of each data type of the checker crdt.
var crdtTypes = map[string]meaning.Set{
	"g-counter":    replicated("add"),
	"pn-counter":   replicated("add"),
	"lww-counter":  replicated("add"),
	"g-set":        replicated("add"),
	"or-set":       replicated("add", "remove"),
	"lww-register": replicated("write"),
	"mv-register":  replicated("write"),
	"rga":          replicated("insert", "delete"),
}

// op returns an operation with a role. If its name is read, it Reads.
func op(name string, role meaning.Role) meaning.Operation {
	return meaning.Operation{Name: name, Role: role, Reads: name == "read"}
}

// named returns operations with the role Plain.
func named(names ...string) (ops []meaning.Operation) {
	for _, name := range names {
		ops = append(ops, op(name, meaning.Plain))
	}
	return ops
}

// container returns the operations of a queue or stack.
func container(put, take string, more ...meaning.Operation) meaning.Set {
	return meaning.Set{Ops: append([]meaning.Operation{op(put, meaning.Writes), {Name: take, Role: meaning.ReturnsOne, Takes: true}}, more...), Traits: meaning.Matches | meaning.Collects}
}

// replicated returns the operations of a replicated data type with the given updates.
func replicated(updates ...string) meaning.Set {
	return meaning.Set{Ops: named(append(updates, "read")...), Traits: meaning.JudgesRecords}
}

// Reads reports whether some checker declares that the operation f returns the state of its object.
func Reads(f string) bool { return index.reads[f] }

// Inserts reports whether some checker declares that the argument of the operation f is an element, which reads must return.
func Inserts(f string) bool { return index.inserts[f] }

// Takes reports whether some checker declares that the operation f removes the element that it returns.
func Takes(f string) bool { return index.takes[f] }

// ReadOnly reports whether the operation f changes no data, given the value of its invocation.
func ReadOnly(f string, value []byte) bool {
	switch f {
	case "read", "scan", "balances", "ledger", "watch", "poll", "locked", "effects", "downstream":
		return true
	case "txn":
		return !bytes.Contains(value, []byte(`["append"`)) && !bytes.Contains(value, []byte(`["w"`)) &&
			!bytes.Contains(value, []byte(`["send"`))
	}
	return Reads(f)
}
