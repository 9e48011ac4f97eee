package all

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// Choice is a checker with options.
type Choice struct {
	Checker string   `json:"checker"`
	Options []string `json:"options,omitempty"` // each as name=value
}

// Workload is what a history's operations suggest about the test that recorded them.
type Workload struct {
	Name string // a phrase, such as "transactions over lists"
	// Fits are the checkers for such operations. The first is the one that Jepsen's test of
	// the workload uses. The others check other promises.
	Fits []Choice
	// Records reports whether nodes report on themselves in the history. The guess does not
	// consider their records.
	Records bool
}

// Guess returns the workload of h. It looks at the names of all operations, and at the values
// of the first calls of each. A workload fits only if it has every operation of h, so that no
// checker passes a history of which it ignored a part. If none fits, the error names the
// operations.
//
// The operations suggest these checkers, or models of the checker linearizable:
//
//	txn with append         list-append
//	txn with w              rw-register; multi-register if values repeat;
//	                        long-fork if each txn writes a single 1 or reads a group of keys
//	read, write, cas        register, cas-register; versioned-register if writes return versions
//	write, read of a list   causal-reverse, dirty-reads or sequential-subkeys; register for rows
//	add, read of a list     set if all reads are final, else set-full; monotonic if adds return rows
//	add, read of a number   counter
//	add, no answered read   counter if the amounts repeat, else a set
//	add, remove, contains   the model set
//	enqueue, dequeue        the model queue; total-queue if there is a drain
//	acquire, release        mutex; lock or lock-holders with tokens; lock with lease-time for leases
//	submit                  jobs with numbers or texts; idempotency with idempotency keys
//	insert, inc             g2 and monotonic-keys, respectively
//
// The other workloads each have an operation of their own: push, poll, watch, transfer, generate, broadcast or read-init.
func Guess(h histories.History) (Workload, error) {
	s := sampleOf(h)
	if len(s.ops) == 0 {
		return Workload{}, fmt.Errorf("the history has no operations of clients")
	}
	if s.hasField("dot") {
		return Workload{}, fmt.Errorf("the operations %s have dots, and so belong to the checker crdt or gossip, whose options they do not show: --checker crdt needs --option kind=TYPE, such as pn-counter, and --checker gossip needs --option resolve=siblings, lww or lww-wall", s.describe())
	}
	for _, guess := range []func(sample) Workload{guessTransactions, guessLog, guessRegister, guessWrites, guessAdds, guessCollection, guessLease, guessLock, guessOthers, guessDeclared} {
		if w := guess(s); w.Fits != nil {
			w.Records = hasRecords(h)
			return w, nil
		}
	}
	if s.within("read", "write", "cas") && s.of("write").asked.is(pair) {
		return Workload{}, fmt.Errorf("the pairs in the operations %s may be [key value], which --independent reads, or [value version], which versioned-register judges", s.describe())
	}
	return Workload{}, fmt.Errorf("no known workload has the operations %s", s.describe())
}

func hasRecords(h histories.History) bool {
	for i := range h.Len() {
		if p := h.Process(i); !p.Client() && !p.Nemesis() && p != histories.World {
			return true
		}
	}
	return false
}

// workload returns a Workload. Each of fits is a checker's name and its options, separated
// by spaces.
func workload(name string, fits ...string) Workload {
	w := Workload{Name: name}
	for _, fit := range fits {
		words := strings.Fields(fit)
		w.Fits = append(w.Fits, Choice{words[0], words[1:]})
	}
	return w
}

// describe returns the first few operations, each with an example of its values.
func (s sample) describe() string {
	const most = 8
	var all []string
	for _, f := range s.names()[:min(len(s.ops), most)] {
		calls := s.ops[f].sampled
		c := calls[max(0, slices.IndexFunc(calls, func(c sampledCall) bool { return c.answer != nil }))]
		text := fmt.Sprintf("%.40q", f)
		if c.argument != nil {
			text += " " + abridged(c.argument)
		}
		if c.answer != nil && !bytes.Equal(c.answer, c.argument) {
			text += " → " + abridged(c.answer)
		}
		all = append(all, text)
	}
	if len(s.ops) > most {
		all = append(all, fmt.Sprintf("and %d more", len(s.ops)-most))
	}
	return strings.Join(all, ", ")
}

func abridged(value []byte) string {
	text := fmt.Sprintf("%.40s", value)
	if len(text) < len(value) {
		text += "…"
	}
	return text
}

func guessTransactions(s sample) Workload {
	if !s.within("txn") {
		return Workload{}
	}
	switch t := s.transactions(); {
	case len(t.mops) == 0:
	case t.within("r", "append") && t.reads.only(lists) && (t.mops["append"] || t.reads != 0):
		return workload("transactions over lists", "list-append")
	case !t.within("r", "w"):
	case t.rewritten:
		return workload("transactions over registers, with values that repeat", "linearizable model=multi-register")
	case t.forks:
		return workload("single writes and reads of groups of keys", "long-fork", "rw-register", "weak-isolation")
	default:
		return workload("transactions over registers", "rw-register", "weak-isolation", "linearizable model=multi-register")
	}
	return Workload{}
}

