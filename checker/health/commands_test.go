package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// commanded returns the ops of a maintenance fault with one attempt of a command, which fails unless failure is "".
func commanded(id, command, failure string) []histories.Op {
	outcome := histories.OK
	if failure != "" {
		outcome = histories.Info
	}
	p, cause := histories.Named("nemesis/maintenance"), map[string]json.RawMessage{"fault": histories.Encode(id)}
	value := func(verified bool) json.RawMessage {
		return fmt.Appendf(nil, `{"id":%q,"kind":"maintenance","targets":["n1"],"verified":%v}`, id, verified)
	}
	return []histories.Op{
		{Process: p, Type: histories.Invoke, F: histories.Inject, Value: value(false)},
		{Process: administrator, Type: histories.Invoke, F: command, Node: "n1", Ext: cause},
		{Process: administrator, Type: outcome, F: command, Node: "n1", Ext: cause, Error: failure},
		{Process: p, Type: outcome, F: histories.Inject, Value: value(failure == "")},
		{Type: histories.Invoke, F: "read", Node: "n1"}, {Type: histories.OK, F: "read", Node: "n1"},
		{Process: p, Type: histories.Invoke, F: histories.Cure, Value: value(false)},
		{Process: p, Type: histories.OK, F: histories.Cure, Value: value(true)},
	}
}

func TestCommandThatNeverWorks(t *testing.T) {
	for _, c := range []struct {
		command, failure string
		serving          []string
		want             checker.Verdict
	}{
		{"drain", "exit code 1", []string{"n1"}, checker.Vacuous},
		{"compact", "exit code 1", []string{"n1"}, checker.Valid}, // it has worked before
		{"drain", histories.NotSent + ": n1 is down", []string{"n1"}, checker.Valid},
		{"drain", "refused", nil, checker.Valid}, // torture's own nodes
	} {
		h := inTurn(t, append(commanded("a", "compact", ""), commanded("b", c.command, c.failure)...)...)
		r := Stats(StatsOptions{Serving: c.serving}).Check(t.Context(), h)
		if r.Verdict != c.want || c.want == checker.Vacuous && !strings.Contains(r.Why, c.failure) {
			t.Errorf("%+v: %v: %s", c, r.Verdict, r.Why)
		}
	}
}

func TestOperationsDuringACommandCount(t *testing.T) {
	ops := commanded("a", "defragment", "")
	h := inTurn(t, slices.Concat(ops[:2], ops[4:6], ops[2:4], ops[6:])...) // the read overlaps the command
	if r := Stats(StatsOptions{Serving: []string{"n1"}, MinOps: 1}).Check(t.Context(), h); r.Verdict != checker.Valid {
		t.Errorf("%v: %s", r.Verdict, r.Why)
	}
}
