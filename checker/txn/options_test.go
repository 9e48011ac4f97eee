package txn

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

// The weakest models that each anomaly rules out, in the extended lattice and in Elle's.
func TestBoundaries(t *testing.T) {
	for _, row := range [][3]string{
		{"G0 duplicate-elements cyclic-versions", "read-uncommitted", "="},
		{"garbage-read applied-twice", "read-uncommitted", ""},
		{"G1a G1b G1c dirty-update incompatible-order future-read", "read-committed", "="},
		{"internal", "read-atomic", "="},
		{"non-repeatable-read", "item-cut-isolation", ""},
		{"non-monotonic-read", "monotonic-atomic-view monotonic-view", ""},
		{"fractured-read", "consistent-view read-atomic repeatable-read", ""},
		{"causality-violation", "causal-cerone consistent-view", ""},
		{"fractured-read-process causality-violation-process", "strong-session-causal", ""},
		{"long-fork", "prefix repeatable-read", ""},
		{"prefix-cycle", "prefix", ""},
		{"long-fork-process prefix-cycle-process", "strong-session-prefix", ""},
		{"lost-update", "cursor-stability update-atomic", "="},
		{"G-cursor", "cursor-stability parallel-snapshot-isolation", ""},
		{"G-single-item", "consistent-view parallel-snapshot-isolation repeatable-read", "consistent-view repeatable-read"},
		{"G-nonadjacent-item", "repeatable-read snapshot-isolation", "="},
		{"G-SIa timestamp-inversion", "snapshot-isolation", "="},
		{"G-SIb", "forward-consistent-view", "="},
		{"G2-item", "repeatable-read", "="},
		{"G2", "serializable", "="},
		{"G0-process", "strong-session-read-uncommitted", "="},
		{"G1c-process", "strong-session-read-committed", "="},
		{"G-single-item-process", "strong-session-parallel-snapshot-isolation", "strong-session-snapshot-isolation"},
		{"G-nonadjacent-item-process", "strong-session-snapshot-isolation", "="},
		{"G2-item-process", "strong-session-serializable", "="},
		{"G0-realtime", "strong-read-uncommitted", "="},
		{"G1c-realtime", "strong-read-committed", "="},
		{"G-single-item-realtime G-nonadjacent-item-realtime", "strong-snapshot-isolation", "="},
		{"lost-append", "strong-snapshot-isolation", ""},
		{"G2-item-realtime", "strict-serializable", "strong-serializable"},
	} {
		for kind := range strings.FieldsSeq(row[0]) {
			for l, want := range map[*lattice]string{extended(): row[1], elle(): strings.Replace(row[2], "=", row[1], 1)} {
				if not, _ := l.ruledOut([]string{kind}); strings.Join(not, " ") != want {
					t.Errorf("%s rules out %q, want %q (extended: %v)", kind, not, want, l == extended())
				}
			}
		}
	}
	if _, also := extended().ruledOut([]string{"G0", "non-repeatable-read"}); len(also) != len(Models())-2 {
		t.Errorf("not every model is above read-uncommitted or item-cut-isolation: %q", also)
	}
	for alias, model := range aliases {
		if !slices.Contains(Models(), model) {
			t.Errorf("%s is a name of %s, which is no model", alias, model)
		}
	}
}

