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

// misfit says how the values of a history differ from those of a workload.
type misfit struct {
	why    string // "" if they do not
	row    []byte // a value that may have the checker's value as a member
	tuples bool   // the values may have keys
}

// doubtShapes returns why the checker has misread the values, with advice, or "".
func (j *judgement) doubtShapes() string {
	m := j.misfit()
	switch {
	case j.Brief:
		return m.why
	case m.why == "":
		return j.unwrappingAdvice()
	}
	if m.tuples {
		skipping := Renames{}
		for _, name := range j.hidden {
			skipping = append(skipping, Rename{Old: name})
		}
		if decides(j.tryOn(j.Choice, skipping, true)) {
			return m.why + "; if each key is an object of its own, add " + strings.TrimSpace("--independent "+skipping.String())
		}
	}
	if rs := j.likelyMembers(m.row); rs != nil {
		return m.why + "; if the member " + rs[len(rs)-1].Old + " is the value, add " + rs.String()
	}
	return m.why + j.otherWorkload()
}

// unwrappingAdvice returns the flag with which a checker accepts reads whose objects it has refused,
// or "". Only one member of the objects may be a candidate, since a wrong one can give a wrong verdict.
func (j *judgement) unwrappingAdvice() string {
	reads := j.of(j.w.Reader())
	if j.result.Verdict != checker.Unknown || !reads.succeeded {
		return ""
	}
	answer := j.h.Value(reads.latest.End)
	if row, n := jsontext.Parts(answer); n > 0 && !j.w.Is(meaning.Matches) {
		answer = row[0]
	}
	var names []string
	jsontext.Members(answer, func(member, _ []byte) bool {
		if name := string(member); !j.describesCall(name) && !among(keyNames, name) && !among(rowLabels, name) {
			names = append(names, name)
		}
		return true
	})
	if len(names) != 1 {
		return ""
	}
	if rs := (Renames{{names[0], "value"}}); decides(j.try(j.Choice, rs)) {
		return "if the member " + names[0] + " is the value, add " + rs.String()
	}
	return ""
}

// likelyMembers returns the renames that make a member of rows their value, and perhaps another
// their key. It returns nil if no member gives a verdict.
func (j *judgement) likelyMembers(row []byte) (best Renames) {
	var keyed Renames
	var names []string
	jsontext.Members(row, func(name, _ []byte) bool {
		if name := string(name); keyed == nil && (name == "key" || among(keyNames, name)) {
			keyed = Renames{{name, "key"}}
		} else if !hasWord(name, incidental...) {
			names = append(names, name)
		}
		return len(names) < trialsMax
	})
	for _, name := range names {
		rs := append(slices.Clone(keyed), Rename{name, "value"})
		switch r := j.try(j.Choice, rs); {
		case r.Verdict == checker.Valid:
			return rs
		case r.Verdict == checker.Invalid && best == nil && (len(names) == 1 || j.values().isWritten(jsontext.Field(row, name))):
			best = rs
		}
	}
	return best
}

// misfit returns the first way in which the values differ from those of the workload. A single
// strange value among ordinary ones is no misfit: the system under test may have returned it.
func (j *judgement) misfit() misfit {
	if j.result.Verdict == checker.Unknown && !j.w.Is(meaning.IgnoresUnwritten) {
		return misfit{}
	}
	for _, find := range []func() misfit{j.withoutKeys, j.retypedKeys, j.listsOfKeys, j.initOfKeys, j.subkeyRows, j.otherValues, j.otherAccounts, j.batchedIDs} {
		if m := find(); m.why != "" {
			return m
		}
	}
	return misfit{}
}

