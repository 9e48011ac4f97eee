package filecheck

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/classify"
)

// classifyGenerated classifies a generated history, and verifies the answer: each model has the
// status that its own check gives it, and each counterexample is minimal.
func classifyGenerated(t *testing.T, kind string, set func(*synth.Options)) classify.Answer {
	t.Helper()
	o, err := synth.Defaults(kind)
	if err != nil {
		t.Fatal(err)
	}
	o.Calls, o.Clients = 300, 8
	set(&o)
	var file bytes.Buffer
	if _, err := synth.Write(&file, o, synth.JSONLines); err != nil {
		t.Fatal(err)
	}
	b := newBench(t)
	a, err := b.Classify(t.Context(), "-", &file, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range a.Standings {
		c, err := b.makeChecker(s.Choice)
		if err != nil {
			t.Fatal(err)
		}
		if s.From != "" {
			r := c.Check(t.Context(), a.History)
			if want := map[classify.Status]checker.Verdict{classify.Satisfied: checker.Valid, classify.Violated: checker.Invalid}[s.Status]; r.Verdict != want {
				t.Errorf("%s is %s, as follows from %s, but its own verdict is %s", s.Name, s.Status, s.From, r.Verdict)
			}
		}
		if i := slices.IndexFunc(a.Counterexamples, func(c classify.Counterexample) bool { return c.Model == s.Name }); i >= 0 {
			verifyCounterexample(t, c, a.Counterexamples[i], kind != "queue" && kind != "counter" && kind != "grow-set")
		}
	}
	if len(a.Counterexamples) != len(a.WeakestViolated()) || t.Failed() {
		t.Fatalf("%d counterexamples:\n%s", len(a.Counterexamples), a.Text(false))
	}
	return a
}

// verifyCounterexample requires that the saved history is invalid. If it must be minimal, the removal
// of a call ends that, or leaves a read without its write.
func verifyCounterexample(t *testing.T, c checker.Checker, example classify.Counterexample, minimal bool) {
	t.Helper()
	h, _, err := store.ReadFile(example.Minimal.File, histories.ReadOptions{})
	if err != nil || c.Check(t.Context(), h).Verdict != checker.Invalid {
		t.Errorf("%s: %+v shows no anomaly: %v", example.Model, example.Minimal, err)
		return
	}
	for call := range h.Spans() {
		var rest histories.Builder
		read := false
		for i, op := range h.All() {
			if i != call.Begin && i != call.End {
				read = read || op.F == "read" && op.Value != nil && bytes.Equal(op.Value, h.Value(call.Begin))
				if err := rest.Add(op); err != nil {
					t.Fatal(err)
				}
			}
		}
		r := c.Check(t.Context(), rest.History())
		read = read || slices.ContainsFunc(slices.Concat(r.Anomalies, r.Permitted), func(a checker.Anomaly) bool { return a.Kind == "garbage-read" })
		if minimal && r.Verdict == checker.Invalid && !read {
			t.Errorf("%s: the counterexample does not need its op %d", example.Model, call.Begin)
		}
	}
}

// alsoProvided has the stronger model that a simulated database provides: its commits follow real time.
var alsoProvided = map[string]string{"read-uncommitted": "strong-read-uncommitted", "read-committed": "strong-read-committed"}

// TestClassifyNamesTheStoresModel requires that the model of each simulated store is satisfied,
// and that the order of the models saves checks. A short history may by chance satisfy a stronger
// model too, but in one of ten the store's model must be among the strongest.
func TestClassifyNamesTheStoresModel(t *testing.T) {
	models := map[string][]string{"register": append([]string{"linearizable"}, object.KeyValueModels()...), "list-append": synth.Models(), "rw-register": synth.Models()}
	for kind, models := range models {
		for _, model := range models {
			t.Run(kind+"/"+model, func(t *testing.T) {
				t.Parallel()
				named := cmp.Or(alsoProvided[model], model)
				for seed := range uint64(10) {
					a := classifyGenerated(t, kind, func(o *synth.Options) {
						o.Model, o.Keys, o.Seed = model, 4, seed+1
						if kind == "register" {
							o.Calls, o.Keys, o.Clients = 2000, 10, 20
						}
					})
					if !slices.Contains(classify.Names(a.With(classify.Satisfied)), named) || a.Verdict() != checker.Valid || a.Checks > 10 {
						t.Fatalf("%s, after %d checks", a.Headline(), a.Checks)
					}
					if slices.Contains(classify.Names(a.Strongest()), named) {
						return
					}
				}
				t.Error("each history satisfies a stronger model")
			})
		}
	}
}

func TestClassifyPlantedAnomalies(t *testing.T) {
	for _, test := range []struct{ kind, anomaly, headline string }{
		{"register", "stale-read", "sequential, but not linearizable"},
		{"register", "store-buffering", "causal and causal-memory, but not sequential"},
		{"register", "CyclicCF", "causal-memory, but not causal"},
		{"register", "WriteHBInitRead", "causal, but not pram"},
		{"register", "CyclicCO", "pram, but not writes-follow-reads"},
		{"register", "read-your-writes", "monotonic-reads, monotonic-writes and writes-follow-reads, each by itself, but not read-your-writes"},
		{"register", "ThinAirRead", "no model"},
		{"list-append", "G2-item-realtime", "strong-session-serializable and strong-snapshot-isolation, but not strict-serializable"},
		{"list-append", "G2-item", "strong-snapshot-isolation, but not repeatable-read"},
		{"rw-register", "G2-item", "strong-snapshot-isolation, but not repeatable-read"},
		{"queue", "reordered", "unordered-queue, but not linearizable"},
		{"queue", "garbage", "no model"},
		{"grow-set", "stale-read", "eventual, but not linearizable"},
		{"counter", "", "linearizable"},
	} {
		t.Run(fmt.Sprint(test.kind, "/", test.anomaly), func(t *testing.T) {
			t.Parallel()
			a := classifyGenerated(t, test.kind, func(o *synth.Options) {
				o.Anomaly = test.anomaly
				if test.kind == "register" {
					o.Model, o.Keys = "sequential", 4
				}
			})
			if a.Headline() != "the history satisfies "+test.headline {
				t.Errorf("%s, want %s", a.Headline(), test.headline)
			}
		})
	}
}

func TestClassifyAsksEachModelItsOwnQuestion(t *testing.T) {
	const (
		earlyZero   = `read null 0; 1 write 3; read null 3`
		refused     = `write 1; cas! [1,2]; read null 1`
		redelivered = `enqueue 1; enqueue 2; dequeue null 1; 1 dequeue null 1`
	)
	for _, test := range []struct {
		calls, options string
		want           checker.Verdict
	}{
		{earlyZero, "model=linearizable", checker.Invalid},
		{earlyZero, "model=linearizable init=0", checker.Valid},
		{earlyZero, "model=sequential", checker.Valid},
		{earlyZero + "; 1 write 0", "model=sequential", checker.Unknown},
		{refused, "model=sequential", checker.Valid},
		{refused, "model=sequential mismatch=true", checker.Unknown},
		{`write 1; cas! [3,2]; read null 1`, "model=sequential mismatch=true", checker.Valid},
		{redelivered + "; dequeue null 2", "", checker.Valid},
		{redelivered + "; dequeue null 2", "model=exactly-once", checker.Invalid},
		{redelivered + "; drain null [2]", "model=at-least-once", checker.Valid},
		{redelivered + "; drain null []", "", checker.Invalid},
		{redelivered, "model=at-least-once", checker.Unknown},
		{`enqueue 1; enqueue 2; dequeue null 1`, "model=fifo", checker.Valid},
	} {
		a, err := newBench(t).Classify(t.Context(), "-", strings.NewReader(jsonLines(test.calls)), Options{Options: strings.Fields(test.options)})
		if err != nil || a.Verdict() != test.want {
			t.Errorf("%s, with %q: %v, want %v:\n%s", test.calls, test.options, err, test.want, a.Text(false))
		}
	}
}

// A run of a system that already runs has no records. Its fields are torture's own nevertheless.
func TestFieldsOfARunRaiseNoDoubt(t *testing.T) {
	lines := jsonLines(`write 1 +node="n1"; read null +node="n1" +arrival=1`)
	marked := strings.Replace(lines, "{", fmt.Sprintf("{%q:4,", histories.OpsMark), 1)
	for file, want := range map[string]checker.Verdict{lines: checker.Unknown, marked: checker.Invalid} {
		a, err := newBench(t).Classify(t.Context(), "-", strings.NewReader(file), Options{Options: []string{"model=linearizable"}})
		if err != nil || a.Verdict() != want {
			t.Errorf("%s%v, want %v:\n%s", file, err, want, a.Text(false))
		}
	}
}
