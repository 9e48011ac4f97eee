package txn

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// script returns the history of a text such as "0<rx ax1; 1:ax2; 0>; 2:rx21". A step has a
// process, and < for an invocation, > for its completion, : for both, or = for a completion alone.
// After these may come ! for a failure, ? for an unknown outcome and * for the final phase. A
// micro-operation has a, w or r, a letter as key, and a digit for each value. JSON after it has
// further fields of the completion.
func script(t *testing.T, text string, lists bool) histories.History {
	t.Helper()
	b := histories.Builder{Compact: true}
	open := map[byte]string{}
	for step := range strings.SplitSeq(text, "; ") {
		step, fields, _ := strings.Cut(step, " {")
		op := histories.Op{Process: histories.Process(step[0] - '0'), F: "txn"}
		if step[1] != '>' {
			open[step[0]] = step[2:]
		}
		mops := open[step[0]]
		op.Final = strings.Contains(mops, "*")
		add := func(typ histories.Type) {
			var all []string
			for m := range strings.FieldsSeq(strings.TrimLeft(mops, "!?*")) {
				name, value := strings.Replace(m[:1], "a", "append", 1), m[2:]
				switch {
				case name == "r" && (typ != histories.OK || !lists && value == ""):
					value = "null"
				case name == "r" && lists:
					value = "[" + strings.Join(strings.Split(value, ""), ",") + "]"
				}
				all = append(all, fmt.Sprintf("[%q,%q,%s]", name, m[1:2], value))
			}
			op.Type, op.Value = typ, checkertest.Raw("[%s]", strings.Join(all, ","))
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		if step[1] == '<' || step[1] == ':' {
			add(histories.Invoke)
		}
		if fields != "" {
			if err := json.Unmarshal([]byte("{"+fields), &op.Ext); err != nil {
				t.Fatal(err)
			}
		}
		if step[1] != '<' {
			add([]histories.Type{histories.OK, histories.Fail, histories.Info}[strings.IndexByte("!?", mops[0])+1])
		}
	}
	return b.History()
}

// TestRules has a history for each rule that random histories seldom reach. Each of want is a kind
// with the ops of all its cases, or with a - if it must be absent, or the verdict.
func TestRules(t *testing.T) {
	const (
		lists     = "list-append"
		registers = "rw-register"
		ser       = `{"model":"serializable"}`
	)
	for _, c := range []struct{ why, checker, options, history, want string }{
		{"a stray read repeats the last common element", lists, ser, "0=ax1 ax2 ax3; 1=rx123; 2=rx11", "duplicate-elements [2]; incompatible-order [1 2]"},
		{"a stray read repeats an element of its own", lists, ser, "0=ax1; 1=ax2; 2=ax3; 3=ax4; 4=rx124; 5=rx33", "duplicate-elements [5]"},
		{"a stray read has a later element of the order once", lists, ser, "0=ax1; 1=ax2; 2=ax3; 3=rx123; 4=rx13", "-duplicate-elements; incompatible-order [3 4]"},
		{"of equally long reads the first defines the order", lists, ser, "0=ax1; 1=ax2; 2=rx12; 3=rx21; 4=rx1", "incompatible-order [2 3]"},
		{"a stray read is the first to show a failed element", lists, ser, "0=!ax1; 1=ax2; 2=ax3; 3=rx23; 4=rx1; 5=rx1", "G1a [0 4]"},
		{"a stray read shows that a transaction committed", lists, ser, "0=?ax1 ay1; 1=ax2; 2=ax3; 3=rx23; 4=rx1 ry", "fractured-read [0 4]"},
		{"the first of several failed appends is named", lists, ser, "0=!ax1; 1=!ax2; 2=ax3; 3=ax4; 4=rx1234", "dirty-update [0 2 4]"},
		{"the order of writes goes on past a failed one", lists, `{"model":"read-uncommitted"}`, "0=ax1 ay2; 1=!ax2; 2=ax3 ay1; 3=rx123 ry12", "invalid; G0 [0 2 3]"},
		{"a read lacks what follows a failed append", lists, ser, "0=!ax1; 1=ax2 ay1; 2=rx ry1; 3=rx12", "G-single-item [1 2]"},
		{"three transactions update one version", lists, ser, "0=rx ax1; 1=rx rx ax2; 2=rx ax3", "lost-update [0 1] [0 2]"},
		{"a read after the own append is no update of a version", lists, ser, "0=ax1 rx; 1=ax2 rx", "-lost-update; internal [0] [1]"},
		{"a failed transaction's appends need no order", lists, ser, "0=!ax1 ax2; 1=rx21", "-internal; -G1b; G1a [0 1] [0 1]"},
		{"the third append of a transaction is out of order", lists, ser, "0=?ax1 ax2 ax3; 1=rx132", "internal [0 1]"},
		{"a read shows only the later append", lists, ser, "0=ax1 ax2; 1=rx2", "G1b [0 1]"},
		{"a read ends with the earlier append, but has both", lists, ser, "0=ax1 ax2; 1=rx21", "-G1b; internal [0 1]"},
		{"two stray reads of one length differ", lists, ser, "0=ax1; 1=ax2; 2=ax3; 3=rx31; 4=rx1 rx2", "non-repeatable-read [4]"},
		{"a read and a stray read of one length differ", lists, ser, "0=ax1; 1=ax2; 2=rx12; 3=rx1 rx2; 4=rx2 rx1", "internal [3] [4]"},
		{"a final read begins before the append ends", lists, "{}", "0<ax1; 1<*rx; 0>; 1>", "valid; -lost-append"},
		{"a final read begins right after it", lists, "{}", "0:ax1; 1:*rx", "lost-append [1 3]"},
		{"an append of unknown outcome is not lost", lists, "{}", "0:?ax1 ay1; 1:*rx; 1:ry1", "-lost-append"},
		{"one final read shows the append", lists, "{}", "0:ax1; 1:*rx1; 2:*rx", "-lost-append; G-single-item-realtime [1 5]"},
		{"a stray final read shows the append", lists, "{}", "0:ax1; 0:ax2; 0:ax3; 1:rx23; 2:*rx1", "lost-append [3 9] [5 9]"},
		{"a final read precedes the own append", lists, "{}", "0:ax1; 1:*rx ax2", "lost-append [1 3]"},
		{"a final read follows the own append", lists, "{}", "0:ax1; 1:*ax2 rx2", "-lost-append"},
		{"completions alone have no time", lists, "{}", "0=ax1; 1:*rx; 2:ay1; 3=*ry", "valid"},
		{"the second read of a transaction has an element twice", lists, ser, "0=ax1; 1=rx rx11", "applied-twice [0 1]"},
		{"an append that nobody answered", lists, ser, "0<ax1 ay1; 1:rx1 ry", "fractured-read [0 2]"},
		{"a process goes on after an unknown outcome", lists, "{}", "0:?ax1; 0:rx; 0:rx1", "valid"},
		{"the process order passes an unknown outcome", lists, "{}", "0:ax1; 0:?ay1; 0:rx; 1:ry1", "G-single-item-process [1 5]"},
		{"the last observed append precedes the unobserved", lists, ser, "0=ax1 ry2; 1=ax2 ay2; 2=rx1", "G1c [0 1 2]"},
		{"a violation of causality far from a G-single", lists, `{"model":"strong-session-causal"}`,
			"0<rx ay2; 3<rw rz1; 1:ax1 ay1; 1:aw1; 1:az1; 3>; 0>; 2:ry12", "invalid; causality-violation-process [5 7 8]"},
		{"the same with a G-single in its component", lists, `{"model":"strong-session-causal"}`,
			"0<rx ay2 av1; 3<rw rz1 ru; 1:ax1 ay1 au1; 1:aw1; 1:az1; 3>; 0>; 2:ry12", "invalid"},
		{"the writer has more micro-operations than the reader", lists, `{"model":"monotonic-atomic-view"}`, "0=ax1 ay1 az1 aw1; 1=rx1 rw", "non-monotonic-read [0 1]"},
		{"the reader has more, and misses first", lists, `{"model":"monotonic-atomic-view"}`, "0=ax1 ay1; 1=ry rz rx1 rw rv", "valid; fractured-read [0 1]"},
		{"the writer has more, and the reader misses first", lists, `{"model":"monotonic-atomic-view"}`, "0=ax1 ay1 az1 aw1; 1=rw rx1", "valid; fractured-read [0 1]"},
		{"the reader has more, and misses next", lists, `{"model":"monotonic-atomic-view"}`, "0=ax1 ay1; 1=rz rx1 ry rw rv", "non-monotonic-read [0 1]"},
		{"a long transaction", lists, ser, "0=" + strings.Repeat("rq ", 20) + "ax1 ax2 ay1 rx12; 1=ry1 rx", "fractured-read [0 1]"},
		{"a long transaction's intermediate write", registers, ser, "0=" + strings.Repeat("rq ", 20) + "wx1 wx2 rx2; 1=rx1", "G1b [0 1]"},

		{"two reads precede the write", registers, ser, "0=rx rx wx1; 1=rx wx2", "lost-update [0 1]"},
		{"each read the other's write, and overwrote it", registers, `{"model":"read-uncommitted"}`, "0=rx2 wx1; 1=rx1 wx2", "valid; G1c [0 1]; -G0; -cyclic-versions"},
		{"wfr-keys orders the writes themselves", registers, `{"model":"read-uncommitted","wfr-keys":true}`, "0=rx2 wx1 wy1; 1=ry1 wy2 wx2", "invalid; G0 [0 1]"},
		{"Elle's lattice infers no order from a read", registers, `{"model":"serializable","lattice":"elle"}`, "0=wx1; 1=rx1 wx2 wy1; 2=rx1 ry1", "valid"},
		{"the second read orders the write too", registers, `{"model":"cursor-stability"}`, "0=wx1; 1=rx3 rx1 wx2 wy1; 2=rx1 ry1; 3=wx3", "G-single-item [1 2]"},
		{"a source that contradicts is dropped, the earlier stay", registers, `{"model":"read-committed","sequential-keys":true,"versions":true}`,
			`0=wx1 wy2 {"version":[2,1]}; 0=wx2 wy1 {"version":[1,2]}; 1=rx1`, "cyclic-versions [0 1]; -G0; -G0-process"},
		{"the orders of wfr-keys outlive a later source", registers, `{"model":"serializable","lattice":"elle","wfr-keys":true,"linearizable-keys":true}`,
			"0:wx1; 1<rx1 wx2 ry; 2<rx1 wy1; 1>; 2>; 3:rx", "cyclic-versions [4 7]; G2-item [4 5]"},
		{"commit timestamps order the writes", registers, `{"timestamps":true}`,
			`0:wx1 {"start-ts":3,"commit-ts":4}; 1:wx2 {"start-ts":1,"commit-ts":2}`, "G0-realtime [1 3]"},
		{"an unknown outcome needs no version", registers, `{"versions":true}`, `0:?wx1; 1:wx2 {"version":1}; 2:rx1`, "valid"},
		{"txn-order leaves out a transaction", registers, `{"txn-order":{"3":5,"5":7},"lattice":"elle"}`, "0<wx1; 3<rx; 1:wx2; 2:wx3; 3>; 0>", "valid"},
		{"the premise has an anti-dependency before a read", registers, ser,
			"0=wx1 ry; 1=wy1 wz1; 2=rz1 wx2 wt1; 3=rt1 rv; 4=wv1 wu1; 5=rx1 ru1", "G2-item [0 1 2 3 4 5]; -G-nonadjacent-item"},
		{"causality is decided before orders are inferred", registers, `{"model":"strong-session-snapshot-isolation"}`,
			"0=wx1; 0=wz1; 1=rz1 wx2 wu1 wv1; 2=wu2 wt1 rv1; 3=rx1 rt1", "causality-violation-process [0 1 2 3 4]; -G-single-item-process"},
		{"a premise needs a process", registers, `{"model":"strong-session-serializable"}`,
			"0=wx1; 1=wy1; 0=ry1 wx2; 2=ry1 rx1 wy2", "G2-item-process [0 2 3]; -G2-item"},
		{"of two premises only the first needs a process", registers, `{"model":"strong-session-serializable"}`,
			"0=wx1; 1=wy1 wz1; 0=ry1 wx2; 2=rz1 rx1 wy2", "G2-item-process [0 1 2 3]; -G2-item"},
		{"only the second does", registers, `{"model":"strong-session-serializable"}`,
			"0=wx1; 1=wy1 wz1; 2=rz1 rx1 wy2; 0=ry1 wx2", "G2-item-process [0 1 2 3]; -G2-item"},
		{"the given order of one key orders another", registers, `{"model":"snapshot-isolation","txn-order":{"0":1,"1":2}}`,
			"0=wx1 wz1; 1=wx2 wy1; 2=ry1 wz2 wu1; 3=wv1 wu2 ru2; 4=rz1 ru1", "invalid"},
		{"a long fork of old values", registers, `{"model":"prefix"}`, "0=wx1 wy1; 1=ry1 wx2; 2=rx1 wy2; 3=rx2 ry1; 4=ry2 rx1", "invalid; long-fork [0 1 2 3 4]"},
		{"write skew is no violation of prefixes", registers, `{"model":"prefix"}`, "0=wx1 wy1; 1=ry1 wx2; 2=rx1 wy2", "valid"},

		{"a transaction commits at its start", registers, `{"timestamps":true}`, `0:rx wx1 {"start-ts":1,"commit-ts":1}`, "valid"},
		{"it also missed an earlier commit", registers, `{"timestamps":true,"model":"snapshot-isolation"}`,
			`0:wx1 {"start-ts":0,"commit-ts":1}; 1:rx wx2 {"start-ts":2,"commit-ts":2}`, "G-SIb [1 3]"},
		{"equal commit timestamps of appends", lists, `{"timestamps":true,"model":"snapshot-isolation"}`,
			`0=ax1 {"start-ts":1,"commit-ts":1}; 1=ax2 {"start-ts":1,"commit-ts":1}; 2=rx21 {"start-ts":1,"commit-ts":1}`, "valid"},
		{"an unknown outcome needs no timestamps", registers, `{"timestamps":true}`,
			`0:wx2 {"start-ts":-3,"commit-ts":-2}; 0:?wx1; 1:rx1 {"start-ts":-1,"commit-ts":3}; 1:rx1 {"start-ts":4,"commit-ts":5}`, "valid"},
	} {
		var options map[string]json.RawMessage
		if err := json.Unmarshal([]byte(c.options), &options); err != nil {
			t.Fatal(err)
		}
		made, err := checker.Registry(Declarations()).ByName(c.checker, options)
		if err != nil {
			t.Fatal(err)
		}
		r := made.Check(t.Context(), script(t, c.history, c.checker == lists))
		cases := map[string]string{}
		for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
			cases[a.Kind] += fmt.Sprint(" ", a.Ops)
		}
		for want := range strings.SplitSeq(c.want, "; ") {
			kind, _, _ := strings.Cut(strings.TrimPrefix(want, "-"), " ")
			if want != r.Verdict.String() && (want != "-"+kind || cases[kind] != "") && (cases[kind] == "" || want != kind+cases[kind]) {
				t.Errorf("%s: %s: %v %s %v, want %s", c.why, c.history, r.Verdict, r.Why, cases, want)
			}
		}
	}
}

