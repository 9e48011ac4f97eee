package classic

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestFinalDequeues(t *testing.T) {
	for _, test := range []struct {
		dequeues    string // node, and the result or the error; 1 and 2 were enqueued
		destructive bool
		says        string
	}{
		{"n1 1; n2 2", false, "valid"},
		{"n1 1; n1 null; n2 null", false, "invalid: op 1 enqueued 2, but it did not come out, although op 4 found the queue empty in the end"},
		{"n1 1; n1 null; n1 1", false, "invalid"},
		{"n1 1; n1 null; n2 not-leader", false, "invalid"},
		{"n1 null; n1 timeout", false, "invalid: 2 enqueued elements (1, 2) did not come out"},
		{"n1 1; n1 null; n2 refused", false, "unknown: possibly lost: 2; the final dequeues never found the queue empty at n2"},
		{"n2 null; n1 1; n1 null", false, "unknown: possibly lost: 2; the final dequeues never found the queue empty at n2"},
		{"n1 not-leader", false, "vacuous: no dequeue or drain succeeded"},
		{"n1 1; n1 timeout; n1 null", false, "unknown: possibly lost: 2; dequeues of unknown outcome"},
		{"n1 1; n1 timeout; n1 null", true, "valid"},
		{"n1 1; n1 timeout", true, "unknown"},
		{"n1 timeout; n1 null", true, "invalid"},
	} {
		lines := `{"process":0,"type":"ok","f":"enqueue","value":1}` + "\n" + `{"process":0,"type":"ok","f":"enqueue","value":2}` + "\n"
		for i, call := range strings.Split(test.dequeues, "; ") {
			node, result, _ := strings.Cut(call, " ")
			outcome := `"type":"ok","value":` + result
			switch result {
			case "timeout":
				outcome = `"type":"info"`
			case "refused", "not-leader":
				outcome = fmt.Sprintf(`"type":"fail","error":%q`, result)
			}
			lines += fmt.Sprintf(`{"process":%d,"f":"dequeue","node":%q,"final":true,%s}`+"\n", i+1, node, outcome)
		}
		once := false
		r := TotalQueue(TotalQueueOptions{ExactlyOnce: &once, Destructive: test.destructive}).Check(t.Context(), checkertest.ReadJSON(t, lines))
		says := r.Verdict.String() + ": " + r.Why
		for _, a := range r.Anomalies {
			says += a.Why
		}
		if !strings.HasPrefix(says, test.says) {
			t.Errorf("%s: %s, want %s", test.dequeues, says, test.says)
		}
	}
}

func TestUnfinishedDrainProvesNoLoss(t *testing.T) {
	const (
		enqueues = `{"process":0,"type":"ok","f":"enqueue","value":1}` + "\n" + `{"process":0,"type":"ok","f":"enqueue","value":2}` + "\n"
		empty    = `{"process":1,"type":"ok","f":"dequeue","node":"n1","final":true}` + "\n"
		drained  = `{"process":1,"type":"ok","f":"drain","node":"n1","value":[]}` + "\n"
	)
	for _, test := range []struct {
		end          string
		completeness histories.Completeness
		says         string
	}{
		{`{"process":1,"type":"ok","f":"dequeue"}`, histories.Complete, "unknown: possibly lost: 1, 2; the history has no drain"},
		{empty, histories.Complete, "invalid"},
		{empty, histories.Truncated, "unknown: possibly lost: 1, 2; the history was cut short"},
		{empty + `{"process":2,"type":"invoke","f":"dequeue","node":"n1","final":true}`, histories.Unmarked, "unknown: possibly lost: 1, 2; the history was cut short"},
		{drained, histories.Truncated, "invalid"},
		{drained + `{"process":2,"type":"fail","f":"drain","node":"n2"}`, histories.Complete, "unknown: possibly lost: 1, 2; no drain succeeded at n2"},
		{drained + `{"process":2,"type":"fail","f":"drain","node":"n2","error":"not-leader"}`, histories.Complete, "invalid"},
	} {
		h := checkertest.ReadJSON(t, enqueues+test.end).WithCompleteness(test.completeness)
		r := TotalQueue(TotalQueueOptions{Destructive: true}).Check(t.Context(), h)
		if says := r.Verdict.String() + ": " + r.Why; !strings.HasPrefix(says, test.says) {
			t.Errorf("%s: %s, want %s", test.end, says, test.says)
		}
	}
}
