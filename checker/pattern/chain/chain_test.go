package chain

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
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// mistake changes one record of a run.
func (g *run) mistake() {
	var all []int
	for i, op := range g.ops {
		if f := op.F; f == "append" || f == "answer" || f == "snapshot" || f == "chain" {
			all = append(all, i)
		}
	}
	i := all[g.r.IntN(len(all))]
	op := &g.ops[i]
	switch g.r.IntN(4) {
	case 0:
		op.Value = checkertest.Raw("%s", checkertest.SwapNumber(g.r, string(op.Value), "epoch"))
	case 1:
		op.Value = checkertest.Raw("%s", checkertest.SwapNumber(g.r, string(op.Value), "seq"))
	case 2:
		op.Process = histories.Named(g.nodes[g.r.IntN(len(g.nodes))].name)
	case 3: // a late record; an answer must not move before its request
		for ; i+1 < len(g.ops) && g.r.IntN(4) > 0 && !g.ops[i+1].Process.Client() && g.ops[i+1].F != "answer"; i++ {
			g.ops[i], g.ops[i+1] = g.ops[i+1], g.ops[i]
		}
	}
}

func TestAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		bug := ""
		if r.IntN(2) == 0 {
			bug = bugs[r.IntN(len(bugs))].name
		}
		g := newChainRun(r, bug)
		if r.IntN(2) == 0 {
			g.mistake()
		}
		if r.IntN(20) == 0 { // nodes do not record their logs
			for i := range g.ops {
				g.ops[i].F = strings.Replace(g.ops[i].F, "append", "other", 1)
			}
		}
		res, h := g.check(t)
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		seen[res.Verdict.String()]++
		got, want := checkertest.Kinds(res), newPlainChain(g.ops, g.options()).kinds()
		for _, kind := range declare().Kinds[2:] { // leases_test.go and golden histories define the kinds about leases
			seen[fmt.Sprint(kind, " ", want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("%s: found %v, but %s is %v by definition: %v%s", bug, got, kind, want[kind], res.Anomalies, checkertest.Show(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range declare().Kinds[2:] {
		if kind != "stalled" && seen[kind+" true"] < checkertest.Due(30) { // a golden history shows that
			t.Errorf("%s was found %d times: want %d", kind, seen[kind+" true"], checkertest.Due(30))
		}
	}
	if seen[checker.Valid.String()] < checkertest.Due(1000) {
		t.Errorf("too few histories are valid: %v", seen)
	}
}

// Any history gets a verdict, and malformed records give an error.
func TestOfAnything(t *testing.T) {
	verdicts := map[checker.Verdict]int{}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		numbers := []string{"0", "1", "2", "3", "99999999999", "9223372036854775807"}
		pick := func(from ...string) string { return from[r.IntN(len(from))] }
		number := func() string {
			if r.IntN(8) == 0 {
				return pick(numbers...)
			}
			return pick("1", "1", "2")
		}
		b := histories.Builder{Compact: true}
		for range 1 + r.IntN(20) {
			op := histories.Op{Process: histories.Named(pick("n1", "n2", "n3")), Type: histories.Info, F: pick("chain", "append", "append", "append", "snapshot", "answer", "crash")}
			op.Value = checkertest.Raw(`{"epoch":%s,"seq":%s,"seqs":%s,"op":%s,"chain":%s}`, number(), number(), number(), pick(`"a"`, `"b"`, "null"), pick("[]", `["n1"]`, `["n1","n2"]`, `["n2","n1","n3"]`))
			if r.IntN(5) == 0 {
				op = histories.Op{Process: histories.Process(r.IntN(2)), Type: histories.OK, F: "read", Node: pick("", "n1", "n4"), Final: r.IntN(2) == 0,
					Ext: map[string]json.RawMessage{"epoch": checkertest.Raw("%s", number()), "seq": checkertest.Raw("%s", number())}}
			}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		h := b.History()
		for _, reads := range []string{"tail", "craq"} {
			res := Check(Options{Reads: reads}).Check(t.Context(), h)
			verdicts[res.Verdict]++
			for _, a := range res.Anomalies {
				checkertest.CheckAnomaly(t, res, a, h)
			}
		}
	})
	if t.Log(verdicts); checkertest.Many() && len(verdicts) < 3 {
		t.Errorf("too few verdicts were given: %v", verdicts)
	}
	if res := Check(Options{Reads: "head"}).Check(t.Context(), histories.History{}); res.Verdict != checker.Unknown {
		t.Errorf("reads at the head: %v %s", res.Verdict, res.Why)
	}
}
