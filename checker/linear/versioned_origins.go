package linear

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/versions"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// origins judges where the values of versioned registers come from.
type origins struct {
	*checker.Findings
	h     histories.History
	calls []versions.Call
	// unsure and failed have the first write of each value with an unknown outcome, and the first
	// that failed.
	unsure, failed map[keyedValue]histories.Span
}

type keyedValue struct {
	key   int
	value string
}

// anyValue is the value of an update whose argument does not tell it, such as an increment.
const anyValue = ""

// newOrigins returns the origins of the successful calls of h, which it reorders. place is that of
// the value in the argument of a write.
func newOrigins(f *checker.Findings, h histories.History, calls []versions.Call, place int) origins {
	o := origins{f, h, calls, map[keyedValue]histories.Span{}, map[keyedValue]histories.Span{}}
	for s := range h.Spans() {
		if s.Outcome == histories.OK || h.F(s.Begin) == "read" {
			continue
		}
		first := o.unsure
		if s.Outcome == histories.Fail {
			first = o.failed
		}
		for _, value := range intendedValues(h.F(s.Begin), h.Value(s.Begin), place) {
			v := keyedValue{h.KeyID(s.Begin), value}
			if _, again := first[v]; !again {
				first[v] = s
			}
		}
	}
	slices.SortFunc(calls, func(a, b versions.Call) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Version, b.Version), cmp.Compare(a.End, b.End))
	})
	return o
}

// intendedValues returns the values that an update f may write, given only its argument.
func intendedValues(f string, argument []byte, place int) []string {
	part, n := jsontext.Parts(argument)
	writes := f == "write" || f == "put"
	switch {
	case f == "delete":
		return []string{"null"}
	case f == "cas" && n == 2: // [old, new], [value, version] or [version, [old, new]]
		all := []string{sharedText(part[1]), sharedText(part[place])}
		if inner, n := jsontext.Parts(part[place]); n == 2 {
			all = append(all, sharedText(inner[1]))
		}
		return all
	case writes && n == 2:
		return []string{sharedText(argument), sharedText(part[place])}
	case writes && argument != nil && argument[0] != '{':
		return []string{sharedText(argument)}
	}
	return []string{anyValue}
}

// mayBeWritten reports whether a write of unknown outcome may have written v before an op.
func (o origins) mayBeWritten(v keyedValue, before int) bool {
	return slices.ContainsFunc([]keyedValue{v, {v.key, anyValue}}, func(v keyedValue) bool {
		s, ok := o.unsure[v]
		return ok && s.Begin < before
	})
}

// judge reports the reads that no write explains. absent are the reads that found no key.
func (o origins) judge(absent []histories.Span) {
	defer func() { o.Key = "" }()
	absentByKey := map[int][]histories.Span{}
	for _, s := range absent {
		absentByKey[o.h.KeyID(s.Begin)] = append(absentByKey[o.h.KeyID(s.Begin)], s)
	}
	assumed := never
	for rest := o.calls; len(rest) > 0; {
		calls := leading(rest, func(c versions.Call) bool { return c.Key == rest[0].Key })
		rest = rest[len(calls):]
		o.Key = display.Name(string(o.h.Key(calls[0].Begin)))
		assumed = min(assumed, o.judgeValues(calls, o.judgeAbsent(calls, absentByKey[calls[0].Key])))
	}
	if assumed != never {
		o.Skipped(fmt.Sprintf("the origin of oldest versions, which count as initial values: no client wrote the one that op %d read", assumed))
	}
}

// leading returns the longest prefix of calls that all satisfy is.
func leading(calls []versions.Call, is func(versions.Call) bool) []versions.Call {
	n := 0
	for n < len(calls) && is(calls[n]) {
		n++
	}
	return calls[:n]
}

// judgeAbsent reports the reads that found no key after a call had shown a value, unless a deletion
// may explain them. It returns the completion of a read which shows that the key began without a
// value, or never.
func (o origins) judgeAbsent(calls []versions.Call, absent []histories.Span) (empty int) {
	shown, deleted := versions.Call{End: never}, never
	for _, c := range calls {
		switch {
		case c.Value == "null" && c.Write:
			deleted = min(deleted, c.Begin)
		case c.Value != "null" && (c.Write || c.Version > 0) && c.End < shown.End:
			shown = c
		}
	}
	if s, ok := o.unsure[keyedValue{calls[0].Key, "null"}]; ok {
		deleted = min(deleted, s.Begin)
	}
	empty = never
	for _, s := range absent {
		switch {
		case deleted < s.End:
			o.Undecided(fmt.Sprintf("op %d (read) has no version, and may show the deletion in op %d: want null with the version of the deletion", s.End, deleted))
		case shown.End < s.Begin:
			o.Addf("stale-read", []int{shown.End, s.End}, "op %d found no value, although op %d had shown version %d before op %[1]d began", s.End, shown.End, shown.Version)
		default:
			empty = min(empty, s.End)
		}
	}
	return empty
}

// judgeValues reports the first read of each value of one key that no write explains. The oldest
// version counts as the initial value, unless the read empty has found no key, or a failed write
// has that value. The result is the read of such an initial value, or never.
func (o origins) judgeValues(calls []versions.Call, empty int) (assumed int) {
	assumed = never
	oldest := calls[0]
	explained := map[string]bool{}
	for rest := calls; len(rest) > 0; {
		first := rest[0]
		version := leading(rest, func(c versions.Call) bool { return c.Version == first.Version })
		rest = rest[len(version):]
		v := keyedValue{first.Key, first.Value}
		failed, tried := o.failed[v]
		tried = tried && failed.Begin < first.End
		isZero := slices.Contains([]string{"null", "0", `""`}, first.Value)
		ops := []int{first.End}
		if first != oldest {
			ops = append(ops, oldest.End)
		} else if empty != never {
			ops = append(ops, empty)
		}
		switch {
		case explained[first.Value], slices.ContainsFunc(version, func(c versions.Call) bool { return c.Write }), o.mayBeWritten(v, first.End):
		case first == oldest && (first.Version <= 0 || first.Value == "null"):
		case first == oldest && empty == never && (!tried || isZero || o.h.F(failed.Begin) == "cas"):
			assumed = first.End
		case tried:
			o.Addf("aborted-read", append(ops, failed.End), "op %d read %.80s as version %d, but its write failed (op %d)", first.End, first.Value, first.Version, failed.End)
		default:
			o.Addf("unexpected", ops, "op %d read %.80s as version %d, which no client had written", first.End, first.Value, first.Version)
		}
		for _, c := range version {
			explained[c.Value] = true
		}
	}
	return assumed
}
