package raft

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// answers judges the answers to clients and administrators by the entries that state
// machines have executed. An answer with the field op acknowledges the entry of that
// operation. One with the field idx returns a read of the state after that entry.
//
// Without any apply record, the history does not show when an entry was executed. The field
// op is then ignored.
func (r *check) answers() error {
	var place map[uint64]uint64      // for each operation, by its hash: the entry that was applied first
	acknowledged := map[uint64]int{} // for each operation, by its hash: 1 + its first answer
	var shown []records.Progress     // the latest entry that a client knows to be in the state
	var state *replayed
	reads := 0
	for i := range r.h.Len() {
		if r.h.Type(i) != histories.OK {
			continue
		}
		if op := r.h.Ext(i, "op"); !jsontext.Null(op) && len(r.applied) > 0 {
			if place == nil {
				place = r.places()
			}
			id := r.hash(string(op))
			idx, applied := place[id]
			if e := r.applied[idx]; !applied || e.by > i {
				r.Addf("early-ack", []int{i}, "op %d: %s acknowledged %s before any node had applied it", i, r.answering(i), display.Name(string(op)))
				continue
			}
			shown = records.Further(shown, i, idx)
			if first := acknowledged[id]; first > 0 {
				r.Addf("id-reused", []int{first - 1, i}, "op %d: %s acknowledged a request as %s. Op %d had acknowledged another one under this name", i, r.answering(i), display.Name(string(op)), first-1)
				continue
			}
			acknowledged[id] = i + 1
			r.outcome(i, op, idx)
		}
		if raw := r.h.Ext(i, "idx"); !jsontext.Null(raw) {
			idx, ok := jsontext.Integer(raw)
			if !ok || idx < 0 {
				return fmt.Errorf("op %d (%s): field idx %s: want a whole number", i, r.h.F(i), raw)
			}
			reads++
			if state == nil {
				state = r.replay()
			}
			f, key := r.h.F(i), r.h.Key(i)
			if begin := r.h.Pair(i); begin >= 0 && records.Before(shown, begin) > uint64(idx) && !state.same(f, key, uint64(idx), records.Before(shown, begin)) {
				by := records.Passed(shown, uint64(idx))
				r.Addf("stale-read", []int{by, i}, "op %d: %s read %sthe state after entry %d, although op %d had shown a later state before the request", i, r.answering(i), r.keyIn(i), idx, by)
			}
			shown = records.Further(shown, i, uint64(idx))
			if want, known := state.read(f, key, uint64(idx)); known && !want.matches(r.h.Value(i)) {
				r.Addf("wrong-value", []int{i}, "op %d: %s read %s from %sthe state after entry %d, where the rule requires %s", i, r.answering(i), r.h.Value(i), r.keyIn(i), idx, want)
			}
		}
	}
	if len(acknowledged) > 0 {
		r.requested()
	}
	if len(acknowledged)+reads > 0 {
		r.Looked("whether each response agrees with the log entries that the nodes applied")
	}
	return nil
}

// answering returns the name of the node that answered a client in op i.
func (r *check) answering(i int) string { return records.NodeOf(r.h, i) }

// keyIn returns the key of op i with the word in, such as "k1 in ", or "" if the op has no key.
func (r *check) keyIn(i int) string {
	if key := r.h.Key(i); !jsontext.Null(key) {
		return display.Name(string(key)) + " in "
	}
	return ""
}

// places returns, for each applied operation, the index of the entry that was applied first.
func (r *check) places() map[uint64]uint64 {
	all := make(map[uint64]uint64, len(r.applied))
	for idx, e := range r.applied {
		if before, known := all[e.op]; !known || e.by < r.applied[before].by {
			all[e.op] = idx
		}
	}
	return all
}

// outcome reports an acknowledged change that had other effects than the client requested.
// Entry idx has the operation op.
func (r *check) outcome(i int, op []byte, idx uint64) {
	request := i
	if begin := r.h.Pair(i); begin >= 0 {
		request = begin
	}
	var all []string
	effects(r.h.F(request), r.h.Key(request), r.h.Value(request), func(effect string) { all = append(all, effect) })
	want := "[" + strings.Join(all, ",") + "]"
	e := r.applied[idx]
	if e.does == 0 || e.does == r.effect([]byte(want)) {
		return
	}
	does := r.effectsOf(e.by - 1)
	if sameJSON(does, []byte(want)) {
		return
	}
	r.Addf("wrong-outcome", []int{e.by - 1, i}, "op %d: %s acknowledged %s, whose effects were %s (op %d), where the rule requires %s", i, r.answering(i), display.Name(string(op)), does, e.by-1, want)
}

// sameJSON reports whether two JSON texts have the same value.
func sameJSON(a, b []byte) bool {
	var v, w any
	return json.Unmarshal(a, &v) == nil && json.Unmarshal(b, &w) == nil && reflect.DeepEqual(v, w)
}
