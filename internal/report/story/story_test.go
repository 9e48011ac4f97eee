package story

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker"
	checkers "github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/recovery"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/nemesis"
)

func TestPlainKindsAreExplainedFirst(t *testing.T) {
	anomalies := []checker.Anomaly{{Kind: "odd", Ops: []int{1}}, {Kind: "G-cursor", Ops: []int{2}}, {Kind: "lost-append", Ops: []int{9}}, {Kind: "future-read", Ops: []int{5}}}
	for foreign, want := range map[bool]string{true: "lost-append", false: "future-read"} {
		if got := ExplainedFirst(Run{Foreign: foreign}, anomalies)[0].Kind; got != want {
			t.Errorf("foreign %v: %s is explained, want %s", foreign, got, want)
		}
	}
}

// parse returns the history of lines "TIME PROCESS[@NODE] TYPE F [VALUE [final|ERROR]] [| FIELDS]".
// FIELDS is a JSON object with further fields of the op.
func parse(t testing.TB, text string) histories.History {
	t.Helper()
	var b bytes.Buffer
	for line := range strings.Lines(text) {
		line, fields, _ := strings.Cut(line, " | ")
		w := strings.Fields(line)
		at, err := time.ParseDuration(w[0] + "s")
		if err != nil {
			t.Fatal(err)
		}
		process, node, client := strings.Cut(w[1], "@")
		op := map[string]any{"time": at, "process": process, "type": w[2], "f": w[3]}
		if client {
			op["process"], op["node"] = json.RawMessage(process), node
		}
		if len(w) > 4 {
			op["value"] = json.RawMessage(w[4])
		}
		if len(w) > 5 && w[5] == "final" {
			op["final"], w = true, slices.Delete(w, 5, 6)
		}
		if len(w) > 5 {
			op["error"] = w[5]
		}
		for name, v := range decode[map[string]json.RawMessage]([]byte(fields)) {
			op[name] = v
		}
		fmt.Fprintf(&b, "%s\n", histories.Encode(op))
	}
	h, _, err := store.Read(&b, "history.jsonl", histories.ReadOptions{Compact: true})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func check(t testing.TB, name string, options map[string]json.RawMessage, h histories.History) checker.Result {
	t.Helper()
	c, err := checkers.Checkers().ByName(name, options)
	if err != nil {
		t.Fatal(err)
	}
	return c.Check(t.Context(), h)
}

// TestTranscripts explains what the checker that a command names finds in a history.
func TestTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) { datadriven.RunTest(t, path, transcribe) })
}

func transcribe(t *testing.T, d *datadriven.TestData) string {
	r, anomalies := transcribed(t, d)
	checkReworded(t, d.Pos, r, anomalies)
	return lines(Explain(r, anomalies))
}

