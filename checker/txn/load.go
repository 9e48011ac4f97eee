package txn

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/histories"
)

// table has the transactions of a history in columns without pointers. Transactions and
// micro-operations are numbered in the order of their invocations.
type table struct {
	h     histories.History
	lists bool // the objects are lists, not registers

	txns     []cycles.Txn
	about    []txnInfo // one more than txns, which ends the last one's micro-operations
	mops     []mop
	values   [][]byte // of each micro-operation, until the keys are analysed
	keys     []string // as JSON
	inits    [][]byte // initial value of each key; nil is null. Of a list, its elements without the brackets
	uprooted []int32  // reads of lists that do not begin with the initial elements

	byKey    []int32 // micro-operations, sorted by key and then by number
	keyStart []int32 // where those of each key begin in byKey

	reads   int  // of successful transactions
	untimed bool // a transaction has no place in real time
	split   bool // a transaction on several lists was split into one for each
}

type txnInfo struct {
	first   int32 // first micro-operation
	outcome histories.Type
	// answered means that its reads count. That is so if it succeeded. With an unknown outcome,
	// it is so once another transaction has shown that it committed.
	answered bool
}

// mop is a micro-operation. Reads without a result are left out.
type mop struct {
	txn, key int32
	at       int32 // position in the value of its op
	// link is, for a read, the write whose version it returned: of a list, the last element that
	// another transaction appended. For a write it is the first read that shows it.
	link int32
	// pos is the position of an appended element from 1, or the length of a list read. Of a
	// register's value it is the number among those of its key.
	pos int32
	// next is, in a list, the write that follows the version. For a register it chains a write
	// and the reads of its value.
	next  int32
	flags mopFlags
}

// Values of link and next that are no micro-operation.
const (
	none    = -1
	initial = -2 // the version before all writes
)

// unobserved is the position of an element that the longest read lacks.
const unobserved = math.MaxInt32

type mopFlags uint8

const (
	isWrite mopFlags = 1 << iota
	// isLast marks a transaction's last write of a key, which installs its version.
	isLast
	// isVersioned marks a read of another transaction's version, or the initial one, whose
	// place among the versions is known. Only such reads precede later writes.
	isVersioned
	// isOrdered marks a read of a list that is a prefix of the longest.
	isOrdered
)

func (m *mop) is(f mopFlags) bool { return m.flags&f != 0 }

// loader fills a table.
type loader struct {
	*table
	o            Options
	ids          map[string]int32 // of keys
	parsed, echo []histories.Mop
	kept         []int32 // positions in parsed
}

// load returns the transactions of h.
func load(h histories.History, lists bool, o Options) (*table, error) {
	l := loader{table: &table{h: h, lists: lists}, o: o, ids: map[string]int32{}}
	const sample = 1 << 12
	calls := 0
	for s := range h.Spans() {
		if calls++; calls == sample {
			l.grow(1.05 * float64(h.Len()) / float64(s.Begin))
		}
		if f := h.F(s.Begin); f != "txn" {
			if slices.Contains(checker.OwnOperations, f) {
				continue
			}
			return nil, fmt.Errorf("op %d: f %q: want txn", s.Begin, f)
		}
		if err := l.call(s); err != nil {
			return nil, err
		}
	}
	l.about = append(l.about, txnInfo{first: int32(len(l.mops))})
	l.sortByKey()
	return l.table, nil
}

// grow makes room for a multiple of what is loaded, so that the columns are not copied again.
func (l *loader) grow(factor float64) {
	txns, mops := int(factor*float64(len(l.txns))), int(factor*float64(len(l.mops)))
	l.txns, l.about = slices.Grow(l.txns, txns), slices.Grow(l.about, txns)
	l.mops, l.values = slices.Grow(l.mops, mops), slices.Grow(l.values, mops)
}

