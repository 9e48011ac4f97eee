package histories

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"sync/atomic"

	"github.com/torture-harness/torture/internal/jsontext"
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
	keys    map[string]uint32
	open    pending
	scratch []byte
}

// Grow makes room for the given number of ops, to avoid copies later. An estimate is
// enough.
func (b *Builder) Grow(ops int) { b.c.grow(ops) }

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

// row is an op that Builder.push adds to the history. The fields f, node and err stand
// for texts: they are the numbers that Builder.intern gave to them. push copies the bytes
// of value, key and ext.
type row struct {
	time       Time
	process    Process
	typ        Type
	final      bool
	lamport    uint64
	f          uint32
	node, err  uint32
	invokedKey uint32 // the invocation's key, for a completion without one
	value, key []byte
	ext        []byte // additional fields: JSON members without braces, sorted by name
}

func (b *Builder) push(r *row) error {
	i := b.c.len()
	if r.typ < Invoke || r.typ > Info {
		return &Malformed{Op: b.op(r), Why: fmt.Sprintf("type %s: want invoke, ok, fail or info", r.typ)}
	}
	if i == math.MaxInt32 {
		return &Malformed{Op: b.op(r), Why: "a history holds at most 2147483647 ops"}
	}
	pair := int32(-1)
	other, busy := b.open.get(r.process)
	if called := r.typ == Invoke || busy || r.process.Client(); called && !r.process.Nemesis() {
		if err := r.canon(); err != nil {
			return &Malformed{Op: b.op(r), Why: err.Error()}
		}
	}
	switch {
	case r.typ == Invoke && busy:
		first := History{&b.c}.At(int(other))
		return &Malformed{Op: b.op(r), Other: first, Why: fmt.Sprintf("the process has not completed op %d (%s) yet", other, first.F)}
	case r.typ == Invoke:
		b.open.set(r.process, int32(i))
	case busy:
		if r.process.Client() {
			if why := b.contradiction(int(other), r); why != "" {
				return &Malformed{Op: b.op(r), Other: History{&b.c}.At(int(other)), Why: why}
			}
		}
		pair = other
		if r.process.Client() {
			b.inherit(int(other), r)
		}
		b.open.clear(r.process)
		// A History returned earlier may be read concurrently. For it the call is still
		// open, since i is beyond its end.
		atomic.StoreInt32(&b.c.pair[b.c.row(int(other))], int32(i))
	case r.process.Client() && !b.Compact:
		return &Malformed{Op: b.op(r), Why: "the completion has no invocation"}
	}
	meta := uint8(r.typ)
	if r.final {
		meta |= metaFinal
	}
	c := &b.c
	at := len(c.meta)
	if c.sparse {
		c.rows.add(true)
	}
	c.meta = append(c.meta, meta)
	c.f = append(c.f, r.f)
	c.proc = append(c.proc, r.process)
	c.time = append(c.time, r.time)
	c.pair = append(c.pair, pair)
	c.value = append(c.value, b.arena.put(c, r.value))
	c.node.put(at, r.node)
	c.err.put(at, r.err)
	c.lamport.put(at, r.lamport)
	if r.key != nil {
		c.key.put(at, b.internKey(r.key))
	} else {
		c.key.put(at, r.invokedKey)
	}
	if r.ext != nil {
		c.ext.put(at, b.arena.put(c, r.ext))
	}
	return nil
}

// canon converts the value and the key to canonical JSON, so that equal values have equal
// text. It is not used for records, the events that nodes report. These are never
// compared as a whole.
func (r *row) canon() error {
	value, err := jsontext.Canon(r.value)
	if err != nil {
		return fmt.Errorf("value %.80s: %w", r.value, err)
	}
	key, err := jsontext.Canon(r.key)
	if err != nil {
		return fmt.Errorf("key %.80s: %w", r.key, err)
	}
	r.value, r.key = jsontext.NotNull(value), jsontext.NotNull(key)
	return nil
}

// inherit copies the key, the node and the field Final of an invocation, op i, to its
// completion r, where r lacks them. So checkers can read them from either op.
func (b *Builder) inherit(i int, r *row) {
	i = b.c.row(i)
	if r.key == nil {
		r.invokedKey = b.c.key.at(i)
	}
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
	if r.typ == OK && b.string(r.f) == "txn" {
		if why := contradicts(invoked.Value(i), r.value); why != "" {
			return fmt.Sprintf("the completion of op %d has %.200s", i, why)
		}
	}
	return ""
}

// op returns r as an Op, for error messages.
func (b *Builder) op(r *row) Op {
	return Op{
		Index: b.c.len(), Time: r.time, Process: r.process, Type: r.typ, F: b.string(r.f),
		Value: bytes.Clone(r.value), Key: bytes.Clone(r.key), Node: b.string(r.node), Final: r.final,
		Error: b.string(r.err), Lamport: r.lamport, Ext: jsontext.MemberMap(bytes.Clone(r.ext)),
	}
}

func (b *Builder) string(id uint32) string {
	if id == 0 {
		return ""
	}
	return b.c.strings[id]
}

// intern returns the index of s in columns.strings, and adds s there if necessary. The
// index of "" is 0.
func (b *Builder) intern(s string) uint32 {
	if s == "" {
		return 0
	}
	id, ok := b.strings[s]
	if !ok {
		id = b.newString(strings.Clone(s))
	}
	return id
}

func (b *Builder) internBytes(s []byte) uint32 {
	if len(s) == 0 {
		return 0
	}
	id, ok := b.strings[string(s)]
	if !ok {
		id = b.newString(string(s))
	}
	return id
}

func (b *Builder) newString(s string) uint32 {
	if b.strings == nil {
		b.strings = map[string]uint32{}
		b.c.strings = append(b.c.strings, "")
	}
	id := uint32(len(b.c.strings))
	b.c.strings = append(b.c.strings, s)
	b.strings[s] = id
	return id
}

func (b *Builder) internKey(k []byte) uint32 {
	id, ok := b.keys[string(k)]
	if !ok {
		if b.keys == nil {
			b.keys = map[string]uint32{}
			b.c.keys = append(b.c.keys, nil)
		}
		id = uint32(len(b.c.keys))
		b.c.keys = append(b.c.keys, bytes.Clone(k))
		b.keys[string(k)] = id
	}
	return id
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

// pending maps each process with an open invocation to a number. In a Builder, the number
// is the index of the invocation. In a Reader, it is the invocation's line in the file.
type pending struct {
	low  []int32 // for clients below lowMax: the number plus 1, or 0 if there is none
	rest map[Process]int32
}

const lowMax = 1 << 16

func (o *pending) get(p Process) (int32, bool) {
	if p >= 0 && p < lowMax {
		if int(p) >= len(o.low) || o.low[p] == 0 {
			return 0, false
		}
		return o.low[p] - 1, true
	}
	i, ok := o.rest[p]
	return i, ok
}

func (o *pending) set(p Process, i int32) {
	if p >= 0 && p < lowMax {
		for int(p) >= len(o.low) {
			o.low = append(o.low, 0)
		}
		o.low[p] = i + 1
		return
	}
	if o.rest == nil {
		o.rest = map[Process]int32{}
	}
	o.rest[p] = i
}

func (o *pending) clear(p Process) {
	if p >= 0 && p < lowMax {
		o.low[p] = 0
		return
	}
	delete(o.rest, p)
}
