package probe

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// historyOf returns a history in which one process performs the calls successfully. Each has its result as the value.
func historyOf(t *testing.T, calls ...histories.Op) histories.History {
	var b histories.Builder
	for i, op := range calls {
		op.Index, op.Type, op.Node, op.Key = 2*i, histories.Invoke, "n1", json.RawMessage(`"k0"`)
		done := op
		done.Index, done.Type = 2*i+1, histories.OK // a client returns the further fields of its request
		for _, op := range []histories.Op{op, done} {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	return b.History()
}

func call(f, value string) histories.Op { return histories.Op{F: f, Value: json.RawMessage(value)} }

func final(op histories.Op) histories.Op {
	op.Final = true
	return op
}

func TestNewClientBeginsANewSession(t *testing.T) {
	c := Judging(object.KeyValue(object.KeyValueOptions{Model: "monotonic-reads"}))
	stale := catchup.AsCanary(final(call("read", "null")))
	for want, first := range map[checker.Verdict]histories.Op{checker.Invalid: stale, checker.Valid: catchup.With(stale, catchup.Reconnect, true)} {
		r := c.Check(t.Context(), historyOf(t, call("write", "1"), call("read", "1"), final(call("read", "1")), first, stale))
		if r.Verdict != want || !slices.Contains(r.Checked, Results) {
			t.Errorf("got %+v, want %s", r, want)
		}
	}
}

func TestNewClientBeginsANewSessionOfTransactions(t *testing.T) {
	c := Judging(txn.ListAppend(txn.Options{Model: "strong-session-serializable"}))
	stale := catchup.AsCanary(final(call("txn", `[["r",1,[]]]`)))
	for want, first := range map[checker.Verdict]histories.Op{checker.Invalid: stale, checker.Valid: catchup.With(stale, catchup.Reconnect, true)} {
		r := c.Check(t.Context(), historyOf(t, call("txn", `[["append",1,5]]`), final(call("txn", `[["r",1,[5]]]`)), first, stale))
		if r.Verdict != want {
			t.Errorf("got %+v, want %s", r, want)
		}
	}
}

func TestMalformedResultLeavesNoVerdict(t *testing.T) {
	c := Judging(object.SetFull(object.SetFullOptions{Settles: true}))
	for result, want := range map[string]checker.Verdict{"[]": checker.Valid, "[1,7]": checker.Invalid, `"text"`: checker.Unknown} {
		r := c.Check(t.Context(), historyOf(t, call("add", "1"), final(call("read", "[1]")), catchup.AsCanary(final(call("read", result)))))
		if r.Verdict != want || slices.Contains(r.Checked, Results) == (want == checker.Unknown) {
			t.Errorf("the probe reads %s: got %+v, want %s", result, r, want)
		}
	}
}