// call adds the transaction of a call.
func (l *loader) call(s histories.Span) error {
	if err := l.parse(s); err != nil {
		return err
	}
	ok := s.Outcome == histories.OK
	t := cycles.Txn{
		Begin: int32(s.Begin), End: int32(s.Begin), Process: l.h.Process(s.Begin),
		Committed: ok, OK: ok, Timed: s.End != s.Begin || l.o.Instant,
	}
	if s.End != histories.Never {
		t.End = int32(s.End)
	}
	l.untimed = l.untimed || !t.Timed
	l.kept = l.kept[:0]
	for i, m := range l.parsed {
		if m.Kind != histories.ReadMop || ok || s.Outcome == histories.Info && (m.List || m.Value != nil) {
			l.kept = append(l.kept, int32(i))
		}
	}
	if l.o.EachList {
		slices.SortStableFunc(l.kept, func(i, j int32) int { return bytes.Compare(l.parsed[i].Key, l.parsed[j].Key) })
	}
	object := l.h.Key(s.Begin)
	begin := func() {
		l.txns = append(l.txns, t)
		l.about = append(l.about, txnInfo{int32(len(l.mops)), s.Outcome, ok})
	}
	for n, at := range l.kept {
		p := &l.parsed[at]
		key := l.key(object, p.Key)
		switch {
		case l.o.EachList && (n == 0 || key != t.Group):
			t.Group, l.split = key, l.split || n > 0
			begin()
		case n == 0:
			begin()
		}
		m, value := mop{txn: int32(len(l.txns) - 1), key: key, at: at, link: none, next: none}, p.Value
		switch {
		case p.Kind != histories.ReadMop:
			m.flags, m.pos = isWrite, unobserved
		case ok:
			l.reads++
		}
		if !l.lists || p.Kind != histories.ReadMop {
			value = valueOf(p)
		}
		if l.inits[key] != nil {
			var err error
			if value, err = l.fromInitial(m, value); err != nil {
				return err
			}
		}
		l.mops, l.values = append(l.mops, m), append(l.values, value)
	}
	return nil
}

// valueOf returns the JSON of a micro-operation's value.
func valueOf(m *histories.Mop) []byte {
	switch {
	case m.List:
		return slices.Concat([]byte("["), m.Value, []byte("]"))
	case m.Value == nil:
		return null
	}
	return m.Value
}

var null = []byte("null")

// parse reads the micro-operations of a call into l.parsed.
func (l *loader) parse(s histories.Span) error {
	var ok bool
	op := l.source(s)
	l.parsed, ok = l.h.AppendMops(l.parsed[:0], op)
	write, want, other := histories.WriteMop, `["w", key, value] and ["r", key, value]`, "list-append"
	if l.lists {
		write, want, other = histories.AppendMop, `["append", key, element] and ["r", key, list]`, "rw-register"
	}
	wrong := func(advice string) error {
		return fmt.Errorf("op %d (txn): value %.80s: want a list of %s%s", op, l.h.Value(op), want, advice)
	}
	if !ok {
		return wrong("")
	}
	if s.Outcome == histories.OK && len(l.parsed) == 0 && op != s.Begin {
		if asked, _ := l.h.AppendMops(nil, s.Begin); len(asked) > 0 {
			return fmt.Errorf("op %d (txn): it answers none of the %d micro-operations of op %d", op, len(asked), s.Begin)
		}
	}
	for _, m := range l.parsed {
		switch {
		case m.Kind != histories.ReadMop && m.Kind != write, m.Kind == histories.ReadMop && l.lists && !m.List && m.Value != nil:
			return wrong(". The checker " + other + " may fit")
		case m.Kind == histories.WriteMop && m.Value == nil && l.o.init.Of(m.Key) == nil:
			return fmt.Errorf("op %d (txn): it writes null to %s, the initial value: values must be unique", op, m.Key)
		}
	}
	return nil
}

