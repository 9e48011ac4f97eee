package health

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

func TestPanics(t *testing.T) {
	record := func(f, value string) histories.Op {
		return histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: f, Value: checkertest.Raw("%s", value)}
	}
	h := checkertest.History(t, []histories.Op{
		record("panic", `{"error":"boom\nat line 7"}`), record("crash", `{"kind":"panic"}`), record("restart", `{}`), // one panic
		record("crash", `{"kind":"panic"}`), record("restart", `{}`), // another, of which only the crash is on record
		record("panic", `7`), record("crash", `{"kind":"kill"}`), record("crash", `{"kind":"power"}`), record("crash", `{"kind":"stop"}`), record("crash", `{}`),
		record("crash", `{"kind":"exit status 3"}`),
		{Process: 0, Type: histories.Invoke, F: "crash", Value: checkertest.Raw(`{"kind":"mine"}`)}, // a client's operation is none
	})
	r := Panics().Check(t.Context(), h)
	var got []string
	for _, a := range r.Anomalies {
		got = append(got, fmt.Sprint(a.Kind, a.Ops, " ", a.Why))
	}
	want := []string{
		"node-panic[0] op 0: n1 panicked: boom", "node-panic[3] op 3: n1 panicked", "node-panic[5] op 5: n1 panicked: 7",
		"unplanned-crash[10] op 10: n1 crashed without a fault: exit status 3",
	}
	if !slices.Equal(got, want) || r.Stats["crashes"] != 7 {
		t.Errorf("%q and %v crashes, want %q", got, r.Stats["crashes"], want)
	}
}

func TestFailedStart(t *testing.T) {
	fault := func(kind histories.Type, f string) histories.Op {
		return histories.Op{Process: histories.Named("nemesis/kill"), Type: kind, F: f, Value: []byte(`{"id":"a","kind":"kill","targets":["n1"],"verified":true}`)}
	}
	record := func(f, value string) histories.Op {
		return histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: f, Value: []byte(value)}
	}
	restarted := []histories.Op{
		fault(histories.Invoke, histories.Inject), record("crash", `{"kind":"kill"}`), fault(histories.OK, histories.Inject),
		fault(histories.Invoke, histories.Cure), record("restart", `{}`),
	}
	exit := record("crash", `{"kind":"exit 1"}`)
	for want, rest := range map[string][]histories.Op{
		"op 5: n1 failed to start: exit 1":         {exit},
		"op 6: n1 crashed without a fault: exit 1": {fault(histories.OK, histories.Cure), exit},
	} {
		if r := Panics().Check(t.Context(), checkertest.History(t, slices.Concat(restarted, rest))); len(r.Anomalies) != 1 || r.Anomalies[0].Why != want {
			t.Errorf("got %v, want %q", r.Anomalies, want)
		}
	}
}

func TestCrashLoop(t *testing.T) {
	crash := histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord, Value: []byte(`{"kind":"supervised"}`)}
	ask := histories.Op{Type: histories.Invoke, F: "read", Node: "n1", Final: true}
	ok, fail := ask, ask
	ok.Type, fail.Type = histories.OK, histories.Fail
	for i, c := range []struct {
		ops               []histories.Op
		loop, unrecovered bool
	}{
		{[]histories.Op{crash, crash, crash, ask, fail}, false, true},
		{[]histories.Op{ask, fail, crash, crash, crash}, true, true},
		{[]histories.Op{ask, fail, crash, crash, crash, ask, ok}, false, false},
		{[]histories.Op{ask, ok, crash, crash, crash, catchup.AsCanary(ask), ok}, true, false},
	} {
		h := inTurn(t, c.ops...)
		loop, unrecovered := Panics().Check(t.Context(), h).Anomalies, Recovery(RecoveryOptions{}).Check(t.Context(), h).Anomalies
		if (len(loop) > 0) != c.loop || (len(unrecovered) > 0) != c.unrecovered {
			t.Errorf("case %d: %v, %v", i, loop, unrecovered)
		}
	}
}
