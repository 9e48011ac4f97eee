package shapes

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// trialsMax is the number of fields that are tried in one role. Each trial is a whole check.
const trialsMax = 4

// tryFields gives each of the fields a role in turn. It returns how the first of them changes the
// verdict, or "" if none does.
func (j *judgement) tryFields(names []string, role string) string {
	for _, name := range names[:min(len(names), trialsMax)] {
		rs := Renames{{name, role}}
		r := j.try(j.Choice, rs)
		acquits := role == "key" && r.Verdict == checker.Vacuous && j.result.Verdict == checker.Invalid
		if !decides(r) && !acquits || r.Verdict == j.result.Verdict {
			continue
		}
		why := fmt.Sprintf("the checker skips the field %.40s. If that is the %s, the history is %s: then add %s", name, roleInWords(role), r.Verdict, rs)
		if decides(j.result) && j.valueless() == "" {
			j.offer(why, "otherwise add "+rs.leftOut().String())
		}
		return why
	}
	return ""
}

func roleInWords(role string) string {
	if role == "final" {
		return "mark of a final read"
	}
	return role
}

// valueless returns why the checker had no values to compare, or "".
func (j *judgement) valueless() string {
	first, needed := -1, false
	for _, o := range j.w.Ops {
		c := j.of(o.Name)
		if o.Role == meaning.Writes && c.succeeded && c.asked == 0 && (c.answered == 0 || !j.w.Is(meaning.LateValues)) {
			return fmt.Sprintf("no %s is invoked with a value, such as op %d, so the checker has nothing to compare", o.Name, c.sample[0].Begin)
		}
		if needed = needed || o.Role != meaning.Plain; c.succeeded {
			first = c.sample[0].End
		}
	}
	hasValues := func(c *calls) bool { return c.asked|c.answered != 0 }
	if !needed || first < 0 || j.result.Verdict != checker.Valid || j.ofRun || slices.ContainsFunc(j.ops, hasValues) {
		return ""
	}
	return fmt.Sprintf("no successful call has a value, such as op %d, so the checker has nothing to compare", first)
}

// doubtValues returns why the values of the calls are missing, or may be in another field. It
// returns "" if there is no sign of that.
func (j *judgement) doubtValues() string {
	why := j.valueless()
	if why == "" {
		return j.tryFields(j.valueCandidates(), "value")
	}
	j.result = checker.Result{Checker: j.result.Checker, Why: why, Unchecked: slices.Concat(j.result.Unchecked, j.result.Checked)}
	if advice := j.tryFields(j.valueCandidates(), "value"); advice != "" {
		return advice
	}
	if j.refusesUpdates() {
		j.result.Verdict, j.result.Why = checker.Vacuous, "no update succeeded, and no read returned a value"
		return ""
	}
	return "each write needs its value in the field value of its invocation" + j.otherWorkload()
}

// refusesUpdates reports whether clients have tried updates with values, and none has succeeded.
func (j *judgement) refusesUpdates() (tried bool) {
	for call := range j.h.Spans() {
		if !slices.ContainsFunc(j.w.Ops, func(o meaning.Operation) bool { return o.Name == j.h.F(call.Begin) && !o.Observes() }) {
			continue
		}
		if call.Outcome == histories.OK {
			return false
		}
		tried = tried || j.h.Value(call.Begin) != nil
	}
	return tried
}

