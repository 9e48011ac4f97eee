// Package records has functions for checkers that read what nodes record about
// themselves, such as crashes.
package records

import (
	"cmp"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// NotLeader is the error of a healthy node that leaves an operation to another one.
const NotLeader = "not-leader"

// Missing returns an error for an op by which a node recorded something, but without a
// required field in its value. what says which field that is.
func Missing(op histories.Op, what string) error {
	return fmt.Errorf("op %d (%s by %s): value %s: %s", op.Index, op.F, op.Process, op.Value, what)
}

// NodeOf returns the node to which the client sent call i. If the history does not name
// it, each client counts as connected to a node of its own, as in Jepsen.
func NodeOf(h histories.History, i int) string {
	return cmp.Or(h.Node(i), "process "+h.Process(i).String())
}

// Compact returns ops without duplicates, in the same order.
func Compact(ops []int) []int {
	var once []int
	for _, op := range ops {
		seen := false
		for _, o := range once {
			seen = seen || o == op
		}
		if !seen {
			once = append(once, op)
		}
	}
	return once
}

// Optional returns the whole number in raw, which op i has as name, but may lack. ok is false if raw
// is null, or another value. Optional passes another value to Incomparable.
func Optional(f *checker.Findings, i int, name string, raw []byte) (n int64, ok bool) {
	if n, ok = jsontext.Integer(raw); !ok {
		Incomparable(f, i, name, raw, "a whole number of at most 64 bits")
		return 0, false
	}
	return n, true
}

// Incomparable tells f that the checker skips raw, which op i has as name, since it differs from want.
// The verdict is then not Valid. Null is a missing value, and has no effect.
func Incomparable(f *checker.Findings, i int, name string, raw []byte, want string) {
	if !jsontext.Null(raw) {
		f.Undecided(fmt.Sprintf("op %d has %.80s as %s: want %s", i, raw, name, want))
		f.Skipped("each " + name + " that is not " + want)
	}
}
