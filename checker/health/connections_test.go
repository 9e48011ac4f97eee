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

func TestFaultsOfConnectionsMustMeetTheSystem(t *testing.T) {
	const (
		none, some    = `"broken":[]`, `"broken":[{"from":"n1","to":"n2","count":2},{"from":"clients","to":"n1","count":1}]`
		struck, early = `"sent":{"node":"n1","to":"n2"}`, `"sent":{"waited":"2s"}`
	)
	for _, c := range []struct {
		kind     string
		evidence []string
		want     checker.Verdict
		text     string
	}{
		{"reset", []string{some, none, some}, checker.Valid, "that reset faults took effect: they broke 6 connections"},
		{"blackhole", []string{none, none}, checker.Vacuous, "2 blackhole faults broke no connection of the system"},
		{"kill", []string{early, struck}, checker.Valid, "1 of 2 crashes hit a node just after it had sent a message"},
		{"kill", []string{early}, checker.Vacuous, "no crash fell just after a message"},
	} {
		ops := []histories.Op{{Type: histories.Invoke, F: "write", Node: "n1"}, {Type: histories.OK, F: "write", Node: "n1"}}
		for i, e := range c.evidence {
			ops = append(ops, faultWith(c.kind, i, e)...)
		}
		r := Stats(StatsOptions{}).Check(t.Context(), inTurn(t, ops...))
		if r.Verdict != c.want || !slices.Contains(r.Checked, c.text) && !strings.Contains(r.Why, c.text) {
			t.Errorf("%s %s: %s %s %q", c.kind, c.evidence, r.Verdict, r.Why, r.Checked)
		}
	}
}

func TestBlackholesWithoutOpenConnectionsAreSkipped(t *testing.T) {
	ops := []histories.Op{{Type: histories.Invoke, F: "write", Node: "n1"}, {Type: histories.OK, F: "write", Node: "n1"}}
	ops = slices.Concat(ops, faultWith("blackhole", 0, `"broken":[]`), faultWith("reset", 1, `"broken":[{"count":1}]`))
	r := Stats(StatsOptions{}).Check(t.Context(), inTurn(t, ops...))
	if r.Verdict != checker.Valid || !strings.Contains(fmt.Sprint(r.Unchecked), "dead connections") || strings.Contains(fmt.Sprint(r.Checked), "blackhole") {
		t.Errorf("%s %s: checked %q, skipped %q", r.Verdict, r.Why, r.Checked, r.Unchecked)
	}
}

// faultWith returns the injection and the cure of a verified fault, whose evidence has the given members.
func faultWith(kind string, id int, members string) (ops []histories.Op) {
	value := json.RawMessage(fmt.Sprintf(`{"id":"%d","kind":%q,"targets":["n1"],"verified":true,%s}`, id, kind, members))
	for _, f := range []string{histories.Inject, histories.Cure} {
		for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
			ops = append(ops, histories.Op{Process: histories.Named("nemesis/" + kind), Type: typ, F: f, Value: value})
		}
	}
	return ops
}
