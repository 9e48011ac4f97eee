package histories

import (
	"bytes"
	"encoding/json"
	"math"

	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// ReadOptions control how the ops of a file are interpreted.
type ReadOptions struct {
	// Independent is for files in which clients' values are [k, v], Jepsen's encoding of
	// independent objects. Each of these values is split into the key k and the value v.
	Independent bool
	// Compact accepts a client's completion without an invocation. Such a completion
	// stands for a whole operation that takes no time.
	Compact bool
	// Fields are the names of the additional fields to keep. The others are dropped, to
	// save memory. If Fields is nil, all are kept.
	Fields []string
	// Bare leaves out all records, to save memory. These are the events that nodes and
	// the harness report, which few checkers need. Only the ops of clients and nemeses
	// are kept. Their indices do not change: in place of each record, the history has an
	// info op without F.
	Bare bool
	// Recorders are names of processes that only report events, such as the nodes of a
	// run. They never count as clients.
	Recorders []string
}

// ReadInfo reports how the ops of a file were interpreted, and oddities that were found.
type ReadInfo struct {
	Renumbered int // number of ops whose index in the file is not their position
	// IndexBack is the number of the first line whose op has no greater index than the op
	// before, or 0 if there is none. If there is one, the reader takes it that each
	// process has numbered its own ops, and ignores all indices. After an error of
	// Reader.History, IndexBack is the line that caused the error.
	IndexBack int
	Backwards Backwards // contradictions between the times and the order of the file
	Seconds   bool      // the times were taken for seconds, since some have fractions
	// Endless is the number of completions at the largest possible time. Some tools write
	// this time for calls that never returned. If such a completion has the type ok, it
	// is read as info.
	Endless int
	// Timed is the number of lines that each stand for a whole call, with the times at
	// which the call began and ended. See timed.go.
	Timed int
	// Tuples reports that all values of clients look like [k, v], Jepsen's encoding of
	// independent objects, although ReadOptions.Independent was not set.
	Tuples bool
	// Completeness is that of the history, which keeps it too: see OpsMark.
	Completeness Completeness
	// Head is the first record of the file if it describes the history instead of being
	// an op. Such a record has a field "example", and neither a process nor a type. In
	// the examples in histories/golden, it holds the correct verdict.
	Head json.RawMessage
}

// Reader builds a history from the ops of a file in any format. A package for the format,
// such as edn, finds the ops in the text, and passes each to Op as a JSON object,
// or to a Batch.
//
// An op's index is its position in the file. The file's own indices are only checked: if
// they are not ascending, each process must have counted its own ops. An op without a
// time gets its index as its time. An index or time of -1 counts as missing.
//
// See clients.go for which processes are clients, and transaction.go for the forms of
// transactions.
type Reader struct {
	b         Builder
	p         parser
	own       record // what Op parses into
	o         ReadOptions
	info      ReadInfo
	begun     bool // a record was read before
	indices   indices
	times     timeCheck
	tuples    tuples
	timed     *timedCalls         // nil until a record stands for a whole call
	undecided map[int]timedRecord // records that may stand for whole calls, by index; see timedCall
	txns      bool                // an op was read as a transaction although its f is not txn
	mark      opsMark             // the last one of the file
	ops       int64               // number of ops in the file so far
	size      int64               // size of the file in bytes, or 0 if unknown
	read      int64               // approximate number of bytes read
}

// NewReader returns a Reader for a file of size bytes. The size may be 0 if it is unknown.
func NewReader(o ReadOptions, size int64) *Reader {
	r := &Reader{b: Builder{Compact: o.Compact}, p: parser{fields: o.Fields}, o: o, size: size}
	r.p.txn.lists = new(scan.ListPool)
	if o.Bare {
		r.b.c.makeSparse()
	}
	return r
}

// Op adds the op that begins in line n of the file. line holds the op as JSON on a single
// line. If the op contradicts earlier ones, the error is a *Malformed. If line ends
// within the op, the error is jsontext.ErrCut.
func (r *Reader) Op(n int, line []byte) error {
	p := &r.p
	p.reset()
	if err := p.parse(&r.own, line); err != nil {
		return err
	}
	if !r.begun && p.has&(hasProcess|hasType) == 0 && jsontext.Member(p.ext, "example") != nil {
		r.begun, r.info.Head = true, bytes.Clone(line)
		return nil
	}
	if err := p.require(); err != nil {
		return err
	}
	return r.accept(n)
}

// accept interprets the op that was read last, from line n of the file, and adds it.
func (r *Reader) accept(n int) error {
	p := r.p.record
	r.begun = true
	if r.ops++; p.mark != nil {
		r.mark = *p.mark
	}
	if p.has&hasIndex != 0 {
		r.indices.add(n, p.index)
		if p.index != int64(r.b.c.len()) {
			r.info.Renumbered++
		}
	}
	r.recogniseClient()
	if p.process.Client() {
		if !p.prepared {
			if err := r.p.prepare(r.o.Independent); err != nil {
				return err
			}
		}
		r.followRenaming()
		r.tuples.add(p)
	}
	if r.read += int64(p.size) + 1; len(r.b.c.meta) == cap(r.b.c.meta) {
		r.grow()
	}
	return r.add(n)
}

// prepare does that part of the work on a client's op that does not depend on other ops.
func (p *parser) prepare(independent bool) error {
	r := p.record
	if r.prepared = true; independent && r.value != nil && r.key == nil {
		if err := r.splitTuple(); err != nil {
			return err
		}
	}
	r.transaction()
	value, key := r.value, r.key
	var err error
	if !r.plain && r.mops == nil && value != nil {
		value, err = jsontext.Canon(value)
	}
	if err == nil && key != nil {
		key, err = jsontext.Canon(key)
	}
	if r.canonical = err == nil; r.canonical { // otherwise the Builder reports the error, in its turn
		if r.value, r.key = value, key; r.mops == nil && len(value) >= len(`[["r",0,0]]`) {
			r.mops, _ = p.txn.parse(value, 0, true)
		}
	}
	return nil
}

// sampleSize is the number of bytes after which the Reader estimates the number of ops in the
// whole file. The first lines are no good sample: their numbers and lists are short.
const sampleSize = 8 << 20

// grow makes room for more ops.
func (r *Reader) grow() {
	rows := len(r.b.c.meta)
	want := max(2*rows, 16)
	if r.read > sampleSize && r.read < r.size {
		want = int(float64(rows) * float64(r.size) / float64(r.read))
		want = min(want+want/8, 256*rows, math.MaxInt32) // the rest of the file may hold no ops
	}
	r.b.c.grow(want)
}

// add appends the op that was read last, from line n of the file, to the history.
func (r *Reader) add(n int) error {
	p := r.p.record
	if r.timed != nil || p.timing != nil && r.uninvoked() {
		if taken, err := r.timedCall(n); taken || err != nil {
			return err
		}
	}
	r.times.scale(&r.b.c, p)
	if p.endless {
		r.neverReturned()
	}
	if r.o.Bare && !p.process.Client() && !p.process.Nemesis() {
		r.b.c.rows.add(false)
		return nil
	}
	if err := r.b.addRecord(p, n); err != nil {
		return err
	}
	if p.process.Client() {
		r.times.add(p, n)
	}
	return nil
}

// uninvoked reports whether the op that was read last is a completion without an
// invocation.
func (r *Reader) uninvoked() bool {
	return r.p.typ != Invoke && !r.b.open.get(r.p.process).open
}

// neverReturned handles a completion at the largest possible time, which some tools write
// for calls that never returned. The completion gets the time of the op before it. If its
// type is ok, it becomes info, since the outcome is unknown.
func (r *Reader) neverReturned() {
	p := &r.p
	if p.time = 0; len(r.b.c.time) > 0 {
		p.time = r.b.c.time[len(r.b.c.time)-1]
	}
	if p.typ == OK {
		p.typ = Info
	}
	r.info.Endless++
}

// History returns the history once all ops were added. After an error, the field
// IndexBack of the ReadInfo has another meaning than usual: it is the line of the file
// that caused the error.
func (r *Reader) History() (History, ReadInfo, error) {
	r.info.Backwards, r.info.Seconds = r.times.result()
	r.info.Tuples = r.tuples.sure() && !r.o.Independent
	r.info.Completeness = r.mark.of(r.ops)
	var err error
	if r.timed != nil {
		var h History
		h, r.info.IndexBack, err = r.timed.history(r.o.Compact)
		r.info.Timed, r.info.Renumbered, r.info.Seconds = r.timed.count(), 0, r.timed.seconds
		return h.WithCompleteness(r.info.Completeness), r.info, err
	}
	if r.info.IndexBack, err = r.indices.result(); err != nil {
		return History{}, r.info, err
	}
	return r.b.History().WithCompleteness(r.info.Completeness), r.info, nil
}
