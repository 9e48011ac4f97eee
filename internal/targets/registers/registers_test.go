package registers

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// history returns successful calls, one after the other. Each is written as "1 n2 write x 7", with
// process and node first, and may end in the word final.
func history(t *testing.T, calls string) histories.History {
	t.Helper()
	var b histories.Builder
	events := 0
	for call := range strings.SplitSeq(calls, "; ") {
		var op histories.Op
		var key, value, final string
		fmt.Sscan(call, &op.Process, &op.Node, &op.F, &key, &value, &final)
		op.Key, op.Final = histories.Encode(key), final != ""
		for _, op.Type = range []histories.Type{histories.Invoke, histories.OK} {
			if op.Index, events = events, events+1; op.F == "write" || op.F == "read" && op.Type == histories.OK {
				op.Value = json.RawMessage(value)
			}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
	}
	return b.History()
}

func TestChecker(t *testing.T) {
	apart := "0 n1 write x 1" + strings.Repeat("; 1 n2 read x null", Enough)
	for name, c := range map[string]struct {
		calls   string
		want    checker.Verdict
		leftOut int
	}{
		"stale read":          {"0 n1 write x 1; 1 n2 read x null; 1 n2 read x 1", checker.Valid, 0},
		"moving session":      {"0 n1 write x 1; 0 n2 read x null", checker.Invalid, 0},
		"final read":          {"0 n1 write x 1; 1 n1 read x 1; 0 n2 read x null final", checker.Valid, 0},
		"no replication":      {apart, checker.Vacuous, 0},
		"slow replication":    {apart + "; 1 n2 read x 1", checker.Valid, 0},
		"siblings":            {"0 n1 write x 1; 1 n2 write x 2; 0 n1 read x [1,2]; 2 n1 read x [1]", checker.Valid, 1},
		"no sibling":          {"0 n1 write x 1; 0 n1 read x []", checker.Invalid, 0},
		"overwritten sibling": {"0 n1 write x 1; 0 n1 write x 2; 0 n1 read x [1]", checker.Invalid, 0},
		"lists as values":     {"0 n1 write x [1,2]; 1 n1 read x [1,2]", checker.Valid, 0},
		"delete":              {"0 n1 write x 1; 1 n1 read x 1; 1 n1 delete x; 0 n1 read x null", checker.Valid, 2},
		"delete of another":   {"0 n1 write x 1; 1 n1 delete y; 0 n1 read x null", checker.Invalid, 1},
		"later delete":        {"0 n1 write x 1; 0 n1 read x null; 1 n1 delete x", checker.Invalid, 1},
	} {
		h := history(t, c.calls)
		if r := Checker("causal").Check(t.Context(), h); r.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %+v", name, r.Verdict, c.want, r)
		}
		if plain, leftOut := Plain(h); leftOut != c.leftOut || plain.Len() != h.Len() {
			t.Errorf("%s: %d calls are left out, want %d; %d of %d ops remain", name, leftOut, c.leftOut, plain.Len(), h.Len())
		}
	}
}

func TestExpose(t *testing.T) {
	for calls, want := range map[string]Exposure{
		"0 n1 write x 1; 0 n1 read x 1":                                      {OwnWrite: 1, OwnFirst: 1},
		"1 n1 write x 1; 0 n1 write x 2; 0 n1 read x 2":                      {OwnWrite: 1},
		"0 n1 write x 1; 0 n1 read x 1 final":                                {},
		"0 n1 write x 1; 1 n1 write x 2; 0 n2 read x 1":                      {Stale: 1},
		"0 n1 write x 1; 0 n1 write y 2; 1 n2 read y 2; 1 n2 read x 1":       {Cause: 1},
		"0 n1 write x 1; 0 n1 write y 2; 1 n2 read y null; 1 n2 read x null": {Stale: 2},
	} {
		if got := Expose(history(t, calls)); got != want {
			t.Errorf("%s: %+v, want %+v", calls, got, want)
		}
	}
}

// perform returns the first n operations of g at three nodes. Each succeeds at once, and a read
// returns the latest write.
func perform(t *testing.T, g gen.Generator, n int) histories.History {
	t.Helper()
	ctx := gen.NewContext(1, []string{"n1", "n2", "n3"}, 6, nil, nil)
	var b histories.Builder
	events := 0
	values := map[string]json.RawMessage{}
	for range n {
		op, rest, _, err := gen.AskTwice(g, ctx)
		if err != nil {
			t.Fatal(err)
		}
		if op.F == "write" {
			values[string(op.Key)] = op.Value
		}
		done := *op
		done.Type, done.Value = histories.OK, values[string(op.Key)]
		for _, event := range []histories.Op{*op, done} {
			event.Index, events, ctx = events, events+1, ctx.After(event)
			if rest = rest.Update(ctx, event); b.Add(event) != nil {
				t.Fatalf("%+v does not fit", event)
			}
		}
		g = rest
	}
	return b.History()
}

// The scripts look for the cause of a write, and for a session's own write of a fresh key, far
// more often than random operations do.
func TestSessions(t *testing.T) {
	keys := gen.Uniform(5)
	h := perform(t, Sessions(keys), 2000)
	scripted, random := Expose(h), Expose(perform(t, gen.Register(keys, 0), 2000))
	if scripted.Cause < 3*random.Cause || scripted.OwnFirst < max(3*random.OwnFirst, Enough) {
		t.Errorf("scripts: %+v; random operations: %+v", scripted, random)
	}
	var values []string
	for _, op := range h.All() {
		if op.F == "write" && op.Type == histories.OK {
			values = append(values, string(op.Value))
		}
	}
	if slices.Sort(values); len(values) < 500 || len(slices.Compact(values)) != len(values) {
		t.Errorf("%d writes, or a value repeats", len(values))
	}
	perform(t, Sessions(gen.Uniform(1)), 50)
}
