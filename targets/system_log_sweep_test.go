package targets

import (
	"encoding/json"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

func TestLateCommitReopensItsOtherLogOnce(t *testing.T) {
	done := func(outcome histories.Type, f, value string) gen.Op {
		return gen.Op{Type: outcome, F: f, Node: "n1", Final: true, Value: json.RawMessage(value)}
	}
	load := logLoad{}.after([]gen.Op{done(histories.Info, "txn", `[["send",1,"a"],["send",2,"b"]]`)})
	finals := []gen.Op{
		done(histories.OK, "txn", `[["send",1,[0,"end of 1"]]]`),
		done(histories.OK, "txn", `[["send",2,[1,"end of 2"]]]`),
		done(histories.OK, "poll", `[["poll",2,[[0,"b"],[1,"end of 2"]]]]`),
		done(histories.OK, "txn", `[["send",1,[2,"new end of 1"]]]`),
		done(histories.OK, "poll", `[["poll",1,[[0,"end of 1"],[1,"a"],[2,"new end of 1"]]]]`),
	}
	for n, want := range map[int]bool{2: true, 3: false, 5: true} {
		if s := sweepIn(load, finals[:n]); s.closed[1] != want || !s.closed[2] {
			t.Errorf("after %d operations, the closed logs are %v", n, s.closed)
		}
	}
}

func TestFailedFinalSendGoesToEachNodeInTurn(t *testing.T) {
	refusal := func(node, f, value string) gen.Op {
		return gen.Op{Type: histories.Fail, Error: string(system.NotLeader), F: f, Node: node, Final: true, Value: json.RawMessage(value)}
	}
	var finals []gen.Op
	for _, node := range []string{"n1", "n2", "n3"} {
		finals = append(finals, refusal(node, "poll", `[["poll",1,0]]`))
	}
	if node := sweepIn(logLoad{}, finals).nextSender(1); node != "" {
		t.Errorf("the first send goes to %s, want any node", node)
	}
	for _, c := range []struct{ failed, next string }{{"n2", "n1"}, {"n1", "n3"}, {"n3", ""}} {
		finals = append(finals, refusal(c.failed, "send", `[["send",1,"end"]]`))
		if s := sweepIn(logLoad{}, finals); s.nextSender(1) != c.next || s.nextSender(2) != "" {
			t.Errorf("after a failure at %s, the logs 1 and 2 go to %q and %q; want %q and any node", c.failed, s.nextSender(1), s.nextSender(2), c.next)
		}
	}
}
