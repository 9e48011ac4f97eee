package shapes

import (
	"bytes"
	"encoding/json"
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
	if m.why == "" || j.Brief {
		return m.why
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
	if j.result.Verdict == checker.Unknown && !j.w.is(ignoresStrays) {
		return misfit{}
	}
	for _, find := range []func() misfit{j.withoutKeys, j.deniedCalls, j.otherValues, j.otherAccounts, j.batchedIDs} {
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

// deniedCalls finds a successful call whose answer false may mean that it had no effect.
func (j *judgement) deniedCalls() misfit {
	for _, name := range []string{"cas", "acquire", "release", "enqueue", "push"} {
		for _, call := range j.of(name).sample {
			if j.result.Verdict == checker.Invalid && string(j.h.Value(call.End)) == "false" && string(j.h.Value(call.Begin)) != "false" {
				return misfit{why: j.show(call.End) + " has the type ok, but answers false: a call without an effect must have the type fail"}
			}
		}
	}
	return misfit{}
}

// otherValues finds reads and writes whose values cannot be compared: rows, batches and tuples.
func (j *judgement) otherValues() misfit {
	if !j.w.is(matches) || !j.mayHaveStrays() {
		return misfit{}
	}
	v := j.values()
	if v.example < 0 {
		return misfit{}
	}
	if op := j.readOfKey(v); op >= 0 && !j.NoTuples {
		why := fmt.Sprintf("%s names a part of the data, as if that were a key: want reads of the whole object", j.show(op))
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
	respelt := map[string]bool{}
	for _, s := range v.strays {
		m := misfit{row: s.value}
		if kindOf(s.value) != object {
			m.row = j.h.Value(v.example)
		}
		returns := fmt.Sprintf("op %d (%s) returns %s", s.op, j.h.F(s.op), abridged(s.value))
		whole, isPart := v.parts[string(s.value)]
		if v.isRespelt(s.value) {
			respelt[string(s.value)] = true
		}
		switch {
		case len(fitting) == 0 && (j.result.Verdict == checker.Invalid || kindOf(s.value)&structured != 0 || isPart),
			(!fitting[group{j.h.F(s.op), j.h.Final(s.op)}] || j.w.is(ignoresStrays)) && v.wraps(s.value):
			m.why = fmt.Sprintf("%s, which has another shape than the value of %s: want reads that return values as they were written", returns, j.show(v.example))
		case isPart:
			m.why = fmt.Sprintf("%s, a part of the value of %s: want one value in each write, and reads that return it whole", returns, j.show(whole))
		case v.joins(s.value, j.w.is(collects)):
			m = misfit{why: returns + ", the values of several writes in the place of one: want no batches"}
		case len(respelt) > 1 && !matched:
			m.why = fmt.Sprintf("%s, and no read returns a value as it was written, such as that of %s: want the same type in reads and writes", returns, j.show(v.example))
		default:
			continue
		}
		return m
	}
	return misfit{}
}

// readOfKey returns a read whose invocation selects some of the data, or -1. It names a part of a
// written value, a member of the written objects, or an element of the collection.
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
			if part, n := jsontext.Parts(key); n > 0 {
				key = part[0]
			}
			if _, isPart := v.parts[string(key)]; isPart || sharesMember || o.role == returnsAll && v.isWritten(key) {
				return call.Begin
			}
		}
	}
	return -1
}

// wraps reports whether a written value is a part of value.
func (v *values) wraps(value []byte) (found bool) {
	eachPart(value, func(part []byte) { found = found || v.isWritten(part) })
	return found
}

// joins reports whether value is a union of written objects. With lists, a list of written
// values counts too, even an empty one.
func (v *values) joins(value []byte, lists bool) bool {
	parts, written := 0, 0
	for name, member := range membersOf(value) {
		parts++
		written += count(v.isWritten([]byte(jsontext.Text(histories.Encode(map[string]json.RawMessage{name: member})))))
	}
	if lists {
		jsontext.Elements(value, func(e []byte) { parts, written = parts+1, written+count(v.isWritten(e)) })
	}
	return written == parts && (parts > 0 || lists && kindOf(value) == list)
}

// isRespelt reports whether a scalar is a written one in another type, such as "7" for 7.
func (v *values) isRespelt(value []byte) bool {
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
	return kindOf(argument)&structured != 0 || jsontext.Field(answer, strings.Trim(string(argument), `":`)) != nil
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
