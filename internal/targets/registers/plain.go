package registers

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// LeftOut is the phrase for the operations that Plain leaves out, for the list of what was skipped.
const LeftOut = "deletes, and reads that returned several values or may have seen a delete"

// Plain returns the part of h that consists of reads and writes of single values, and the number
// of successful reads and deletes that it leaves out. Ops that checkers ignore take their place, so
// that all ops keep their indices.
//
// In a store with siblings, a read returns the list of all concurrent values. A list of one value
// becomes that value, an empty one null, and a longer one is left out. Deletes are left out too, as
// are reads of null once a delete of their key has begun. Leaving out a read, or a write that no
// read returns, only removes constraints. So each violation in the result is one of h.
func Plain(h histories.History) (plain histories.History, leftOut int) {
	siblings := hasSiblings(h)
	deleted := map[string]bool{}
	var b histories.Builder
	b.Grow(h.Len())
	for _, op := range h.All() {
		switch {
		case !op.Process.Client():
		case slices.Contains(checker.OwnOperations, op.F):
			op.Process, op.Type = histories.World, histories.Info
		case op.F == "delete":
			deleted[string(op.Key)] = true
			if op.Type == histories.OK {
				leftOut++
			}
			op.Process, op.Type = histories.World, histories.Info
		case op.F == "read" && op.Type == histories.OK:
			single := true
			if siblings {
				op.Value, single = onlyValue(op.Value)
			}
			maySeeDelete := isNull(op.Value) && deleted[string(op.Key)]
			if !single || maySeeDelete {
				op.Type, op.Value = histories.Fail, nil
				leftOut++
			}
		}
		if b.Add(op) != nil {
			return h, 0 // cannot happen: h is a history too
		}
	}
	return b.History(), leftOut
}

// hasSiblings reports whether h has successful reads and all of them return lists, although no
// write has a list as its value.
func hasSiblings(h histories.History) (found bool) {
	isList := func(i int) bool { return len(h.Value(i)) > 0 && h.Value(i)[0] == '[' }
	for c := range h.Spans() {
		switch f := h.F(c.Begin); {
		case f == "write" && isList(c.Begin):
			return false
		case f == "read" && c.Outcome == histories.OK:
			if !isList(c.End) {
				return false
			}
			found = true
		}
	}
	return found
}

// onlyValue returns the value in a list of siblings, or null if it is empty. ok is false if there
// are several.
func onlyValue(list json.RawMessage) (value json.RawMessage, ok bool) {
	var values []json.RawMessage
	if json.Unmarshal(list, &values) != nil || len(values) > 1 {
		return nil, false
	}
	if len(values) == 0 {
		return json.RawMessage("null"), true
	}
	return values[0], true
}

func isNull(value json.RawMessage) bool { return len(value) == 0 || string(value) == "null" }
