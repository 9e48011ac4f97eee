package shapes

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// doubtOutcomes returns why the verdict may rest on updates of the type ok that had no effect, or "".
// Some suites record every answer of the database as ok, and put the outcome into the answer.
func (j *judgement) doubtOutcomes() string {
	if !decides(j.result) {
		return ""
	}
	for _, o := range j.w.Ops {
		// An add that answers false may have found its element, so it need not contradict a read.
		conditional := o.Role == meaning.Swaps || j.w.Is(meaning.Locks)
		if o.Observes() || j.result.Verdict == checker.Valid && !conditional {
			continue
		}
		for _, call := range j.withAnomalies(j.of(o.Name)) {
			if field, denied := j.denial(call); denied {
				if why := j.tryAsFailed(call, field); why != "" {
					return why
				}
				break
			}
		}
	}
	return ""
}

// denial reports whether the completion of a call says false where its invocation does not. field
// is the field or member that does, or "" for the value itself.
func (s *survey) denial(call histories.Span) (field string, denied bool) {
	argument, answer := s.h.Value(call.Begin), s.h.Value(call.End)
	part, n := jsontext.Parts(answer)
	endsWithFalse := s.h.F(call.Begin) == "cas" && n == 3 && string(part[2]) == "false"
	if string(answer) == "false" && string(argument) != "false" || endsWithFalse {
		return "", true
	}
	answered, asked := s.fieldsOf(call), s.fieldsOf(invocationOf(call.Begin))
	for _, name := range answered.names() {
		if string(answered[name]) == "false" && asked[name] == nil && among(outcomeNames, name) {
			return name, true
		}
	}
	return "", false
}

// tryAsFailed judges the history as if all calls had failed that have the operation of example, and
// a denial. It returns why the verdict is then in doubt, or "".
func (j *judgement) tryAsFailed(example histories.Span, field string) string {
	raw := &survey{h: j.original}
	failed := map[int]bool{}
	h, _, err := rewrite(raw.h, false, func(op *histories.Op) error {
		if begin := raw.h.Pair(op.Index); op.Type == histories.OK && begin >= 0 && op.F == raw.h.F(example.End) {
			if _, denied := raw.denial(histories.Span{Begin: begin, End: op.Index}); denied {
				op.Type, op.Value, failed[op.Index] = histories.Fail, raw.h.Value(begin), true
			}
		}
		return nil
	})
	blamed := slices.ContainsFunc(j.result.Anomalies, func(a checker.Anomaly) bool {
		return slices.ContainsFunc(a.Ops, func(op int) bool { return failed[op] })
	})
	if err != nil || !blamed && j.judge(j.ctx, h).result.Verdict == j.result.Verdict {
		return ""
	}
	const rule = "a call without an effect must have the type fail"
	if field == "" {
		return fmt.Sprintf("%s has the type ok, but answers false: %s", j.show(example.End), rule)
	}
	return fmt.Sprintf("%s has the type ok, but its field %.40s is false: %s; if the call had its effect, add %s", j.show(example.End), field, rule, Renames{{Old: field}})
}
