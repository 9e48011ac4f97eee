package report

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	grounds "github.com/torture-harness/torture/internal/checker/reason"
)

var rewrite = flag.Bool("rewrite", false, "write the transcripts anew")

// TestText compares the output for several results with the files in testdata.
func TestText(t *testing.T) {
	valid, invalid, vacuous, failed, file, many := synthetic(t, 500), broken(t, 500), synthetic(t, 500), synthetic(t, 500), broken(t, 500), broken(t, 500)
	invalid.Dir = "runs/20260102T030405-raft-sim-42"
	invalid.Manifest.Bug = "lease-ignores-clock"
	vacuous.Result = checker.Result{
		Verdict: checker.Vacuous,
		Anomalies: []checker.Anomaly{
			{Kind: "fault-not-verified:pause", Why: "no fault of kind pause was injected"},
			{Kind: "few-operations:partition", Why: "3 operations succeeded during partition: want 100"},
		},
	}
	vacuous.Result.Why, vacuous.Result.Reasons = grounds.Fields(
		grounds.Reason{Code: "fault-not-verified:pause", Why: "register: stats: no fault of kind pause was injected"},
		grounds.Reason{Code: "few-operations:partition", Why: "3 operations succeeded during partition: want 100"},
		grounds.Reason{Why: "no log: nothing was read"})
	failed.Result, failed.Error = checker.Result{}, "wait for n3: the container is gone\nwait for n4: the container is gone"
	file.Manifest, file.Command, file.Result.Parts = store.Manifest{}, "", nil
	file.Colour = true
	for i := range 40 {
		a := many.Result.Anomalies[0]
		for range i % 12 {
			a.Ops = append(a.Ops, i)
		}
		many.Result.Anomalies = append(many.Result.Anomalies, a)
	}
	for _, c := range []struct {
		name string
		in   Input
	}{{"valid", valid}, {"invalid", invalid}, {"vacuous", vacuous}, {"failed", failed}, {"colours", file}, {"many", many}} {
		var b bytes.Buffer
		if err := Text(&b, c.in); err != nil {
			t.Fatal(err)
		}
		got := b.String()
		explanation := regexp.MustCompile(`\n.*what happened.*\n(  .*\n){2,12}`)
		if n := strings.Count(explanation.ReplaceAllString(got, ""), "\n"); n > textLines {
			t.Errorf("%s: %d lines beside the explanation", c.name, n)
		}
		path := filepath.Join("testdata", c.name+".txt")
		if *rewrite {
			if err := os.WriteFile(path, b.Bytes(), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if got != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s\n(-rewrite, if it is meant to)", c.name, got, want)
		}
	}
}

func TestWords(t *testing.T) {
	for _, c := range []struct{ name, got, want string }{
		{"clip short", clip("abc", 3), "abc"},
		{"clip long", clip("abcdef", 3), "abc… (6 bytes)"},
		{"clip within a rune", clip("aé", 2), "a… (3 bytes)"},
		{"plain", plain("é 1"), "é 1"},
		{"control characters", plain("a\n\t\x1b\x7f\u202e"), `a\n\t\x1b\x7f\u202e`},
		{"no UTF-8", plain("a\xff\uFFFD"), "a\\xff\uFFFD"},
		{"null", value([]byte("null"), 9), ""},
		{"word", value([]byte(`"k3"`), 9), "k3"},
		{"no word", value([]byte(`"k 3"`), 9), `"k 3"`},
		{"empty string", value([]byte(`""`), 9), `""`},
		{"list", value([]byte(`[1, 2]`), 9), `[1, 2]`},
		{"brief ns", brief(999), "999ns"},
		{"brief µs", brief(123456), "123µs"},
		{"brief s", brief(61234567890), "1m1.2s"},
		{"brief negative", brief(-5), "-5ns"},
		{"brief longest", brief(1<<63 - 1), "2562047h47m16.854775807s"},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, c.got, c.want)
		}
	}
}

// One anomaly of each kind comes before a second one of any kind.
func TestTextVaries(t *testing.T) {
	var kinds []string
	for _, a := range oneOfEachKindFirst([]checker.Anomaly{{Kind: "a"}, {Kind: "a"}, {Kind: "b"}, {Kind: "a"}, {Kind: "c"}}) {
		kinds = append(kinds, a.Kind)
	}
	if got := strings.Join(kinds, ""); got != "abcaa" {
		t.Errorf("got %s, want abcaa", got)
	}
}