// Each transaction of unknown outcome is shown to have committed by a read of the one before.
func TestChainOfUnknownOutcomes(t *testing.T) {
	var lines []string
	for i := range 3 {
		lines = append(lines, fmt.Sprintf(`{"process":%d,"type":"info","f":"txn","value":[["w",%[1]d,1],["r",%d,1]]}`, i, i+1))
	}
	h := checkertest.ReadJSON(t, strings.Join(lines, "\n")+`
{"process":7,"type":"fail","f":"txn","value":[["w",3,1]]}
{"process":8,"type":"ok","f":"txn","value":[["r",0,1]]}`)
	if r := RWRegister(Options{}).Check(t.Context(), h); len(r.Anomalies) != 1 || !slices.Equal(r.Anomalies[0].Ops, []int{2, 3}) {
		t.Errorf("%+v, want G1a of op 2", r.Anomalies)
	}
}

// A read of a successful transaction is a better witness than an earlier one of unknown outcome.
func TestWitnessSucceeded(t *testing.T) {
	h := checkertest.ReadJSON(t, `{"process":0,"type":"fail","f":"txn","value":[["append","x",1]]}
{"process":1,"type":"info","f":"txn","value":[["append","y",1],["r","x",[1]]]}
{"process":2,"type":"ok","f":"txn","value":[["r","y",[1]],["r","x",[1]]]}
{"process":3,"type":"info","f":"txn","value":[["append","y",2],["r","x",[1]]]}
{"process":4,"type":"ok","f":"txn","value":[["r","y",[1,2]]]}`)
	if r := ListAppend(Options{}).Check(t.Context(), h); len(r.Anomalies) != 1 || !slices.Equal(r.Anomalies[0].Ops, []int{0, 2}) {
		t.Errorf("%+v, want G1a of op 2", r.Anomalies)
	}
}

