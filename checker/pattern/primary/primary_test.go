package primary

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// replicate returns a correct run: the primary n1 appends and acknowledges writes, replicas copy
// them, nodes crash, and in the end all logs are equal.
func replicate(r *rand.Rand) (ops []histories.Op) {
	record := func(node, f, format string, args ...any) {
		ops = append(ops, histories.Op{Process: histories.Named(node), Type: histories.Info, F: f, Value: checkertest.Raw(format, args...)})
	}
	nodes := []string{"n1", "n2", "n3"}
	held := map[string]int{}
	f := map[string]string{"n1": "append", "n2": "apply", "n3": "apply"}
	record("n1", "role", `{"role":"primary","term":1}`)
	put := func(n string, idx int) { record(n, f[n], `{"term":1,"idx":%d,"op":"o%d"}`, idx, idx) }
	apply := func(n string) {
		held[n]++
		put(n, held[n])
	}
	for range 5 + r.IntN(20) {
		n := nodes[r.IntN(3)]
		switch k := r.IntN(5); {
		case n == "n1" && k < 4:
			apply(n)
			if r.IntN(4) > 0 {
				w := histories.Op{Process: 0, Type: histories.Invoke, F: "write", Value: checkertest.Raw("%d", held[n]), Key: checkertest.Raw(`"k"`), Node: n}
				ops = append(ops, w)
				w.Type, w.Ext = histories.OK, map[string]json.RawMessage{"op": checkertest.Raw(`"o%d"`, held[n]), "idx": checkertest.Raw("%d", held[n])}
				ops = append(ops, w)
			}
		case k < 3 && held[n] < held["n1"]:
			apply(n)
		case k == 3:
			read := histories.Op{Process: 1, Type: histories.Invoke, F: "read", Key: checkertest.Raw(`"k"`), Node: n}
			ops = append(ops, read)
			read.Type, read.Value, read.Ext = histories.OK, checkertest.Raw("%d", held[n]), map[string]json.RawMessage{"idx": checkertest.Raw("%d", held[n])}
			ops = append(ops, read)
		case k == 4:
			record(n, "crash", `{"kind":"kill"}`)
			record(n, "restart", `{"life":2}`)
		}
	}
	for _, n := range nodes {
		for n != "n1" && held[n] < held["n1"] {
			apply(n)
		}
		var all []string
		for i := range held[n] {
			all = append(all, fmt.Sprintf(`"o%d"`, i+1))
		}
		record(n, "final-log", `{"ops":[%s]}`, strings.Join(all, ","))
	}
	return ops
}

func TestAcceptsRightRuns(t *testing.T) {
	checkertest.Random(t, 1000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, replicate(r))
		if res := Check(Options{Reads: "replica", Unsynced: true}).Check(t.Context(), h); len(res.Anomalies) > 0 {
			t.Errorf("%+v%s", res.Anomalies, checkertest.Show(h))
		}
	})
}

// A single mistake in a correct run is found, as the expected anomaly.
func TestFindsWhatWentWrong(t *testing.T) {
	type wrong struct {
		name  string
		kinds []string
		do    func(r *rand.Rand, ops []histories.Op) []histories.Op
	}
	// nth returns the index of a random op with that name.
	nth := func(r *rand.Rand, ops []histories.Op, f string) int {
		var all []int
		for i, op := range ops {
			if op.F == f {
				all = append(all, i)
			}
		}
		if len(all) == 0 {
			return -1
		}
		return all[r.IntN(len(all))]
	}
	found := map[string]int{}
	for _, w := range []wrong{
		{"a replica leaves an entry out", []string{"replica-gap", "no-convergence"}, func(r *rand.Rand, ops []histories.Op) []histories.Op {
			i := nth(r, ops, "apply")
			later := i >= 0 && slices.ContainsFunc(ops[i+1:], func(o histories.Op) bool { return o.F == "apply" && o.Process == ops[i].Process })
			if !later {
				return nil
			}
			return slices.Delete(ops, i, i+1)
		}},
		{"a replica applies another op", []string{"divergence"}, func(r *rand.Rand, ops []histories.Op) []histories.Op {
			i := nth(r, ops, "apply")
			if i < 0 {
				return nil
			}
			ops[i].Value = []byte(strings.Replace(string(ops[i].Value), `:"o`, `:"x`, 1))
			return ops
		}},
		{"a replica applies an entry again", []string{"applied-twice"}, func(r *rand.Rand, ops []histories.Op) []histories.Op {
			i := nth(r, ops, "apply")
			if i < 0 {
				return nil
			}
			return slices.Insert(ops, i+1, ops[i])
		}},
		{"all logs lose an acknowledged write", []string{"lost-acknowledged-write"}, func(r *rand.Rand, ops []histories.Op) []histories.Op {
			i := nth(r, ops, "write")
			if i < 0 || ops[i].Ext == nil {
				return nil
			}
			for j, op := range ops {
				if op.F == "final-log" {
					ops[j].Value = []byte(strings.Replace(string(op.Value), string(ops[i].Ext["op"]), `"gone"`, 1))
				}
			}
			return ops
		}},
	} {
		checkertest.Random(t, 300, func(t *testing.T, r *rand.Rand) {
			ops := w.do(r, replicate(r))
			if ops == nil {
				return
			}
			h := checkertest.History(t, ops)
			got := checkertest.Kinds(Check(Options{Reads: "replica", Unsynced: true}).Check(t.Context(), h))
			if !slices.ContainsFunc(got, func(k string) bool { return slices.Contains(w.kinds, k) }) {
				t.Errorf("%s: found %v, want one of %v%s", w.name, got, w.kinds, checkertest.Show(h))
			}
			found[w.name]++
		})
		if found[w.name] < checkertest.Often(30) {
			t.Errorf("%s: tried %d times only", w.name, found[w.name])
		}
	}
}