func guessLog(s sample) Workload {
	t := s.transactions()
	if s.within("send", "poll", "txn", "assign", "subscribe", "crash", "debug-topic-partitions") && t.within("send", "poll", "abort", ":send", ":poll") &&
		(s.has("send", "poll") || len(t.mops) > 0) && s.of("send").asked.only(lists) {
		return workload("logs with offsets", "kafka", "kafka exactly-once=true")
	}
	return Workload{}
}

func guessRegister(s sample) Workload {
	read, write := s.of("read"), s.of("write")
	if !s.within("read", "write", "cas", "delete") || !s.has("write", "cas") {
		return Workload{}
	}
	versioned := write.any(func(c sampledCall) bool { return c.answer != nil && !bytes.Equal(c.answer, c.argument) })
	switch {
	case write.answered.is(pair) && read.answered.only(pair) && versioned:
		return workload("registers with versions", "versioned-register")
	case write.asked.is(pair): // perhaps [key value] or [value version]
	case s.readsRows():
		return workload("registers whose reads return rows", "linearizable model=register")
	case read.answered&lists != 0 && write.asked&lists == 0, read.elements()&pair != 0 && write.asked.only(lists) && !s.readsWritten():
	case s.has("cas"):
		return workload("registers with compare-and-set", "linearizable model=cas-register")
	default:
		return workload("registers", "linearizable model=register", "staleness")
	}
	return Workload{}
}

// readsWritten reports whether a read returned the value of a write.
func (s sample) readsWritten() bool {
	written := map[string]bool{}
	for _, c := range s.of("write").sampled {
		written[string(c.argument)] = true
	}
	return s.of("read").any(func(c sampledCall) bool { return c.answer != nil && written[string(c.answer)] })
}

// guessWrites recognises the workloads in which a read returns what several writes wrote.
func guessWrites(s sample) Workload {
	read, write := s.of("read"), s.of("write")
	switch {
	case !s.within("read", "write", "strong-read", "refresh") || !s.has("write"):
	case s.has("strong-read"):
		return workload("writes with final strong reads", "dirty-reads")
	case s.has("refresh") || !read.answered.is(lists):
	case read.elements()&lists != 0:
		return workload("subkeys written in order", "sequential-subkeys")
	case !write.asked.is(scalar):
	case read.repeats() || s.readsFailed():
		return workload("writes of all rows of a table", "dirty-reads", "causal-reverse")
	default:
		return workload("writes, and reads of all written values", "causal-reverse", "dirty-reads", "linearizable model=register siblings=true")
	}
	return Workload{}
}

// readsFailed reports whether a read returned a list with the value of a failed write.
func (s sample) readsFailed() bool {
	failed := map[string]bool{}
	for _, c := range s.of("write").sampled {
		failed[string(c.argument)] = c.Outcome == histories.Fail
	}
	return s.of("read").any(func(c sampledCall) (found bool) {
		if c.answer != nil {
			jsontext.Elements(c.answer, func(e []byte) { found = found || failed[string(e)] })
		}
		return found
	})
}

func guessAdds(s sample) Workload {
	read, add := s.of("read"), s.of("add")
	switch {
	case s.within("add", "remove", "contains") && s.has("remove", "contains"):
		return workload("a set with removals and lookups", "linearizable model=set")
	case !s.within("add", "read") || !s.has("add"):
	case read.answered.is(integer) && add.asked.only(integer) && s.h.Final(read.last):
		return workload("an eventual counter with final reads", "counter", "counter strict=true", "linearizable model=counter")
	case read.answered.is(integer) && add.asked.only(integer):
		return workload("a counter", "counter strict=true", "linearizable model=counter")
	case s.has("read") && read.answered == 0 && add.asked.is(integer) && s.repeatsArgument(add):
		return workload("a counter of which no read shows a value", "counter strict=true", "linearizable model=counter")
	case !s.has("read"), !read.answered.only(lists):
	case add.any(isRow):
		return workload("rows with increasing values and timestamps", "monotonic")
	case read.first > add.last && (read.calls == 1 || s.h.Final(read.first)):
		return workload("a set with final reads", "set", "set-full", "linearizable model=set")
	default:
		return workload("a set", "set-full", "set-full linearizable=true", "set", "linearizable model=set")
	}
	return Workload{}
}

// repeatsArgument reports whether two calls of o have the same key and argument. The elements of a
// set are unique, unlike the amounts that clients add to a counter.
func (s sample) repeatsArgument(o *operation) bool {
	type call struct {
		key      int
		argument string
	}
	distinct := map[call]bool{}
	for _, c := range o.sampled {
		distinct[call{s.h.KeyID(c.Begin), string(c.argument)}] = true
	}
	return len(distinct) < len(o.sampled)
}

// isRow reports whether an add returned a value with its timestamp.
func isRow(c sampledCall) bool {
	if shapeOf(c.answer) == mapping {
		return jsontext.Field(c.answer, "sts") != nil
	}
	if !shapeOf(c.answer).is(lists) || c.Begin != c.End && bytes.Equal(c.argument, c.answer) { // the database makes a row, not the client
		return false
	}
	part, _ := jsontext.Parts(c.answer)
	return shapeOf(part[0]) == integer && shapeOf(part[1]).is(scalar)
}

