package report

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

func historyOfLines(t *testing.T, lines ...string) histories.History {
	t.Helper()
	h, _, err := store.Read(strings.NewReader(strings.Join(lines, "\n")+"\n"), "h.edn", histories.ReadOptions{Compact: true})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// printed returns the text and the page for an input.
func printed(t *testing.T, in Input) (text, page string) {
	t.Helper()
	var a, b strings.Builder
	if err := Text(&a, in); err != nil {
		t.Fatal(err)
	}
	if err := HTML(&b, in); err != nil {
		t.Fatal(err)
	}
	return a.String(), b.String()
}

func TestStepsFollowTheCalls(t *testing.T) {
	in := Input{History: historyOfLines(t,
		`{:process 0 :type :invoke :f :txn :value [[:append "x" 3]]}`,
		`{:process 1 :type :invoke :f :txn :value [[:append "y" 4]]}`,
		`{:process 2 :type :invoke :f :txn :value [[:r "x" nil]]}`,
		`{:process 0 :type :info :f :txn :error :crash}`,
		`{:process 2 :type :ok :f :txn :value [[:r "x" [11 12 13 14 15 16 17 18 3 19 20 21 22 23 24 25]]]}`,
	), Result: checker.Result{Checker: "c", Verdict: checker.Invalid, Not: []string{"weak"}, AlsoNot: []string{"a", "b"}, Anomalies: []checker.Anomaly{
		{Kind: "G1c", Ops: []int{4, 3, 0, 1}, Why: "a cycle", Steps: []string{"op 4 read 3 <b>", "op 1 came first\x1b"}},
	}}, Minimal: []Minimal{{File: "f", Ops: 5, Command: "torture check f"}}}
	const block = `
G1c: a cycle
  op  invoked  time    process  type  content
  1   1        0.000s  1        open  txn [["append","y",4]]
  3   0        0.000s  0        info  txn [["append","x",3]] (crash)
  4   2        0.000s  2        ok    txn [["r","x",[11,12,13,…5 more…,3,…4 more…,23,24,25]]]
  1. op 4 read 3 <b>
  2. op 1 came first\x1b
`
	text, page := printed(t, in)
	if want := "INVALID  c\nrules out: weak, and 2 stronger models\n" + block + "  minimal history, 5 ops: torture check f\n\nclients 3 operations: 1 ok, 0 fail, 2 info"; !strings.HasPrefix(text, want) {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
	if !strings.Contains(page, "<li>op 4 read 3 &lt;b&gt;</li>") || !strings.Contains(page, "rules out: weak") {
		t.Error("the page lacks the steps, or the models")
	}
	in.Manifest.Target, in.Minimal = "raft", nil
	if text, _ := printed(t, in); !strings.Contains(text, block) {
		t.Errorf("of a run:\n%s", text)
	}

	in.Result.Verdict, in.Result.Permitted, in.Result.Anomalies = checker.Valid, in.Result.Anomalies, nil
	if text, _ := printed(t, in); !strings.Contains(text, "permitted anomalies: G1c\n  G1c: a cycle\nrules out: weak") {
		t.Errorf("of a valid history:\n%s", text)
	}
}

// A long chain loses steps in its middle, since the last ones draw the conclusion.
func TestLongChainKeepsItsEnd(t *testing.T) {
	for _, test := range []struct {
		steps int
		want  string
	}{
		{stepsShown + 1, "  13. hop 13\n  14. hop 14\n  15. hop 15\n  16. hop 16\n  17. hop 17\n"},
		{40, "  13. hop 13\n  … 24 more steps\n  38. hop 38\n  39. hop 39\n  40. hop 40\n"},
	} {
		a := checker.Anomaly{Kind: "chain", Why: "a chain"}
		for i := range test.steps {
			a.Steps = append(a.Steps, fmt.Sprint("hop ", i+1))
		}
		in := Input{Result: checker.Result{Checker: "c", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}}}
		in.Manifest.Target = "raft"
		if text, _ := printed(t, in); !strings.Contains(text, test.want) {
			t.Errorf("%d steps:\n%s\nwant\n%s", test.steps, text, test.want)
		}
	}
}

// A file's text has each kind, and only as many further anomalies as are easy to read.
func TestEveryKindOfAFileIsShown(t *testing.T) {
	in := Input{History: historyOfLines(t, `{:process 0 :type :ok :f :read}`), Result: checker.Result{Verdict: checker.Invalid}}
	for i := range 20 * 5 {
		in.Result.Anomalies = append(in.Result.Anomalies, checker.Anomaly{Kind: fmt.Sprint("kind", i/5), Ops: []int{0}, Why: fmt.Sprint("case ", i%5)})
	}
	text, _ := printed(t, in)
	if strings.Count(text, ": case 0\n  op") != 20 || strings.Contains(text, "case 1\n") || !strings.Contains(text, "… and 80 more: --json") {
		t.Error(text)
	}
}

func TestShortened(t *testing.T) {
	mops := strings.Repeat(`["w",1,2],`, 20)
	for value, want := range map[string]string{
		`[1,2,3,4,5,6,7,8,9,10,11,12]`:      `[1,2,3,4,5,6,7,8,9,10,11,12]`,
		`[1,2,3,4,5,6,7,8,9,10,11,12,13]`:   `[1,2,3,…7 more…,11,12,13]`,
		`[1,2,3,4,"a",6,7,8,9,10,11,12,13]`: `[1,2,3,4,"a",…5 more…,11,12,13]`,
		"[" + mops + "[]]":                  "[" + mops + "[]]",
	} {
		if got := string(shortened(json.RawMessage(value), wordsOf("without a."))); got != want {
			t.Errorf("%s: %s, want %s", value, got, want)
		}
	}
}

func TestTimeouts(t *testing.T) {
	for completion, want := range map[string]string{
		`:type :fail :error :timeout`:                                                       "(timeout)",
		`:type :fail :error [:rpc "DEADLINE_EXCEEDED"]`:                                     "(DEADLINE_EXCEEDED)",
		`:type :fail :error "read timed out"`:                                               "(read timed out)",
		`:type :fail :exception {:via [{:type java.net.SocketTimeoutException}]}`:           "(java.net.SocketTimeoutException)",
		`:type :fail :exception {:cause "refused" :trace [[jepsen.util$timeout invoke 1]]}`: "",
		`:type :fail :error :conflict`:                                                      "",
		`:type :info :error :timeout`:                                                       "",
	} {
		in := Input{History: historyOfLines(t,
			`{:process 0 :type :invoke :f :write :value 82}`, `{:process 0 :f :write `+completion+`}`, `{:process 1 :type :ok :f :read :value 82}`,
		), Result: checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "G1a", Ops: []int{1, 2}, Why: "why"}}}}
		got := strings.Join(Timeouts(in, in.Result.Anomalies[0]), "")
		if (got == "") != (want == "") || got != "" && !strings.HasPrefix(got, "op 1, write 82, is recorded as fail with a timeout "+want) {
			t.Errorf("%s: %q, want %q", completion, got, want)
		}
		for _, m := range []store.Manifest{{}, {Target: "mine", System: true}, {Target: "raft"}} {
			in.Manifest = m
			text, page := printed(t, in)
			if told := want != "" && m.Target != "raft"; strings.Contains(text, "note: op 1") != told || strings.Contains(page, "A timeout is info") != told {
				t.Errorf("%s, target %q:\n%s", completion, m.Target, text)
			}
		}
	}
}
