package shapes

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// kind is a set of kinds of JSON values. Null has none.
type kind uint8

const (
	number kind = 1 << iota
	text
	boolean
	list
	object

	structured = list | object
)

func kindOf(value []byte) kind {
	if jsontext.Null(value) {
		return 0
	}
	switch value[0] {
	case '"':
		return text
	case 't', 'f':
		return boolean
	case '[':
		return list
	case '{':
		return object
	}
	return number
}

// Bounds of the sample of an operation's calls.
const (
	sampledCalls = 500
	sampledBytes = 1 << 20
)

// calls is what a history shows of the calls of one operation.
type calls struct {
	name        string
	first, last int  // invocations of the first and the last call that did not fail, or -1
	succeeded   bool // a call did
	keyed       bool // a call that did not fail has a key
	keyless     int  // a call without a key that succeeded, or may have changed something; or -1

	// sample has the first successful calls, and the last one. The kinds are those of its values.
	sample          []histories.Span
	asked, answered kind
	bytes           int
	latest          histories.Span
}

// survey is what a history shows of the operations of its clients.
type survey struct {
	h      histories.History
	ops    []*calls // in the order of their first calls
	byName map[string]*calls
	// ofRun reports whether the history is that of a run, or has records as those do.
	ofRun bool
	// lateKeys reports whether a completion has a key that its invocation lacks.
	lateKeys bool
}

func surveyOf(h histories.History) *survey {
	s := &survey{h: h, byName: map[string]*calls{}, ofRun: hasRecords(h) || OfRun(h)}
	for call := range h.Spans() {
		c := s.byName[h.F(call.Begin)]
		if c == nil {
			c = &calls{name: h.F(call.Begin), first: -1, last: -1, keyless: -1}
			s.byName[c.name], s.ops = c, append(s.ops, c)
		}
		if call.Outcome != histories.Fail {
			s.note(c, call)
		}
	}
	for _, c := range s.ops {
		if c.succeeded && c.sample[len(c.sample)-1] != c.latest {
			s.sample(c, c.latest)
		}
	}
	return s
}

// OfRun reports whether a run of torture has recorded h. The files of torture gen have its mark too,
// but their calls name no nodes.
func OfRun(h histories.History) bool {
	if h.Completeness() == histories.Unmarked {
		return false
	}
	for i := range h.Len() {
		if h.Node(i) != "" {
			return true
		}
	}
	return false
}

func hasRecords(h histories.History) bool {
	for i := range h.Len() {
		if p := h.Process(i); !p.Client() && !p.Nemesis() {
			return true
		}
	}
	return false
}

// note adds a call that did not fail.
func (s *survey) note(c *calls, call histories.Span) {
	h := s.h
	if c.last = call.Begin; c.first < 0 {
		c.first = call.Begin
	}
	switch {
	case h.KeyID(call.Begin) >= 0:
		c.keyed = true
	case call.End != histories.Never && h.KeyID(call.End) >= 0:
		s.lateKeys = true
	case c.name == "compact-before", c.name == "watch" && jsontext.Field(h.Value(call.Begin), "prefix") != nil: // about all keys
	case c.keyless < 0 && (call.Outcome == histories.OK || h.Value(call.Begin) != nil):
		c.keyless = call.Begin
	}
	if call.Outcome != histories.OK {
		return
	}
	c.succeeded, c.latest = true, call
	// Many reads may return null before the first shows what the operation returns.
	if len(c.sample) < sampledCalls && c.bytes < sampledBytes || c.answered == 0 && h.Value(call.End) != nil {
		s.sample(c, call)
	}
}

func (s *survey) sample(c *calls, call histories.Span) {
	argument, answer := s.h.Value(call.Begin), s.h.Value(call.End)
	c.sample, c.bytes = append(c.sample, call), c.bytes+len(answer)
	c.asked, c.answered = c.asked|kindOf(argument), c.answered|kindOf(answer)
}

// of returns the calls of an operation, which are none if the history lacks it.
func (s *survey) of(name string) *calls {
	if c := s.byName[name]; c != nil {
		return c
	}
	return &calls{name: name, first: -1, last: -1, keyless: -1}
}

// show returns an op with its value, for a sentence.
func (s *survey) show(op int) string {
	return fmt.Sprintf("op %d (%.40s %s)", op, s.h.F(op), abridged(s.h.Value(op)))
}

func abridged(value []byte) string {
	whole := jsontext.Text(value)
	if short := fmt.Sprintf("%.40s", whole); len(short) < len(whole) {
		return short + "…"
	}
	return whole
}

// fields are data of an op by name. None is null.
type fields map[string][]byte

// names returns the names, sorted.
func (f fields) names() []string { return slices.Sorted(maps.Keys(f)) }

// additional returns the additional fields of an op.
func (s *survey) additional(op int) fields {
	all := fields{}
	for name, value := range s.h.At(op).Ext {
		if !jsontext.Null(value) {
			all[name] = value
		}
	}
	return all
}

// invocationOf returns a call that consists of one op.
func invocationOf(op int) histories.Span { return histories.Span{Begin: op, End: histories.Never} }

// fieldsOf returns the additional fields of a call's ops and the members of their values. Those
// of the completion prevail.
func (s *survey) fieldsOf(call histories.Span) fields {
	all := fields{}
	for _, op := range []int{call.Begin, call.End} {
		if op == histories.Never {
			continue
		}
		maps.Copy(all, s.additional(op))
		for name, value := range membersOf(s.h.Value(op)) {
			if !jsontext.Null(value) {
				all[strings.TrimPrefix(name, ":")] = value
			}
		}
	}
	return all
}
