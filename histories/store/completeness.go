package store

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
)

// markWidth is the number of bytes that a run's history reserves for the value of
// histories.OpsMark. Each State fits, and each number of ops.
const markWidth = len(`"interrupted"`)

// paddedMark returns the value of histories.OpsMark, with spaces up to markWidth.
func paddedMark(c histories.Completeness, ops int) []byte {
	return fmt.Appendf(nil, "%-*s", markWidth, c.Mark(ops))
}

// markFirst adds the mark of an unfinished history to the first op, which is all that r.buf holds.
func (r *Run) markFirst() {
	r.buf = append(r.buf[:len(r.buf)-len("}")], `,"`+histories.OpsMark+`":`...)
	r.markAt = int64(len(r.buf))
	r.buf = append(append(r.buf, paddedMark(histories.Unfinished, 0)...), '}')
}

// markEnd overwrites the mark in the first op. All ops must be on the disk. The file does not
// grow, so a program that follows it reads nothing but ops.
func (r *Run) markEnd(s State) error {
	mark := paddedMark(histories.Completeness(s), r.next)
	if s == "" || len(mark) > markWidth {
		return fmt.Errorf("state %q: want one such as %s or %s", s, Complete, Interrupted)
	}
	if r.next == 0 {
		return nil
	}
	if _, err := r.file.WriteAt(mark, r.markAt); err != nil {
		return err
	}
	return r.file.Sync()
}

// completeness returns the completeness of h, the history of the run in d. The history is complete
// only if result.json says so, and its own mark does not object. Older runs have no mark.
func (d Dir) completeness(h histories.History, l Limits) histories.Completeness {
	result, err := d.ReadResult(l)
	switch {
	case err == nil && result.State != Complete:
		return histories.Completeness(result.State)
	case h.Completeness().Incomplete():
		return h.Completeness()
	case err != nil:
		return histories.Completeness(Killed)
	case h.Len() < result.Ops:
		return histories.Truncated
	}
	return histories.Complete
}
