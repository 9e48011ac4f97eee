package linear

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// SetCall is a call on a set.
type SetCall struct {
	f string
	// value is the element, as JSON text. For a read it has all elements, in the form of a state.
	value string
	// result is "true" or "false", or "" if the call has none.
	result string
}

// String returns the call as text: "add 3 → true".
func (c SetCall) String() string {
	switch {
	case c.f == "read":
		return "read → " + describeLines(c.value)
	case c.result == "":
		return c.f + " " + c.value
	}
	return c.f + " " + c.value + " → " + c.result
}

// found reports whether the call's result shows that the element was in the set before. It
// has no meaning for a call without a result.
func (c SetCall) found() bool { return (c.result == "true") != (c.f == "add") }

// Set returns the model of a set, initially empty: add(v), remove(v), contains(v), and read()
// → [v, …]. The first three complete with [v, true] or [v, false]; for add and remove, true
// means that the set changed. An add or remove that completes with v took effect, and may
// have changed nothing.
//
// The state is the JSON text of the elements, sorted, each followed by a newline.
func Set() Model[string, SetCall] { return setFrom(nil) }

func declareSet() NamedModel {
	return NamedModel{
		Name:    "set",
		Doc:     "add v, remove v, contains v, each → [v, true or false]; add and remove also → v; read → [v, …]",
		Example: "--option init=[1,2]",
		checker: setByName,
	}
}

// setByName creates the checker for a set.
func setByName(o Options, r RegisterOptions) (checker.Checker, error) {
	m, err := configured(Set(), r)
	if err != nil {
		return nil, err
	}
	return withExcerpts(Linearizable(m, o), narrowReads(m)), nil
}

// byElement makes each element of a set an object, unless a call reads the whole set. Then a
// search, if one is needed, has the calls of one element only.
func byElement(part []span[SetCall]) (pieces [][]span[SetCall], _ error) {
	piece := map[string]int{}
	for _, s := range part {
		if s.call.f == "read" {
			return [][]span[SetCall]{part}, nil
		}
		k, ok := piece[s.call.value]
		if !ok {
			k, piece[s.call.value], pieces = len(pieces), len(pieces), append(pieces, nil)
		}
		pieces[k] = append(pieces[k], s)
	}
	return pieces, nil
}

// narrowReads returns a function for withExcerpts. It removes from reads the elements that only
// calls outside the excerpt added.
func narrowReads(m Model[string, SetCall]) func(histories.History, checker.Anomaly, []histories.Op) bool {
	return func(h histories.History, _ checker.Anomaly, ops []histories.Op) (edited bool) {
		if !slices.ContainsFunc(ops, func(op histories.Op) bool { return op.F == "read" }) {
			return false
		}
		foreign := map[string]bool{}
		for at := range h.Spans() {
			if op := h.At(at.Begin); op.F == "add" && at.Outcome != histories.Fail && string(op.Key) == string(ops[0].Key) {
				element, _ := elementOf(op.Value)
				foreign[element] = true
			}
		}
		for element := range eachLine(m.Init) {
			delete(foreign, element)
		}
		for _, op := range ops {
			if element, _ := elementOf(op.Value); op.F == "add" {
				delete(foreign, element)
			}
		}
		for i, op := range ops {
			if all, _ := sortedElements(op.Value); op.F == "read" {
				if kept := slices.DeleteFunc(all, func(e string) bool { return foreign[e] }); len(kept) < len(all) {
					ops[i].Value, edited = json.RawMessage("["+strings.Join(kept, ",")+"]"), true
				}
			}
		}
		return edited
	}
}

