package shapes

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// sighting is a value of an object, with the op that has it.
type sighting struct {
	op    int
	value []byte
}

// values compares what the clients of a history wrote with what they read. Null is no value.
type values struct {
	written   map[string]int  // the first op that tries to write each value; -1 for an initial one
	example   int             // an op that writes a value, or -1
	shapes    map[shape]bool  // of the written values
	layouts   map[string]bool // of the written values, by layoutOf
	members   map[string]bool // of the written objects, each as name:value
	parts     map[string]int  // the elements and members of written values, and an op that has each
	read      []sighting      // of the sampled calls, and of those that anomalies name
	unwritten []sighting      // those of read that nobody wrote
}

// shape is a list or an object with the depth of its nesting. The zero shape is that of all scalars,
// so that text in place of a number is a wrong value, and not a wrong shape.
type shape struct {
	kind  kind
	depth int
}

func shapeOf(value []byte) shape {
	s := shape{kind: kindOf(value) & structured}
	for i, depth := 0, 0; s.kind != 0 && i < len(value); i++ {
		switch value[i] {
		case '[', '{':
			depth++
			s.depth = max(s.depth, depth)
		case ']', '}':
			depth--
		case '"':
			end, _ := jsontext.SkipValue(value, i, 0)
			i = max(i, end-1)
		}
	}
	return s
}

// layoutOf returns the names of an object's members, or a comma for each element of a list.
func layoutOf(value []byte) string {
	var layout []byte
	jsontext.Elements(value, func([]byte) { layout = append(layout, ',') })
	jsontext.Members(value, func(name, _ []byte) bool {
		layout = append(append(layout, name...), ':')
		return true
	})
	return string(layout)
}

// eachPart calls yield with the elements of a list, or with the values of an object's members.
func eachPart(value []byte, yield func(part []byte)) {
	if !jsontext.Elements(value, yield) {
		jsontext.Members(value, func(_, member []byte) bool {
			yield(member)
			return true
		})
	}
}

// values returns the values that the operations of the workload wrote and read.
func (j *judgement) values() *values {
	v := &values{written: map[string]int{}, example: -1, shapes: map[shape]bool{}, layouts: map[string]bool{}, members: map[string]bool{}, parts: map[string]int{}}
	roles := map[string]meaning.Role{}
	var reads []int
	for _, o := range j.w.Ops {
		roles[o.Name] = o.Role
		for _, call := range j.of(o.Name).sample {
			reads = append(reads, call.End)
		}
	}
	for call := range j.h.Spans() {
		op := call.Begin
		if j.w.Is(meaning.LateValues) && call.Outcome == histories.OK && j.h.Value(op) == nil {
			op = call.End
		}
		j.eachWritten(roles[j.h.F(op)], op, func(value []byte) { v.write(op, value) })
	}
	if init, ok := OptionOf(j.Choice.Options, "init"); ok && json.Valid([]byte(init)) {
		initial := []byte(jsontext.Text([]byte(init)))
		v.written[string(initial)] = -1
		eachPart(initial, func(part []byte) { v.written[string(part)] = -1 })
	}
	for _, a := range j.result.Anomalies {
		reads = append(reads, a.Ops...)
	}
	slices.Sort(reads)
	for _, op := range slices.Compact(reads) {
		if j.h.Type(op) == histories.OK {
			j.eachRead(roles[j.h.F(op)], op, func(value []byte) { v.see(op, value) })
		}
	}
	return v
}

func (v *values) write(op int, value []byte) {
	if _, known := v.written[string(value)]; known || jsontext.Null(value) {
		return
	}
	v.written[string(value)], v.shapes[shapeOf(value)], v.layouts[layoutOf(value)] = op, true, true
	if v.example < 0 {
		v.example = op
	}
	eachPart(value, func(part []byte) { v.parts[string(part)] = op })
	jsontext.Members(value, func(name, member []byte) bool {
		v.members[string(name)+":"+string(member)] = true
		return true
	})
}

func (v *values) see(op int, value []byte) {
	if jsontext.Null(value) {
		return
	}
	v.read = append(v.read, sighting{op, value})
	if !v.isWritten(value) {
		v.unwritten = append(v.unwritten, sighting{op, value})
	}
}

func (v *values) isWritten(value []byte) bool {
	_, ok := v.written[string(value)]
	return ok
}

// eachWritten calls yield with the values that an op writes.
func (j *judgement) eachWritten(r meaning.Role, op int, yield func([]byte)) {
	switch r {
	case meaning.Writes:
		value := j.h.Value(op)
		// The models set and log pair a value with its result.
		if part, n := jsontext.Parts(value); n == 2 && j.Choice.Checker == "linearizable" && j.w.Is(meaning.Collects) && j.w.Has("read") &&
			(j.h.Type(op) == histories.OK || kindOf(part[1])&^boolean == 0) {
			value = part[0]
		}
		yield(value)
	case meaning.Swaps:
		part, _ := jsontext.Parts(j.h.Value(op))
		yield(part[1])
	case meaning.Transacts:
		j.eachMop(op, false, yield)
	}
}

