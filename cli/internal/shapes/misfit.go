package shapes

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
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
	reads := j.of("read")
	if j.result.Verdict != checker.Unknown || !reads.succeeded {
		return ""
	}
	answer := j.h.Value(reads.latest.End)
	if row, n := jsontext.Parts(answer); n > 0 && !j.w.is(matches) {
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
	if j.result.Verdict == checker.Unknown && !j.w.is(ignoresUnwritten) {
		return misfit{}
	}
	for _, find := range []func() misfit{j.withoutKeys, j.retypedKeys, j.otherValues, j.otherAccounts, j.batchedIDs} {
		if m := find(); m.why != "" {
			return m
		}
	}
	return misfit{}
}

// withoutKeys finds calls without a key that are not about an object of their own.
func (j *judgement) withoutKeys() misfit {
	var keyed, keyless []operation
	for _, o := range j.w.ops {
		if j.of(o.name).keyed {
			keyed = append(keyed, o)
		}
		if j.of(o.name).keyless >= 0 {
			keyless = append(keyless, o)
		}
	}
	changes := func(o operation) bool { return !o.observes() }
	onlyReads := !slices.ContainsFunc(keyless, changes) && slices.ContainsFunc(keyed, changes)
	oneSided := len(keyless) == 1 && slices.ContainsFunc(keyed, func(o operation) bool { return o != keyless[0] })
	if i := slices.IndexFunc(keyless, func(o operation) bool { return !slices.Contains(keyed, o) }); i >= 0 && len(keyed) > 0 {
		keyless[0], oneSided = keyless[i], true
	}
	if len(keyless) == 0 || !onlyReads && (!oneSided || j.result.Verdict != checker.Invalid || j.w.is(keepsAccounts)) {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("%s has no key, but calls of %s have one: the checker cannot tell its object", j.show(j.of(keyless[0].name).keyless), keyed[0].name)}
}

// retypedKeys finds an anomaly of a key that only reads have, while other calls have that key in
// another type, such as 7 for "7".
func (j *judgement) retypedKeys() misfit {
	if j.result.Verdict != checker.Invalid || len(j.result.Anomalies[0].Ops) == 0 {
		return misfit{}
	}
	op := j.result.Anomalies[0].Ops[0]
	key, twin := j.h.Key(op), -1
	for call := range j.h.Spans() {
		updates := slices.ContainsFunc(j.w.ops, func(o operation) bool { return o.name == j.h.F(call.Begin) && !o.observes() })
		switch other := j.h.Key(call.Begin); {
		case !updates:
		case bytes.Equal(other, key):
			return misfit{}
		case bytes.Equal(bytes.Trim(other, `":`), bytes.Trim(key, `":`)):
			twin = call.Begin
		}
	}
	if twin < 0 {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("op %d has the key %s, but op %d has %s: want the same type in the keys of reads and writes", op, abridged(key), twin, abridged(j.h.Key(twin)))}
}