func guessCollection(s sample) Workload {
	switch {
	case s.within("enqueue", "dequeue"):
		return workload("a queue", "linearizable model=queue", "linearizable model=unordered-queue", "queue", "total-queue")
	case s.within("enqueue", "dequeue", "drain"):
		return workload("a queue that is drained", "total-queue", "total-queue exactly-once=true", "total-queue exactly-once=false")
	case s.within("push", "pop"):
		return workload("a stack", "linearizable model=stack")
	}
	return Workload{}
}

func guessLock(s sample) Workload {
	acquire := s.of("acquire")
	fenced := acquire.any(func(c sampledCall) bool {
		return shapeOf(c.answer) == mapping && jsontext.Field(c.answer, "token") != nil
	}) && !hasRandomTokens(acquire.sampled)
	isNoNumber := func(c sampledCall) bool { return c.answer != nil && !jsontext.IsNumber(c.answer) }
	returnsTokens := acquire.answered != 0 && !acquire.any(isNoNumber) || !acquire.any(func(c sampledCall) bool { return c.Outcome == histories.OK })
	switch {
	case !s.within("acquire", "release", "write") || !s.has("acquire"):
	case fenced, s.has("release") && s.has("write") && returnsTokens:
		return workload("a lock with fencing tokens", "lock fenced=true", "lock fenced=true lease=true", "lock fenced=true reentrant=true")
	case s.within("acquire", "write") && s.has("write") && returnsTokens:
		return workload("writes under a lock", "lock-holders")
	case !s.has("write"):
		return workload("a lock", "linearizable model=mutex", "linearizable model=owner-mutex", "linearizable model=reentrant-mutex", "linearizable model=semaphore", "lock")
	}
	return Workload{}
}

// hasRandomTokens reports whether the tokens of the acquires are distinct numbers in no order, as the ids of holds are.
// Even a broken source of fencing tokens mostly counts upwards: either from call to call, or over the whole history.
func hasRandomTokens(acquires []sampledCall) bool {
	const fewest, most = 12, 200
	var tokens []float64
	for _, c := range acquires {
		if token, err := strconv.ParseFloat(string(jsontext.Field(c.answer, "token")), 64); err == nil && len(tokens) < most {
			tokens = append(tokens, token)
		}
	}
	steps, pairs := 0, 0 // those in which the later token is smaller
	for i, token := range tokens {
		for j, earlier := range tokens[:i] {
			if token == earlier {
				return false
			}
			if token < earlier {
				pairs++
			}
			if token < earlier && j == i-1 {
				steps++
			}
		}
	}
	n := len(tokens)
	return n >= fewest && 4*steps >= n-1 && 4*pairs >= n*(n-1)/2
}

// guessLease recognises the workload lock of a real system, whose acquires name their lease.
func guessLease(s sample) Workload {
	hasTokens := s.has("locked") || s.of("acquire").answered.is(integer) // only the final phase asks locked
	if !s.within("acquire", "release", "locked") || !s.has("acquire") || !hasTokens {
		return Workload{}
	}
	seconds, ok := jsontext.Integer(jsontext.Field(s.of("acquire").sampled[0].argument, "lease"))
	if !ok || seconds <= 0 {
		return Workload{}
	}
	certain := time.Duration(seconds)*time.Second - 100*time.Millisecond // a run leaves the same margin for rounding
	return workload("a lock with leases and fencing tokens", "lock fenced=true lease-time="+certain.String(), "lock fenced=true lease=true")
}

// lacksKey reports whether an insert has neither a key, nor the value [key, [a, b]].
func (s sample) lacksKey(c sampledCall) bool {
	part, _ := jsontext.Parts(c.argument)
	return s.h.KeyID(c.Begin) < 0 && c.argument != nil && shapeOf(part[1]) != pair
}

func guessOthers(s sample) Workload {
	switch {
	case s.within("transfer", "read") && s.of("read").answered.only(mapping|lists) && s.has("transfer"):
		return workload("transfers between accounts", "bank", "bank negative-balances=true")
	case s.within("inc", "read") && s.of("read").answered.only(mapping) && s.has("inc") && s.has("read"):
		return workload("numbers that only grow", "monotonic-keys order=realtime", "monotonic-keys")
	case s.within("write", "watch", "read", "delete", "compact-before") && s.has("watch") && s.of("watch").asked.is(mapping):
		return workload("watches of changes", "watch")
	case s.within("submit", "effects", "downstream") && s.of("submit").any(hasIdempotencyKey):
		return workload("requests with idempotency keys", "idempotency")
	case s.within("insert") && s.of("insert").asked.is(pair) && !s.of("insert").any(s.lacksKey):
		return workload("inserts guarded by predicates", "g2")
	}
	return Workload{}
}

func hasIdempotencyKey(c sampledCall) bool { return idempotent.KeyOf(c.argument) != "" }