func TestOptions(t *testing.T) {
	const (
		stale   = `0 txn [["append",1,1]]; 1 txn [["r",1,[]]]`
		skew    = `0 txn [["r",1,[]],["append",2,1]]; 1 txn [["r",2,[]],["append",1,1]]`
		blind   = `0 txn [["w",1,1]]; 1 txn [["w",1,2]]; 2 txn [["r",1,1]]`
		chained = `0 txn [["w",1,1]]; 1 txn [["r",1,1],["w",1,2]]`
	)
	for _, c := range []struct{ checker, options, history, want string }{
		{"list-append", `{}`, stale, "valid; checked: strong-session-serializable of; unchecked: real-time order"},
		{"list-append", `{"model":"serializable"}`, stale, "checked: serializable of transactions on lists; unchecked: ."},
		{"list-append", `{"instant":true}`, stale, "invalid G-single-item-realtime"},
		{"append", `{}`, stale, "invalid G-single-item-realtime"},
		{"append", `{"instant":false}`, stale, "valid; "},
		{"append", `{"each-list":true,"model":"serializable"}`, skew, "valid; checked: serializable per list; unchecked: cycles over several lists"},
		{"list-append", `{"model":"causal"}`, skew, "valid; checked: strong-session-causal of"},
		{"list-append", `{"model":"PL-SI"}`, skew, "valid; checked: snapshot-isolation of"},
		{"list-append", `{"model":"PL-SI","anomalies":"G0,G2"}`, skew, "invalid G2-item; checked: snapshot-isolation and no G0 and no G2"},
		{"list-append", `{"models":["prefix","repeatable-read"]}`, skew, "invalid G2-item"},
		{"list-append", `{"models":[],"anomalies":["G1"]}`, skew, "valid; checked: no G1 of"},
		{"list-append", `{"model":"update-serializable"}`, skew, "unchecked: G-update"},
		{"list-append", `{"model":"prefix","lattice":"elle"}`, skew, "unchecked: the cycles that prefix forbids"},
		{"list-append", `{"model":"PL-SI"}`, skew + `; 2 txn [["append",1,2]]`, "valid; unchecked: ."},
		{"list-append", `{"model":"PL-SI","lattice":"elle"}`, skew + `; 2 txn [["append",1,2]]`, "valid; unchecked: cycles that depend on the order of appends"},
		{"list-append", `{"model":"update-serializable"}`, stale, "valid; unchecked: ."},
		{"list-append", `{"model":"sequential"}`, stale, "valid; checked: strong-session-serializable of"},
		{"list-append", `{"model":"PL-SI"}`, skew, "unchecked: ."},
		{"list-append", `{}`, `0 txn [["append",1,1]]`, "vacuous; no list was read"},
		{"list-append", `{}`, `0 txn [["r",1,[]]]`, "vacuous; no list was both written and read"},
		{"list-append", `{"model":"strict-serializable"}`, stale, "unknown; no real-time order"},
		{"list-append", `{"model":"strict-serializable","exact":false}`, stale, "valid; unchecked: real-time"},
		{"list-append", `{}`, `0 txn [["append",1,1]]; 0 txn [["r",2,[]]]`, "vacuous; no list was both written and read"},
		{"list-append", `{}`, `0 txn [["append",1,"a,b"]]; 0 txn [["append",1,[1,{"x":"]"}]]]; 0 txn [["r",1,["a,b",[1,{"x":"]"}]]]]`, "valid; "},
		{"list-append", `{}`, `0 txn [["append",1,1]]; 1 txn [["append",1,12]]; 2 txn [["r",1,[1]]]; 3 txn [["r",1,[12]]]`, "invalid incompatible-order"},
		{"list-append", `{}`, `0 txn [["append",1,1]]; 0 txn [["append",1,1]]`, "unknown; duplicate-appends: op 1 appends 1 to 1 again, after op 0"},
		{"list-append", `{}`, blind, "unknown; op 0 (txn); rw-register"},
		{"rw-register", `{}`, stale, "unknown; op 0 (txn); list-append"},
		{"rw-register", `{}`, `0 txn [["w",1,1]]; 0 txn [["w",1,1]]`, "unknown; duplicate-writes: op 1"},
		{"rw-register", `{}`, `0 txn [["w",1,null]]`, "unknown; op 0 (txn): it writes null"},
		{"rw-register", `{}`, `0 txn [["w",1,[1]]]; 0 txn [["r",1,[1]]]`, "valid; "},
		{"rw-register", `{}`, `0 txn [["w",1,1]]; 0 txn [["r",1,[1]]]`, "invalid garbage-read"},
		{"rw-register", `{"model":"serializable"}`, blind, "valid; unchecked: ."},
		{"rw-register", `{"model":"serializable","lattice":"elle"}`, blind, "valid; unchecked: cycles that depend on an order of writes"},
		{"rw-register", `{"model":"serializable","lattice":"elle","exact":true}`, blind, "unknown; Choose the lattice extended"},
		{"rw-register", `{"model":"serializable"}`, chained, "valid; unchecked: ."},
		{"rw-register", `{"model":"strong-session-causal"}`, blind, "valid; unchecked: ."},
		{"rw-register", `{"instant":true}`, blind, "invalid G-single-item-realtime"},
		{"rw-register", `{"instant":true,"lattice":"elle"}`, blind, "valid; "},
		{"rw-register", `{"txn-order":{"0":4,"1":4}}`, blind, "unknown; op 0 and op 1 both write 1 with the number 4"},
		{"rw-register", `{"versions":true}`, blind, "unknown; op 0: field version is null"},
		{"rw-register", `{"timestamps":true}`, blind, "unknown; op 0: field commit-ts"},
		{"rw-register", `{}`, `0 final null; 0 primary "n1"; ` + chained, "valid; "},
		{"rw-register", `{}`, chained + `; 0 read 1`, "unknown; op 2: f"},
		{"rw-register", `{}`, chained + `; 0 txn [["r",1,1,1]]`, "unknown; op 2 (txn)"},
		{"weak-isolation", `{}`, stale, "unknown; op 0 (txn)"},
		{"weak-isolation", `{}`, `0 txn [["w",1,1]]`, "vacuous; no register was read"},
		{"monotonic-keys", `{}`, `0 read {"a":1}; 1 read {"b":2}`, "vacuous; "},
		{"monotonic-keys", `{}`, `0 final null; 0 read {"a":1}; 0 read {"a":1}`, "vacuous; "},
		{"monotonic-keys", `{}`, `0 read {"a":"1"}`, "unknown; op 0 (read)"},

		{"list-append", `{"model":"linearizable"}`, stale, "error; want one of strict-serializable"},
		{"list-append", `{"model":"strong-session-causal","lattice":"elle"}`, stale, "error; not in Elle's lattice"},
		{"list-append", `{"lattice":"adya"}`, stale, "error; want extended or elle"},
		{"list-append", `{"anomalies":"G9"}`, stale, "error; G1a"},
		{"list-append", `{"models":[]}`, stale, "error; nothing is prohibited"},
		{"list-append", `{"budget":-1}`, stale, "error; budget"},
		{"weak-isolation", `{"level":"SI"}`, blind, "error; RC, RA or TCC"},
		{"monotonic-keys", `{"order":"time"}`, blind, "error; process or realtime"},
	} {
		var options map[string]json.RawMessage
		if err := json.Unmarshal([]byte(c.options), &options); err != nil {
			t.Fatal(err)
		}
		made, err := checker.Registry(Declarations()).ByName(c.checker, options)
		var got string
		if err != nil {
			got = "error " + err.Error()
		} else {
			r := made.Check(t.Context(), checkertest.Compactly(t, c.history))
			got = r.Verdict.String() + " " + strings.Join(checkertest.Kinds(r), " ") + r.Why +
				" checked: " + strings.Join(r.Checked, ", ") + " unchecked: " + strings.Join(r.Unchecked, ", ") + "."
		}
		for i, want := range strings.Split(c.want, "; ") {
			if !strings.Contains(got, want) || i == 0 && !strings.Contains(want, ":") && !strings.HasPrefix(got, want) {
				t.Errorf("%s %s on %s: %s\nwant %s", c.checker, c.options, c.history, got, want)
			}
		}
	}
}