// transcribed returns the run of a transcript's command, and its anomalies.
func transcribed(t *testing.T, d *datadriven.TestData) (Run, []checker.Anomaly) {
	if d.Cmd == "golden" { // the first anomaly of a kind in an example of the checkers
		var name, kind string
		d.ScanArgs(t, "name", &name)
		d.ScanArgs(t, "kind", &kind)
		g, _ := readGolden(t, "../../../histories/golden/"+name+".jsonl")
		i := slices.IndexFunc(g.anomalies, func(a checker.Anomaly) bool { return a.Kind == kind })
		if i < 0 {
			t.Fatalf("%s: %s has no anomaly %s", d.Pos, name, kind)
		}
		g.anomalies[i].Part = g.checker // as in a run
		return Run{History: g.history}, g.anomalies[i : i+1]
	}
	input, fromLogs, _ := strings.Cut(d.Input, "\nfacts ") // those that a run adds to its first anomaly
	r := Run{History: parse(t, input), Foreign: d.HasArg("foreign")}
	d.MaybeScanArgs(t, "services", &r.Services)
	if d.Cmd == "anomaly" { // of a checker that the list does not have
		a := checker.Anomaly{Key: "n2", Why: "n2, line 7 of its log: FATAL in op 0", Facts: map[string]json.RawMessage{
			"nodes":  json.RawMessage(`["n2"]`),
			"logged": json.RawMessage(`{"number":7,"text":"FATAL in op 0"}`),
		}}
		d.ScanArgs(t, "kind", &a.Kind)
		d.MaybeScanArgs(t, "ops", &a.Ops)
		return r, []checker.Anomaly{a}
	}
	if d.Cmd == "service" { // only runs have this checker
		return r, recovery.Checker(recovery.Options{Recovery: time.Hour, Patience: time.Second, ReadOnly: generators.ReadOnly}).Check(t.Context(), r.History).Anomalies
	}
	if d.HasArg("rough") {
		r.Simulated, r.Conditions = true, store.Conditions{Mean: time.Millisecond, Loss: 0.01, Skew: time.Second}
	}
	options := map[string]json.RawMessage{}
	for _, arg := range d.CmdArgs {
		if name, ok := strings.CutPrefix(arg.Key, "opt-"); ok {
			options[name] = json.RawMessage(arg.Vals[0])
		}
	}
	result := check(t, d.Cmd, options, r.History)
	if len(result.Anomalies) == 0 {
		t.Fatalf("%s: no anomaly to explain: %s %s", d.Pos, result.Verdict, result.Why)
	}
	if a := &result.Anomalies[0]; fromLogs != "" {
		if err := json.Unmarshal([]byte(fromLogs), &a.Facts); err != nil {
			t.Fatal(err)
		}
	}
	if d.Cmd == "key-value" || d.Cmd == "idempotency" || d.Cmd == "jobs" || d.Cmd == "linearizable" { // they share kinds of anomalies with other checkers
		r.Checker = d.Cmd
	}
	return r, result.Anomalies
}

func lines(sentences []Sentence) string {
	var b strings.Builder
	for _, s := range sentences {
		fmt.Fprintln(&b, s.Text)
		for _, step := range s.Steps {
			fmt.Fprintf(&b, "%8s  %s\n", step.Time, step.Text)
		}
	}
	return b.String()
}

// golden is an example of a checker, with the anomalies that the checker finds in it.
type golden struct {
	file, checker string
	history       histories.History
	anomalies     []checker.Anomaly
}

// readGolden reads and judges a golden history. ok is false if the list of checkers lacks its checker.
func readGolden(t *testing.T, file string) (_ golden, ok bool) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	head, body, _ := bytes.Cut(b, []byte("\n"))
	g := decode[struct {
		Checker string
		Opts    map[string]json.RawMessage
	}](head)
	if !slices.Contains(checkers.Checkers().Names(), g.Checker) {
		return golden{}, false
	}
	h, _, err := store.Read(bytes.NewReader(body), file, histories.ReadOptions{Compact: true})
	if err != nil {
		t.Fatal(err)
	}
	return golden{file, g.Checker, h, check(t, g.Checker, g.Opts, h).Anomalies}, true
}

func goldenHistories(t *testing.T) (all []golden) {
	t.Helper()
	files, _ := filepath.Glob("../../../histories/golden/*.jsonl")
	for _, file := range files {
		if g, ok := readGolden(t, file); ok {
			all = append(all, g)
		}
	}
	if len(all) == 0 {
		t.Fatal("there is no golden history")
	}
	return all
}