// The reads of a node do not go back until it restarts, and stale reads are counted.
func TestReadsAgreeWithDefinition(t *testing.T) {
	seen := map[bool]int{}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		idx := 0
		calls := checkertest.Clients(r, 2+r.IntN(8), func() (string, json.RawMessage) {
			return []string{"read", "read", "write"}[r.IntN(3)], checkertest.Raw("1")
		}, func(f string, v json.RawMessage) (json.RawMessage, bool) { return v, true })
		var ops []histories.Op
		for _, op := range calls {
			op.Node, op.Key = []string{"n1", "n2", ""}[op.Process%3], checkertest.Raw(`"k%d"`, op.Process/3%2)
			if op.Type == histories.OK {
				at := idx
				if idx++; op.F == "write" {
					at = idx
				} else if r.IntN(3) == 0 {
					at = r.IntN(idx)
				}
				op.Ext = map[string]json.RawMessage{"idx": checkertest.Raw("%d", at)}
			}
			if ops = append(ops, op); r.IntN(10) == 0 {
				f := []string{"crash", "restart"}[r.IntN(2)]
				kind := []string{"kill", "power"}[r.IntN(2)]
				ops = append(ops, histories.Op{Process: histories.Named([]string{"n1", "n2"}[r.IntN(2)]), Type: histories.Info, F: f, Value: checkertest.Raw(`{"kind":%q}`, kind)})
			}
		}
		h := checkertest.History(t, ops)
		at := func(c histories.Call) int64 {
			n, _ := jsontext.Integer(c.Complete.Ext["idx"])
			return n
		}
		unsynced := r.IntN(2) == 0
		back, old, stale, most := false, false, 0, int64(0)
		for _, b := range h.Calls() {
			if b.Invoke.F != "read" || b.Complete.Type != histories.OK {
				continue
			}
			behind := false
			for _, a := range h.Calls() {
				if a.Complete.Type != histories.OK || a.Complete.Index > b.Invoke.Index || string(a.Invoke.Key) != string(b.Invoke.Key) || at(a) <= at(b) {
					continue
				}
				old = true
				if a.Invoke.F == "write" {
					behind, most = true, max(most, at(a)-at(b))
					continue
				}
				oneLife := a.Invoke.Node != "" && a.Invoke.Node == b.Invoke.Node
				for _, op := range ops[a.Invoke.Index:b.Complete.Index] {
					lost := unsynced && op.F == "crash" && string(op.Value) != `{"kind":"kill"}`
					oneLife = oneLife && !(lost && op.Process == histories.Named(a.Invoke.Node))
				}
				back = back || oneLife
			}
			if behind {
				stale++
			}
		}
		res := Check(Options{Reads: "replica", Unsynced: unsynced}).Check(t.Context(), h)
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		if slices.Contains(checkertest.Kinds(res), "non-monotonic-read") != back || res.Stats["stale-reads"] != stale {
			t.Errorf("found %+v and %v stale reads, by definition %v and %d%s", res.Anomalies, res.Stats["stale-reads"], back, stale, checkertest.Show(h))
		}
		primary := checkertest.Kinds(Check(Options{Reads: "primary"}).Check(t.Context(), h))
		if slices.Contains(primary, "stale-read") != old {
			t.Errorf("if the primary serves reads: found %v, but stale-read is %v by definition%s", primary, old, checkertest.Show(h))
		}
		if staleness, _ := res.Stats["staleness"].(map[string]int64); staleness["1"] != most {
			t.Errorf("staleness %v, by definition up to %d%s", staleness, most, checkertest.Show(h))
		}
		seen[back]++
	})
	if checkertest.Many() && (seen[true] < 100 || seen[false] < 100) {
		t.Errorf("%v", seen)
	}
}

func TestLogsCountFromOne(t *testing.T) {
	h := checkertest.History(t, []histories.Op{{Process: histories.Named("r"), Type: histories.Info, F: "apply", Value: checkertest.Raw(`{"idx":0,"op":"a"}`)}})
	if r := Check(Options{}).Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "op 0 (apply by r)") {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
}