// The reads of a transaction of unknown outcome count only once it is known to have committed.
func TestReadsOfUnknownOutcome(t *testing.T) {
	const skew = `{"process":0,"type":"invoke","f":"txn","value":[["r",1,null],["append",2,1]]}
{"process":1,"type":"invoke","f":"txn","value":[["r",2,null],["append",1,1]]}
{"process":2,"type":"invoke","f":"txn","value":[["r",2,null]]}
{"process":1,"type":"ok","f":"txn","value":[["r",2,[]],["append",1,1]]}
{"process":0,"type":"info","f":"txn","value":[["r",1,READ],["append",2,1]]}
{"process":2,"type":"ok","f":"txn","value":[["r",2,SEEN]]}`
	for _, c := range [][3]string{{"[]", "[1]", "G2-item"}, {"[]", "[]", ""}, {"null", "[1]", ""}, {"[7]", "[]", ""}, {"[7]", "[1]", "G2-item garbage-read"}} {
		h := checkertest.ReadJSON(t, strings.NewReplacer("READ", c[0], "SEEN", c[1]).Replace(skew))
		if got := checkertest.Kinds(ListAppend(Options{}).Check(t.Context(), h)); strings.Join(got, " ") != c[2] {
			t.Errorf("it read %s, and %s was seen: found %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

// With the field key, equal keys of micro-operations are different objects.
func TestIndependentObjects(t *testing.T) {
	h := checkertest.ReadJSON(t, `{"process":0,"type":"ok","f":"txn","key":"a","value":[["append",1,1]]}
{"process":0,"type":"ok","f":"txn","key":"b","value":[["r",1,[]],["append",1,1]]}`)
	if r := ListAppend(Options{}).Check(t.Context(), h); r.Verdict != checker.Valid {
		t.Errorf("%v %s %+v", r.Verdict, r.Why, r.Anomalies)
	}
}

func TestMalformedFields(t *testing.T) {
	for _, c := range []struct {
		o             Options
		history, want string
	}{
		{Options{Sources: Sources{Versions: true}}, `0:rx wx1 {"version":[1]}`, "op 1: field version [1]"},
		{Options{Timestamps: true}, `0:wx1 {"commit-ts":1}; 1:wx2 {"commit-ts":2}`, "op 3: field start-ts"},
		{Options{Timestamps: true}, `0:rx {"commit-ts":1}`, "op 1: field start-ts"},
		{Options{Model: "none"}, `0:rx`, `model "none" is unknown`},
	} {
		if r := RWRegister(c.o).Check(t.Context(), script(t, c.history, false)); r.Verdict != checker.Unknown || !strings.Contains(r.Why, c.want) {
			t.Errorf("%s: %v %s, want %s", c.history, r.Verdict, r.Why, c.want)
		}
	}
	h := checkertest.ReadJSON(t, `{"process":0,"type":"invoke","f":"txn","value":[["w","x",1]]}
{"process":0,"type":"ok","f":"txn","value":[]}`)
	if r := RWRegister(Options{}).Check(t.Context(), h); !strings.Contains(r.Why, "op 1 (txn): it answers none") {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
}

func TestEveryModelForbidsInventedValues(t *testing.T) {
	lists := checkertest.Compactly(t, `0 txn [["append",1,1]]; 1 txn [["r",1,[1,7]]]`)
	registers := checkertest.Compactly(t, `0 txn [["w",1,1]]; 1 txn [["r",1,7]]`)
	for _, model := range Models() {
		o := Options{Model: model}
		for _, r := range []checker.Result{ListAppend(o).Check(t.Context(), lists), RWRegister(o).Check(t.Context(), registers)} {
			if kinds := checkertest.Kinds(r); !slices.Contains(kinds, "garbage-read") {
				t.Errorf("%s under %s: %v with %q, want garbage-read", r.Checker, model, r.Verdict, kinds)
			}
		}
	}
}
