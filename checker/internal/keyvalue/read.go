package keyvalue

import (
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// pollEvery is the number of steps after which a loop asks whether its context has ended.
const pollEvery = 1 << 12

// reader fills a table with the calls of a history.
type reader struct {
	*table
	options Options

	keyOf    []int32 // by 1 + History.KeyID: 1 + the number of the key, or 0
	keyTexts number.Values
	texts    number.Values
	// Most texts occur with only one key. firstUse finds their values without a map.
	firstUse  []use              // by text
	valueOf   map[[2]int32]int32 // the other values, by key and text
	firstBare int                // first op whose key can only be in its value, or none

	sessionOf map[sessionID]int32
	lastEnd   []int32 // by session: the completion of its last successful call
}

// use is a key with the index of one of its values.
type use struct{ key, value int32 }

// sessionID identifies a session by the field session, or else by a process.
type sessionID struct {
	field   string
	process histories.Process
	// final is 1 + the index of a call of a run's final phase, or 0. The harness sends such a call
	// to a node of its choice, so the call does not continue the session of its process.
	final int32
}

// read returns the table of a history. An error names the op that it cannot read.
func read(ctx context.Context, h histories.History, o Options) (*table, error) {
	ops, writes := countOps(h)
	r := reader{
		table: &table{h: h, ops: make([]op, 0, ops), values: make([]value, 0, writes+len(h.Keys())), ambiguous: none},
		texts: number.Values{Texts: make([]string, 0, writes+1)}, firstUse: make([]use, 0, writes+1),
		keyTexts: number.Values{Texts: make([]string, 0, len(h.Keys()))},
		options:  o, keyOf: make([]int32, 1+len(h.Keys())), firstBare: none,
		valueOf: map[[2]int32]int32{}, sessionOf: map[sessionID]int32{},
	}
	calls := 0
	for call := range h.Spans() {
		calls++
		if calls%pollEvery == 1 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err := r.add(call); err != nil {
			return nil, fmt.Errorf("op %d (%s): %w", witness.Op(call), h.F(call.Begin), err)
		}
	}
	r.keys, r.table.texts = r.keyTexts.Texts, r.texts.Texts
	r.link()
	return r.table, nil
}

// countOps returns upper bounds of the numbers of operations and writes. Growing the lists instead
// would take most of the reader's time.
func countOps(h histories.History) (ops, writes int) {
	for call := range h.Spans() {
		ops++
		switch h.F(call.Begin) {
		case "cas":
			ops, writes = ops+1, writes+1
		case "write", "delete":
			writes++
		}
	}
	return ops, writes
}

// add appends the operations of a call. It sets neither prev nor source.
func (r *reader) add(call histories.Span) error {
	o := op{begin: int32(call.Begin), end: int32(witness.Op(call)), unsure: call.Outcome == histories.Info, source: none}
	text := r.h.Value(call.Begin)
	f := r.h.F(call.Begin)
	switch f {
	case "read", "read-init":
		if call.Outcome != histories.OK {
			return nil
		}
		text = r.h.Value(call.End)
	case "write", "cas":
		o.write, o.cas = true, f == "cas"
		if text == nil {
			text = r.h.Value(int(o.end))
		}
	case "delete":
		o.write = true
	default:
		if slices.Contains(checker.OwnOperations, f) {
			return nil
		}
		return fmt.Errorf("f %q: want read, write or cas; or delete, which writes null", f)
	}
	text, err := r.splitKey(&o, text)
	if err != nil {
		return err
	}
	if f == "delete" {
		text = nil
	}
	var old []byte
	if o.cas {
		part, n := jsontext.Parts(text)
		if n != 2 {
			return fmt.Errorf("value %.80s: want [old, new]", jsontext.Text(text))
		}
		old, text = part[0], part[1]
	}
	o.value = r.value(o.key, text)
	if call.Outcome == histories.Fail {
		r.values[o.value].failed = o.end
		return nil
	}
	if err := r.joinSession(&o); err != nil {
		return err
	}
	if o.cas {
		first := o
		first.write, first.value = false, r.value(o.key, old)
		r.ops = append(r.ops, first)
	}
	r.ops = append(r.ops, o)
	return nil
}

// splitKey sets the key of o, and returns its value without the key. Operations without the field
// key either all have values [key, value], or all belong to one register.
func (r *reader) splitKey(o *op, text []byte) ([]byte, error) {
	id := r.h.KeyID(int(o.begin))
	if id < 0 {
		key, rest, paired := r.pair(o, text)
		if r.firstBare == none {
			r.firstBare, r.paired = int(o.end), paired
		}
		if paired != r.paired {
			return nil, fmt.Errorf("value %.80s: only one of this op and op %d has the form [key, value]: give all ops that form, or the field key",
				jsontext.Text(text), r.firstBare)
		}
		if paired {
			o.key = r.keyTexts.Of(key)
			return rest, nil
		}
	}
	if r.keyOf[id+1] == 0 {
		r.keyOf[id+1] = 1 + r.keyTexts.Of(r.h.Key(int(o.begin)))
	}
	o.key = r.keyOf[id+1] - 1
	return text, nil
}

// pair splits the value of o if it has the form [key, value]. A read that found nothing may have
// the key only in its invocation.
func (r *reader) pair(o *op, text []byte) (key, rest []byte, ok bool) {
	if !o.write && text == nil {
		part, n := jsontext.Parts(r.h.Value(int(o.begin)))
		return part[0], nil, n == 2
	}
	part, n := jsontext.Parts(text)
	if n == 2 && o.cas {
		_, n = jsontext.Parts(part[1])
	}
	return part[0], part[1], n == 2
}

var null = []byte("null")

// value returns the index of a key's value in table.values.
func (r *reader) value(key int32, text []byte) int32 {
	if len(text) == 0 {
		text = null
	}
	n, next := r.texts.Of(text), int32(len(r.values))
	switch {
	case int(n) == len(r.firstUse):
		r.firstUse = append(r.firstUse, use{key, next})
	case r.firstUse[n].key == key:
		return r.firstUse[n].value
	default:
		if v, known := r.valueOf[[2]int32{key, n}]; known {
			return v
		}
		r.valueOf[[2]int32{key, n}] = next
	}
	r.values = append(r.values, value{text: n, writer: none, reader: none, failed: none, initial: r.isInitial(key, text)})
	return next
}

// isInitial reports whether text is the initial value of a key.
func (r *reader) isInitial(key int32, text []byte) bool {
	first := r.options.Init.Of([]byte(r.keyTexts.Texts[key]))
	if first == nil {
		first = null
	}
	return string(first) == string(text)
}

// joinSession sets the session of o. It fails if a successful call of that session is still open.
func (r *reader) joinSession(o *op) error {
	id := r.sessionID(o)
	s, known := r.sessionOf[id]
	if !known {
		s = int32(len(r.sessions))
		r.sessionOf[id] = s
		r.sessions, r.lastEnd = append(r.sessions, r.sessionName(id)), append(r.lastEnd, none)
	}
	if r.lastEnd[s] > o.begin {
		remedy := "set the option threads to the number of concurrent clients"
		if id.field != "" {
			remedy = "give concurrent clients different values in the field session"
		}
		return fmt.Errorf("it overlaps op %d, but %s can run only one call at a time: %s", r.lastEnd[s], r.sessions[s], remedy)
	}
	o.session = s
	if !o.unsure {
		r.lastEnd[s] = o.end
	}
	return nil
}

func (r *reader) sessionID(o *op) sessionID {
	for _, i := range [...]int32{o.begin, o.end} {
		if field := r.h.Ext(int(i), sessionField); !jsontext.Null(field) {
			return sessionID{field: jsontext.Text(field)}
		}
	}
	p := r.h.Process(int(o.begin))
	if r.h.Final(int(o.begin)) && r.h.Node(int(o.begin)) != "" {
		return sessionID{process: p, final: 1 + o.begin}
	}
	if n := r.options.Threads; n > 0 && !p.HasName() {
		p = histories.Process(int(p) % n)
	}
	return sessionID{process: p}
}

func (r *reader) sessionName(id sessionID) string {
	switch {
	case id.field != "":
		return "session " + display.Clip(display.Name(id.field))
	case r.options.Threads > 0 && id.final == 0 && !id.process.HasName():
		return "thread " + id.process.String()
	}
	return "process " + id.process.String()
}