// otherValues finds reads and writes whose values cannot be compared: rows, batches and tuples.
func (j *judgement) otherValues() misfit {
	if !j.w.is(matches) || !j.mayHaveUnwritten() {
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
	retyped, reshaped := map[string]bool{}, map[string]bool{}
	for _, s := range v.unwritten {
		m := misfit{row: s.value}
		if kindOf(s.value) != object {
			m.row = j.h.Value(v.example)
		}
		returns := fmt.Sprintf("op %d (%s) returns %s", s.op, j.h.F(s.op), abridged(s.value))
		whole, isPart := v.parts[string(s.value)]
		if v.isRetyped(s.value) {
			retyped[string(s.value)] = true
		}
		if v.isReshaped(s.value) {
			reshaped[string(s.value)] = true
		}
		switch {
		case len(fitting) == 0 && (j.result.Verdict == checker.Invalid || kindOf(s.value)&structured != 0 || isPart),
			(!fitting[group{j.h.F(s.op), j.h.Final(s.op)}] || j.w.is(ignoresUnwritten)) && v.wraps(s.value):
			m.why = fmt.Sprintf("%s, which has another shape than the value of %s: want reads that return values as they were written", returns, j.show(v.example))
		case isPart:
			m.why = fmt.Sprintf("%s, a part of the value of %s: want one value in each write, and reads that return it whole", returns, j.show(whole))
		case v.joins(s.value, j.w.is(collects)):
			m = misfit{why: returns + ", the values of several writes in the place of one: want no batches"}
		case len(retyped) > 1 && !matched:
			m.why = fmt.Sprintf("%s, and no read returns a value as it was written, such as that of %s: want the same type in reads and writes", returns, j.show(v.example))
		case retyped[string(s.value)] && j.w.is(ignoresUnwritten) && j.result.Verdict == checker.Valid:
			m.why = returns + ", a written value in another type, which the checker skips: want the same type in reads and writes"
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
	for _, o := range j.w.ops {
		for _, call := range j.of(o.name).sample {
			key := j.h.Value(call.Begin)
			if !o.observes() || key == nil || bytes.Equal(key, j.h.Value(call.End)) || v.isWritten(key) && o.role != returnsAll {
				continue
			}
			sharesMember := false
			jsontext.Members(key, func(name, _ []byte) bool {
				sharesMember = jsontext.Field(j.h.Value(v.example), string(name)) != nil
				return !sharesMember
			})
			if o.role == returnsAll && isRange(key) {
				return call.Begin
			}
			if part, n := jsontext.Parts(key); n > 0 {
				key = part[0]
			}
			if _, isPart := v.parts[string(key)]; isPart || sharesMember || namesMember(key, j.h.Value(v.example)) || o.role == returnsAll && v.isWritten(key) {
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

// otherAccounts finds reads of a bank that do not return its accounts, or only those that they name.
func (j *judgement) otherAccounts() misfit {
	reads := j.of("read").sample
	if !j.w.is(keepsAccounts) || len(reads) == 0 {
		return misfit{}
	}
	accounts := map[string]bool{}
	for _, call := range reads {
		argument, answer := j.h.Value(call.Begin), j.h.Value(call.End)
		selects := argument != nil && !bytes.Equal(argument, answer) && !bytes.Equal(argument, j.h.Value(reads[0].Begin))
		if selects && j.result.Verdict == checker.Invalid && namesAccounts(argument, answer) {
			return misfit{why: j.show(call.Begin) + " asks for some accounts: want reads of all balances"}
		}
		jsontext.Members(answer, func(name, _ []byte) bool {
			accounts[string(name)] = true
			return true
		})
	}
	named := -1
	for _, call := range j.of("transfer").sample {
		for _, member := range []string{"from", "to"} {
			if name := jsontext.Field(j.h.Value(call.Begin), member); accounts[strings.Trim(string(name), `":`)] {
				return j.besideAccounts(name, reads[0].End)
			} else if name != nil {
				named = call.Begin
			}
		}
	}
	if named < 0 || len(accounts) == 0 || !accounts["balance"] && !accounts["total"] && j.result.Verdict != checker.Invalid {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("%s has none of the accounts of transfers, such as those of %s: want the balance of each account", j.show(reads[0].End), j.show(named))}
}

// besideAccounts finds a member of the first read that has a word as its name, although accounts
// are numbers, such as the given one.
func (j *judgement) besideAccounts(account []byte, read int) (m misfit) {
	if _, given := OptionOf(j.Choice.Options, "accounts"); given || kindOf(account) != number || j.result.Verdict != checker.Invalid {
		return m
	}
	jsontext.Members(j.h.Value(read), func(name, _ []byte) bool {
		if _, isNumber := jsontext.Integer(name); !isNumber {
			m.why = fmt.Sprintf("%s has the member %.40s among numbered accounts; if that is no account, add %s", j.show(read), name, Renames{{Old: string(name)}})
		}
		return m.why == ""
	})
	return m
}

// namesAccounts reports whether the argument of a read is a list, or an account of its answer.
func namesAccounts(argument, answer []byte) bool {
	return kindOf(argument)&structured != 0 || namesMember(argument, answer)
}

// batchedIDs finds answers that are lists of ids, and share one. An id may itself be a list, such as
// [node, counter], but then all have one length, and they repeat the same places.
func (j *judgement) batchedIDs() misfit {
	ids := j.of("generate")
	if !j.w.is(distinguishes) || j.result.Verdict == checker.Invalid || ids.answered&list == 0 {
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