// Only the first lines of a long reason are shown.
func TestTextOfALongReason(t *testing.T) {
	in := Input{Result: checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "G1c", Why: "a cycle:\n" + strings.Repeat("T1 < T2\n", 20)}}}}
	var b bytes.Buffer
	if err := Text(&b, in); err != nil {
		t.Fatal(err)
	}
	if got := b.String(); !strings.Contains(got, "G1c: a cycle:\n  T1 < T2\n") || strings.Count(got, "T1") != whyLines-1 {
		t.Errorf("got %s", got)
	}
}

// Operations in compact histories, which have only completions, are counted.
func TestTextOfACompactHistory(t *testing.T) {
	all := histories.Builder{Compact: true}
	for p, typ := range []histories.Type{histories.OK, histories.Invoke, histories.Fail} {
		if err := all.Add(histories.Op{Process: histories.Process(p), Type: typ, F: "txn"}); err != nil {
			t.Fatal(err)
		}
	}
	in := Input{History: all.History()}
	var b bytes.Buffer
	if err := Text(&b, in); err != nil {
		t.Fatal(err)
	}
	if want := "3 operations: 1 ok, 1 fail, 1 info"; !strings.Contains(b.String(), want) {
		t.Errorf("got %s, want %s", b.String(), want)
	}
	if tl := drawn(t, render(t, "compact", in)); tl.Count != 3 {
		t.Errorf("got %d calls drawn, want 3", tl.Count)
	}
}

// Long names in a history do not make the report long.
func TestTextOfLongNames(t *testing.T) {
	long := strings.Repeat("n", 100_000)
	h, err := histories.Of(histories.Op{Process: histories.Named(long), Type: histories.Info, F: long, Node: long, Error: long, Value: histories.Encode(long)})
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := Text(&b, Input{History: h, Result: checker.Result{Anomalies: []checker.Anomaly{{Kind: "odd", Ops: []int{0}}}}}); err != nil {
		t.Fatal(err)
	}
	if b.Len() > 3000 {
		t.Errorf("got %d bytes", b.Len())
	}
}

// Stalls of the harness appear beside the results of clients.
func TestTextOfStalls(t *testing.T) {
	const history = `{"time":1000000000,"process":0,"type":"invoke","f":"read"}
{"time":11500000000,"process":0,"type":"ok","f":"read","value":1}
{"time":11500000000,"process":"world","type":"info","f":"stall","value":{"for":10200000000}}
{"time":60000000000,"process":1,"type":"invoke","f":"read"}
`
	h, _, err := store.Read(strings.NewReader(history), "test.jsonl", histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	const want = "torture itself made no progress for 10.2s of 1m0s, in 1 delay: latencies in this time say nothing about the nodes"
	var text, page bytes.Buffer
	if err := Text(&text, Input{History: h}); err != nil || !strings.Contains(text.String(), "delays: "+want) {
		t.Errorf("it says nothing of it: %v\n%s", err, &text)
	}
	if err := HTML(&page, Input{History: h}); err != nil || !strings.Contains(page.String(), want) {
		t.Errorf("the page says nothing of it: %v", err)
	}
}

func TestVerdictNamesTheWriteback(t *testing.T) {
	in := synthetic(t, 10)
	for kind, matters := range map[string]bool{"power": true, "disk": false} {
		in.Manifest.Writeback, in.Manifest.Nemesis = "none", []string{kind}
		var b strings.Builder
		if err := Text(&b, in); err != nil {
			t.Fatal(err)
		}
		if line, _, _ := strings.Cut(b.String(), "\n"); strings.Contains(line, "writeback none") != matters {
			t.Errorf("under %s, the first line is %q", kind, line)
		}
	}
}

func TestShrunkRunNamesItsOriginalSeed(t *testing.T) {
	for id, want := range map[string]string{"x-2pc-sim-1-shrunk": "2 (shrunk from seed 1)", "x-2pc-sim-2-shrunk": "2", "x-2pc-sim-1": "2"} {
		if got := seedOf(store.Manifest{ID: id, Seed: 2}); got != want {
			t.Errorf("%s has the seed %q, want %q", id, got, want)
		}
	}
}

func TestReasonsAreNotSplitAtSemicolons(t *testing.T) {
	const why = "20 writes failed (Lock wait timeout exceeded; try restarting transaction)"
	part := checker.Func(func(context.Context, histories.History) checker.Result {
		return checker.Result{Checker: "part", Why: why}
	})
	var stored checker.Result
	if err := json.Unmarshal(histories.Encode(checker.All("all", part, part).Check(t.Context(), histories.History{})), &stored); err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := Text(&b, Input{Result: stored}); err != nil || strings.Count(b.String(), "  part: "+why+"\n") != 2 {
		t.Errorf("%v\n%s", err, &b)
	}
}
