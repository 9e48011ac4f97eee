package raft

import (
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// execution is the first execution of a log entry by a state machine.
type execution struct {
	op   uint64 // hash of the operation
	does uint64 // hash of its effects, or 0 if the record does not list them
	by   int    // 1 + the index of its record
}

// skip is a log entry that the state machine of a node passed over.
type skip struct {
	node int32
	by   int // the record of a later entry
}

// apply processes record i: the state machine of node n executes operation op, the log
// entry with index idx. All nodes must execute the same entries in order, each once, with
// the same effects.
func (r *check) apply(i int, n int32, idx uint64, op string, does []byte) {
	m := r.members[n]
	r.advance(i, n, idx)
	m.maxApplied = max(m.maxApplied, idx)
	e := execution{op: r.hash(op), by: i + 1}
	if !jsontext.Null(does) {
		e.does = r.effect(does)
	}
	first, known := r.applied[idx]
	switch {
	case !known:
		r.applied[idx] = e
		r.first(i, n, idx, e, op, does)
	case first.op != e.op:
		r.Addf("state-machine-safety", []int{first.by - 1, i}, "op %d: %s applied %s as entry %d. %s had applied %s (op %d)",
			i, r.name(n), display.Name(op), idx, r.h.Process(first.by-1), r.opOf(first.by-1), first.by-1)
	case first.does != e.does && first.does != 0 && e.does != 0:
		r.Addf("state-machine-safety", []int{first.by - 1, i}, "op %d: entry %d (%s) has the effects %s on %s. On %s it had %s (op %d)",
			i, idx, display.Name(op), does, r.name(n), r.h.Process(first.by-1), r.effectsOf(first.by-1), first.by-1)
	}
}

// advance moves the state machine of node n to entry idx, as record i tells. It reports an
// entry that the state machine contains already, and one that it passes over although
// another node executes it.
func (r *check) advance(i int, n int32, idx uint64) {
	m := r.members[n]
	if m.commitBy >= 0 && idx > r.commitMax { // a node may have known more before a crash
		r.Addf("applied-uncommitted", []int{i}, "op %d: %s applied entry %d, but the greatest commit index of any node was %d", i, r.name(n), idx, r.commitMax)
	}
	if m.position == 0 {
		m.position = idx
		return
	}
	if idx <= m.position {
		r.Addf("applied-twice", []int{i}, "op %d: %s applied entry %d again. Its state contained the entries up to %d", i, r.name(n), idx, m.position)
		return
	}
	for k := max(m.position+1, idx-min(idx, holesMax)); k < idx; k++ {
		if e, known := r.applied[k]; known {
			r.skips(e.by-1, i, n, k)
		} else if _, known := r.skipped[k]; !known {
			r.skipped[k] = skip{n, i}
		}
	}
	m.position = idx
}

// skips reports that record i shows node n beyond entry idx, which it has not executed.
// Record by shows that another node did.
func (r *check) skips(by, i int, n int32, idx uint64) {
	r.Addf("entry-skipped", []int{min(by, i), max(by, i)}, "op %d: %s skipped entry %d and applied a later one. %s applied entry %[3]d in op %[5]d", i, r.name(n), idx, r.h.Process(by), by)
}

// first processes the first execution of entry idx. A client that gets no answer may send
// an operation again, so that several entries have it. Only the first of them may have
// effects: the client may have learned from it that the operation failed.
func (r *check) first(i int, n int32, idx uint64, e execution, op string, does []byte) {
	if s, known := r.skipped[idx]; known {
		r.skips(i, s.by, s.node, idx)
	}
	if e.does == 0 {
		return
	}
	idle, tried := r.idle[e.op]
	if string(does) == "[]" {
		if !tried {
			r.idle[e.op] = idx
		}
		return
	}
	r.effective = append(r.effective, i)
	before, known := r.executed[e.op]
	if !known {
		if r.executed[e.op] = idx; tried {
			by := r.applied[idle].by - 1
			r.Addf("applied-twice", []int{by, i}, "op %d: %s applied %s as entry %d, with the effects %s. It had been executed before, without effect, as entry %d (op %d)",
				i, r.name(n), display.Name(op), idx, does, idle, by)
		}
		return
	}
	old := r.applied[before]
	if old.does == e.does {
		r.Addf("applied-twice", []int{old.by - 1, i}, "op %d: %s applied %s as entry %d. It had taken effect as entry %d (op %d)", i, r.name(n), display.Name(op), idx, before, old.by-1)
	} else {
		r.Addf("id-reused", []int{old.by - 1, i}, "op %d: %s applied %s with the effects %s. In op %d the operation of this name had %s",
			i, r.name(n), display.Name(op), does, old.by-1, r.effectsOf(old.by-1))
	}
}