// setFrom returns the model of a set with initial elements, which are sorted and distinct.
func setFrom(init []string) Model[string, SetCall] {
	return Model[string, SetCall]{
		Name:          "set",
		Init:          joinLines(init),
		Decode:        decodeSet,
		Step:          stepSet,
		queries:       spread.Reads("read", "contains").Telling(reportsChange),
		Reads:         func(c SetCall) bool { return c.f == "contains" || c.f == "read" },
		Describe:      SetCall.String,
		DescribeState: describeLines,
		replay:        func() func(SetCall) bool { return replaySet(joinLines(init)) },
		partition:     byElement,
		withInit: func(raw json.RawMessage) (Model[string, SetCall], error) {
			held, ok := sortedElements(raw)
			if !ok {
				return setFrom(init), fmt.Errorf("init %s: want the elements of a set, such as [1,2]", raw)
			}
			return setFrom(slices.Compact(held)), nil
		},
		values: &values[SetCall]{
			initial: init,
			finds: func(to []string, c SetCall) []string {
				switch {
				case c.f == "read":
					return slices.AppendSeq(to, eachLine(c.value))
				case c.result != "" && c.found():
					return append(to, c.value)
				}
				return to
			},
			writes: func(to []string, c SetCall) []string {
				if c.f == "add" && c.result != "false" {
					to = append(to, c.value)
				}
				return to
			},
		},
		fast:    func(part []span[SetCall]) (decision, bool) { return decideSet(part, init) },
		evident: func(part []span[SetCall]) *witness { return setCells(part, init).replaced(part) },
	}
}

// sortedElements returns the elements of a JSON array in canonical form, sorted.
func sortedElements(raw []byte) (all []string, ok bool) {
	ok = jsontext.Elements(raw, func(e []byte) { all = append(all, jsontext.Text(e)) })
	slices.Sort(all)
	return all, ok
}

// elementOf splits the value of an op into the element and the result. The value is [v, true],
// [v, false], [v, null] or v.
func elementOf(raw []byte) (element, result string) {
	if part, n := jsontext.Parts(raw); n == 2 {
		switch result = jsontext.Text(part[1]); result {
		case "true", "false":
			return jsontext.Text(part[0]), result
		case "null":
			return jsontext.Text(part[0]), ""
		}
	}
	return jsontext.Text(raw), ""
}

// decodeSet is the Decode of a set.
func decodeSet(c histories.Call) (SetCall, error) {
	s := SetCall{f: c.Invoke.F}
	if err := option.OneOf("f", s.f, []string{"add", "remove", "contains", "read"}); err != nil {
		return s, fmt.Errorf("op %d (set): %w", c.Invoke.Index, err)
	}
	if s.f != "read" {
		s.value, _ = elementOf(c.Invoke.Value)
	}
	if c.Complete.Type != histories.OK {
		return s, nil
	}
	if s.f == "read" {
		all, ok := sortedElements(c.Complete.Value)
		if !ok && !jsontext.Null(c.Complete.Value) {
			return s, fmt.Errorf("op %d (read): value %s: want the elements of the set, such as [1,2]", c.Complete.Index, c.Complete.Value)
		}
		s.value = joinLines(all)
		return s, nil
	}
	var element string
	if element, s.result = elementOf(c.Complete.Value); element != s.value || s.f == "contains" && s.result == "" {
		return s, fmt.Errorf("op %d (%s): value %s: want [%s,true] or [%[4]s,false]", c.Complete.Index, s.f, jsontext.Text(c.Complete.Value), s.value)
	}
	return s, nil
}

// reportsChange reports whether s is an update whose result says if the set changed.
func reportsChange(h histories.History, s histories.Span) bool {
	if s.Outcome != histories.OK {
		return false
	}
	_, result := elementOf(h.Value(s.End))
	return result != ""
}

// stepSet is the Step of a set.
func stepSet(s string, c SetCall) (string, bool) {
	if c.f == "read" {
		return s, s == c.value
	}
	at, found := findLine(s, c.value, strings.Compare)
	switch {
	case c.result != "" && c.found() != found:
		return s, false
	case c.f == "add" && !found:
		return s[:at] + c.value + "\n" + s[at:], true
	case c.f == "remove" && found:
		return s[:at] + s[at+len(c.value)+1:], true
	}
	return s, true
}
