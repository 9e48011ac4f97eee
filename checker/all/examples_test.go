package all

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// specVar names the specification of the checkers: a Markdown file with example histories,
// each with a first line like that of a golden history.
const specVar = "TORTURE_SPEC"

// example is the first line of an example.
type example struct {
	golden
	Not     []string  `json:"not"`      // weakest models ruled out
	NotElle *[]string `json:"not-elle"` // the same in Elle's lattice, if it differs
}

// specified matches the examples of the checkers that this module has: transactions without
// predicates, linearizability, weaker models of registers and the classic workloads.
var specified = regexp.MustCompile(`^(la|rw|wi|mk|li|ve|d|cj|ca|sc|se)-`)

// corrections change the examples that are wrong, or that torture states otherwise.
var corrections = map[string]func(*example){
	// T0 reads y=1 from T2 and overwrites it, and T1 reads x from T0. In a serial order T1 follows
	// T0, which follows T2, so T1 cannot read y=1. Only Elle's rules accept this.
	"rw-03-wfr-off": func(e *example) {
		e.Valid, e.Anomalies, e.Not, e.NotElle = false, []string{"G-single-item"}, []string{"read-atomic"}, &[]string{}
	},
	// Without invocations, nothing proves the real-time order that the example's model demands.
	"la-19-info-ok": func(e *example) { e.Opts["exact"] = json.RawMessage("false") },
	// A single read with the sum 99 contradicts nothing, unless the total is known.
	"d-bank-1": func(e *example) { e.Opts = map[string]json.RawMessage{"total": json.RawMessage("100")} },
	// An operation that never succeeded breaks no guarantee: without this option the run is vacuous.
	"d-stats-1": func(e *example) { e.Opts = map[string]json.RawMessage{"require-ok": json.RawMessage("true")} },
}

// refinements are kinds of torture that are special cases of a kind of the examples.
var refinements = map[string]string{
	"linearizable stale-read": "nonlinearizable", "linearizable unexpected": "nonlinearizable", "versioned-register id-reused": "version-conflict",
	"session read-your-writes": "RYW-violation", "session monotonic-reads": "MR-violation",
	"session monotonic-writes": "MW-violation", "session writes-follow-reads": "WFR-violation",
}

func TestExamplesOfTheSpecification(t *testing.T) {
	path := os.Getenv(specVar)
	if path == "" {
		t.Skipf("%s is not set: it names the specification of the checkers, see .ci/run", specVar)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	tried := 0
	for _, block := range regexp.MustCompile("(?s)```jsonl\n(.*?)\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		var e example
		if err := json.Unmarshal([]byte(block[1]), &e); err != nil {
			t.Fatalf("%s: %v", block[1], err)
		}
		if !specified.MatchString(e.Example) {
			continue
		}
		tried++
		if correct := corrections[e.Example]; correct != nil {
			correct(&e)
		}
		t.Run(e.Example, func(t *testing.T) {
			if e.history, _, err = store.Read(strings.NewReader(block[2]), e.Example, histories.ReadOptions{Compact: true}); err != nil {
				t.Fatal(err)
			}
			switch e.Checker {
			case "causal", "sequential-consistency":
				e.compareKeyValue(t)
			case "session-guarantees":
				e.Checker = "session"
				e.compare(t)
			default:
				e.compare(t)
			}
		})
	}
	if tried < 100 {
		t.Errorf("%s has only %d examples", path, tried)
	}
}

// levels are the models of the checker key-value, by the option level of the examples.
var levels = map[string]string{"": "sequential", `"CC"`: "weak-causal", `"CCv"`: "causal", `"CM"`: "causal-memory", `"PRAM"`: "pram"}

// wholeModels are kinds of the examples that stand for any violation of a model.
var wholeModels = map[string]string{"nonsequential": "sequential", "CM-saturation": "causal-memory", "PRAM-violation": "pram"}

// compareKeyValue judges an example with the checker key-value. Such an example also lists the
// anomalies that its model allows, so each is sought under a model that forbids it.
func (e example) compareKeyValue(t *testing.T) {
	under := func(model string) checker.Result {
		return object.KeyValue(object.KeyValueOptions{Model: model}).Check(t.Context(), e.history)
	}
	if r := under(levels[string(e.Opts["level"])]); r.Verdict != e.want() {
		t.Errorf("verdict %v, want %v: %s %+v", r.Verdict, e.want(), r.Why, r.Anomalies)
	}
	var patterns []string
	for _, kind := range e.Anomalies {
		if model := wholeModels[kind]; model == "" {
			patterns = append(patterns, kind)
		} else if r := under(model); r.Verdict != checker.Invalid {
			t.Errorf("verdict %v under %s, want %s", r.Verdict, model, kind)
		}
	}
	if got := checkertest.Kinds(under("causal")); !slices.Equal(got, patterns) {
		t.Errorf("anomalies %q under causal, want %q", got, patterns)
	}
}

func (e example) compare(t *testing.T) {
	r := e.check(t)
	if r.Verdict != e.want() && (r.Verdict != checker.Vacuous || e.want() != checker.Unknown) {
		t.Errorf("verdict %v, want %v: %s %+v", r.Verdict, e.want(), r.Why, r.Anomalies)
	}
	got := checkertest.KindsOf(slices.Concat(r.Anomalies, r.Permitted))
	for i, kind := range got {
		if general, ok := refinements[e.Checker+" "+kind]; ok {
			got[i] = general
		}
	}
	if e.Not == nil {
		got = slices.Compact(slices.Sorted(slices.Values(got)))
		if want := slices.Sorted(slices.Values(e.Anomalies)); !slices.Equal(got, want) {
			t.Errorf("anomalies %q, want %q", got, want)
		}
		return
	}
	// Checkers of transactions may find more, and so rule out weaker models.
	for _, kind := range e.Anomalies {
		if !slices.Contains(got, kind) {
			t.Errorf("anomalies %q, want at least %q", got, e.Anomalies)
		}
	}
	for _, model := range e.Not {
		if !slices.Contains(r.Not, model) && !slices.Contains(r.AlsoNot, model) {
			t.Errorf("it rules out %q, want %s", r.Not, model)
		}
	}
	if len(e.Not) == 0 && len(r.Not) > 0 {
		t.Errorf("it rules out %q, want nothing", r.Not)
	}
	if !slices.Equal(r.Not, e.Not) {
		t.Logf("it rules out %q, the example %q", r.Not, e.Not)
	}
	want := e.Not
	if e.NotElle != nil {
		want = *e.NotElle
	}
	e.Opts["lattice"] = json.RawMessage(`"elle"`)
	e.Opts["models"] = json.RawMessage(`["serializable"]`) // some models are not Elle's
	if r := e.check(t); !slices.Equal(r.Not, want) {
		t.Errorf("with Elle's lattice it rules out %q, want %q", r.Not, want)
	}
}
