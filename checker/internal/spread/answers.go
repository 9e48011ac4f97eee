package spread

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Queries says which calls of a workload ask for the state of an object. The zero value is for workloads
// without such calls, such as locks.
type Queries struct {
	noun string // for sentences: "read", "dequeue"
	// roles returns what the call with an invocation does. The outcome does not matter.
	roles func(h histories.History, op int) (asks, updates bool)
	// tells reports whether the outcome of an update depends on the state, as that of a cas does. It may be nil.
	tells func(histories.History, histories.Span) bool
}

// Telling returns q for a workload in which some updates show the state too. They stand in for
// the queries of a history that has none.
func (q Queries) Telling(tells func(histories.History, histories.Span) bool) Queries {
	q.tells = tells
	return q
}

// Succeeded is the argument of Telling if each update answers with something of the state, such as a version.
func Succeeded(_ histories.History, s histories.Span) bool { return s.Outcome == histories.OK }

// Reads returns the Queries of a workload whose operations fs ask, while the others update.
func Reads(fs ...string) Queries {
	return Queries{noun: strings.Join(fs, " or "), roles: func(h histories.History, op int) (asks, updates bool) {
		asks = slices.Contains(fs, h.F(op))
		return asks, !asks
	}}
}

// Transactions are the Queries of a workload whose calls are lists of micro-operations.
var Transactions = Queries{noun: "read", roles: func(h histories.History, op int) (asks, updates bool) {
	value := h.Value(op)
	if value == nil && h.Pair(op) >= 0 {
		value = h.Value(h.Pair(op))
	}
	jsontext.Elements(value, func(mop []byte) {
		part, _ := jsontext.Parts(mop)
		reads := bytes.HasPrefix(part[0], []byte(`"r`))
		asks, updates = asks || reads, updates || !reads
	})
	return asks, updates
}}

// Weigh makes the verdict Vacuous if no answer could have shown an update, or if all updates were refused.
// It weighs the whole history, so one object with such an answer suffices.
func (q Queries) Weigh(f *checker.Findings, h histories.History) {
	if q.roles == nil {
		return
	}
	a := q.answers(h)
	told := func() bool { return q.tells != nil && q.followsUpdate(h, q.tells) }
	switch {
	case !a.asked && told():
		f.Skipped("whether updates can be read: the history has no " + q.noun)
	case !a.asked:
		f.Vacuous("the history has no " + q.noun + ", so no operation could have shown a violation")
	case !a.answered:
		f.Vacuous("no " + q.noun + " succeeded")
	case a.unanswered > 0:
		f.Vacuous(q.silence(a))
	case !q.followsUpdate(h, q.isAnswer) && !told() && !q.findsData(h):
		f.Vacuous("no " + q.noun + " succeeded after an update of its object had begun")
	default:
		f.Vacuous(q.refused(h))
	}
}

// Asked reports whether h has a query.
func (q Queries) Asked(h histories.History) bool { return q.roles != nil && q.answers(h).asked }

// Answered reports whether a query of h has succeeded.
func (q Queries) Answered(h histories.History) bool { return q.answers(h).answered }

// findsData reports whether a query returned more than an untouched object has. Such a result can
// contradict the initial value, or another result.
func (q Queries) findsData(h histories.History) bool {
	found := false
	for s := range h.Spans() {
		if !q.isAnswer(h, s) {
			continue
		}
		switch result := h.Value(s.End); {
		case h.F(s.Begin) == "txn":
			jsontext.Elements(result, func(mop []byte) {
				part, _ := jsontext.Parts(mop)
				found = found || bytes.HasPrefix(part[0], []byte(`"r`)) && content(part[2]) != ""
			})
		case h.F(s.Begin) == "contains":
			part, _ := jsontext.Parts(result)
			found = string(part[1]) == "true"
		default:
			found = content(result) != ""
		}
		if found {
			return true
		}
	}
	return false
}

// isAnswer reports whether s is a successful query.
func (q Queries) isAnswer(h histories.History, s histories.Span) bool {
	asks, _ := q.roles(h, s.Begin)
	return asks && s.Outcome == histories.OK
}

