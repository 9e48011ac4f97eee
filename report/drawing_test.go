package report

import (
	"encoding/json"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/nemesis"
)

// runOf returns an invalid run whose op i is at i+1 milliseconds.
func runOf(t testing.TB, a checker.Anomaly, ops ...histories.Op) Input {
	for i := range ops {
		ops[i].Time = histories.Time(i+1) * histories.Time(time.Millisecond)
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return Input{Manifest: store.Manifest{Target: "store"}, History: h, Result: checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}}}
}

// call returns the two ops of a successful call. argument and result are JSON, or "".
func call(client histories.Process, node, f, argument, result string) []histories.Op {
	op := histories.Op{Process: client, Type: histories.Invoke, Node: node, F: f}
	if argument != "" {
		op.Value = json.RawMessage(argument)
	}
	end := done(op, histories.OK, op.Value)
	if result != "" {
		end.Value = json.RawMessage(result)
	}
	return []histories.Op{op, end}
}

func stating(name string, value any) fact.Map {
	var b fact.Builder
	b.Add(name, value)
	return b.Map
}

// staleRun has a write at n2, and a read of null at n1, which is cut off.
func staleRun(t testing.TB) Input {
	cut := nemesis.Fault{ID: "partition-1", Kind: nemesis.Partition, Params: nemesis.Params{Drop: nemesis.Isolate([]string{"n1", "n2", "n3"}, []string{"n1"})}}
	evidence := nemesis.Evidence{ID: cut.ID, Kind: cut.Kind, Checks: []nemesis.Check{{Node: "n1", OK: true}}}
	return runOf(t, checker.Anomaly{Kind: "stale-read", Ops: []int{4, 6}}, slices.Concat(
		[]histories.Op{record("n1", "role", `{"role":"leader","term":1}`), nemesis.InjectOp(cut), done(nemesis.InjectOp(cut), histories.OK, histories.Encode(evidence.Conclude()))},
		call(0, "n2", "write", "7", ""), call(1, "n1", "read", "", ""))...)
}

// tracedRun is staleRun with the trace of the write.
func tracedRun(t testing.TB) Input {
	in := staleRun(t)
	events := []trace.Event{
		{Kind: trace.Write, Node: "n2"}, {Kind: trace.Sync, Node: "n2"},
		{Kind: trace.Send, Node: "n2", To: "n1", Message: 1, Text: "append <7>"}, {Kind: trace.Send, Node: "n2", To: "n3", Message: 2, Text: "append <7>"},
		{Kind: trace.Drop, Node: "n2", To: "n1", Message: 1, Fault: "partition-1"}, {Kind: trace.Deliver, Node: "n2", To: "n3", Message: 2},
	}
	for i := range events {
		events[i].Ops, events[i].Time = 4, in.History.Time(3)
	}
	return withTrace(t, in, events)
}

// withTrace returns the run with a directory that has the trace.
func withTrace(t testing.TB, in Input, events []trace.Event) Input {
	in.Dir = t.TempDir()
	var lines []byte
	for _, e := range events {
		lines = append(append(lines, histories.Encode(e)...), '\n')
	}
	if err := os.WriteFile(filepath.Join(in.Dir, trace.FileName), lines, 0o666); err != nil {
		t.Fatal(err)
	}
	return in
}

// earlyRun has a stale read within the first millisecond.
func earlyRun(t testing.TB) Input {
	ops := slices.Concat(call(0, "n2", "write", "7", ""), call(1, "n1", "read", "", ""))
	in := runOf(t, checker.Anomaly{Kind: "stale-read", Ops: []int{1, 3}})
	for i := range ops {
		ops[i].Time = histories.Time(i+1) * histories.Time(10*time.Microsecond)
	}
	var err error
	if in.History, err = histories.Of(ops...); err != nil {
		t.Fatal(err)
	}
	return in
}

// lackingRun has a write that n2 acknowledges before n3 has it. n3 has no op and no event.
func lackingRun(t testing.TB) Input {
	return runOf(t, checker.Anomaly{Kind: "ack-before-tail", Ops: []int{1}, Facts: stating(fact.Lacking.Is("n3"))}, call(0, "n2", "write", "7", "")...)
}

func cycleRun(t testing.TB) Input {
	cycle := []fact.Dependency{{Op: 1, Type: "rw", Key: `"x"`, Write: "2"}, {Op: 3, Type: "wr", Key: `"y"`, Write: "3"}}
	return runOf(t, checker.Anomaly{Kind: "G-single", Ops: []int{1, 3}, Facts: stating(fact.Cycle.Is(cycle))}, slices.Concat(
		call(0, "n1", "txn", `[["r","x",null],["r","y",null]]`, `[["r","x",[]],["r","y",[3]]]`), call(1, "n2", "txn", `[["append","x",2],["append","y",3]]`, ""))...)
}

func chainRun(t testing.TB) Input {
	hops := []fact.Hop{{From: 1, To: 3, Read: true}, {From: 3, To: 5}}
	return runOf(t, checker.Anomaly{Kind: "non-monotonic-read", Ops: []int{1, 3, 5}, Facts: stating(fact.Hops.Is(hops))}, slices.Concat(
		call(0, "n1", "write", "7", ""), call(1, "n1", "read", "", "7"), call(1, "n2", "read", "", ""))...)
}

func crashedRun(t testing.TB) Input {
	return runOf(t, checker.Anomaly{Kind: "unplanned-crash", Ops: []int{0}, Log: []string{"starting", "panic: <index> out of range"}}, record("n2", "crash", `{"kind":"exit"}`))
}