// valueCandidates returns the fields that calls have only where they lack a value.
func (j *judgement) valueCandidates() (names []string) {
	var written kind
	for _, o := range j.w.Ops {
		if o.Role == meaning.Writes {
			written |= j.of(o.Name).asked
		}
	}
	for _, o := range j.w.Ops {
		allowed := ^boolean
		switch {
		case !decides(j.result):
		case o.Role == meaning.Plain:
			continue
		case o.Role == meaning.ReturnsAll, o.Role == meaning.Transacts:
			allowed = list
		case written != 0 && o.Role != meaning.Swaps:
			allowed = written | list
		}
		instead, beside := fields{}, fields{}
		for _, call := range j.withAnomalies(j.of(o.Name)) {
			op := call.End
			if o.Role == meaning.Writes || o.Role == meaning.Swaps {
				op = call.Begin
			}
			into := beside
			if value := j.h.Value(op); isBlank(value) || o.Role == meaning.Transacts && bytes.Equal(value, j.h.Value(call.Begin)) {
				into = instead
			}
			for name, value := range j.additional(op) {
				into[name] = value
			}
		}
		for _, name := range instead.names() {
			if beside[name] == nil && kindOf(instead[name])&allowed != 0 && !j.describesCall(name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// describesCall reports whether a field is known to hold something else than a value or a key.
// In a history of torture's own, all fields are.
func (j *judgement) describesCall(name string) bool {
	if j.Choice.Checker == "causal-register" && (name == "position" || name == "link") { // the checker reads them
		return true
	}
	return j.ofRun && j.original.Completeness() != histories.Unmarked || hasWord(name, incidental...) || among(ownerNames, name) || name == "version" || name == "idx"
}

// withAnomalies returns the sample of c, and its successful calls that anomalies name.
func (j *judgement) withAnomalies(c *calls) []histories.Span {
	sample := slices.Clip(c.sample)
	for _, a := range j.result.Anomalies {
		for _, op := range a.Ops {
			if begin := j.h.Pair(op); j.h.F(op) == c.name && j.h.Type(op) == histories.OK && begin >= 0 {
				sample = append(sample, histories.Span{Begin: begin, End: op, Outcome: histories.OK})
			}
		}
	}
	return sample
}

// doubtFields returns how a field that the checker skipped changes the verdict if it is the key,
// the mark of a final read, or a number that the checker reads. It returns "" if none does.
func (j *judgement) doubtFields() string {
	if why := j.tryFields(j.keyCandidates(), "key"); why != "" {
		return why
	}
	if ids := j.of("generate"); j.w.Is(meaning.Distinguishes) && j.result.Verdict == checker.Valid && jsontext.Field(j.h.Value(ids.latest.End), "id") != nil {
		if why := j.tryFields([]string{"id"}, "value"); why != "" { // other members may hide a repeated id
			return why
		}
	}
	if reads := j.of(j.w.Reader()); j.w.Is(meaning.JudgesFinals) && reads.succeeded {
		marks := j.additional(reads.latest.Begin)
		names := slices.DeleteFunc(marks.names(), func(name string) bool { return !marksFinal(name, marks[name]) })
		if why := j.tryFields(names, "final"); why != "" {
			return why
		}
	}
	if j.w.Number == "" || j.result.Verdict == checker.Invalid || j.w.Is(meaning.Locks) && decides(j.result) {
		return ""
	}
	var names []string
	for _, c := range j.ops[:min(len(j.ops), renamesMax)] {
		if c.succeeded && j.fieldsOf(c.latest)[j.w.Number] == nil {
			names = append(names, j.numberCandidates(c)...)
		}
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return decides(j.result) && !hasWord(name, growing...) && !hasWord(name, j.w.Number)
	})
	return j.tryFields(names, j.w.Number)
}

// keyCandidates returns the fields that all calls have, and that may name their objects. Such a
// field has a name like lock, or its values belong neither to single calls nor to single processes.
func (j *judgement) keyCandidates() (names []string) {
	mayRepeatValues := j.w.Is(meaning.JoinsKeys) && j.result.Verdict == checker.Unknown // values repeat if several keys are taken for one
	if len(j.h.Keys()) > 0 || !decides(j.result) && !mayRepeatValues || j.w.Ops[0].Role == meaning.Transacts {
		return nil
	}
	type use struct {
		process histories.Process
		value   string
	}
	uses, calls := map[string][]use{}, 0
	for _, o := range j.w.Ops {
		for _, call := range j.of(o.Name).sample {
			has := j.additional(call.Begin)
			if j.w.Is(meaning.Locks) {
				has = j.fieldsAndValue(invocationOf(call.Begin))
			}
			for name, value := range has {
				uses[name] = append(uses[name], use{j.h.Process(call.Begin), string(value)})
			}
			calls++
		}
	}
	for name, all := range uses {
		valueOf, processOf := map[histories.Process]string{}, map[string]histories.Process{}
		shared, changed := false, false
		for _, u := range all {
			value, seen := valueOf[u.process]
			p, used := processOf[u.value]
			shared, changed = shared || used && p != u.process, changed || seen && value != u.value
			valueOf[u.process], processOf[u.value] = u.value, u.process
		}
		mayBeKey := shared && changed && j.result.Verdict == checker.Invalid && !j.describesCall(name) && !namesToken(name)
		namesKey := among(keyNames, name) || hasWord(name, "key") && len(processOf) < calls && !hasWord(name, "idempotency")
		namesKey = namesKey || name == "value" && hasWord(strings.Trim(all[0].value, `":`), "lock", "mutex", "resource")
		if len(all) == calls && len(processOf) > 1 && (namesKey || mayBeKey) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// numberCandidates returns the fields in which all sampled calls have numbers. These must be whole and
// not all the same, unless the name suggests that they grow. The name value stands for answers that are such numbers.
func (j *judgement) numberCandidates(c *calls) (names []string) {
	var first fields
	varies := map[string]bool{}
	for _, call := range c.sample {
		has := j.fieldsOf(call)
		if answer := j.h.Value(call.End); j.w.Is(meaning.Locks) && !bytes.Equal(answer, j.h.Value(call.Begin)) && kindOf(answer) == number {
			has["value"] = answer
		}
		if first == nil {
			first = has
		}
		asked := j.fieldsOf(invocationOf(call.Begin))
		for name, value := range first {
			measures := bytes.ContainsRune(has[name], '.') && name != "value" && !hasWord(name, growing...)
			if kindOf(has[name]) != number || measures || asked[name] != nil && call.Begin != call.End { // the client chose it
				delete(first, name)
			}
			varies[name] = varies[name] || !bytes.Equal(value, has[name]) || string(value) != "0" && hasWord(name, growing...)
		}
	}
	names = slices.DeleteFunc(first.names(), func(name string) bool {
		identifies := hasWord(name, "id") && !hasWord(name, growing...)
		return !varies[name] || identifies || hasWord(name, incidental...) || among(ownerNames, name) || among(keyNames, name)
	})
	return names[:min(len(names), trialsMax)]
}
