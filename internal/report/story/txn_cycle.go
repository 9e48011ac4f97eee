package story

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// cycleMax is the number of transactions in the longest cycle that is told step by step.
const cycleMax = 8

// conflict returns a sentence with one step for each transaction of a cycle, a lost update, or
// diverging reads. It returns nil for other anomalies.
func (s *scene) conflict() []Sentence {
	if !s.onlyClients() {
		return nil
	}
	switch s.Kind {
	case "lost-update":
		return s.lostUpdate()
	case "incompatible-order":
		return s.divergence()
	}
	cycle, _ := fact.Cycle.In(s.Facts)
	n := len(cycle)
	if n < 2 || n > cycleMax || slices.ContainsFunc(cycle, func(d fact.Dependency) bool { return !slices.Contains(s.ops, d.Op) }) {
		return nil
	}
	heading := "Two transactions fit in neither order:"
	if n > 2 {
		heading = fmt.Sprintf("%d transactions fit in no order. Each must precede the next, and the last the first:", n)
	} else if cycle[0].Type == "rw" && cycle[1].Type == "rw" && cycle[0].Key != cycle[1].Key {
		heading = "Two transactions each missed a write of the other (write skew):"
	}
	var steps []Step
	w := s.writeWords()
	for i, out := range cycle {
		before, next := cycle[(i+n-1)%n], cycle[(i+1)%n]
		clauses := slices.Compact(appendSome(appendSome(nil, w.follows(before)), w.precedes(out, next.Op)))
		steps = append(steps, s.transactionStep(out.Op, strings.Join(clauses, ", and ")))
	}
	return []Sentence{{Text: heading, Steps: steps}}
}

// transactionStep returns the step in which the transaction of op i did something.
func (s *scene) transactionStep(i int, did string) Step {
	if did == "" {
		did = "ran " + s.request(i)
	}
	if s.h.Type(i) != histories.OK {
		did += " (its outcome is unknown)"
	}
	step := Step{Text: fmt.Sprintf("op %d %s %s", i, s.party(i, "on"), did)}
	if s.timed() { // otherwise the time is the op's number again
		step.Time = s.time(i)
	}
	return step
}

// writeWords are the words for a write to a list, or to a register.
type writeWords struct{ noun, verb, within string }

// writeWords returns the words for the objects of the anomaly.
func (s *scene) writeWords() writeWords {
	appends := func(i int) bool { return bytes.Contains(s.h.Value(s.begin(i)), []byte(`["append"`)) }
	if slices.ContainsFunc(s.ops, appends) {
		return writeWords{"append", "appended", "in"}
	}
	return writeWords{"write", "wrote", "from"}
}

func keyName(key fact.Text) string { return "key " + strings.Trim(value(json.RawMessage(key)), `"`) }

func (w writeWords) did(d fact.Dependency) string {
	return fmt.Sprintf("%s %s to %s", w.verb, value(json.RawMessage(d.Write)), keyName(d.Key))
}

// follows returns the clause by which a transaction comes after the one with the dependency d.
func (w writeWords) follows(d fact.Dependency) string {
	switch d.Type {
	case "wr":
		return fmt.Sprintf("read the %s of op %d %s %s", value(json.RawMessage(d.Write)), d.Op, w.within, keyName(d.Key))
	case "ww":
		return fmt.Sprintf("%s after the %s of op %d", w.did(d), w.noun, d.Op)
	case "rw":
		return w.did(d)
	case "process":
		return fmt.Sprintf("followed op %d in the same process", d.Op)
	}
	return fmt.Sprintf("began after op %d had completed", d.Op)
}

// precedes returns the clause by which a transaction with the dependency d comes before the op next. It
// returns "" if the clause of next says it all.
func (w writeWords) precedes(d fact.Dependency, next int) string {
	switch d.Type {
	case "wr":
		return w.did(d)
	case "ww":
		return fmt.Sprintf("changed %s before op %d did", keyName(d.Key), next)
	case "rw":
		return fmt.Sprintf("read %s without the %s of op %d", keyName(d.Key), value(json.RawMessage(d.Write)), next)
	}
	return ""
}

// onKey returns the steps of op i on the anomaly's key.
func (s *scene) onKey(i int) []microOp {
	return slices.DeleteFunc(s.microOps(i), func(m microOp) bool { return strings.Trim(string(m[1]), `"`) != s.Key })
}

// divergence tells where two reads of the anomaly's list begin to differ.
func (s *scene) divergence() []Sentence {
	if len(s.ops) != 2 {
		return nil
	}
	for _, first := range s.onKey(s.ops[0]) {
		for _, second := range s.onKey(s.ops[1]) {
			lists := [2][]json.RawMessage{parts(first[2]), parts(second[2])}
			for at := range min(len(lists[0]), len(lists[1])) {
				if bytes.Equal(lists[0][at], lists[1][at]) {
					continue
				}
				var steps []Step
				for n, i := range s.ops {
					steps = append(steps, s.transactionStep(i, "read "+value(lists[n][at])+" there"))
				}
				return []Sentence{{Text: fmt.Sprintf("Two reads of key %s disagree about element %d of its list:", clip(s.Key, 70), at+1), Steps: steps}}
			}
		}
	}
	return nil
}

// lostUpdate tells what two transactions read from the anomaly's key, and then wrote to it.
func (s *scene) lostUpdate() []Sentence {
	var steps []Step
	for _, i := range s.ops {
		onKey := s.onKey(i)
		write := slices.IndexFunc(onKey, func(m microOp) bool { return string(m[0]) != `"r"` })
		if len(s.ops) != 2 || write < 1 {
			return nil
		}
		steps = append(steps, s.transactionStep(i, fmt.Sprintf("read %s, and %s %s", ending(onKey[0][2]), s.writeWords().verb, value(onKey[write][2]))))
	}
	return []Sentence{{Text: "Two transactions read the same state of key " + clip(s.Key, 70) + ", and both changed it:", Steps: steps}}
}

// ending returns a value for display. Of a long list it has only the last elements.
func ending(raw json.RawMessage) string {
	const shown = 4
	if all := parts(raw); len(all) > shown {
		return "[…," + value(histories.Encode(all[len(all)-shown:]))[1:]
	}
	return value(raw)
}
