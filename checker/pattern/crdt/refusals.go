package crdt

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// judgeRefusals reports replicas of a sequence that refuse an update with the error o.Missing,
// although they have accepted an insertion of that element, or after it. A deleted element still
// takes insertions after it, but no second deletion.
func judgeRefusals(f *checker.Findings, h histories.History, o Options) {
	if o.Missing == "" || !o.Durable {
		return
	}
	type element struct{ key, node, id string }
	known := map[element]int{} // the first acknowledgement that shows it
	deletions := map[element]int{}
	for s := range h.Spans() {
		if h.F(s.Begin) == "delete" && s.Outcome != histories.Fail {
			deletions[element{key: string(h.Key(s.Begin)), id: jsontext.Text(h.Value(s.Begin))}]++
		}
	}
	for s := range h.Spans() {
		value, inserts := h.Value(s.Begin), h.F(s.Begin) == "insert"
		at := func(id []byte) element {
			return element{string(h.Key(s.Begin)), records.NodeOf(h, s.Begin), jsontext.Text(id)}
		}
		switch {
		case s.Outcome == histories.OK && inserts:
			for _, member := range []string{"id", "after"} {
				if id := jsontext.Field(value, member); !jsontext.Null(id) && known[at(id)] == 0 {
					known[at(id)] = s.End
				}
			}
		case s.Outcome == histories.Fail && h.Error(s.End) == o.Missing:
			e := at(value)
			if inserts {
				e = at(jsontext.Field(value, "after"))
			}
			mayBeDeleted := !inserts && deletions[element{key: e.key, id: e.id}] > 0
			if shown := known[e]; shown > 0 && shown < s.Begin && !mayBeDeleted {
				f.Addf("misclassified", []int{shown, s.End}, "%s refused op %d with the error %q, although op %d shows that it has element %s", e.node, s.End, o.Missing, shown, e.id)
			}
		}
	}
}
