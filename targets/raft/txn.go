package raft

import (
	"encoding/json"

	"github.com/torture-harness/torture/internal/targets/kit"
)

// A correct node executes a transaction in one step, by kit.Objects.Do. This file has two other
// ways, which are planted bugs.

// microOps returns the function, key and value of each step of a transaction.
func microOps(txn kit.Op) (all [][3]json.RawMessage) {
	must(json.Unmarshal([]byte(txn.Value), &all))
	return all
}

// readNextList copies one more list for the read-only transaction of w. It returns the result once
// w has all its lists, and reports whether that is so. The node applies entries between two calls.
// So each list is up to date, but the lists may be from different states.
func (m *machine) readNextList(w *waiter) (r reply, done bool) {
	if w.copied.Lists == nil {
		w.copied.Lists = map[string]json.RawMessage{}
	}
	before := len(w.copied.Lists)
	for _, step := range microOps(w.Op) {
		key := string(step[1])
		if _, has := w.copied.Lists[key]; has {
			continue
		}
		if len(w.copied.Lists) > before {
			return r, false
		}
		w.copied.Lists[key] = m.Lists[key]
	}
	_, result, err := w.copied.Do(w.Op)
	must(err)
	return reply{Value: result}, true
}

// withoutOwnAppends returns the result of a transaction whose reads bypass its buffered appends.
func withoutOwnAppends(before kit.Objects, txn kit.Op) json.RawMessage {
	all := microOps(txn)
	for i, step := range all {
		if string(step[0]) == `"r"` {
			all[i][2] = before.Lists[string(step[1])]
		}
	}
	result, err := json.Marshal(all)
	must(err)
	return result
}
