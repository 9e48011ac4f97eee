package partition

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// mistake changes a random record or answer.
func (g *run) mistake(ops []histories.Op) {
	var all []int
	for i, op := range ops {
		if !op.Process.Client() || op.Type == histories.OK && (op.F == "scan" || len(op.Ext) > 0) {
			all = append(all, i)
		}
	}
	if len(all) == 0 {
		return
	}
	i := all[g.r.IntN(len(all))]
	op := &ops[i]
	switch k := g.r.IntN(3); {
	case op.F == "scan" || op.F == "final-keys":
		var v map[string]json.RawMessage
		_ = json.Unmarshal(op.Value, &v)
		var keys []int
		_ = json.Unmarshal(v["keys"], &keys)
		if k == 0 && len(keys) > 0 {
			at := g.r.IntN(len(keys))
			keys = slices.Delete(keys, at, at+1)
		} else {
			keys = slices.Insert(keys, g.r.IntN(len(keys)+1), g.r.IntN(keysMax))
		}
		v["keys"] = histories.Encode(keys)
		op.Value = histories.Encode(v)
	case op.Process.Client():
		op.Ext["epoch"] = json.RawMessage(fmt.Sprint(1 + g.r.IntN(len(g.maps))))
	case op.F == "map":
		var v struct {
			Epoch  int                           `json:"epoch"`
			Nodes  []string                      `json:"nodes"`
			Assign map[string]string             `json:"assign"`
			Ranges map[string][2]json.RawMessage `json:"ranges,omitempty"`
		}
		_ = json.Unmarshal(op.Value, &v)
		for _, shard := range slices.Sorted(maps.Keys(v.Ranges)) {
			r := v.Ranges[shard]
			from := plainNumber(r[0])
			if r[0] = checkertest.Raw("%d", from+1-2*uint64(g.r.IntN(2))); k > 0 && from > 0 && (string(r[1]) == "null" || plainNumber(r[0]) < plainNumber(r[1])) {
				v.Ranges[shard] = r
				break
			}
		}
		if k == 0 {
			v.Epoch = max(1, v.Epoch-1)
		}
		op.Value = histories.Encode(v)
	case k == 0:
		op.Process = histories.Named(g.nodes[g.r.IntN(len(g.nodes))].name)
	case k == 1:
		op.Value = checkertest.Raw("%s", checkertest.SwapNumber(g.r, string(op.Value), "epoch"))
	default: // it comes too late
		for ; i+1 < len(ops) && g.r.IntN(6) > 0 && !ops[i+1].Process.Client(); i++ {
			ops[i], ops[i+1] = ops[i+1], ops[i]
		}
	}
}

// ofOwnership are the kinds of anomalies of histories without values and answers to final.
var ofOwnership = slices.DeleteFunc(declare().Kinds, func(kind string) bool {
	return slices.Contains([]string{"handover-stuck", "shard-without-owner", "unavailable", "stalled", "lost-at-handover", "durability-lost"}, kind)
})

func TestAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		bug := ""
		if r.IntN(2) == 0 {
			bug = bugs[r.IntN(len(bugs))].name
		}
		g := newPartRun(r, bug)
		ops := g.ops(r.IntN(2) == 0)
		if r.IntN(2) == 0 {
			g.mistake(ops)
		}
		h := checkertest.History(t, ops)
		res := Check(Options{Ordered: true, Atomic: true}).Check(t.Context(), h)
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		seen[res.Verdict.String()]++
		seen["ops"] += len(ops)
		got, want := checkertest.Kinds(res), newPlainPart(ops).kinds()
		for _, kind := range ofOwnership {
			seen[fmt.Sprint(kind, " ", want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("%s: found %v %s, but %s is %v by definition: %v%s", bug, got, res.Why, kind, want[kind], res.Anomalies, checkertest.Show(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range ofOwnership {
		if seen[kind+" true"] < checkertest.Due(30) {
			t.Errorf("%s was found %d times: want %d", kind, seen[kind+" true"], checkertest.Due(30))
		}
	}
	if seen[checker.Valid.String()] < checkertest.Due(1000) {
		t.Errorf("too few histories are valid: %v", seen)
	}
}

// alwaysThere and maybeThere agree with a search through all times at which changes of the key can
// have taken effect. A key was always there if it was so for all of them.
func TestKeyLifeIsExact(t *testing.T) {
	type change struct {
		histories.Span
		put bool
		at  int // a quarter of the time between two ops
	}
	seen := map[string]int{}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		all := make([]change, 1+r.IntN(3))
		when := r.Perm(2*len(all) + 2)
		pair := func(i int) (int, int) { return min(when[2*i], when[2*i+1]), max(when[2*i], when[2*i+1]) }
		begin, end := pair(len(all))
		if r.IntN(4) == 0 {
			end = begin
		}
		for i := range all {
			c := &all[i]
			if c.Begin, c.End = pair(i); r.IntN(4) == 0 {
				c.End, c.Outcome = histories.Never, histories.Info
			} else {
				c.Outcome = histories.OK
			}
			c.put = r.IntN(3) > 0
		}
		slices.SortFunc(all, func(a, b change) int { return a.Begin - b.Begin })
		var l keyLife
		for _, c := range all {
			if c.put {
				l.inserted.add(c.Span)
			} else {
				l.deleted.add(c.Span)
			}
		}
		l.inserted.sort()
		l.deleted.sort()

		always, ever := true, false
		var try func(i int)
		try = func(i int) {
			if i < len(all) {
				c := &all[i]
				for c.at = 4*c.Begin + 1; c.at < 4*min(c.End, len(when)); c.at++ {
					if c.at%4 > 0 && !slices.ContainsFunc(all[:i], func(o change) bool { return o.at == c.at }) {
						try(i + 1)
					}
				}
				if c.Outcome == histories.Info {
					c.at = math.MaxInt
					try(i + 1)
				}
				return
			}
			for moment := 4 * begin; moment <= 4*end; moment++ {
				there, last := false, -1
				for _, c := range all {
					if c.at <= moment && c.at > last {
						there, last = c.put, c.at
					}
				}
				always, ever = always && there, ever || there
			}
		}
		try(0)
		if got := l.alwaysThere(begin, end); got != always {
			t.Errorf("%+v from %d to %d: always there: %v, want %v", all, begin, end, got, always)
		}
		if got := l.maybeThere(begin, end); got != ever {
			t.Errorf("%+v from %d to %d: maybe there: %v, want %v", all, begin, end, got, ever)
		}
		seen[fmt.Sprint(always, ever)]++
	})
	if t.Log(seen); checkertest.Many() && (len(seen) != 3 || seen["true true"] < 200 || seen["false false"] < 200) {
		t.Errorf("too little was seen: %v", seen)
	}
}

// Any history gets a verdict, and a malformed record an error.
func TestOfAnything(t *testing.T) {
	verdicts := map[string]int{}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		pick := func(from ...string) string { return from[r.IntN(len(from))] }
		number := func() string {
			return pick("0", "1", "1", "2", "2", `"3"`, "18446744073709551615", `"9223372036854775808"`, "null")
		}
		node := func() string { return pick("n1", "n1", "n2", "cfg") }
		bounds := func() string { return pick("[0,null]", "[0,2]", "[2,null]", `[1,"18446744073709551615"]`, "[0,1]") }
		b := histories.Builder{Compact: true}
		for range 1 + r.IntN(20) {
			op := histories.Op{Process: histories.Named(node()), Type: histories.Info, F: pick("map", "own", "own", "release", "serve", "serve", "final-keys")}
			op.Value = checkertest.Raw(`{"epoch":%s,"shard":%s,"at":%s,"keys":[%s]}`, pick("1", "1", "2"), pick(`"0"`, "1", `"s"`), number(), pick("", "1", "1,1", `"b",2`))
			if op.F == "map" {
				op.Value = checkertest.Raw(`{"epoch":%s,"assign":{"0":%q,"1":%q,"s":%q},"ranges":{"0":%s,"1":%s,"s":%s}}`,
					pick("1", "2", "3"), node(), node(), node(), bounds(), bounds(), bounds())
				if r.IntN(2) == 0 {
					op.Value = checkertest.Raw(`{"epoch":%s,"assign":{"0":%q,%s:%q}}`, pick("1", "2", "3"), node(), pick(`"1"`, `"s"`), node())
				}
			}
			if r.IntN(3) == 0 {
				op = histories.Op{Process: histories.Process(r.IntN(3)), Type: histories.Type(2 + r.IntN(3)), F: pick("insert", "delete", "read"), Value: checkertest.Raw("%s", pick("1", "2", `"b"`)),
					Node: node(), Final: r.IntN(4) == 0, Ext: map[string]json.RawMessage{"shard": json.RawMessage("1"), "epoch": json.RawMessage("1"), "at": checkertest.Raw("%s", number())}}
				if r.IntN(3) == 0 {
					op.F, op.Ext = "scan", nil
					op.Value = checkertest.Raw(`{"range":[%s,%s],"keys":[%s]}`, number(), number(), pick("", "1", "1,1", `"b",2`))
				}
			}
			_ = b.Add(op) // who never knew an outcome does nothing more
		}
		h := b.History()
		for _, c := range []checker.Checker{Check(Options{Ordered: true}), Movement(MovementOptions{Scheme: "range", Excess: 1})} {
			res := c.Check(t.Context(), h)
			verdicts[res.Checker+" "+res.Verdict.String()]++
			for _, a := range res.Anomalies {
				checkertest.CheckAnomaly(t, res, a, h)
			}
		}
	})
	if t.Log(verdicts); checkertest.Many() && len(verdicts) < 7 {
		t.Errorf("too few verdicts were given: %v", verdicts)
	}
}
