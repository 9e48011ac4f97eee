package all

import (
	"encoding/json"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// A checker has the same bytes for the same history, whatever the machine.
func TestResultsAreDeterministic(t *testing.T) {
	short.Skip(t, "repeated checks of the golden histories")
	histories := goldens(t)
	encode := func() (all []string) {
		for _, g := range histories {
			r := g.check(t)
			b, err := json.Marshal(r)
			if err != nil {
				t.Fatalf("%s: %v", g.file, err)
			}
			for _, name := range slices.Sorted(maps.Keys(r.Files)) {
				b = append(b, r.Files[name]...)
			}
			all = append(all, string(b))
		}
		return all
	}
	was := runtime.GOMAXPROCS(1)
	one := encode()
	runtime.GOMAXPROCS(2)
	two := encode()
	runtime.GOMAXPROCS(was)
	for i := range one {
		if one[i] != two[i] {
			t.Errorf("%s: %s\n%s", histories[i].file, one[i], two[i])
		}
	}
}

func TestResultSurvivesJSON(t *testing.T) {
	for _, g := range goldens(t) {
		r := g.check(t)
		b, err := json.Marshal(r)
		if err != nil {
			t.Fatalf("%s: %v", g.file, err)
		}
		var back checker.Result
		if err := json.Unmarshal(b, &back); err != nil {
			t.Fatalf("%s: %v", g.file, err)
		}
		for i := range r.Anomalies {
			r.Anomalies[i].Excerpt = nil // it is saved as a file
		}
		if back.Verdict != r.Verdict || !reflect.DeepEqual(back.Anomalies, r.Anomalies) || back.Why != r.Why {
			t.Errorf("%s: %+v, after JSON %+v", g.file, r, back)
		}
	}
}

// No checker panics, or finds a history valid of which it saw nothing.
func TestEmptyHistoryIsNeverValid(t *testing.T) {
	for _, name := range Checkers().Names() {
		if slices.Contains([]string{"availability", "contract", "panics", "recovery", "storm", "unhandled-exceptions"}, name) {
			continue // silence is what they want
		}
		c, err := Checkers().ByName(name, nil)
		if err != nil {
			t.Fatal(err)
		}
		r := c.Check(t.Context(), histories.History{})
		if r.Verdict != checker.Vacuous || r.Why == "" {
			t.Errorf("%s: %v %q", name, r.Verdict, r.Why)
		}
	}
}

// A history of anything is judged without a panic.
func TestAnyHistory(t *testing.T) {
	values := []string{`null`, `1`, `-1`, `"m1"`, `[1,2]`, `[]`, `{}`, `{"id":"m1"}`, `{"id":null}`, `{"idx":1,"op":"a","term":1}`, `{"idx":-4,"op":"a"}`,
		`{"idx":99999999999,"term":9,"op":7}`, `{"idx":0,"op":"b","term":0}`, `[["append","x",1]]`, `[["r","x",[1]]]`, `[["r","x"]]`, `{"ops":["a"]}`, `{"ops":3}`, `{"hash":"e"}`, `{"term":3,"for":"n1"}`,
		`{"id":"f1","kind":"kill","verified":true}`, `{"role":"primary"}`, `[{"a":[1,{"b":2}]},"]}"]`}
	fs := []string{"read", "write", "cas", "add", "txn", "broadcast", "bcast", "deliver", "append", "apply", "truncate", "commit", "vote", "leader", "snapshot", "crash", "restart",
		"promote", "final-log", "inject", "cure", "heal", "panic", "role", "sent", "message-storm", "livelock", "answered-twice"}
	process := []histories.Process{0, 1, 2, histories.Named("n1"), histories.Named("n2"), histories.World, histories.Named("nemesis/kill")}
	for _, name := range Checkers().Names() {
		seeds := checkertest.Rand(3)
		for range short.Rounds(400) {
			b := histories.Builder{Compact: true}
			for range 1 + seeds.IntN(14) {
				op := histories.Op{Process: process[seeds.IntN(len(process))], Type: histories.Type(1 + seeds.IntN(4)), F: fs[seeds.IntN(len(fs))],
					Value: checkertest.Raw("%s", values[seeds.IntN(len(values))]), Final: seeds.IntN(5) == 0, Node: "n1",
					Ext: map[string]json.RawMessage{"op": checkertest.Raw(`"a"`), "idx": checkertest.Raw("%d", seeds.IntN(3))}}
				_ = b.Add(op) // what cannot follow is left out
			}
			c, err := Checkers().ByName(name, nil)
			if err != nil {
				t.Fatal(err)
			}
			h := b.History()
			r := c.Check(t.Context(), h)
			if strings.Contains(r.Why, "panicked") {
				t.Fatalf("%s: %s%s", name, r.Why, checkertest.Show(h))
			}
			if r.Verdict == checker.Unknown && r.Why == "" || r.Verdict == checker.Invalid && len(r.Anomalies) == 0 {
				t.Errorf("%s: %+v", name, r)
			}
			for _, a := range r.Anomalies {
				checkertest.CheckAnomaly(t, r, a, h)
			}
		}
	}
}

func TestByName(t *testing.T) {
	for _, test := range []struct{ name, opts, want string }{
		{"nonsense", `{}`, "linearizable"},
		{"linearizable", `{"model":"nonsense"}`, "cas-register"},
		{"linearizable", `{"mode":"register"}`, "model"},
		{"linearizable", `{"model":"queue","init":5}`, "init"},
		{"linearizable", `{"model":"counter","mismatch":true}`, "mismatch"},
		{"broadcast", `{"order":7}`, "order"},
	} {
		var opts map[string]json.RawMessage
		if err := json.Unmarshal([]byte(test.opts), &opts); err != nil {
			t.Fatal(err)
		}
		_, err := Checkers().ByName(test.name, opts)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s %s: error %v, want one that names %s", test.name, test.opts, err, test.want)
		}
	}
	for _, m := range linear.Models() {
		model := m.Name
		c, err := Checkers().ByName("linearizable", map[string]json.RawMessage{"model": checkertest.Raw("%q", model)})
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Check(t.Context(), histories.History{}); r.Stats["model"] == nil {
			t.Errorf("model %s: %+v", model, r)
		}
	}
	bad, err := Checkers().ByName("broadcast", map[string]json.RawMessage{"order": checkertest.Raw(`"sideways"`)})
	if err != nil {
		t.Fatal(err)
	}
	if r := bad.Check(t.Context(), histories.History{}); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "causal") {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
}

func TestExceptions(t *testing.T) {
	for _, g := range goldens(t) {
		if g.Example == "d-ex-1" {
			b, _ := json.Marshal(g.check(t).Stats)
			if got, want := string(b), `{"classes":{"EOF":{"count":1,"example":2},"Timeout":{"count":2,"example":0}}}`; got != want {
				t.Errorf("%s, want %s", got, want)
			}
			return
		}
	}
	t.Error("no golden history d-ex-1")
}