// kindsWithTemplates returns the sorted names of the kinds that have a story. Each story must have a template.
func kindsWithTemplates(t *testing.T) (names []string) {
	for _, checker := range kinds.Checkers() {
		for _, k := range kinds.Of(checker) {
			if k.Story == kinds.Retold {
				continue
			}
			if names = append(names, k.Name); templates[k.Story] == nil {
				t.Errorf("templates.go lacks the story of %s", k.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// TestGoldenHistories explains every anomaly of the checkers' examples. It then gives each another
// kind and random ops, as a foreign checker might.
func TestGoldenHistories(t *testing.T) {
	kinds, random, explained := kindsWithTemplates(t), rand.New(rand.NewPCG(1, 1)), 0
	for _, g := range goldenHistories(t) {
		file, h, found := g.file, g.history, g.anomalies
		for _, a := range found {
			explained++
			told := wellFormed(t, g, h, append([]checker.Anomaly{a}, found...))
			if (a.Kind == "revived" || a.Kind == "G1a") && !strings.Contains(told, "or the client reports outcomes wrongly") {
				t.Errorf("%s: no doubt about the client: %s", file, told)
			}
			if (a.Kind == "lost" && strings.HasPrefix(g.checker, "set") || a.Kind == "lost-append") && !strings.Contains(told, " without ") {
				t.Errorf("%s: nobody reads without the element: %s", file, told)
			}
			for _, a.Kind = range append([]string{a.Kind, a.Kind, a.Kind}, kinds...) {
				a.Ops = nil
				for range random.IntN(4) {
					a.Ops = append(a.Ops, random.IntN(h.Len()+2)-1)
				}
				wellFormed(t, g, h, []checker.Anomaly{a})
			}
			wellFormed(t, g, histories.History{}, found)
		}
	}
	if explained < 500 {
		t.Errorf("only %d anomalies were explained", explained)
	}
}

func wellFormed(t *testing.T, g golden, h histories.History, anomalies []checker.Anomaly) string {
	t.Helper()
	sentences := Explain(Run{History: h, Checker: g.checker, Foreign: true}, anomalies)
	told := lines(sentences)
	if len(sentences) < 2 || len(sentences) > 6 || strings.Contains(told, "%!") || len(told) > 3000 {
		t.Errorf("%s: %+v: want two to six short sentences, got\n%s", g.file, anomalies[0], told)
	}
	return told
}

// TestPartitionsAreToldTruly reads the links back from the words, for every partition of four nodes.
func TestPartitionsAreToldTruly(t *testing.T) {
	var links [][2]string
	for i := range 16 {
		if i/4 != i%4 {
			links = append(links, [2]string{fmt.Sprint("n", i/4+1), fmt.Sprint("n", i%4+1)})
		}
	}
	verb, name := regexp.MustCompile(`cut off from|could not hear`), regexp.MustCompile(`n\d`)
	for cuts := 1; cuts < 1<<len(links); cuts++ {
		f := nemesis.Fault{Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{}}}
		for i, l := range links {
			if cuts>>i&1 == 1 {
				f.Params.Drop[l[1]] = append(f.Params.Drop[l[1]], l[0])
			}
		}
		told, said := newScene(newCluster(Run{}), checker.Anomaly{}).partition(f, 0), map[[2]string]bool{}
		for clause := range strings.SplitSeq(told, ", and ") {
			sides := verb.Split(clause, 2)
			for _, to := range name.FindAllString(sides[0], -1) {
				for _, from := range name.FindAllString(sides[1], -1) {
					said[[2]string{from, to}] = true
					if strings.Contains(clause, "cut off") {
						said[[2]string{to, from}] = true
					}
				}
			}
		}
		for _, l := range links {
			if cut := f.ActsOn(l[0], l[1]); said[l] && !cut || cut && !said[l] && !strings.Contains(told, "other cuts") {
				t.Fatalf("%v is told as %q, which is wrong about the link %v", f.Params.Drop, told, l)
			}
		}
	}
}

func BenchmarkExplain(b *testing.B) {
	h := parse(b, strings.Repeat("1 0@n1 invoke write 1\n1 0@n1 fail write 1\n", 500_000)+"2 0@n2 ok read 2\n")
	found := slices.Repeat(check(b, "linearizable", nil, h).Anomalies, checker.CasesMax)
	for b.Loop() {
		Explain(Run{History: h, Foreign: true}, found)
	}
}
