package filecheck

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// generated returns a short history of a kind, with its checker. anomaly may be empty. A kind such
// as register/causal names the model of a replicated store.
func generated(t *testing.T, kind, anomaly string) (histories.History, all.Choice) {
	t.Helper()
	kind, model, ofStore := strings.Cut(kind, "/")
	o, err := synth.Defaults(kind)
	if err != nil {
		t.Fatal(err)
	}
	o.Calls, o.Clients, o.Anomaly = 60, 3, anomaly
	if ofStore {
		o.Model, o.Keys = model, 3
	}
	var file bytes.Buffer
	if _, err := synth.Write(&file, o, "jsonl"); err != nil {
		t.Fatal(err)
	}
	h, _, err := store.Read(&file, kind, histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	name, options := o.Checker()
	return h, all.Choice{Checker: name, Options: options}
}

func (b *bench) verdict(c all.Choice, h histories.History) checker.Result {
	guard, err := b.guarded(c, Options{})
	if err != nil {
		b.t.Fatal(err)
	}
	return guard.Check(b.t.Context(), h)
}

func firstAnomaly(r checker.Result) string {
	if len(r.Anomalies) == 0 {
		return ""
	}
	return r.Anomalies[0].Why
}

// No checker blames the valid history of another workload.
func TestOtherWorkloadsAreNotInvalid(t *testing.T) {
	// These checkers have the operations of a kind, and demand more than it promises.
	stricter := []string{
		"queue: total-queue", "queue: linearizable model=priority-queue", "total-queue: linearizable model=queue", "total-queue: linearizable model=priority-queue",
		"mutex: lock", "mutex: linearizable model=owner-mutex", "mutex: linearizable model=reentrant-mutex",
	}
	b := newBench(t)
	var choices []all.Choice
	for _, name := range b.Checkers.Names() {
		choices = append(choices, all.Choice{Checker: name})
	}
	for _, model := range objectModels() {
		choices = append(choices, all.Choice{Checker: "linearizable", Options: []string{"model=" + model}})
	}
	for _, kind := range synth.Kinds() {
		h, own := generated(t, kind.Name, "")
		if r := b.verdict(own, h); r.Verdict != checker.Valid {
			t.Errorf("%s by its own checker: %v: %s", kind.Name, r.Verdict, r.Why)
		}
		for _, c := range choices {
			if _, err := b.makeChecker(c); err != nil { // it needs options
				continue
			}
			pair := strings.TrimSpace(fmt.Sprintf("%s: %s %s", kind.Name, c.Checker, strings.Join(c.Options, " ")))
			if r := b.verdict(c, h); r.Verdict == checker.Invalid && !slices.Contains(stricter, pair) || strings.Contains(r.Why, "panicked") {
				t.Errorf("%s: %v: %s %v", pair, r.Verdict, r.Why, firstAnomaly(r))
			}
		}
	}
}

// mutations are the ways in which another suite may record the calls of one operation.
var mutations = map[string]func(op *histories.Op){
	"another name": func(op *histories.Op) { op.F = "other" },
	"a final name": func(op *histories.Op) { op.F = "final-" + op.F },
	"another field": func(op *histories.Op) {
		if op.Value != nil {
			op.Value, op.Ext = nil, map[string]json.RawMessage{"data": op.Value}
		}
	},
	"batches": func(op *histories.Op) {
		if op.Value != nil {
			op.Value = fmt.Appendf(nil, "[%s]", op.Value)
		}
	},
	"rows": func(op *histories.Op) {
		if op.Value != nil {
			op.Value = fmt.Appendf(nil, `{"row":%s}`, op.Value)
		}
	},
	"a key in another field": func(op *histories.Op) {
		if op.Key != nil {
			op.Key, op.Ext = nil, map[string]json.RawMessage{"k": op.Key}
		}
	},
	"the only key": func(op *histories.Op) {
		if op.Key == nil {
			op.Key = json.RawMessage("1")
		}
	},
}

// If the calls of one operation are recorded in another way, a valid history is never invalid, and
// an invalid one never valid.
func TestMutationsNeverReverseAVerdict(t *testing.T) {
	b := newBench(t)
	for _, kind := range append(synth.Kinds(), synth.Kind{Name: "register/causal", Anomalies: []string{"WriteCOInitRead", "CyclicCF"}}) {
		for _, anomaly := range append([]string{""}, kind.Anomalies[:min(2, len(kind.Anomalies))]...) {
			h, c := generated(t, kind.Name, anomaly)
			wrong := checker.Invalid
			if anomaly != "" {
				wrong = checker.Valid
			}
			var names []string
			for call := range h.Spans() {
				names = append(names, h.F(call.Begin))
			}
			slices.Sort(names)
			for _, f := range slices.Compact(names) {
				for how, mutate := range mutations {
					var file bytes.Buffer
					for _, op := range h.All() {
						if op.F == f {
							mutate(&op)
						}
						file.Write(append(histories.AppendJSON(nil, op), '\n'))
					}
					mutant, _, err := b.Read("-", &file, histories.ReadOptions{})
					if err != nil {
						continue
					}
					if r := b.verdict(c, mutant); r.Verdict == wrong || strings.Contains(r.Why, "panicked") {
						t.Errorf("%s with the anomaly %q, and %s for %s: %v: %s %v", kind.Name, anomaly, how, f, r.Verdict, r.Why, firstAnomaly(r))
					}
				}
			}
		}
	}
}