func vacuousRun(t testing.TB) Input {
	in := synthetic(t, 200)
	in.Advice = []string{"a longer --time-limit (now 1m0s)", "report.html, which shows why no cas operation succeeded"}
	in.Result = checker.Result{Verdict: checker.Vacuous, Unchecked: []string{"message storms"}, Anomalies: []checker.Anomaly{
		{Kind: "few-operations:kill", Why: "3 operations succeeded during kill faults: want 10 or more"},
		{Kind: "fault-not-verified:pause", Why: "no pause fault was injected"},
	}, Parts: []checker.Result{{Checker: "stats", Stats: map[string]any{"faults": map[string]any{"kill": map[string]int{"operations": 3}, "pause": map[string]int{}}}}}}
	return in
}

func TestShortfallsDoNotDependOnWords(t *testing.T) {
	for _, why := range []string{"none was observed", "0 were observed: want 1"} {
		got := shortfalls(checker.Result{Anomalies: []checker.Anomaly{{Kind: "fault-not-verified:kill", Why: why}}})
		if want := []shortfall{{"a kill fault that is seen to work", why}}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

var tags = regexp.MustCompile(`(\s*<[^>]*>)+\s*`)

// The first section of each page has these texts, in this order.
func TestEvidenceComesFirst(t *testing.T) {
	for name, c := range map[string]struct {
		in   Input
		want []string
	}{
		"intervals": {staleRun(t), []string{
			"|partition|n1 (leader of term 1) was cut off from n2 and n3|process 0 → n2|op 4: write 7|process 1 → n1 (leader of term 1)|op 6: read → null|", "had ended 1ms before it began",
		}},
		"space-time": {tracedRun(t), []string{
			"|n1 becomes leader of term 1|", "|0.002s|partition-1 (verified at 0.003s): n1 (leader of term 1) was cut off from n2 and n3|", "|process 0 sends op 4 to n2: write 7|n2 writes and syncs|n2 → n1, n3: append <7>|" +
				"partition-1 drops append from n2 to n1|append from n2 reaches n3|", "|n1 (leader of term 1) answers op 6: read → null|", "has every message that the trace links to these ops",
		}},
		"lacking": {lackingRun(t), []string{"|process 0 → n2|op 1: write 7|n3|has not stored the write of op 1 yet|"}},
		"lacking in space-time": {
			withTrace(t, lackingRun(t), []trace.Event{{Kind: trace.Write, Node: "n2", Ops: 1, Time: histories.Time(time.Millisecond)}}),
			[]string{"|n2|n3|", "|n2 writes, not yet synced|"},
		},
		"early":   {earlyRun(t), []string{"|0.000010s|0.000020s|0.000030s|0.000040s|"}},
		"cycle":   {cycleRun(t), []string{"|op 1 · process 0 → n1 · 0.002s|", "|rw: op 1 read key x without the 2 that op 3 wrote|op 3 ·", "|wr: op 1 read the 3 that op 3 wrote to key y|"}},
		"chain":   {chainRun(t), []string{"|write 7|the next call reads this write|", "|read → 7|the same session goes on|", "|read → null|"}},
		"crash":   {crashedRun(t), []string{"|The log of n2 ends with:|starting\npanic: <index> out of range|"}},
		"vacuous": {vacuousRun(t), []string{"|more successful operations under kill|3 operations succeeded during kill faults: want 10 or more|", "|no pause fault was injected|", "|Try|a longer --time-limit", "|the rest of this page, which shows why", "|kill|3|2|3|", "|pause|0|0|0|–|", "|Not checked|message storms|"}},
	} {
		_, section, _ := strings.Cut(render(t, name, c.in), `<section id="evidence"`)
		section, _, _ = strings.Cut(section, "</section>")
		text := html.UnescapeString(tags.ReplaceAllString(section+"<>", "|"))
		for rest := text; len(c.want) > 0; c.want = c.want[1:] {
			at := strings.Index(rest, c.want[0])
			if at < 0 {
				t.Errorf("%s lacks %q: %s", name, c.want[0], text)
				break
			}
			rest = rest[at+len(c.want[0])-1:]
		}
	}
}

func TestRecoveryCountsOnlyLaterCalls(t *testing.T) {
	f := nemesis.Fault{ID: "pause-1", Kind: nemesis.Pause}
	early, failed, late := call(0, "n1", "read", "", ""), call(1, "n1", "read", "", ""), call(2, "n1", "read", "", "")
	failed[1].Type = histories.Fail
	ops := []histories.Op{nemesis.InjectOp(f), done(nemesis.InjectOp(f), histories.OK, nil), early[0], nemesis.CureOp(f), early[1], failed[0], failed[1], late[0], late[1]}
	for n, want := range map[int]string{5: "", 7: "never", 9: "3ms"} {
		h := runOf(t, checker.Anomaly{}, ops[:n]...).History
		if got := recoveries(h, slices.Collect(h.Spans()), faults(h))["pause"]; got != want {
			t.Errorf("%d ops: %q, want %q", n, got, want)
		}
	}
}

func TestEachKindHasAColour(t *testing.T) {
	owners := map[string]nemesis.Kind{}
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.RealKinds) {
		colour := colouredKinds[kindColour(string(k))].Colour
		if rule := fmt.Sprintf("--k%d: %s;", kindColour(string(k)), colour); !strings.Contains(string(styles), rule) {
			t.Errorf("the style sheet lacks %s for %s", rule, k)
		}
		if other, taken := owners[colour]; taken {
			t.Errorf("%s has the colour of %s: change its row in package faultkind", k, other)
		}
		owners[colour] = k
	}
}
