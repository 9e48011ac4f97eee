package health

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "delay faults on broker, cache and db: 112 requests ran during these faults, and 1 request succeeded after the last one"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOutageIsCheckedOnlyWithEnoughLaterSuccesses(t *testing.T) {
	p, kill := histories.Named("nemesis/kill"), []byte(`{"id":"f","kind":"kill","targets":["n2"],"verified":true}`)
	read := histories.Op{F: "read", Node: "n1"}
	var ops []histories.Op
	for _, op := range []histories.Op{{Process: p, F: histories.Inject, Value: kill}, read, {Process: p, F: histories.Cure, Value: kill}, read} {
		for _, op.Type = range []histories.Type{histories.Invoke, histories.OK} {
			ops = append(ops, op)
		}
	}
	const outage = "kill faults on db: 1 request ran during these faults, and 1 request succeeded after the last one"
	o := StatsOptions{MinOps: 1, Serving: []string{"n1"}, Dependencies: map[string][]string{"db": {"n2"}}}
	if r := Stats(o).Check(t.Context(), inTurn(t, ops...)); !slices.Contains(r.Checked, "whether clients are served after "+outage) {
		t.Errorf("checked: %q", r.Checked)
	}
	o.MinOps = 2
	if r := Stats(o).Check(t.Context(), inTurn(t, ops...)); !strings.HasPrefix(r.Why, outage+", but a verdict needs 2") {
		t.Errorf("%s: %s", r.Verdict, r.Why)
	}
}
