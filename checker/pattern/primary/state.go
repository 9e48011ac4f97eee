package primary

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// logState is the database that results from replaying a log. It knows the value of every
// key after every entry.
type logState struct {
	keys     map[string]*keyState
	entries  number.Table[logEntry] // all recorded entries, by log position
	last     uint64                 // the last recorded position
	complete uint64                 // no entry is missing up to here; later ones are not replayed
}

// logEntry is an entry with its effects. The zero logEntry stands for a missing entry.
type logEntry struct {
	by   int // 1 + the index of the entry's record
	idx  uint64
	op   int32
	does []effect
}

// effect is a write of a register, or an append to a list.
type effect struct {
	appends    bool
	key, value string // JSON texts; the key is null if there is only one object, such as a set
}

func (e effect) String() string {
	if e.appends {
		return "append " + e.value + keyPhrase(" to key ", e.key)
	}
	return "write " + e.value + keyPhrase(" to key ", e.key)
}

// keyPhrase returns a phrase for messages, such as " in key x" for the word " in key ".
// It returns "" if key is null, as in a workload with a single set.
func keyPhrase(word, key string) string {
	if key == "null" {
		return ""
	}
	return word + display.Name(key)
}

// keyState is the history of one key: its values as a register and its elements as a list,
// in the order of the log.
type keyState struct {
	values, elements []indexedValue
}

// indexedValue is a value or an element, and the log position that wrote it.
type indexedValue struct {
	idx   uint64
	value string
}

// of returns the list to which effect d adds an item: the values or the elements of k.
func (k *keyState) of(d effect) *[]indexedValue {
	if d.appends {
		return &k.elements
	}
	return &k.values
}

// countUpTo returns how many of the values in a list were written up to log position idx.
func countUpTo(all []indexedValue, idx uint64) int {
	n, _ := slices.BinarySearchFunc(all, idx+1, func(v indexedValue, idx uint64) int {
		if v.idx < idx {
			return -1
		}
		return 1
	})
	return n
}

// key returns the state of key, empty if no entry wrote it.
func (s *logState) key(key string) *keyState {
	if k := s.keys[key]; k != nil {
		return k
	}
	return &keyState{}
}

// register returns the register's value after log position idx, or "null" if it was not
// written yet.
func (k *keyState) register(idx uint64) string {
	n := countUpTo(k.values, idx)
	if n == 0 {
		return "null"
	}
	return k.values[n-1].value
}

// version returns the last log position up to idx that wrote the key, or 0.
func (k *keyState) version(idx uint64) (last uint64) {
	for _, all := range [][]indexedValue{k.values, k.elements} {
		if n := countUpTo(all, idx); n > 0 {
			last = max(last, all[n-1].idx)
		}
	}
	return last
}

// list returns the list after log position idx as JSON, followed by own: the elements that
// the reading transaction appended itself.
func (k *keyState) list(idx uint64, own []string) string {
	var b strings.Builder
	b.WriteByte('[')
	put := func(i int, v string) {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(v)
	}
	n := countUpTo(k.elements, idx)
	for i := range n {
		put(i, k.elements[i].value)
	}
	for i, v := range own {
		put(n+i, v)
	}
	b.WriteByte(']')
	return b.String()
}

// matches reports whether a read of the key after log position idx may return value. A key
// that was never written reads as null or [].
func (k *keyState) matches(value []byte, idx uint64) bool {
	n := countUpTo(k.elements, idx)
	if n == 0 && (len(k.values) > 0 || jsontext.Text(value) == "null") {
		return jsontext.Text(value) == k.register(idx)
	}
	return k.matchesList(value, idx, nil)
}

// matchesList reports whether a transaction may read value from the list after log
// position idx. The parameter own has the elements that the transaction appended itself
// before the read.
func (k *keyState) matchesList(value []byte, idx uint64, own []string) bool {
	n, i, same := countUpTo(k.elements, idx), 0, true
	array := jsontext.Elements(value, func(e []byte) {
		switch {
		case i < n:
			same = same && jsontext.Text(e) == k.elements[i].value
		case i < n+len(own):
			same = same && jsontext.Text(e) == own[i-n]
		}
		i++
	})
	return same && (array && i == n+len(own) || jsontext.Null(value) && n+len(own) == 0)
}

// effects parses the list of writes in an append record, which is in the record's field
// "does". ok is false if it is malformed.
func effects(raw []byte) (does []effect, ok bool) {
	ok = jsontext.Elements(raw, func(m []byte) {
		part, n := jsontext.Parts(m)
		if n == 3 && (string(part[0]) == `"w"` || string(part[0]) == `"append"`) {
			does = append(does, effect{string(part[0]) == `"append"`, jsontext.Text(part[1]), jsontext.Text(part[2])})
		} else {
			does = append(does, effect{})
		}
	})
	return does, ok && !slices.Contains(does, effect{})
}

// replay adds entries to the log and applies them in order. It stops at the first missing
// entry, since the state after it is unknown.
func (s *logState) replay(entries []logEntry) {
	for _, e := range entries {
		s.entries.Put(e.idx, e)
		s.last = max(s.last, e.idx)
	}
	for ; s.entries.Get(s.complete+1).by > 0; s.complete++ {
		idx := s.complete + 1
		for _, d := range s.entries.Get(idx).does {
			k := s.keys[d.key]
			if k == nil {
				k = &keyState{}
				s.keys[d.key] = k
			}
			*k.of(d) = append(*k.of(d), indexedValue{idx, d.value})
		}
	}
}

// cut undoes the entries after log position idx.
func (s *logState) cut(idx uint64) {
	for ; s.complete > idx; s.complete-- {
		for _, d := range s.entries.Get(s.complete).does {
			all := s.keys[d.key].of(d)
			*all = (*all)[:len(*all)-1]
		}
	}
	s.entries.Cut(idx)
	s.last = min(s.last, idx)
}

// requestedEffects returns what a client's operation f writes or appends if it succeeds.
func requestedEffects(f string, key, value []byte) (does []effect) {
	switch f {
	case "write":
		return []effect{{false, jsontext.Text(key), jsontext.Text(value)}}
	case "cas":
		part, _ := jsontext.Parts(value)
		return []effect{{false, jsontext.Text(key), jsontext.Text(part[1])}}
	case "add":
		return []effect{{true, jsontext.Text(key), jsontext.Text(value)}}
	case "txn":
		jsontext.Elements(value, func(m []byte) {
			if part, _ := jsontext.Parts(m); string(part[0]) == `"append"` {
				does = append(does, effect{true, jsontext.Text(part[1]), jsontext.Text(part[2])})
			}
		})
	}
	return does
}