// otherValues finds reads and writes whose values cannot be compared: rows, batches and tuples.
func (j *judgement) otherValues() misfit {
	if !j.w.Is(meaning.Matches) || !j.mayHaveUnwritten() {
		return misfit{}
	}
	v := j.values()
	if v.example < 0 {
		return misfit{}
	}
	if op := j.readOfKey(v); op >= 0 && !j.NoTuples {
		why := fmt.Sprintf("%s names a part of the data, as if that were a key: want reads of the whole object", j.show(op))
		if namesMember(j.h.Value(op), j.h.Value(v.example)) { // each member is a register, so none is the value
			return misfit{why: why}
		}
		return misfit{why: why, row: j.h.Value(v.example), tuples: true}
	}
	// Final reads may be an operation of their own, with other answers.
	type group struct {
		f     string
		final bool
	}
	fitting, matched := map[group]bool{}, false
	for _, s := range v.read {
		if v.shapes[shapeOf(s.value)] {
			fitting[group{j.h.F(s.op), j.h.Final(s.op)}] = true
		}
		matched = matched || v.isWritten(s.value)
	}
	reshaped := map[string]bool{}
	for _, s := range v.unwritten {
		m := misfit{row: s.value}
		if kindOf(s.value) != object {
			m.row = j.h.Value(v.example)
		}
		returns := fmt.Sprintf("op %d (%s) returns %s", s.op, j.h.F(s.op), abridged(s.value))
		whole, isPart := v.parts[string(s.value)]
		retyped := v.isRetyped(s.value)
		if v.isReshaped(s.value) {
			reshaped[string(s.value)] = true
		}
		switch {
		case len(fitting) == 0 && (j.result.Verdict == checker.Invalid || kindOf(s.value)&structured != 0 || isPart),
			(!fitting[group{j.h.F(s.op), j.h.Final(s.op)}] || j.w.Is(meaning.IgnoresUnwritten)) && v.wraps(s.value):
			m.why = fmt.Sprintf("%s, which has another form than the value of %s: want reads that return values as they were written", returns, j.show(v.example))
		case isPart:
			m.why = fmt.Sprintf("%s, a part of the value of %s: want one value in each write, and reads that return it whole", returns, j.show(whole))
		case v.joins(s.value, j.w.Is(meaning.Collects)):
			m = misfit{why: returns + ", the values of several writes in the place of one: want no batches"}
		case retyped && j.w.Is(meaning.IgnoresUnwritten) && j.result.Verdict == checker.Valid:
			m.why = returns + ", a written value in another type, which the checker skips: want the same type in reads and writes"
		case retyped && !matched:
			m.why = fmt.Sprintf("%s, and no read returns a value as it was written, such as that of %s: want the same type in reads and writes", returns, j.show(v.example))
		case len(reshaped) > 1 && !matched:
			m.why = fmt.Sprintf("%s, which has other members than the value of %s: want reads that return values as they were written", returns, j.show(v.example))
		default:
			continue
		}
		return m
	}
	return misfit{}
}

// readOfKey returns a read whose invocation selects some of the data, or -1. It names a part of a
// written value, a member of the written objects, or an element or a range of the collection.
func (j *judgement) readOfKey(v *values) int {
	for _, o := range j.w.Ops {
		for _, call := range j.of(o.Name).sample {
			key := j.h.Value(call.Begin)
			if !o.Observes() || key == nil || bytes.Equal(key, j.h.Value(call.End)) || v.isWritten(key) && o.Role != meaning.ReturnsAll {
				continue
			}
			sharesMember := false
			jsontext.Members(key, func(name, _ []byte) bool {
				sharesMember = jsontext.Field(j.h.Value(v.example), string(name)) != nil
				return !sharesMember
			})
			if o.Role == meaning.ReturnsAll && isRange(key) {
				return call.Begin
			}
			if part, n := jsontext.Parts(key); n > 0 {
				key = part[0]
			}
			if _, isPart := v.parts[string(key)]; isPart || sharesMember || namesMember(key, j.h.Value(v.example)) || o.Role == meaning.ReturnsAll && v.isWritten(key) {
				return call.Begin
			}
		}
	}
	return -1
}

// namesMember reports whether the argument of a read, or its first element, is the name of a member of object.
func namesMember(argument, object []byte) bool {
	if part, n := jsontext.Parts(argument); n > 0 {
		argument = part[0]
	}
	return jsontext.Field(object, strings.Trim(string(argument), `":`)) != nil
}

