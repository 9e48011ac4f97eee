package all

import (
	"bytes"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Bounds of the calls of each operation whose values a sample has.
const (
	sampledCalls = 2000
	sampledBytes = 1 << 20
)

// shape is a set of forms of JSON values.
type shape uint8

const (
	integer shape = 1 << iota
	atom          // any other number, a string or a boolean
	pair          // a list of two elements
	list          // any other list
	mapping

	scalar = integer | atom
	lists  = pair | list
)

// shapeOf returns the form of a value. It is 0 for null.
func shapeOf(value []byte) shape {
	if jsontext.Null(value) {
		return 0
	}
	switch value[0] {
	case '{':
		return mapping
	case '[':
		if _, n := jsontext.Parts(value); n == 2 {
			return pair
		}
		return list
	}
	if _, ok := jsontext.Integer(value); ok {
		return integer
	}
	return atom
}

// only reports whether s has no forms but those of allowed.
func (s shape) only(allowed shape) bool { return s&^allowed == 0 }

// is reports whether s has a form, and none but those of allowed.
func (s shape) is(allowed shape) bool { return s != 0 && s.only(allowed) }

// operation is what a history shows of the calls with one f.
type operation struct {
	f           string
	calls       int // in the whole history
	first, last int // the first and the last of their invocations

	// Of the first calls only:
	sampled         []sampledCall
	bytes           int
	asked, answered shape
}

// sampledCall is a call with its values. answer is nil unless the outcome is ok.
type sampledCall struct {
	histories.Span
	argument, answer []byte
}

// sample is what Guess knows of a history: the names of all its operations, and the values
// of the first calls of each.
type sample struct {
	h   histories.History
	ops map[string]*operation
}

func sampleOf(h histories.History) sample {
	s := sample{h, map[string]*operation{}}
	var frequent []*operation // the first few, which are found faster than in the map
	for c := range h.Spans() {
		f := h.F(c.Begin)
		var o *operation
		if i := slices.IndexFunc(frequent, func(o *operation) bool { return o.f == f }); i >= 0 {
			o = frequent[i]
		} else if o = s.ops[f]; o == nil {
			o = &operation{f: f, first: c.Begin}
			if s.ops[f] = o; len(frequent) < 4 {
				frequent = append(frequent, o)
			}
		}
		o.calls, o.last = o.calls+1, c.Begin
		// Many calls may fail before the first answer shows what the operation returns.
		if len(o.sampled) >= sampledCalls && (c.Outcome != histories.OK || len(o.sampled) >= 2*sampledCalls) || o.bytes > sampledBytes {
			continue
		}
		call := sampledCall{Span: c, argument: h.Value(c.Begin)}
		if c.Outcome == histories.OK {
			call.answer = h.Value(c.End)
		}
		o.sampled, o.bytes = append(o.sampled, call), o.bytes+len(call.argument)+len(call.answer)
		o.asked, o.answered = o.asked|shapeOf(call.argument), o.answered|shapeOf(call.answer)
	}
	for _, f := range checker.OwnOperations {
		delete(s.ops, f)
	}
	return s
}

// names returns the names of the operations, sorted.
func (s sample) names() []string { return slices.Sorted(maps.Keys(s.ops)) }

// of returns the operation f, which has no calls if the history lacks it.
func (s sample) of(f string) *operation {
	if o := s.ops[f]; o != nil {
		return o
	}
	return &operation{}
}

// has reports whether the history has one of the operations.
func (s sample) has(fs ...string) bool {
	return slices.ContainsFunc(fs, func(f string) bool { return s.ops[f] != nil })
}

// within reports whether the history has no operations but these.
func (s sample) within(fs ...string) bool {
	return !slices.ContainsFunc(s.names(), func(f string) bool { return !slices.Contains(fs, f) })
}

// hasField reports whether a sampled completion has the additional field.
func (s sample) hasField(name string) bool {
	for _, o := range s.ops {
		if o.any(func(c sampledCall) bool { return c.End != histories.Never && s.h.Ext(c.End, name) != nil }) {
			return true
		}
	}
	return false
}

// any reports whether is holds for a sampled call.
func (o *operation) any(is func(sampledCall) bool) bool { return slices.ContainsFunc(o.sampled, is) }

// elements returns the forms of the elements of the lists that the operation returned.
func (o *operation) elements() (s shape) {
	for _, c := range o.sampled {
		if shapeOf(c.answer).is(lists) {
			jsontext.Elements(c.answer, func(e []byte) { s |= shapeOf(e) })
		}
	}
	return s
}

// repeats reports whether the operation returned a list with the same element twice in a row.
func (o *operation) repeats() bool {
	return o.any(func(c sampledCall) (twice bool) {
		var last []byte
		if shapeOf(c.answer).is(lists) {
			jsontext.Elements(c.answer, func(e []byte) { twice, last = twice || bytes.Equal(e, last), e })
		}
		return twice
	})
}

// transactions is what the sampled transactions of a history show.
type transactions struct {
	mops      map[string]bool // names of the micro-operations
	reads     shape
	rewritten bool // two writes that did not fail have the same key and value
	// Each transaction writes 1 to one key, or reads a group of keys. All groups have one size.
	forks bool
}

func (s sample) transactions() transactions {
	t := transactions{mops: map[string]bool{}, forks: true}
	type write struct {
		object     int
		key, value string
	}
	written, group := map[write]bool{}, 0
	for _, c := range s.of("txn").sampled {
		value := c.answer
		if value == nil {
			value = c.argument
		}
		if !shapeOf(value).is(lists) {
			continue
		}
		reads, writes := 0, 0
		jsontext.Elements(value, func(mop []byte) {
			if !shapeOf(mop).is(lists) {
				t.mops[""] = true
				return
			}
			part, _ := jsontext.Parts(mop)
			name := string(bytes.Trim(part[0], `"`))
			switch t.mops[name] = true; name {
			case "r":
				reads++
				t.reads |= shapeOf(part[2])
			case "w":
				writes++
				t.forks = t.forks && string(part[2]) == "1"
				if w := (write{s.h.KeyID(c.Begin), string(part[1]), string(part[2])}); c.Outcome != histories.Fail {
					t.rewritten, written[w] = t.rewritten || written[w], true
				}
			}
		})
		if group == 0 {
			group = reads
		}
		t.forks = t.forks && (writes == 1 && reads == 0 || writes == 0 && reads == group)
	}
	t.forks = t.forks && !t.rewritten && group > 1 && len(written) > 1
	return t
}

// within reports whether the transactions have no micro-operations but these.
func (t transactions) within(names ...string) bool {
	for name := range t.mops {
		if !slices.Contains(names, name) {
			return false
		}
	}
	return true
}
