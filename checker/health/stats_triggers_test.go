package health

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// A fault's own claim proves nothing: the history must have its event, and the fault must be verified.
func TestTriggerMustFire(t *testing.T) {
	const fits, verified = `{"on":"leader","node":"n2","late":"1s"}`, `"verified":true,"latency":"1.04s"`
	for _, c := range []struct{ name, event, trigger, evidence, why string }{
		{"it fell on the event", "leader", fits, verified, ""},
		{"only another event occurred", "log:x", fits, verified, "no event of the trigger leader occurred"},
		{"it fell at a time", "leader", "null", verified, "1 event of the trigger leader occurred, but no verified fault"},
		{"it names another node", "leader", `{"on":"leader","node":"n1","late":"1s"}`, verified, "no verified fault fell on one"},
		{"it names another time", "leader", `{"on":"leader","node":"n2","late":"2ms"}`, verified, "no verified fault fell on one"},
		{"it had no effect", "leader", fits, `"verified":false`, "no verified fault fell on one"},
	} {
		p := histories.Named("nemesis/kill")
		h := inTurn(t,
			histories.Op{Process: histories.World, Type: histories.Info, F: histories.TriggerRecord, Node: "n2", Value: histories.Encode(histories.Trigger{On: c.event})},
			histories.Op{Process: p, Type: histories.Invoke, F: histories.Inject, Value: json.RawMessage(`{"id":"f","kind":"kill","targets":["n2"],"params":{"trigger":` + c.trigger + `}}`)},
			histories.Op{Process: p, Type: histories.OK, F: histories.Inject, Value: json.RawMessage(`{"id":"f","kind":"kill",` + c.evidence + `}`)},
			histories.Op{Type: histories.Invoke, F: "read"}, histories.Op{Type: histories.OK, F: "read"},
		)
		r := Stats(StatsOptions{Triggers: []string{"leader"}}).Check(t.Context(), h)
		if c.why == "" {
			if want := "1 event of the trigger leader, and 1 fault injected at such an event (median latency 1.04s)"; r.Verdict != checker.Valid || !slices.Contains(r.Checked, want) {
				t.Errorf("%s: %s, checked %q", c.name, r.Verdict, r.Checked)
			}
		} else if r.Verdict != checker.Vacuous || !strings.Contains(r.Why, c.why) {
			t.Errorf("%s: %s, %q; want vacuous, %q", c.name, r.Verdict, r.Why, c.why)
		}
	}
}
