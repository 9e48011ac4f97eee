package crdt

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
)

func TestAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 10000, func(t *testing.T, r *rand.Rand) {
		kind := dataTypes[r.IntN(len(dataTypes))]
		h := checkertest.History(t, randomMerged(r, kind))
		o := Options{Kind: kind, Durable: r.IntN(2) == 0}
		res := Check(o).Check(t.Context(), h)
		if res.Verdict == checker.Unknown && reason.Of(res.Why, res.Reasons)[0].Code != reason.Standstill {
			t.Fatal(res.Why)
		}
		found := slices.Concat(res.Anomalies, res.Permitted)
		for _, a := range found {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		seen[res.Verdict.String()+" "+kind]++
		want, got := definition(o, h), checkertest.KindsOf(found)
		for _, anomaly := range declare().Kinds {
			if want[anomaly] {
				seen[anomaly]++
				seen[anomaly+" "+kind]++
			}
			if slices.Contains(got, anomaly) != want[anomaly] {
				t.Errorf("%s: found %v, but %s is %v by definition%s", kind, got, anomaly, want[anomaly], checkertest.ShowJSON(h))
			}
		}
	})
	for _, anomaly := range append(declare().Kinds, "applied-twice g-counter", "applied-twice pn-counter", "duplicate or-set") {
		if anomaly != "stalled" && anomaly != "misclassified" && seen[anomaly] < checkertest.Due(20) { // golden histories show these
			t.Errorf("%s occurred %d times", anomaly, seen[anomaly])
		}
	}
	for _, kind := range dataTypes {
		if seen["valid "+kind] < checkertest.Due(300) {
			t.Errorf("%d histories of a %s were valid", seen["valid "+kind], kind)
		}
	}
}

// Malformed operations give an error that names the op and the expected value.
func TestMalformed(t *testing.T) {
	for _, test := range []struct{ kind, op, want string }{
		{"", `"f":"add","value":"a"`, "op 0 (add): value \"a\": want a whole number"},
		{"g-counter", `"f":"add","value":-1`, "only grows"},
		{"pn-counter", `"f":"read","value":[1]`, "op 0 (read): value [1]: want a whole number"},
		{"g-set", `"f":"read","value":7`, "op 0 (read): value 7: want a list"},
		{"g-set", `"f":"add","value":7,"dot":["n1",0]`, "op 0 (add): dot [\"n1\",0]: want"},
		{"g-set", `"f":"add","value":7,"dot":"n1"`, "op 0 (add): dot"},
		{"g-set", `"f":"read","value":[],"vv":{"n1":-1}`, "op 0 (read): vv"},
		{"g-set", `"f":"read","value":[],"vv":["n1"]`, "op 0 (read): vv"},
		{"or-set", `"f":"remove","value":7,"observed":[["n1"]]`, "op 0 (remove): observed"},
		{"lww-register", `"f":"write","value":7,"ts":["n1",1]`, "op 0 (write): ts"},
		{"lww-register", `"f":"write"`, "null stands for"},
		{"mv-register", `"f":"write","value":7,"ctx":[1]`, "op 0 (write): ctx"},
		{"mv-register", `"f":"read","value":7`, "want a list"},
		{"rga", `"f":"insert","value":7`, "op 0 (insert): value 7: want an object"},
		{"rga", `"f":"delete"`, "want the id"},
		{"rga", `"f":"read","value":7`, "want a list"},
		{"heap", `"f":"read","value":7`, "or-set"},
	} {
		h := checkertest.ReadJSON(t, `{"process":0,"type":"ok",`+test.op+`}`)
		if r := Check(Options{Kind: test.kind}).Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, test.want) {
			t.Errorf("%s %s: %v %q, want %q", test.kind, test.op, r.Verdict, r.Why, test.want)
		}
	}
}

// Ids of elements are unique.
func TestInsertsTwice(t *testing.T) {
	h := checkertest.ReadJSON(t, `
{"process":0,"type":"ok","f":"insert","value":{"id":1}}
{"process":0,"type":"ok","f":"insert","value":{"id":1}}`)
	if r := Check(Options{Kind: "rga"}).Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "op 1 (insert)") || !strings.Contains(r.Why, "op 0") {
		t.Errorf("%v %q", r.Verdict, r.Why)
	}
}

// A history without updates or without reads is vacuous. Properties that cannot be judged are
// listed.
func TestLooksAt(t *testing.T) {
	for _, test := range []struct{ lines, verdict, unchecked string }{
		{`{"process":0,"type":"ok","f":"add","value":1}`, "vacuous", "none has vv"},
		{`{"process":0,"type":"ok","f":"read","value":[]}`, "vacuous", "no final read"},
		{"{\"process\":0,\"type\":\"ok\",\"f\":\"add\",\"value\":1}\n{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"value\":[1]}\n{\"process\":0,\"type\":\"ok\",\"f\":\"pop\"}", "valid", "no g-set has: pop"},
		{"{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"value\":[],\"final\":true}\n{\"process\":0,\"type\":\"ok\",\"f\":\"add\",\"value\":1}\n{\"process\":0,\"type\":\"ok\",\"f\":\"read\",\"value\":[1],\"final\":true}", "valid", "updates went on"},
	} {
		r := Check(Options{Kind: "g-set"}).Check(t.Context(), checkertest.ReadJSON(t, test.lines))
		if r.Verdict.String() != test.verdict || !strings.Contains(strings.Join(r.Unchecked, "; "), test.unchecked) {
			t.Errorf("%s: %v, unchecked %q; want %s, %q", test.lines, r.Verdict, r.Unchecked, test.verdict, test.unchecked)
		}
	}
}

