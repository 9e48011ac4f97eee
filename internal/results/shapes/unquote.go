package shapes

import (
	"encoding/json"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Unquoted returns h with a number in place of each text that is one, such as 7 for "7". It changes the
// keys, values and additional fields of clients' ops. changed reports whether there was such a text.
func Unquoted(h histories.History) (_ histories.History, changed bool) {
	edit := func(value json.RawMessage) json.RawMessage {
		edited := appendUnquoted(nil, value)
		changed = changed || len(edited) < len(value)
		return edited
	}
	edited, _, err := rewrite(h, false, func(op *histories.Op) error {
		if op.Process.Client() {
			op.Key, op.Value = edit(op.Key), edit(op.Value)
			for name, value := range op.Ext {
				op.Ext[name] = edit(value)
			}
		}
		return nil
	})
	if err != nil || !changed { // an exponent may be too long for a number
		return h, false
	}
	return edited, true
}

// appendUnquoted appends a JSON value to dst, without the quotes around numbers. Names of members keep theirs.
func appendUnquoted(dst, value []byte) []byte {
	for i := 0; i < len(value); {
		end := i + 1
		if value[i] == '"' {
			end, _ = jsontext.SkipValue(value, i, 0)
		}
		part := value[i:end]
		if isName := end < len(value) && value[end] == ':'; !isName && len(part) > 2 && jsontext.IsNumber(part[1:len(part)-1]) {
			part = part[1 : len(part)-1]
		}
		dst, i = append(dst, part...), end
	}
	return dst
}

// suggestUnquote returns r, with the flag --unquote as a remedy if only that gives a verdict.
func (j *judgement) suggestUnquote(r checker.Result) checker.Result {
	if r.Verdict != checker.Unknown || j.Brief || !j.hasQuotedNumbers() {
		return r
	}
	g := j.Guard
	g.Brief = true
	if h, changed := Unquoted(j.original); changed && decides(g.check(j.ctx, h)) {
		r.Why, r.Reasons = reason.Fields(append(reason.Of(r.Why, r.Reasons), reason.Reason{Why: `if texts such as "7" stand for numbers, add --unquote`})...)
	}
	return r
}

// hasQuotedNumbers reports whether Unquoted would change a sampled call. It saves a pass over the history.
func (s *survey) hasQuotedNumbers() bool {
	quoted := func(value []byte) bool { return len(appendUnquoted(nil, value)) < len(value) }
	for _, c := range s.ops {
		for _, call := range c.sample {
			if quoted(s.h.Key(call.Begin)) || quoted(s.h.Value(call.Begin)) || quoted(s.h.Value(call.End)) || quoted(histories.Encode(s.h.At(call.End).Ext)) {
				return true
			}
		}
	}
	return false
}
