package linear

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// queries says which calls of a model ask for the state of an object. The zero value is for models
// without such calls, such as locks.
type queries struct {
	noun string // for sentences: "read", "dequeue"
	// roles returns what the call with an invocation does, whatever its outcome.
	roles func(h histories.History, op int) (asks, updates bool)
}

// queriesNamed returns the queries of a model whose operations fs ask, while the others update.
func queriesNamed(fs ...string) queries {
	return queries{strings.Join(fs, " or "), func(h histories.History, op int) (asks, updates bool) {
		asks = slices.Contains(fs, h.F(op))
		return asks, !asks
	}}
}

// transactionQueries are the queries of a model whose calls are lists of micro-operations.
var transactionQueries = queries{"read", func(h histories.History, op int) (asks, updates bool) {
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

// weigh makes the verdict Vacuous if clients asked for the state, and no answer could have shown an
// update. If they never asked, the verdict stays, and the result says what it lacks.
func (q queries) weigh(f *checker.Findings, h histories.History) {
	if q.roles == nil {
		return
	}
	updated := slices.Repeat([]int{never}, len(h.Keys())+1) // by KeyID + 1: the first update that did not fail
	for s := range h.Spans() {
		k := h.KeyID(s.Begin) + 1
		if updated[k] != never || s.Outcome == histories.Fail || slices.Contains(checker.OwnOperations, h.F(s.Begin)) {
			continue
		}
		if _, updates := q.roles(h, s.Begin); updates {
			updated[k] = s.Begin
		}
	}
	asked, answered, unanswered := false, false, never
	for s := range h.Spans() {
		if asks, _ := q.roles(h, s.Begin); !asks {
			continue
		}
		afterUpdate := updated[h.KeyID(s.Begin)+1] < s.End
		if afterUpdate && s.Outcome == histories.OK {
			return
		}
		asked, answered = true, answered || s.Outcome == histories.OK
		if afterUpdate {
			unanswered = min(unanswered, s.Begin)
		}
	}
	switch {
	case !asked:
		f.Skipped("whether updates can be read: the history has no " + q.noun)
	case !answered:
		f.Vacuous("no " + q.noun + " succeeded")
	case unanswered != never:
		f.Vacuous(fmt.Sprintf("no %s of an updated object succeeded, from op %d on", q.noun, unanswered))
	}
}
