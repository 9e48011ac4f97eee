package partition

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// A scenario describes a run of 15 s. The node n1 keeps the map, n2 is a router, and n3 to n5 are
// owners. At 4 s, a map moves the shard with the keys below 100 from n3 to n4.
type scenario struct {
	down          string              // crashes at 1 s
	drop          map[string][]string // a partition from 1 s on
	unverified    bool                // the partition may have had no effect
	replaced      []string            // the order in which, at 3.8 s, an equal partition is injected and the first is cured
	leaves        bool                // n3 leaves the group at 1 s
	released, own int                 // when n3 releases the shard and n4 owns it, in tenths of a second; 0: never
	hangs         func(f string, key int) bool
}

func (m scenario) ops() (ops []histories.Op) {
	var now histories.Time
	record := func(node, f string, value any) {
		ops = append(ops, histories.Op{Time: now, Process: histories.Named(node), Type: histories.Info, F: f, Value: histories.Encode(value)})
	}
	assign := func(epoch int, to string) {
		record("n1", "map", map[string]any{"epoch": epoch, "assign": map[string]string{"a": to, "b": "n5"}, "ranges": map[string]any{"a": []int{0, 100}, "b": []any{100, nil}}})
	}
	shard := func(node, f, name string, epoch int) { record(node, f, map[string]any{"shard": name, "epoch": epoch}) }
	nemesis := func(f, id, kind string, value map[string]any) {
		value["id"], value["kind"], value["verified"] = id, kind, !m.unverified
		for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
			ops = append(ops, histories.Op{Time: now, Process: histories.Named("nemesis/" + id), Type: typ, F: f, Value: histories.Encode(value)})
		}
	}
	partition := map[string]any{"params": map[string]any{"drop": m.drop}}
	assign(1, "n3")
	shard("n3", "own", "a", 1)
	shard("n5", "own", "b", 1)
	owner, epoch := "n3", 1
	for step := 1; step <= 150; step++ {
		now = histories.Time(time.Duration(step) * 100 * time.Millisecond)
		if step == 10 && m.down != "" {
			record(m.down, histories.CrashRecord, map[string]any{})
		}
		if step == 10 && m.drop != nil {
			nemesis(histories.Inject, "first", "partition", partition)
		}
		if step == 38 {
			for _, f := range m.replaced {
				nemesis(f, map[string]string{histories.Inject: "second", histories.Cure: "first"}[f], "partition", partition)
			}
		}
		if step == 10 && m.leaves {
			nemesis(histories.Inject, "leave", "membership", map[string]any{"targets": []string{"n3"}})
		}
		if step == 40 {
			if assign(2, "n4"); m.down != "n5" {
				shard("n5", "release", "b", 1)
				shard("n5", "own", "b", 2)
			}
		}
		if step == m.released {
			shard("n3", "release", "a", 1)
			owner = ""
		}
		if step == m.own {
			shard("n4", "own", "a", 2)
			owner, epoch = "n4", 2
		}
		for k, f := range []string{"read", "write"} {
			op := histories.Op{Time: now, Process: histories.Process(2*step + k), Type: histories.Invoke, F: f, Node: "n2", Key: histories.Encode(step % 8), Value: histories.Encode(step)}
			ops = append(ops, op)
			if op.Type = histories.OK; owner == "" || step > 40 && m.hangs != nil && m.hangs(f, step%8) {
				op.Type, op.Error = histories.Fail, "busy"
			} else {
				op.Ext = map[string]json.RawMessage{"at": op.Key, "by": histories.Encode(owner), "epoch": histories.Encode(epoch), "shard": histories.Encode("a")}
			}
			ops = append(ops, op)
		}
	}
	return ops
}

func TestProgressDuringMoves(t *testing.T) {
	all := func(string, int) bool { return true }
	writes := func(f string, _ int) bool { return f == "write" }
	oneKey := func(f string, key int) bool { return f == "read" && key == 3 }
	apart := map[string][]string{"n3": {"n4"}}
	for _, c := range []struct {
		name string
		scenario
		want string
	}{
		{"a quick hand-over", scenario{released: 41, own: 42}, ""},
		{"the old owner serves while it waits", scenario{drop: apart}, ""},
		{"it refuses writes while it waits", scenario{drop: apart, hangs: writes}, "unavailable"},
		{"it refuses reads of one key", scenario{drop: apart, hangs: oneKey}, "unavailable"},
		{"it refuses writes after it has left", scenario{drop: apart, leaves: true, hangs: writes}, "unavailable"},
		{"the router asks a new owner that is down", scenario{down: "n4", hangs: all}, ""},
		{"the old owner is down", scenario{down: "n3", hangs: all}, ""},
		{"the router does not find the new owner", scenario{down: "n5", released: 41, own: 42, hangs: all}, "unavailable"},
		{"the router cannot learn the map", scenario{drop: map[string][]string{"n2": {"n1", "n3"}}, released: 41, own: 42, hangs: all}, ""},
		{"the hand-over waits for another node", scenario{down: "n5"}, "stalled"},
		{"it needs five attempts", scenario{down: "n5", released: 74, own: 77}, ""},
		{"the new owner cannot learn the map", scenario{drop: map[string][]string{"n4": {"n1"}}}, ""},
		{"the old owner does not wait for one that is down", scenario{down: "n4", released: 41}, "unavailable"},
		{"nor for one that is cut off", scenario{drop: apart, released: 41}, "unavailable"},
		{"nor if the other direction is cut", scenario{drop: map[string][]string{"n4": {"n3"}}, released: 41}, "unavailable"},
		{"nor if two partitions overlap", scenario{drop: apart, replaced: []string{histories.Inject, histories.Cure}, released: 41}, "unavailable"},
		{"the owners meet between two partitions", scenario{drop: apart, replaced: []string{histories.Cure, histories.Inject}, released: 41, own: 42}, ""},
		{"the new owner may not be cut off", scenario{drop: apart, unverified: true, released: 41, own: 42}, ""},
	} {
		h := checkertest.History(t, c.ops())
		var got []string
		for _, a := range Check(Options{Progress: 4 * time.Second}).Check(t.Context(), h).Anomalies {
			got = append(got, a.Kind)
		}
		if got := fmt.Sprint(slices.Compact(got)); got != "["+c.want+"]" {
			t.Errorf("%s: got %s, want [%s]", c.name, got, c.want)
		}
	}
}
