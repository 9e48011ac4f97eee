package histories

import (
	"encoding/json"
	"strconv"

	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// OpsMark is the field that tells a complete file of torture from an incomplete one. Its value is
// the number of ops in the complete history, or a Completeness that says why there is no such
// number. The first op has it, so that a file cannot lose it with its end.
//
// The mark is a field and not a record, so that other tools find nothing but ops in the file.
const OpsMark = "torture/ops"

// Completeness is what is known about the end of a history. Besides the constants, it can be
// the store.State of a run that ended early, such as "interrupted".
type Completeness string

const (
	Unmarked   Completeness = ""           // nothing is known, as for the files of other tools
	Complete   Completeness = "complete"   // the history has all ops of a run that reached its end
	Unfinished Completeness = "unfinished" // its writer was killed, or is still writing
	Truncated  Completeness = "truncated"  // it has fewer ops than were written
)

// Incomplete reports whether the history is known to lack ops. These may have had an anomaly, so
// the verdict valid of a checker does not hold for the run.
func (c Completeness) Incomplete() bool { return c != Unmarked && c != Complete }

// Mark returns the value of the field OpsMark for a history of so many ops, or nil if c is Unmarked.
func (c Completeness) Mark(ops int) json.RawMessage {
	switch c {
	case Unmarked:
		return nil
	case Complete:
		return strconv.AppendInt(nil, int64(ops), 10)
	}
	return jsontext.AppendString(nil, string(c))
}

// Completeness returns what the file or the run of h says about its end. A history from a Builder
// is Unmarked.
func (h History) Completeness() Completeness {
	if h.c == nil {
		return Unmarked
	}
	return h.c.completeness
}

// WithCompleteness returns a history with the ops of h and the completeness c, in constant time.
func (h History) WithCompleteness(c Completeness) History {
	if c == h.Completeness() {
		return h
	}
	var copied columns
	if h.c != nil {
		copied = *h.c
	}
	copied.completeness = c
	return History{&copied}
}

// Marked returns op i as a file has it. That is At(i), with OpsMark in the first op's Ext unless
// h is Unmarked.
func (h History) Marked(i int) Op {
	op := h.At(i)
	if i > 0 || h.Completeness() == Unmarked {
		return op
	}
	if op.Ext == nil {
		op.Ext = map[string]json.RawMessage{}
	}
	op.Ext[OpsMark] = h.Completeness().Mark(h.Len())
	return op
}

// opsMark is the parsed value of the field OpsMark. ops is 0 unless the completeness is Complete.
type opsMark struct {
	completeness Completeness
	ops          int64
}

func (p *parser) parseOpsMark(raw []byte) error {
	if ops, ok := jsontext.Integer(raw); ok && ops >= 0 {
		p.mark = &opsMark{Complete, ops}
		return nil
	}
	if raw[0] == '"' {
		if c := Completeness(jsontext.Unquote(raw)); c.Incomplete() {
			p.mark = &opsMark{completeness: c}
			return nil
		}
	}
	return scan.BadField(OpsMark, "got %.40s, want the number of ops, or a word such as %q", raw, Unfinished)
}

// of returns the completeness of a file with this mark and so many ops.
func (m opsMark) of(ops int64) Completeness {
	if ops < m.ops {
		return Truncated
	}
	return m.completeness
}
