package all

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

const goldenDir = "../../histories/golden"

// golden is a history with what is expected of it, in its first line.
type golden struct {
	Example   string                     `json:"example"`
	Checker   string                     `json:"checker"`
	Opts      map[string]json.RawMessage `json:"opts"`
	Valid     any                        `json:"valid"`     // true, false or "unknown"
	Verdict   *checker.Verdict           `json:"verdict"`   // if it is not what valid says
	Anomalies []string                   `json:"anomalies"` // all kinds that are found
	Permitted []string                   `json:"permitted"` // all kinds that are found and permitted

	file    string
	history histories.History
}

func (g golden) want() checker.Verdict {
	switch {
	case g.Verdict != nil:
		return *g.Verdict
	case g.Valid == true:
		return checker.Valid
	case g.Valid == false:
		return checker.Invalid
	}
	return checker.Unknown
}

// goldens returns the golden histories that this package can check.
func goldens(t testing.TB) []golden {
	t.Helper()
	all, err := readGoldens()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

var readGoldens = sync.OnceValues(func() (all []golden, err error) {
	files, err := filepath.Glob(filepath.Join(goldenDir, "*.jsonl"))
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("no golden histories in %s (%w)", goldenDir, err)
	}
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		head, body, _ := bytes.Cut(b, []byte("\n"))
		g := golden{file: filepath.Base(file)}
		if err := json.Unmarshal(head, &g); err != nil || g.Example == "" {
			continue // of another package
		}
		if !slices.Contains(Checkers().Names(), g.Checker) {
			continue
		}
		if g.history, _, err = store.Read(bytes.NewReader(body), file, histories.ReadOptions{Compact: true}); err != nil {
			return nil, err
		}
		all = append(all, g)
	}
	return all, nil
})

func (g golden) check(t testing.TB) checker.Result {
	t.Helper()
	c, err := Checkers().ByName(g.Checker, g.Opts)
	if err != nil {
		t.Fatalf("%s: %v", g.file, err)
	}
	return c.Check(t.Context(), g.history)
}

func TestGolden(t *testing.T) {
	for _, g := range goldens(t) {
		t.Run(g.Example, func(t *testing.T) {
			if g.Example+".jsonl" != g.file {
				t.Errorf("the file %s holds the example %s", g.file, g.Example)
			}
			r := g.check(t)
			if r.Verdict != g.want() {
				t.Errorf("verdict %v, want %v: %s %+v", r.Verdict, g.want(), r.Why, r.Anomalies)
			}
			// Recovery looks at the nodes that there are in the end, and storm at
			// messages that were counted, if at any.
			idle := g.Checker == "recovery" || g.Checker == "storm" && len(r.Unchecked) > 0
			judged := r.Verdict == checker.Valid || r.Verdict == checker.Invalid
			silent := len(r.Checked) == 0 && (judged || len(r.Unchecked)+len(r.Anomalies) == 0)
			if silent && !idle || !judged && len(r.Checked) > 0 {
				t.Errorf("%v: says that it looked at %q, and not at %q", r.Verdict, r.Checked, r.Unchecked)
			}
			want := slices.Sorted(slices.Values(g.Anomalies))
			if got := checkertest.Kinds(r); !slices.Equal(got, want) {
				t.Errorf("anomalies %q, want %q: %+v", got, want, r.Anomalies)
			}
			if got := checkertest.KindsOf(r.Permitted); !slices.Equal(got, slices.Sorted(slices.Values(g.Permitted))) {
				t.Errorf("permitted %q, want %q: %+v", got, g.Permitted, r.Permitted)
			}
			for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
				t.Logf("%s %v %s", a.Kind, a.Ops, a.Why)
				checkertest.CheckAnomaly(t, r, a, g.history)
			}
		})
	}
}

// The files in testdata/golden have the result of each golden history: the verdict, the
// counts, and the anomalies with their ops. A file has the histories whose names begin
// with its name.
func TestGoldenTranscripts(t *testing.T) {
	untold := map[string]golden{}
	for _, g := range goldens(t) {
		untold[g.Example] = g
	}
	tell := func(t *testing.T, d *datadriven.TestData) string {
		g, ok := untold[d.Cmd]
		if !ok {
			t.Fatalf("%s: no golden history %s, or it was told before", d.Pos, d.Cmd)
		}
		delete(untold, d.Cmd)
		r := g.check(t)
		out := r.Verdict.String()
		if r.Verdict == checker.Unknown || r.Verdict == checker.Vacuous {
			out += ": " + r.Why
		}
		stats, err := json.Marshal(r.Stats)
		if err != nil {
			t.Fatal(err)
		}
		out += "\n" + string(stats)
		for _, a := range r.Permitted {
			out += fmt.Sprintf("\npermitted: %s %v %s", a.Kind, a.Ops, a.Why)
		}
		for _, a := range r.Anomalies {
			out += fmt.Sprintf("\n%s %v %s", a.Kind, a.Ops, a.Why)
			for _, step := range a.Steps {
				out += "\n  " + step
			}
		}
		return out + "\n"
	}
	datadriven.Walk(t, "testdata/golden", func(t *testing.T, path string) { datadriven.RunTest(t, path, tell) })
	for _, name := range slices.Sorted(maps.Keys(untold)) {
		prefix, _, _ := strings.Cut(name, "-")
		t.Errorf("testdata/golden/%s.txt lacks %s: add the lines %s and ----, and run the test with -rewrite", prefix, name, name)
	}
}

// Every kind of anomaly that a checker knows is provoked by a golden history.
func TestEveryKindHasAGoldenHistory(t *testing.T) {
	provoked := map[string]bool{}
	for _, g := range goldens(t) {
		for _, kind := range slices.Concat(g.Anomalies, g.Permitted) {
			family, _, _ := strings.Cut(kind, ":")
			provoked[ownName(g.Checker)+" "+family] = true
		}
	}
	for _, d := range Checkers() {
		if !slices.Contains(Checkers().Names(), d.Name) {
			continue // it looks at no history
		}
		for _, kind := range d.Kinds {
			if !provoked[ownName(d.Name)+" "+kind] {
				t.Errorf("no history in histories/golden makes %s report %s", d.Name, kind)
			}
		}
	}
}

// ownName returns the name of a checker that may go by another one.
func ownName(checker string) string {
	if checker == "append" {
		return "list-append"
	}
	return checker
}
