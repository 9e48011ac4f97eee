package primary

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// randomCopies returns a random run in which nodes record their logs and the part that is on disk,
// lose power, and answer clients, with many mistakes.
func randomCopies(r *rand.Rand) (ops []histories.Op) {
	names := []string{"n1", "n2", "n3"}
	last := map[string]int{}
	record := func(n, f, format string, args ...any) {
		ops = append(ops, histories.Op{Process: histories.Named(n), Type: histories.Info, F: f, Value: checkertest.Raw(format, args...)})
	}
	answer := func(n, f, field string, idx int) {
		op := histories.Op{Process: 0, Type: histories.Invoke, F: f, Node: n}
		if f == "txn" {
			op.Value = checkertest.Raw("[]")
		}
		ops = append(ops, op)
		op.Type, op.Ext = histories.OK, map[string]json.RawMessage{field: checkertest.Raw("%d", idx)}
		ops = append(ops, op)
	}
	near := func(idx int) int { return max(0, idx+r.IntN(3)-1) }
	record("n1", "role", `{"role":"primary"}`)
	for range 6 + r.IntN(24) {
		n := names[r.IntN(3)]
		switch k := r.IntN(12); {
		case n != "n1" && r.IntN(8) == 0:
			record(n, "role", `{"role":"replica","term":%d}`, r.IntN(4))
		case k < 4 && n == "n1":
			last[n]++
			record(n, "append", `{"idx":%d,"op":"o%d"}`, last[n], last[n])
		case k < 3 && last[n] < last["n1"]:
			last[n]++
			record(n, "apply", `{"idx":%d,"op":"o%d"}`, last[n], last[n])
		case k < 6:
			record(n, "held", `{"idx":%d}`, []int{last[n], near(last[n])}[r.IntN(2)])
		case k == 6 && n != "n1" && last[n] > 0:
			last[n] = r.IntN(last[n])
			record(n, "truncate", `{"idx":%d}`, last[n])
		case k == 7:
			last[n] -= r.IntN(1 + min(3, last[n]))
			record(n, "crash", `{"kind":%q}`, []string{"power", "kill"}[r.IntN(2)])
			record(n, "restart", `{}`)
		case k == 8:
			answer(n, "read", "at", near(last[n]))
		case k == 9:
			answer("n1", "txn", "at", last["n1"])
		case last["n1"] > 0:
			answer("n1", "write", "idx", 1+r.IntN(last["n1"]))
		}
	}
	return ops
}

// wentBack reports whether node n announced an earlier term than one in which it had recorded a
// part of its log, straight from the definition.
func wentBack(ops []histories.Op, unsynced bool, n string) bool {
	latest, current := 0, 0 // the latest term in which it recorded a part, and the one it announced in this life
	for _, op := range ops {
		if op.Process != histories.Named(n) {
			continue
		}
		switch op.F {
		case "role":
			if current = fieldsOf(op).Term; 0 < current && current < latest {
				return true
			}
		case "append", "apply", "held":
			latest = max(latest, current)
		case "crash":
			if current = 0; unsynced && string(op.Value) == `{"kind":"power"}` {
				latest = 0
			}
		}
	}
	return false
}

// copyRecord is op i, by which a node recorded that its log goes up to idx, or has an entry at idx.
// Of its earlier log, only the entries up to left remain.
type copyRecord struct {
	i         int
	f         string
	idx, left int
	anomaly   string // the anomaly that the record proves
}

// copiesOf returns the copyRecords of node n, straight from the definition.
func copiesOf(ops []histories.Op, unsynced bool, n string) (all []copyRecord) {
	forgot := false // since the last of them a loss of power may have taken some of the log
	for i, op := range ops {
		if op.Process != histories.Named(n) || op.F == "role" || op.F == "restart" {
			continue
		}
		idx, _ := jsontext.Integer(jsontext.Field(op.Value, "idx"))
		c := copyRecord{i: i, f: op.F, idx: int(idx), left: math.MaxInt}
		_, durable, has := copiesBy(all, i)
		switch {
		case op.F == "crash":
			forgot = forgot || unsynced && string(op.Value) == `{"kind":"power"}`
			continue
		case op.F == "truncate":
			c.left = c.idx
		case op.F == "held" && forgot:
			c.left, forgot = c.idx, false
		case op.F == "held" && c.idx < durable:
			c.left, c.anomaly = c.idx, "durability-lost"
		case op.F == "held":
		case forgot:
			c.left, forgot = c.idx-1, false
		case has[c.idx]:
			c.anomaly = "applied-twice"
		}
		all = append(all, c)
	}
	return all
}

