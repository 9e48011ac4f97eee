// Package lawtest has histories of correct and of broken stores for each checker of clients'
// operations. The tests of the laws in docs/internals/verdicts.md#laws judge them.
package lawtest

import (
	"encoding/json"
	"math/rand/v2"

	"github.com/torture-harness/torture/histories"
)

// Defect is the behaviour of a store.
type Defect string

const (
	Correct          Defect = ""                  // its replicas lag, if the guarantee allows that
	DropsWrites      Defect = "drops-writes"      // it acknowledges writes, and shows none
	RefusesWrites    Defect = "refuses-writes"    // each write fails or times out, without an effect
	Freezes          Defect = "freezes"           // it drops writes from some time on
	StopsReplicating Defect = "stops-replicating" // from some time on, a node gets no writes of the others
	InventsValues    Defect = "invents-values"    // it applies writes that no client has sent
	AnswersNoRead    Defect = "answers-no-read"   // each read after the first write fails or times out
)

// Defects are the behaviours of broken stores.
var Defects = []Defect{DropsWrites, RefusesWrites, Freezes, StopsReplicating, InventsValues, AnswersNoRead}

// Entry is a checker with options, and a workload for it.
type Entry struct {
	Name    string // the checker, its options, and the variant of the workload
	Checker string
	Options map[string]json.RawMessage
	// Exempt has the defects whose histories may be valid, with the reasons.
	Exempt map[Defect]string
	// TrustsEnd is the reason why the checker may blame a prefix that is not marked as cut short,
	// or "".
	TrustsEnd string
	// WritesTell means that the results of writes can show a violation without any read.
	WritesTell bool
	// ReadsTell means that the store begins with data, so that reads can show a violation without any write.
	ReadsTell bool

	workload
}

// History returns a history of a few hundred calls at a store of three nodes. The seed also decides
// when the defect begins, and between its variants.
func (e Entry) History(seed uint64, defect Defect) histories.History {
	return newStore(e.workload, defect, seed).run()
}

// Prefix returns the first n ops of h. The result is not marked as cut short.
func Prefix(h histories.History, n int) histories.History {
	ops := make([]histories.Op, n)
	for i := range ops {
		ops[i] = h.At(i)
	}
	return mustBuild(ops)
}

// Timeouts returns h with a timeout in place of each answer for which lose returns true. r decides
// whether a client then goes on as a new process, as in Jepsen. The holder of a lock never does.
func (e Entry) Timeouts(h histories.History, r *rand.Rand, lose func(histories.Op) bool) histories.History {
	replaces := !e.owned && r.IntN(2) == 0
	shift := map[histories.Process]histories.Process{}
	var ops []histories.Op
	for i, op := range h.All() {
		original := op.Process
		op.Process += shift[original]
		if op.Type != histories.Invoke && lose(op) {
			op.Type, op.Value, op.Error, op.Ext = histories.Info, h.Value(h.Pair(i)), "timeout", nil
			if replaces {
				shift[original] += histories.Process(h.Len())
			}
		}
		ops = append(ops, op)
	}
	return mustBuild(ops)
}

func mustBuild(ops []histories.Op) histories.History {
	h, err := histories.Of(ops...)
	if err != nil {
		panic(err)
	}
	return h
}
