package gossip

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		o := Options{Resolve: resolves[r.IntN(3)], Round: 1}
		if r.IntN(3) == 0 {
			o.Bound = time.Duration(20 + r.IntN(200))
		}
		if r.IntN(3) > 0 {
			o.Remembers = 1 + r.IntN(40)
		}
		o.Durable = r.IntN(2) == 0
		ops, sound := randomGossip(r, o.Resolve)
		h := checkertest.History(t, ops)
		res := Check(o).Check(t.Context(), h)
		if res.Verdict == checker.Unknown {
			t.Fatal(res.Why)
		}
		found := slices.Concat(res.Anomalies, res.Permitted)
		for _, a := range found {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		want, got := definition(o, h), checkertest.KindsOf(found)
		if sound {
			seen[o.Resolve]++
			if i := slices.IndexFunc(got, func(kind string) bool {
				return kind != "undelivered" && kind != "stale-read" && (kind != "lost-to-concurrent" || o.Resolve == "siblings")
			}); i >= 0 {
				t.Errorf("%+v: found %+v where nothing went wrong%s", o, res.Anomalies, checkertest.ShowJSON(h))
			}
		}
		if want["lost-to-concurrent"] && o.Resolve == "siblings" {
			seen["unread"]++
		}
		for _, kind := range declare().Kinds {
			if want[kind] {
				seen[kind]++
			}
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("%+v: found %v, but %s is %v by definition%s", o, got, kind, want[kind], checkertest.ShowJSON(h))
				for _, a := range found {
					t.Log(a.Kind, a.Why)
				}
			}
		}
	})
	for _, kind := range append(declare().Kinds, "unread") {
		if kind != "stalled" && seen[kind] < checkertest.Due(20) { // golden histories show that
			t.Errorf("%s occurred %d times", kind, seen[kind])
		}
	}
	for _, resolve := range resolves {
		if seen[resolve] < checkertest.Due(300) {
			t.Errorf("%d histories with %s were sound", seen[resolve], resolve)
		}
	}
}

// Malformed operations give an error that names the op and the expected value.
func TestMalformed(t *testing.T) {
	for _, test := range []struct{ resolve, op, want string }{
		{"", `"f":"write","value":1,"dot":["n1",0]`, "op 0 (write): dot [\"n1\",0]: want"},
		{"", `"f":"write","value":1,"dot":["n1",1],"ctx":["n1"]`, "op 0 (write): ctx"},
		{"lww", `"f":"delete","dot":["n1",1],"ts":["n1",1]`, "op 0 (delete): ts"},
		{"", `"f":"read","value":7`, "op 0 (read): value 7: want a list"},
		{"", `"f":"read","value":[],"dots":7`, "op 0 (read): dots"},
		{"lww", `"f":"read","value":7,"ctx":7`, "op 0 (read): ctx"},
		{"last", `"f":"read","value":7`, "siblings"},
	} {
		h := checkertest.ReadJSON(t, `{"process":0,"type":"ok",`+test.op+`}`)
		if r := Check(Options{Resolve: test.resolve}).Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, test.want) {
			t.Errorf("%s %s: %v %q, want %q", test.resolve, test.op, r.Verdict, r.Why, test.want)
		}
	}
}

// A history without updates or without observations is vacuous. Properties that cannot be
// judged are listed.
func TestLooksAt(t *testing.T) {
	write, read := `{"process":0,"type":"ok","f":"write","value":1,"node":"n1"}`, `{"process":1,"type":"ok","f":"read","value":[1],"node":"n1"}`
	for _, test := range []struct{ lines, verdict, unchecked string }{
		{`{"process":1,"type":"ok","f":"read","value":[]}`, "vacuous", "none is on record"},
		{`{"process":"n1","type":"info","f":"final-state","value":{"live":[],"covered":{}}}`, "vacuous", "bound is not set"},
		{write, "vacuous", "no final state or final read"},
		{write + "\n" + read, "valid", "none has ctx"},
		{write + "\n" + read + "\n" + `{"process":1,"type":"ok","f":"scan"}`, "valid", "read and final: scan"},
		{write + "\n" + `{"process":"n1","type":"info","f":"state","value":{"live":[["n1",1]],"covered":{"n1":1}}}`, "valid", "unknown dot, ctx or ts: 1"},
	} {
		r := Check(Options{}).Check(t.Context(), checkertest.ReadJSON(t, test.lines))
		if r.Verdict.String() != test.verdict || !strings.Contains(strings.Join(r.Unchecked, "; "), test.unchecked) {
			t.Errorf("%s: %v, unchecked %q; want %s, %q", test.lines, r.Verdict, r.Unchecked, test.verdict, test.unchecked)
		}
	}
}

// Any history gets a verdict, and every anomaly names its ops.
func TestAnyHistory(t *testing.T) {
	t.Parallel()
	dots := []string{`["n1",1]`, `["n1",2]`, `["n2",1]`, `["n3",9000000000000]`}
	vectors := []string{`{}`, `{"n1":1}`, `{"n1":2,"n2":1}`, `{"n3":9000000000000,"n4":1}`, `[["n1",1],["n2",1]]`}
	judged := 0
	checkertest.Sample(t, 20000, func(t *testing.T, r *rand.Rand) {
		any := func(of []string) string { return of[r.IntN(len(of))] }
		list := func() string { return "[" + strings.Join(dots[r.IntN(2):r.IntN(3)+1], ",") + "]" }
		o := Options{Resolve: any(resolves), Bound: time.Duration(r.IntN(3)), Round: time.Duration(r.IntN(3)), Remembers: r.IntN(3)}
		b := histories.Builder{Compact: true}
		for range 1 + r.IntN(10) {
			op := histories.Op{Process: histories.Process(r.IntN(3)), Type: histories.Type(1 + r.IntN(4)), Node: any([]string{"n1", "n2"}), Final: r.IntN(5) == 0, Ext: map[string]json.RawMessage{}}
			if r.IntN(2) == 0 {
				op.Process, op.Type, op.Final = histories.Named(op.Node), histories.Info, false
				op.F = any([]string{"update", "state", "state", "tombstone", "collected", "final-state", histories.CrashRecord})
				op.Value = checkertest.Raw(`{"f":%q,"value":1,"dot":%s,"ctx":%s,"ts":[%d,"n1"],"op":"x","live":%s,"covered":%s,"dots":%[5]s}`, any([]string{"write", "delete"}), any(dots), any(vectors[:4]), r.IntN(3), list(), any(vectors))
			} else {
				op.F = any([]string{"write", "delete", "read", "read", "final"})
				op.Value = checkertest.Raw("%s", any([]string{`null`, `1`, `[1]`, `[]`, `{"n1":1}`}))
				for _, field := range [][2]string{{"dot", any(dots)}, {"dots", list()}, {"ctx", any(vectors[:4])}, {"ts", `[1,"n2"]`}, {"by", `"n2"`}} {
					if r.IntN(3) > 0 {
						op.Ext[field[0]] = json.RawMessage(field[1])
					}
				}
			}
			_ = b.Add(op) // ops that cannot follow are left out
		}
		h := b.History()
		res := Check(o).Check(t.Context(), h)
		if res.Verdict != checker.Unknown {
			judged++
		}
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
	})
	if judged < checkertest.Due(5000) {
		t.Errorf("%d histories could be read", judged)
	}
}
