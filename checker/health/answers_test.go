package health

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// Each history has a fault, and then two requests at n1 that take a second or more.
func TestAnswersBlamesOnlyTheService(t *testing.T) {
	crash := histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord}
	for _, c := range []struct {
		fault  string
		during []histories.Op
		want   checker.Verdict
	}{
		{`"kind":"pause","targets":["n2"]`, nil, checker.Invalid},
		{`"kind":"pause","targets":["n2"]`, []histories.Op{crash}, checker.Valid},
		{`"kind":"blackhole","targets":["n2"]`, nil, checker.Invalid},
		{`"kind":"blackhole","params":{"from":"n1","to":"n2"}`, nil, checker.Invalid},
		{`"kind":"blackhole","targets":["n1"]`, nil, checker.Valid},
		{`"kind":"reply-loss","params":{"from":"clients","to":"n1"}`, nil, checker.Valid},
		{`"kind":"reply-loss","params":{"links":{"clients":["n1"]}}`, nil, checker.Valid},
		{`"kind":"disk","targets":["n1"]`, nil, checker.Valid},
	} {
		inject := histories.Op{Process: histories.Named("nemesis/x"), F: histories.Inject, Value: json.RawMessage(`{"id":"f","verified":true,` + c.fault + `}`)}
		var ops []histories.Op
		for i, op := range []histories.Op{inject, {F: "add", Node: "n1"}, {F: "add", Node: "n1"}} {
			begin, end := op, op
			begin.Type, end.Type = histories.Invoke, histories.OK
			ops = append(ops, begin, end)
			if i == 0 {
				ops = append(ops, c.during...)
			}
		}
		r := Answers(AnswersOptions{Nodes: []string{"n1"}, Within: time.Second / 2}).Check(t.Context(), inTurn(t, ops...))
		if r.Verdict != c.want {
			t.Errorf("%+v: %v %s", c, r.Verdict, r.Why)
		}
	}
}
