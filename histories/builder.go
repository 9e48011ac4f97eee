package histories

import (
	"bytes"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Builder collects ops into a History. The zero Builder is ready to use. It is not safe for
// concurrent use.
type Builder struct {
	// Compact accepts a client's completion without an invocation. Such a completion
	// stands for a whole operation that takes no time.
	Compact bool

	c       columns
	arena   arena
	strings map[string]uint32
	recent  [32]uint32 // numbers of strings that were used lately, by a cheap hash
	keys    table
	lists   lists
	open    pending
	txn     txnParser
	asked   []Mop  // micro-operations of an invocation
	stored  []byte // value of the transaction that is being added
	scratch []byte
}

// Grow makes room for the given number of ops, to avoid copies later. An estimate is
// enough.
func (b *Builder) Grow(ops int) { b.c.grow(ops) }

// Reset empties the Builder, but keeps its memory for the next history. That pays for millions of
// short histories. A History that it has returned before must not be used any more.
func (b *Builder) Reset() {
	b.c.reset()
	clear(b.keys.slots)
	clear(b.open.slots)
	b.arena, b.lists, b.open.rest, b.keys.texts = arena{}, lists{}, nil, b.keys.texts[:min(1, len(b.keys.texts))]
}

// Malformed is the error for an op that cannot be added to a history.
type Malformed struct {
	Op        Op  // the op that was not added
	Other     Op  // the open invocation of the same process, if there is one
	OtherLine int // line of the file in which the open invocation of the same process is, or 0 if unknown
	Why       string
}

func (m *Malformed) Error() string {
	s := fmt.Sprintf("op %d (process %s, %s %s): %s", m.Op.Index, m.Op.Process, m.Op.Type, m.Op.F, m.Why)
	if m.OtherLine > 0 {
		s += fmt.Sprintf("; op %d is in line %d", m.Other.Index, m.OtherLine)
	}
	return s
}

// Add appends a copy of op. It changes some fields of the copy:
//
//   - Index becomes the position in the history.
//   - A Value or Key of null becomes nil.
//   - Values and Keys of clients become canonical JSON (see node.Canon): equal values have equal text.
//   - If a client's completion lacks F, Key or Node, it gets those of its invocation. If the invocation is Final, so is the completion.
//
// Add returns a *Malformed and leaves the Builder unchanged in these cases:
//
//   - A client begins an operation before it completed its last one.
//   - A completion has no invocation, or contradicts it, for example by another Key.
//   - The type, a value or a field in Ext is invalid.
func (b *Builder) Add(op Op) error {
	r := row{
		time: op.Time, process: op.Process, typ: op.Type, final: op.Final, lamport: op.Lamport,
		value: jsontext.NotNull(op.Value), key: jsontext.NotNull(op.Key),
		f: b.intern(op.F), node: b.intern(op.Node), err: b.intern(op.Error),
	}
	if len(op.Ext) > 0 {
		if name := ownField(op.Ext); name != "" {
			op.Index = b.c.len()
			return &Malformed{Op: op, Why: fmt.Sprintf("additional field %q: this name is reserved", name)}
		}
		b.scratch = jsontext.AppendMembers(b.scratch[:0], op.Ext)
		r.ext = b.scratch
	}
	return b.push(&r)
}

func (b *Builder) push(r *row) error {
	i := b.c.len()
	if r.typ < Invoke || r.typ > Info {
		return &Malformed{Op: b.op(r), Why: fmt.Sprintf("type %s: want invoke, ok, fail or info", r.typ)}
	}
	if i == math.MaxInt32 {
		return &Malformed{Op: b.op(r), Why: "a history holds at most 2147483647 ops"}
	}
	open := b.open.get(r.process)
	if called := r.typ == Invoke || open.open || r.process.Client(); !r.canonical && called && !r.process.Nemesis() {
		if err := r.canon(); err != nil {
			return &Malformed{Op: b.op(r), Why: err.Error()}
		}
		if b.txn.reset(); r.process.Client() {
			r.mops, _ = b.txn.parse(r.value, 0, true)
		}
	}
	pair := int32(-1)
	switch {
	case r.typ == Invoke && open.open:
		return b.conflict(r, open, fmt.Sprintf("the process has not completed op %d (%s) yet", open.op, History{&b.c}.F(int(open.op))))
	case r.typ == Invoke:
		b.open.set(invocation{process: r.process, open: true, op: int32(i), line: r.line})
	case open.open:
		if r.process.Client() {
			if why := b.contradiction(int(open.op), r); why != "" {
				return b.conflict(r, open, why)
			}
			b.inherit(int(open.op), r)
		}
		pair = open.op
		b.open.clear(r.process)
		// A History returned earlier may be read concurrently. For it the call is still
		// open, since i is beyond its end.
		atomic.StoreInt32(&b.c.pair[b.c.row(int(pair))], int32(i))
	case r.process.Client() && !b.Compact:
		return &Malformed{Op: b.op(r), Why: "the completion has no invocation"}
	}
	b.store(r, pair)
	return nil
}

// conflict returns the error for an op that does not fit the open invocation of its process.
func (b *Builder) conflict(r *row, open invocation, why string) error {
	return &Malformed{Op: b.op(r), Other: History{&b.c}.At(int(open.op)), OtherLine: int(open.line), Why: why}
}

// store appends r to the columns. pair is the index of its invocation, or -1.
func (b *Builder) store(r *row, pair int32) {
	c := &b.c
	if r.key != nil && r.keyID == 0 {
		r.keyID = b.keys.number(b, r.key)
		c.keys = b.keys.texts
	}
	text, meta := r.value, uint8(0)
	if r.mops != nil {
		text, meta = b.storedTxn(r.keyID, r.mops)
	}
	if meta |= uint8(r.typ); r.final {
		meta |= metaFinal
	}
	var value piece
	if pair >= 0 {
		value = c.value[c.row(int(pair))] // most completions of writes repeat it
	}
	if int(value.len) != len(text) || !bytes.Equal(c.bytes(value), text) {
		value = b.arena.put(c, text)
	}
	at := len(c.meta)
	if c.sparse {
		c.rows.add(true)
	}
	c.meta = append(c.meta, meta)
	c.f = append(c.f, r.f)
	c.proc = append(c.proc, r.process)
	c.time = append(c.time, r.time)
	c.pair = append(c.pair, pair)
	c.value = append(c.value, value)
	c.node.put(at, r.node)
	c.err.put(at, r.err)
	c.lamport.put(at, r.lamport)
	c.key.put(at, r.keyID)
	if r.ext != nil {
		c.ext.put(at, b.arena.put(c, r.ext))
	}
}

// inherit copies the key, the node and the field Final of an invocation, op i, to its
// completion r, where r lacks them. So checkers can read them from either op.
func (b *Builder) inherit(i int, r *row) {
	i = b.c.row(i)
	r.keyID = b.c.key.at(i) // r has the same key, if both have one
	if r.node == 0 {
		r.node = b.c.node.at(i)
	}
	r.final = r.final || b.c.meta[i]&metaFinal != 0
}

// contradiction returns why r cannot be the completion of op i, or "" if it can. If r
// lacks the name of its operation, the field f, contradiction copies it from op i.
func (b *Builder) contradiction(i int, r *row) string {
	invoked := History{&b.c}
	f := b.c.f[b.c.row(i)]
	if r.f == 0 {
		r.f = f
	}
	if r.f != f {
		return fmt.Sprintf("the invocation, op %d, has f %q", i, invoked.F(i))
	}
	if key := invoked.Key(i); r.key != nil && key != nil && !bytes.Equal(r.key, key) {
		return fmt.Sprintf("its key is %.80s, but the invocation, op %d, has key %.80s", r.key, i, key)
	}
	if r.typ != OK || b.string(r.f) != "txn" {
		return ""
	}
	if row := b.c.row(i); b.c.meta[row]&metaMops != 0 {
		if b.asked = b.c.appendMops(b.asked[:0], row); answers(b.asked, r.mops) {
			return ""
		}
	}
	if why := contradicts(invoked.Value(i), r.text()); why != "" {
		return fmt.Sprintf("the completion of op %d has %.200s", i, why)
	}
	return ""
}

// op returns r as an Op, for error messages.
func (b *Builder) op(r *row) Op {
	return Op{
		Index: b.c.len(), Time: r.time, Process: r.process, Type: r.typ, F: b.string(r.f),
		Value: bytes.Clone(r.text()), Key: bytes.Clone(r.key), Node: b.string(r.node), Final: r.final,
		Error: b.string(r.err), Lamport: r.lamport, Ext: jsontext.MemberMap(bytes.Clone(r.ext)),
	}
}

// History returns the ops added so far, in constant time. The result never changes, and can
// be read while ops are added to the Builder.
func (b *Builder) History() History {
	c := b.c
	return History{&c}
}

// Of returns a history of the given ops. The index of each op becomes its position, from
// 0.
func Of(ops ...Op) (History, error) {
	var b Builder
	for _, op := range ops {
		if err := b.Add(op); err != nil {
			return History{}, err
		}
	}
	return b.History(), nil
}