// The completion of unknown outcome counts only if it repeats the invocation.
func TestCompletionOfUnknownOutcome(t *testing.T) {
	for _, value := range []string{`null`, `[]`, `"timeout"`, `[["w","x",2],["r","y",7]]`, `[["w","z",1],["r","y",7]]`, `[["r","x",1],["r","y",7]]`, `[["w","x",1]]`} {
		h := checkertest.ReadJSON(t, `{"process":0,"type":"invoke","f":"txn","value":[["w","x",1],["r","y",null]]}
{"process":0,"type":"info","f":"txn","value":`+value+`}
{"process":1,"type":"ok","f":"txn","value":[["r","x",1]]}`)
		if r := RWRegister(Options{}).Check(t.Context(), h); r.Verdict != checker.Valid {
			t.Errorf("%s: %v %s %+v", value, r.Verdict, r.Why, r.Anomalies)
		}
	}
}

// A stale read is found however many windows lie between it and the writes.
func TestStaleReadAtAnyDistance(t *testing.T) {
	for _, c := range []struct{ history, want string }{
		{"0:wx1; 1:wx2; 2:rx1", "G-single-item-realtime"},
		{"0<wx1; 1<wx2; 0>; 1>; 2:rx1; 3:rx2", "G-single-item-realtime"},
		{"0:?wx1; 1:?wx2; 2:rx1; 3:rx2; 4:rx1", "G-single-item-realtime"},
		{"0:wx1; 1<wx2; 2<wx3; 1>; 2>; 3:wx4; 3:rx4; 4:rx1", "G-single-item-realtime"},
		{"0:?wx1; 1:wx2; 2:rx2; 3:rx1", ""},
		{"0:wx1; 2<rx1; 1:wx2; 2>", ""},
	} {
		var ops []histories.Op
		for _, op := range script(t, c.history, false).All() {
			ops = append(ops, op)
		}
		for _, gap := range []int{(windowSize + 20) / (len(ops) - 2), windowSize} {
			h := checkertest.History(t, padded(ops, 0, gap))
			if got := checkertest.Kinds(RWRegister(Options{}).Check(t.Context(), h)); strings.Join(got, " ") != c.want {
				t.Errorf("%s with gaps of %d: found %q, want %q", c.history, gap, got, c.want)
			}
		}
	}
}

// Write skew is found at each place in the windows, also in the last transactions.
func TestWindowsCoverTheHistory(t *testing.T) {
	var ops []histories.Op
	for _, op := range script(t, "0:wx1 wy1; 1:ry1 wx2; 2:rx1 wy2", false).All() {
		ops = append(ops, op)
	}
	filler := padded(nil, 2*windowSize, 0)
	for _, before := range []int{windowStride - 2, windowStride - 1, windowSize - 3, windowSize - 2, windowSize + windowStride - 2} {
		for _, gap := range []int{0, 100} {
			h := checkertest.History(t, slices.Concat(filler[:2*before], ops[:4], filler[2*before:][:2*gap], ops[4:]))
			if got := checkertest.Kinds(RWRegister(Options{Model: "serializable"}).Check(t.Context(), h)); !slices.Equal(got, []string{"G2-item"}) {
				t.Errorf("after %d transactions, %d apart: found %q", before, gap, got)
			}
		}
	}
}