// source returns the op of a call that has its micro-operations. That is the completion if it
// succeeded, or if its outcome is unknown and it repeats the invocation.
func (l *loader) source(s histories.Span) int {
	switch {
	case s.Outcome == histories.OK:
		return s.End
	case s.Outcome == histories.Fail || s.End == histories.Never:
		return s.Begin
	}
	l.parsed, _ = l.h.AppendMops(l.parsed[:0], s.Begin)
	l.echo, _ = l.h.AppendMops(l.echo[:0], s.End)
	if len(l.echo) > 0 && slices.EqualFunc(l.parsed, l.echo, func(a, b histories.Mop) bool {
		return a.Kind == b.Kind && bytes.Equal(a.Key, b.Key) && (a.Kind == histories.ReadMop || bytes.Equal(a.Value, b.Value))
	}) {
		return s.End
	}
	return s.Begin
}

// key returns the number of a key. Ops with the field key, object, have keys of their own.
func (l *loader) key(object, name []byte) int32 {
	key := name
	if object != nil {
		key = slices.Concat([]byte("["), object, []byte(","), key, []byte("]"))
	}
	id, ok := l.ids[string(key)]
	if !ok {
		id = int32(len(l.keys))
		l.keys, l.inits = append(l.keys, string(key)), append(l.inits, l.initialOf(name))
		l.ids[l.keys[id]] = id
	}
	return id
}

func (t *table) sortByKey() {
	start := make([]int32, len(t.keys)+2)
	for i := range t.mops {
		start[t.mops[i].key+2]++
	}
	for k := 2; k < len(start); k++ {
		start[k] += start[k-1]
	}
	t.byKey = make([]int32, len(t.mops))
	for i := range t.mops {
		at := &start[t.mops[i].key+1]
		t.byKey[*at] = int32(i)
		*at++
	}
	t.keyStart = start[:len(t.keys)+1]
}

// onKey returns the micro-operations on a key.
func (t *table) onKey(key int32) []int32 { return t.byKey[t.keyStart[key]:t.keyStart[key+1]] }

// span returns the first micro-operation of a transaction, and the one after its last.
func (t *table) span(txn int32) (from, to int32) { return t.about[txn].first, t.about[txn+1].first }

// mopsOf returns the micro-operations of a transaction on a key.
func (t *table) mopsOf(txn, key int32) []int32 {
	from, to := t.span(txn)
	all := t.onKey(key)
	i, _ := slices.BinarySearch(all, from)
	j, _ := slices.BinarySearch(all, to)
	return all[i:j]
}

// lastWrite returns a transaction's last write of a key, or none.
func (t *table) lastWrite(txn, key int32) int32 {
	if from, to := t.span(txn); to-from <= 16 { // the usual transaction is within a few cache lines
		for m := from; m < to; m++ {
			if t.mops[m].key == key && t.mops[m].is(isLast) {
				return m
			}
		}
		return none
	}
	for _, m := range slices.Backward(t.mopsOf(txn, key)) {
		if t.mops[m].is(isLast) {
			return m
		}
	}
	return none
}

// txnOf returns the transaction of a micro-operation.
func (t *table) txnOf(m int32) *cycles.Txn { return &t.txns[t.mops[m].txn] }

// outcome returns the outcome of a micro-operation's transaction.
func (t *table) outcome(m int32) histories.Type { return t.about[t.mops[m].txn].outcome }

// installs reports whether m is the last write of a key by a committed transaction.
func (t *table) installs(m int32) bool { return t.mops[m].is(isLast) && t.txnOf(m).Committed }

// writerOf returns the other transaction whose write m read, or none.
func (t *table) writerOf(m int32) int32 {
	if r := &t.mops[m]; !r.is(isWrite) && r.link >= 0 {
		if w := t.mops[r.link].txn; w != r.txn && t.txns[w].Committed {
			return w
		}
	}
	return none
}

// parsed returns a micro-operation as the history has it.
func (t *table) parsed(m int32) histories.Mop {
	txn := t.txnOf(m)
	op := txn.End
	if !txn.OK && t.mops[m].is(isWrite) {
		op = txn.Begin
	}
	all, _ := t.h.AppendMops(nil, int(op))
	return all[t.mops[m].at]
}
