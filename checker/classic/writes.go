package classic

import (
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
)

// writes has the values of one object, and what is known about the writes of each.
type writes struct {
	number.Values
	of []written // by the number of the value
}

// written combines the writes of one value. Its fields are indices of ops, or never.
type written struct {
	begin  int // invocation of the first write that did not fail
	op     int // names that write
	acked  int // first successful completion
	failed int // completion of the first write that failed
}

// id returns the number of a value.
func (w *writes) id(value []byte) int32 {
	id := w.Of(value)
	if int(id) == len(w.of) {
		w.of = append(w.of, written{never, never, never, never})
	}
	return id
}

// add records a write. Writes must be added in the order of their invocations.
func (w *writes) add(value []byte, s histories.Span) {
	id := w.id(value)
	v := &w.of[id]
	switch {
	case s.Outcome == histories.Fail:
		v.failed = min(v.failed, s.End)
	case v.begin == never:
		v.begin, v.op = s.Begin, witness.Op(s)
	}
	if s.Outcome == histories.OK {
		v.acked = min(v.acked, s.End)
	}
}

// aborted reports whether a read that ended at op end can have the value only from a
// write that failed.
func (w written) aborted(end int) bool { return w.failed != never && w.begin > end }

// readWrites returns the values that the operation write wrote in calls.
func (c *check) readWrites(calls []histories.Span) (*writes, error) {
	w := &writes{}
	for _, s := range calls {
		if c.h.F(s.Begin) != "write" {
			continue
		}
		value, err := c.argument(s)
		if err == nil {
			err = c.interrupted()
		}
		if err != nil {
			return nil, err
		}
		w.add(value, s)
	}
	return w, nil
}

// abortedRead reports that the op read returned a value whose write failed at op failed.
func (c *check) abortedRead(read, failed int, value string) {
	c.Reportf("aborted-read", []int{failed, read}, c.Only(value), "op %d read %s, but its write failed (op %d)", read, value, failed)
}