// followsUpdate reports whether one of the selected calls ended after another call had begun to update its
// object. A failed update counts, since the answer could have shown its value. A transaction that updates and
// asks may show its own update.
func (q Queries) followsUpdate(h histories.History, selected func(histories.History, histories.Span) bool) bool {
	updated := make([]bool, len(h.Keys())+1) // by KeyID + 1, among the calls so far
	lastEnd := make([]int, len(h.Keys())+1)  // of the selected calls so far
	for s := range h.Spans() {
		if slices.Contains(checker.OwnOperations, h.F(s.Begin)) {
			continue
		}
		k, shows := h.KeyID(s.Begin)+1, selected(h, s)
		asks, updates := q.roles(h, s.Begin)
		if shows && (updated[k] || asks && updates) || updates && s.Begin < lastEnd[k] {
			return true
		}
		updated[k] = updated[k] || updates
		if shows {
			lastEnd[k] = max(lastEnd[k], s.End)
		}
	}
	return false
}

// Unserved is Weigh for checkers that have rules of their own for short histories. It returns the reason for a
// vacuous verdict if Enough updates, or Enough queries of updated objects, were all in vain, and else "".
func (q Queries) Unserved(h histories.History) string {
	if a := q.answers(h); a.unanswered >= Enough {
		return q.silence(a)
	}
	return q.refused(h)
}

// answers says what has become of the queries.
type answers struct {
	asked, answered bool
	// unanswered counts the queries of updated objects if none of them succeeded, and first is the earliest.
	unanswered, first int
}

func (q Queries) answers(h histories.History) (a answers) {
	updated := slices.Repeat([]int{histories.Never}, len(h.Keys())+1) // by KeyID + 1: the first update that did not fail
	for s := range h.Spans() {
		k := h.KeyID(s.Begin) + 1
		if updated[k] != histories.Never || s.Outcome == histories.Fail || slices.Contains(checker.OwnOperations, h.F(s.Begin)) {
			continue
		}
		if _, updates := q.roles(h, s.Begin); updates {
			updated[k] = s.Begin
		}
	}
	for s := range h.Spans() {
		if asks, _ := q.roles(h, s.Begin); !asks {
			continue
		}
		a.asked, a.answered = true, a.answered || s.Outcome == histories.OK
		switch afterUpdate := updated[h.KeyID(s.Begin)+1] < s.End; {
		case !afterUpdate:
		case s.Outcome == histories.OK:
			return answers{asked: true, answered: true}
		case a.unanswered == 0:
			a.unanswered, a.first = 1, s.Begin
		default:
			a.unanswered++
		}
	}
	return a
}

func (q Queries) silence(a answers) string {
	return fmt.Sprintf("no %s of an updated object succeeded, from op %d on", q.noun, a.first)
}

// refused returns the reason for a vacuous verdict if h has Enough updates and none succeeded. Otherwise it
// returns "". Updates of unknown outcome count as successes if the results of queries change.
func (q Queries) refused(h histories.History) string {
	tried, anyUnknown := 0, false
	for s := range h.Spans() {
		if _, updates := q.roles(h, s.Begin); !updates || slices.Contains(checker.OwnOperations, h.F(s.Begin)) {
			continue
		}
		if s.Outcome == histories.OK {
			return ""
		}
		tried++
		anyUnknown = anyUnknown || s.Outcome != histories.Fail
	}
	if tried < Enough || anyUnknown && q.resultsChange(h) {
		return ""
	}
	return refusal(tried)
}

// resultsChange reports whether two equal queries of one object returned different results. It leaves out
// transactions, whose results differ by the keys that they name.
func (q Queries) resultsChange(h histories.History) bool {
	type query struct {
		key     int
		f       string
		element string // of contains
	}
	results := map[query]string{}
	for s := range h.Spans() {
		if asks, _ := q.roles(h, s.Begin); !asks || s.Outcome != histories.OK || h.F(s.Begin) == "txn" {
			continue
		}
		asked, result := query{key: h.KeyID(s.Begin), f: h.F(s.Begin)}, content(h.Value(s.End))
		if asked.f == "contains" {
			part, _ := jsontext.Parts(h.Value(s.End))
			asked.element = jsontext.Text(part[0])
		}
		if earlier, repeated := results[asked]; repeated && earlier != result {
			return true
		}
		results[asked] = result
	}
	return false
}

// content returns a text that is equal for results that may show the same state. A set may list its
// elements in any order, and an untouched object may read as null, 0 or [].
func content(result []byte) string {
	var elements []string
	if jsontext.Elements(result, func(e []byte) { elements = append(elements, jsontext.Text(e)) }) {
		slices.Sort(elements)
		return strings.Join(elements, ",")
	}
	if text := jsontext.Text(result); text != "null" && text != "0" {
		return text
	}
	return ""
}

func refusal(tried int) string {
	return fmt.Sprintf("nothing to check, since none of %d updates succeeded", tried)
}