// Each key has an object of its own.
func TestByKey(t *testing.T) {
	h := checkertest.ReadJSON(t, `
{"process":0,"type":"ok","f":"add","value":1,"key":"a","node":"n1","dot":["n1",1]}
{"process":0,"type":"ok","f":"add","value":2,"key":"b","node":"n1","dot":["n1",1]}
{"process":0,"type":"ok","f":"read","value":1,"key":"a","node":"n1","vv":{"n1":1}}
{"process":0,"type":"ok","f":"read","value":1,"key":"b","node":"n1","vv":{"n1":1}}`)
	r := Check(Options{}).Check(t.Context(), h)
	if len(r.Anomalies) != 1 || r.Anomalies[0].Why != "b: n1 read 1 in op 3, but the updates that it had received add up to 2" {
		t.Errorf("%+v", r.Anomalies)
	}
}

// Any history gets a verdict, and every anomaly names its ops.
func TestAnyHistory(t *testing.T) {
	t.Parallel()
	values := []string{`null`, `1`, `2`, `-1`, `[1,2]`, `[2,1,1]`, `[]`, `{"id":1}`, `{"id":1,"after":2}`, `{"id":2,"after":1}`, `{"id":3,"after":3}`}
	fields := map[string][]string{
		"dot":      {`["n1",1]`, `["n1",2]`, `["n2",1]`, `["n3",9000000000000]`},
		"vv":       {`{}`, `{"n1":1}`, `{"n1":2,"n2":1}`, `{"n3":9000000000000,"n4":1}`},
		"ctx":      {`{}`, `{"n1":1}`, `{"n1":2,"n2":1}`, `{"n5":3}`},
		"observed": {`[]`, `[["n1",1]]`, `[["n1",1],["n2",1],["n6",2]]`},
		"ts":       {`[1,"n1"]`, `[1,"n2"]`, `[2,"n1"]`, `[3,""]`},
	}
	judged := map[string]int{}
	checkertest.Sample(t, 20000, func(t *testing.T, r *rand.Rand) {
		kind := dataTypes[r.IntN(len(dataTypes))]
		fs := []string{"read", "read", "add", "remove", "write", "insert", "delete"}
		fs = slices.DeleteFunc(fs, func(f string) bool { return f != "read" && !newDatatype(kind).supports(f) })
		b := histories.Builder{Compact: true}
		for range 1 + r.IntN(8) {
			op := histories.Op{Process: histories.Process(r.IntN(3)), Type: histories.Type(1 + r.IntN(4)), F: fs[r.IntN(len(fs))],
				Value: json.RawMessage(values[r.IntN(len(values))]), Final: r.IntN(5) == 0, Node: mergedNodes[r.IntN(3)], Ext: map[string]json.RawMessage{}}
			for _, name := range declare().Fields {
				if r.IntN(4) > 0 {
					op.Ext[name] = json.RawMessage(fields[name][r.IntN(len(fields[name]))])
				}
			}
			_ = b.Add(op) // ops that cannot follow are left out
		}
		h := b.History()
		res := Check(Options{Kind: kind}).Check(t.Context(), h)
		if res.Verdict != checker.Unknown {
			judged[kind]++
		}
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
	})
	for _, kind := range dataTypes {
		if judged[kind] < checkertest.Due(100) {
			t.Errorf("%d histories of a %s could be read", judged[kind], kind)
		}
	}
}

// Sums are exact as long as they have few ranges.
func TestSums(t *testing.T) {
	checkertest.Random(t, 500, func(t *testing.T, r *rand.Rand) {
		var s sums
		all := map[int64]bool{0: true}
		for range r.IntN(7) {
			n := int64(r.IntN(40) - 15)
			s.add(n)
			for _, sum := range slices.Collect(maps.Keys(all)) {
				all[sum+n] = true
			}
		}
		for n := int64(-120); n < 200; n++ {
			if s.has(n) != all[n] {
				t.Fatalf("%v has %d: %v, want %v", s.ranges, n, s.has(n), all[n])
			}
		}
	})
	var s sums
	for i := range 20 {
		s.add(3 << i)
	}
	if !s.approximate || !s.has(4) || s.has(-1) || s.has(3<<20) {
		t.Errorf("of too many ranges, %d are left: %v", len(s.ranges), s.approximate)
	}
}

// An update that replicas recorded more often than clients requested it was applied twice.
func TestRecordedTwice(t *testing.T) {
	twice := 0
	checkertest.Random(t, 300, func(t *testing.T, r *rand.Rand) {
		b := histories.Builder{Compact: true}
		more := map[int]int{} // by element: records less requests
		asked := map[int]bool{}
		for i := range 2 + r.IntN(8) {
			element, node := r.IntN(3), mergedNodes[r.IntN(3)]
			op := histories.Op{Process: histories.Process(i), Type: histories.Type(2 + r.IntN(3)), F: "add", Value: checkertest.Raw("%d", element), Node: node}
			if more[element]--; r.IntN(2) == 0 {
				more[element] += 2
				op = histories.Op{Process: histories.Named(node), Type: histories.Info, F: "update", Value: checkertest.Raw(`{"f":"add","value":%d,"dot":[%q,%d]}`, element, node, i+1)}
			} else {
				asked[element] = true
			}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		want := false
		for element, n := range more {
			want = want || n > 0 && asked[element]
		}
		if want {
			twice++
		}
		res := Check(Options{Kind: "g-set"}).Check(t.Context(), b.History())
		if got := slices.Contains(checkertest.Kinds(res), "applied-twice"); got != want {
			t.Errorf("applied-twice is %v, want %v%s", got, want, checkertest.ShowJSON(b.History()))
		}
	})
	if twice < checkertest.Often(20) {
		t.Errorf("%d histories had an update twice", twice)
	}
}