// copiesBy returns the state of a node's log before op i: its last position, the last position on
// disk, and the entries.
func copiesBy(all []copyRecord, i int) (last, durable int, has map[int]bool) {
	has = map[int]bool{}
	left, told := math.MaxInt, false
	for _, c := range slices.Backward(all) {
		switch {
		case c.i >= i:
			continue
		case c.f == "held" && !told:
			durable, told = min(c.idx, left), true
		case c.f == "append" || c.f == "apply":
			last = max(last, min(c.idx, left))
			has[c.idx] = has[c.idx] || c.idx <= left
		}
		left = min(left, c.left)
	}
	return last, durable, has
}

// hadIt reports whether a node had the entry at idx before op i, or until it truncated its log.
func hadIt(all []copyRecord, i, idx int) (has, had bool) {
	for _, c := range all {
		if c.i >= i {
			break
		}
		if c.left < idx {
			has, had = false, had || has && c.f == "truncate"
		}
		if c.idx == idx && (c.f == "append" || c.f == "apply") {
			has, had = true, false
		}
	}
	return has, has || had
}

// shownBy returns the last position that a node can have before op i: that of its entries or,
// before the first of them, what it reports. Entries from before the history count too.
func shownBy(all []copyRecord, i int) int {
	last, durable, _ := copiesBy(all, i)
	entry := func(c copyRecord) bool { return c.f == "append" || c.f == "apply" }
	first := slices.IndexFunc(all, entry)
	if first < 0 || all[first].i >= i {
		return durable
	}
	_, found, _ := copiesBy(all, all[first].i)
	for _, c := range all[first:] {
		if c.i < i {
			found = min(found, c.left)
		}
	}
	return max(last, found)
}

// Over random copies, the checker finds the same anomalies as their definitions.
func TestCopiesAgreeWithDefinition(t *testing.T) {
	seen := map[string]int{}
	kinds := []string{"durability-lost", "applied-twice", "dirty-read", "under-replicated"}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		ops := randomCopies(r)
		h := checkertest.History(t, ops)
		o := Options{Reads: "replica", Copies: r.IntN(3), Committed: r.IntN(2) == 0, Unsynced: r.IntN(2) == 0}
		want, copies := map[string]bool{}, map[string][]copyRecord{}
		for _, n := range []string{"n1", "n2", "n3"} {
			copies[n] = copiesOf(ops, o.Unsynced, n)
			want["durability-lost"] = want["durability-lost"] || wentBack(ops, o.Unsynced, n)
			for _, c := range copies[n] {
				want[c.anomaly] = true
			}
		}
		for i, op := range ops {
			switch place := op.Ext; {
			case op.Type == histories.OK && op.F == "read":
				known := slices.ContainsFunc(ops[:i], func(o histories.Op) bool { return o.Process == histories.Named(op.Node) })
				at, _ := jsontext.Integer(place["at"])
				want["dirty-read"] = want["dirty-read"] || known && int(at) > shownBy(copies[op.Node], i)
				with := 0
				for _, n := range []string{"n1", "n2", "n3"} {
					if _, had := hadIt(copies[n], i, int(at)); had {
						with++
					}
				}
				has, _ := hadIt(copies[op.Node], i, int(at))
				want["dirty-read"] = want["dirty-read"] || o.Committed && has && with <= o.Copies
			case op.Type == histories.OK && op.F == "write":
				with := 0
				for _, n := range []string{"n2", "n3"} {
					at, _ := jsontext.Integer(place["idx"])
					if _, durable, _ := copiesBy(copies[n], i); min(durable, shownBy(copies[n], i)) >= int(at) {
						with++
					}
				}
				want["under-replicated"] = want["under-replicated"] || with < o.Copies
			}
		}
		res := Check(o).Check(t.Context(), h)
		if res.Verdict == checker.Unknown {
			t.Fatalf("%s%s", res.Why, checkertest.Show(h))
		}
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		got := checkertest.Kinds(res)
		for _, kind := range kinds {
			seen[fmt.Sprint(kind, want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("%+v: found %+v, but %s is %v by definition%s", o, res.Anomalies, kind, want[kind], checkertest.Show(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range kinds {
		if checkertest.Many() && (seen[kind+"true"] < 200 || seen[kind+"false"] < 200) {
			t.Errorf("%v: too few of a kind", seen)
		}
	}
}
