package workload

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker/txn"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// forbids reports whether the run's model of transactions forbids a kind of anomaly.
func (e *evidence) forbids(kind string) bool {
	kinds, _ := txn.Prohibited(e.Model) // the trial has validated its model
	return slices.Contains(kinds, kind)
}

// staleRead is the kind of anomaly of a transaction that misses an acknowledged write.
const staleRead = "G-single-item-realtime"

// adaptToIsolation adapts the traits of transactions to a model without real time. Its advice is the
// weakest model that forbids stale reads and keeps the isolation.
func adaptToIsolation(e *evidence) {
	switch {
	case e.forbids(staleRead):
	case e.forbids("G2-item"):
		e.traits.allows, e.traits.stricter = allSymptoms, guarantee{model: "strict-serializable"}
	default:
		e.traits.allows, e.traits.stricter = allSymptoms, guarantee{model: "strong-snapshot-isolation"}
	}
}

// adaptToEachList names the defects that span several lists.
func adaptToEachList(e *evidence) {
	e.traits.beyond = "read skew, write skew and long forks (" + e.advise("", guarantee{workload: "list-append"}) + ")"
}

// adaptToLists is adaptToIsolation for list-append. If the model allows stale reads, a lost append
// still shows where two transactions have read diverging lists.
func adaptToLists(e *evidence) {
	adaptToIsolation(e)
	if !e.forbids(staleRead) && e.forbids("incompatible-order") {
		e.traits.access, e.traits.allows = divergenceAccess, staleReads
	}
}

// A microOp is a step of a transaction, with its key as JSON.
type microOp struct{ f, key string }

func microOps(op histories.Op) (all []microOp) {
	var steps [][2]json.RawMessage
	json.Unmarshal(op.Value, &steps)
	for _, s := range steps {
		var f string
		json.Unmarshal(s[0], &f)
		all = append(all, microOp{f, string(s[1])})
	}
	return all
}

// txnAccess is the accessFunc of transactions. The invocation of one with writes reads nothing: a
// cut-off node that serves stale reads may still let it hang.
func txnAccess(op histories.Op) (a access) {
	readsCount := op.Type != histories.Invoke || gen.ReadOnly(op)
	for _, m := range microOps(op) {
		switch hidden := a.overwrites && slices.Contains(a.writes, m.key); {
		case m.f != "r":
			a.writes, a.overwrites = append(a.writes, m.key), m.f == "w"
		case readsCount && !hidden:
			a.reads = append(a.reads, m.key)
		}
	}
	return a
}

// divergenceAccess is an accessFunc that counts only the lists which a transaction reads after it
// has appended to them. Of two such reads, one has both appends under any isolation.
func divergenceAccess(op histories.Op) access {
	var appended, shown []string
	for _, m := range microOps(op) {
		if m.f != "r" {
			appended = append(appended, m.key)
		} else if slices.Contains(appended, m.key) {
			shown = append(shown, m.key)
		}
	}
	return access{reads: shown, writes: shown}
}
