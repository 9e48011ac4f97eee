package run_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
	"github.com/torture-harness/torture/targets/causal"
)

func simulateValid(t testing.TB, target targets.Target, m store.Manifest) histories.History {
	t.Helper()
	tr, err := run.NewTrial(target, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	h, r, err := tr.Simulate(context.Background())
	if err != nil || r.Verdict != checker.Valid {
		t.Fatalf("%v %s %s %v", err, r.Verdict, r.Why, run.Kinds(r))
	}
	return h
}

// Messages of 100 bytes make a short run exceed the budget. The run is valid only if its final reads
// are whole.
func TestReadsOfAGrowingCollectionBecomeRarer(t *testing.T) {
	target, w := causal.Target, causal.Target.Workloads[0]
	w.Ops = func(targets.Params) gen.Generator {
		return gen.Map(func(op gen.Op) gen.Op {
			if op.F == "broadcast" {
				op.Value = fmt.Appendf(nil, `"%098s"`, op.Value)
			}
			return op
		}, gen.Broadcasts(0.2))
	}
	target.Workloads = []targets.Workload{w}
	read := func(share *float64) (bytes, late int) {
		h := simulateValid(t, target, store.Manifest{Seed: 1, Nodes: 2, Rate: 500, TimeLimit: 3 * time.Second, ReadShare: share})
		for _, op := range h.All() {
			if op.F == "read" && op.Type == histories.OK && !op.Final {
				if bytes += len(op.Value); op.Index > h.Len()*3/4 {
					late++
				}
			}
		}
		return bytes, late
	}
	if bytes, late := read(nil); bytes < 4<<20 || bytes > 6<<20 || late == 0 {
		t.Errorf("reads returned %d bytes, and %d of them were in the last quarter: want about 5 MB, and some", bytes, late)
	}
	if bytes, _ := read(new(0.2)); bytes < 12<<20 {
		t.Errorf("with a chosen share, reads returned %d bytes: want about 18 MB", bytes)
	}
}

// BenchmarkLongRun simulates and judges the workloads whose collections grow, under all faults.
func BenchmarkLongRun(b *testing.B) {
	for _, c := range []struct{ target, workload, flag, value string }{
		{target: "causal"}, {target: "total"}, {target: "fifo"}, {"fifo", "", "by", "tcp"}, {"crdt", "", "type", "g-set"}, {"crdt", "", "type", "rga"},
		{target: "raft", workload: "set"}, {target: "chain", workload: "set"}, {target: "primary", workload: "set"},
	} {
		for _, limit := range []time.Duration{time.Minute, 3 * time.Minute, 10 * time.Minute} {
			b.Run(fmt.Sprintf("%s-%s%s/%v", c.target, c.workload, c.value, limit), func(b *testing.B) {
				target, err := all.Targets().Named(c.target)
				if err != nil {
					b.Fatal(err)
				}
				m := store.Manifest{Seed: 1, Workload: c.workload, TimeLimit: limit}
				if c.flag != "" {
					m.Flags = map[string]string{c.flag: c.value}
				}
				for _, kind := range target.Faults {
					m.Nemesis = append(m.Nemesis, string(kind))
				}
				for b.Loop() {
					simulateValid(b, target, m)
				}
			})
		}
	}
}