// isRange reports whether the argument of a read is a pair of numbers, or has a member such as limit.
func isRange(argument []byte) (found bool) {
	jsontext.Members(argument, func(name, _ []byte) bool {
		found = among(boundNames, string(name))
		return !found
	})
	part, n := jsontext.Parts(argument)
	return found || n == 2 && kindOf(part[0]) == number && kindOf(part[1]) == number
}

// isReshaped reports whether a list or object shares a part with a written value, although none
// of those has its length or its members. A row may have more columns than its insert gave.
func (v *values) isReshaped(value []byte) (shares bool) {
	eachPart(value, func(part []byte) {
		_, isPart := v.parts[string(part)]
		shares = shares || isPart
	})
	return shares && !v.layouts[layoutOf(value)]
}

// wraps reports whether a written value is a part of value.
func (v *values) wraps(value []byte) (found bool) {
	eachPart(value, func(part []byte) { found = found || v.isWritten(part) })
	return found
}

// joins reports whether value is a union of written objects that have different members. With
// lists, a list of written values counts too, even an empty one.
func (v *values) joins(value []byte, lists bool) bool {
	parts, written := 0, 0
	jsontext.Members(value, func(name, member []byte) bool {
		parts++
		written += oneIf(len(v.layouts) > 1 && v.members[string(name)+":"+string(member)])
		return true
	})
	if lists {
		jsontext.Elements(value, func(e []byte) { parts, written = parts+1, written+oneIf(v.isWritten(e)) })
	}
	return written == parts && (parts > 0 || lists && kindOf(value) == list)
}

// isRetyped reports whether a scalar is a written one in another type, such as "7" for 7.
func (v *values) isRetyped(value []byte) bool {
	bare := strings.Trim(string(value), `":`)
	return slices.ContainsFunc([]string{bare, `"` + bare + `"`, `":` + bare + `"`}, func(s string) bool { return v.isWritten([]byte(s)) })
}

// subkeyRows finds a read of subkeys that returns rows. The checker takes all but null for a subkey
// that was found, so a row can hide a missing one.
func (j *judgement) subkeyRows() (m misfit) {
	if j.Choice.Checker != "sequential-subkeys" || j.result.Verdict == checker.Invalid {
		return m
	}
	for _, call := range j.of("read").sample {
		part, _ := jsontext.Parts(j.h.Value(call.End))
		if kindOf(part[0]) == list { // [[subkey, value], …]
			continue
		}
		jsontext.Elements(part[1], func(subkey []byte) {
			if kindOf(subkey)&(structured|boolean) != 0 && m.why == "" {
				m.why = fmt.Sprintf("%s has %s in the place of a subkey: want its name, or null if it is missing", j.show(call.End), abridged(subkey))
			}
		})
	}
	return m
}

// batchedIDs finds answers that are lists of ids, and share one. An id may itself be a list, such as
// [node, counter], but then all have one length, and they repeat the same places.
func (j *judgement) batchedIDs() misfit {
	ids := j.of("generate")
	if !j.w.Is(meaning.Distinguishes) || j.result.Verdict == checker.Invalid || ids.answered&list == 0 {
		return misfit{}
	}
	type place struct{ op, at int }
	seen, lengths := map[string]place{}, map[int]bool{}
	first, again, inPlace, counted := -1, -1, false, true
	for call := range j.h.Spans() {
		if call.Outcome != histories.OK || j.h.F(call.Begin) != ids.name {
			continue
		}
		n := 0
		note := func(id []byte) {
			if before, ok := seen[string(id)]; ok && before.op != call.End {
				first, again, inPlace = before.op, call.End, inPlace || before.at == n
			}
			seen[string(id)] = place{call.End, n}
			n++
		}
		if answer := j.h.Value(call.End); !jsontext.Elements(answer, note) {
			note(answer)
		}
		asked, _ := jsontext.Integer(j.h.Value(call.Begin))
		lengths[n], counted = true, counted && asked == int64(n)
	}
	if again < 0 || inPlace && len(lengths) == 1 && !counted {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("%s and %s share an element, and may be batches of ids: want one id in each answer", j.show(first), j.show(again))}
}