// eachRead calls yield with the values that a successful op returns.
func (j *judgement) eachRead(r meaning.Role, op int, yield func([]byte)) {
	switch r {
	case meaning.ReturnsOne:
		yield(j.h.Value(op))
	case meaning.ReturnsAll, meaning.ReturnsAny:
		if value := j.h.Value(op); !jsontext.Elements(value, yield) && r == meaning.ReturnsAny {
			yield(value)
		}
	case meaning.Transacts:
		j.eachMop(op, true, func(value []byte) {
			if !j.w.Is(meaning.Collects) || !jsontext.Elements(value, yield) {
				yield(value)
			}
		})
	}
}

// eachMop calls yield with the value of each read of a transaction, or else of each write.
func (s *survey) eachMop(op int, reads bool, yield func([]byte)) {
	jsontext.Elements(s.h.Value(op), func(mop []byte) {
		part, n := jsontext.Parts(mop)
		switch name := bytes.Trim(part[0], `":`); {
		case string(name) == "abort", string(name) == "poll" && n == 3 && !reads:
		case string(name) == "poll" && n == 3: // a key, and [[offset, message], …]
			jsontext.Elements(part[2], func(record []byte) { yield(messageOf(record)) })
		case string(name) == "poll" && reads: // {key: [[offset, message], …]}
			eachPart(part[1], func(records []byte) { jsontext.Elements(records, func(record []byte) { yield(messageOf(record)) }) })
		case string(name) == "send" && !reads && s.h.Type(op) == histories.OK:
			yield(messageOf(part[2]))
		case bytes.HasPrefix(name, []byte("r")) == reads:
			yield(part[2])
		}
	})
}

// messageOf returns the message of a log's record, which is [offset, message].
func messageOf(record []byte) []byte {
	part, _ := jsontext.Parts(record)
	return part[1]
}

// mayHaveUnwritten reports whether a value that nobody wrote can have decided the verdict. It saves
// a pass over all transactions or registers, whose checkers name such values.
func (j *judgement) mayHaveUnwritten() bool {
	if j.w.Ops[0].Role == meaning.Transacts && j.Choice.Checker != "linearizable" || j.w.Is(meaning.JoinsKeys) {
		return slices.ContainsFunc(j.result.Anomalies, func(a checker.Anomaly) bool { return kinds.TraitsOf(a.Kind).Unwritten })
	}
	return j.result.Verdict == checker.Invalid || j.w.Is(meaning.IgnoresUnwritten)
}

// suggestInit adds a suggestion to the result if an initial value explains the values that
// nobody wrote.
func (j *judgement) suggestInit() {
	if _, given := OptionOf(j.Choice.Options, "init"); given || j.w.Is(meaning.SuggestsItsInit) || j.result.Verdict == checker.Valid || !j.mayHaveUnwritten() {
		return
	}
	for _, init := range j.likelyInits() {
		g := j.Guard
		g.Brief, g.Choice.Options = true, append(slices.Clone(g.Choice.Options), "init="+string(init))
		r := g.check(j.ctx, j.original)
		advice := "with the initial value " + abridged(init) + " the history is " + r.Verdict.String() + ": if that is right, pass --option " + shell.Word("init="+string(init))
		switch {
		case j.result.Verdict != checker.Invalid && decides(r):
			j.result.Why, j.result.Reasons = reason.Fields(append(reason.Of(j.result.Why, j.result.Reasons), reason.Reason{Why: advice})...)
		case r.Verdict == checker.Valid:
			j.result.Anomalies[0].Why += "; " + advice
		default:
			continue
		}
		return
	}
}

// initMax is the length of the longest initial value that is suggested.
const initMax = 120

// likelyInits returns initial values with which the reads may have no value that nobody wrote.
func (j *judgement) likelyInits() (inits [][]byte) {
	if reads := j.of("read"); !j.w.Is(meaning.Matches) && reads.answered == number { // a counter
		first := j.h.Value(reads.sample[0].End)
		n, _ := jsontext.Integer(first)
		for _, add := range j.of("add").sample {
			if amount, _ := jsontext.Integer(j.h.Value(add.Begin)); add.End < reads.sample[0].End {
				n -= amount
			}
		}
		if n <= 0 { // adds were lost
			return nil
		}
		return [][]byte{histories.Encode(n)}
	}
	var unwritten [][]byte
	for _, s := range j.values().unwritten {
		if len(unwritten) < initMax && !slices.ContainsFunc(unwritten, func(other []byte) bool { return bytes.Equal(other, s.value) }) {
			unwritten = append(unwritten, s.value)
		}
	}
	switch {
	case len(unwritten) == 0:
	case j.w.Is(meaning.Collects):
		inits = append(inits, jsonList(unwritten))
	default:
		inits = append(inits, unwritten[0])
	}
	return slices.DeleteFunc(inits, func(init []byte) bool { return len(init) > initMax })
}
