package registers

import (
	"github.com/torture-harness/torture/histories"
)

// An Exposure counts the successful reads of a history that put a guarantee to the test.
type Exposure struct {
	OwnWrite int // the latest acknowledged write of the key is one of the read's own session
	OwnFirst int // as OwnWrite, and that write was the first one of the key to begin
	Stale    int // the read returned the initial value, or a write that was acknowledged before the latest one began
	// The session's previous read returned a write of another node, and this read returned the writer's
	// previous write. Had that cause not arrived with its effect, the read would have shown it.
	Cause int
}

// A write is the invocation of a write, with its relation to the other writes.
type write struct {
	histories.Op
	after *write // the previous write of its session, if that has succeeded
	first bool   // it is the first write of its key
	acked int    // index of the completion; 0: it has not succeeded so far
}

// Expose returns the exposure of h, whose writes must have unique single values. For a read, the
// latest write of its key is the last one that was acknowledged before the read began.
func Expose(h histories.History) Exposure {
	t := tracker{written: map[[2]string]*write{}, latest: map[string]*write{}, sessions: map[histories.Process]*session{}}
	for i := range h.Len() {
		if h.Process(i).Client() {
			t.add(h.At(i))
		}
	}
	return t.Exposure
}

// A tracker counts the exposure of a history, op by op.
type tracker struct {
	Exposure
	written  map[[2]string]*write // by key and value
	latest   map[string]*write    // by key, the last acknowledged write; nil from the start of the key's first write until then
	sessions map[histories.Process]*session
}

type session struct {
	wrote *write // its last write
	due   *write // the latest write of the key when its last read began
	cause *write // if its last read returned a write of another node: that writer's previous write
}

func (t *tracker) add(op histories.Op) {
	s, key := t.sessions[op.Process], string(op.Key)
	if s == nil {
		s = new(session)
		t.sessions[op.Process] = s
	}
	switch {
	case op.F == "write" && op.Type == histories.Invoke:
		_, known := t.latest[key]
		w := &write{Op: op, first: !known}
		if w.first {
			t.latest[key] = nil
		}
		if s.wrote != nil && s.wrote.acked > 0 {
			w.after = s.wrote
		}
		s.wrote, t.written[[2]string{key, string(op.Value)}] = w, w
	case op.F == "write" && op.Type == histories.OK && s.wrote != nil:
		s.wrote.acked, t.latest[key] = op.Index, s.wrote
	case op.F == "read" && op.Type == histories.Invoke:
		s.due = t.latest[key]
	case op.F == "read" && op.Type == histories.OK:
		t.addRead(s, op)
	}
}

func (t *tracker) addRead(s *session, read histories.Op) {
	count := func(n *int, holds bool) {
		if holds {
			*n++
		}
	}
	key := string(read.Key)
	got := t.written[[2]string{key, string(read.Value)}]
	spread := got != nil && got.Node != read.Node
	count(&t.Cause, !read.Final && got != nil && got == s.cause)
	if due := s.due; due != nil {
		own := !read.Final && due.Process == read.Process
		count(&t.OwnWrite, own)
		count(&t.OwnFirst, own && due.first)
		count(&t.Stale, got == nil || 0 < got.acked && got.acked < due.Index)
	}
	s.cause = nil
	if spread {
		s.cause = got.after
	}
}

// Enough is the number of reads of one sort from which an Exposure is more than an accident.
const Enough = 20
