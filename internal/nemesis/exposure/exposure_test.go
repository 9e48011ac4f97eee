package exposure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
)

// A randomRun writes a history of random faults and successes, and keeps their Count.
type randomRun struct {
	*rand.Rand
	count   *Count
	history histories.Builder
	ops     int
	inForce map[string]string // the id of each kind's fault
}

func (r *randomRun) call(op histories.Op, result any) {
	op.Type, op.Time = histories.Invoke, histories.Time(r.ops)
	r.history.Add(op)
	op.Type, op.Time, op.Value = histories.OK, op.Time+1, histories.Encode(result)
	r.history.Add(op)
	r.ops += 2
}

// toggle cures the fault of a kind, or injects one if there is none.
func (r *randomRun) toggle(kind string, nodes []string) {
	op, id := histories.Op{Process: histories.Named("nemesis/" + kind), F: histories.Cure}, r.inForce[kind]
	if id != "" {
		op.Value = histories.Encode(map[string]any{"id": id, "kind": kind})
		r.call(op, map[string]any{"id": id, "verified": true})
		r.count, r.inForce[kind] = r.count.Curing(id), ""
		return
	}
	id, verified := fmt.Sprint("f", r.ops), r.IntN(5) > 0
	f := outage.Fault{Kind: kind, Targets: nodes[:1+r.IntN(len(nodes))]}
	op.F, op.Value = histories.Inject, histories.Encode(map[string]any{"id": id, "kind": kind, "targets": f.Targets})
	r.call(op, map[string]any{"id": id, "verified": verified})
	if r.inForce[kind] = id; verified {
		r.count = r.count.Verified(id, f)
	}
}

func TestCountAgreesWithTheChecker(t *testing.T) {
	const need = 8
	kinds, nodes := []string{"kill", "delay", "reset", "corrupt", "membership"}, []string{"n1", "n2", "n3"}
	seen := map[[2]bool]int{}
	for seed := range uint64(2000) {
		o := health.StatsOptions{Faults: kinds, MinOps: need}
		if seed%2 == 0 {
			o.Serving = nodes
		}
		r := &randomRun{Rand: rand.New(rand.NewPCG(seed, 1)), count: New(need, o.Serving), inForce: map[string]string{}}
		answering := nodes[:1+r.IntN(len(nodes))]
		for range 45 {
			if r.IntN(2) == 0 {
				r.toggle(kinds[r.IntN(len(kinds))], nodes)
				continue
			}
			node := answering[r.IntN(len(answering))]
			r.call(histories.Op{F: "write", Node: node}, 1)
			r.count = r.count.Succeeded(node)
		}
		result := health.Stats(o).Check(t.Context(), r.history.History())
		for _, kind := range kinds {
			lacks := slices.ContainsFunc(result.Anomalies, func(a checker.Anomaly) bool {
				return a.Kind == "few-operations:"+kind || a.Kind == "fault-not-verified:"+kind
			})
			seen[[2]bool{r.count.EnoughDuring(kind), r.count.Enough(kind)}]++
			// The checker adds the successes after a silence to those of earlier faults, so it may be content sooner.
			if enough := r.count.Enough(kind); enough && lacks || !enough && !lacks && o.Serving == nil {
				t.Errorf("seed %d: Enough(%s) is %t, but the checker reports %v", seed, kind, enough, result.Anomalies)
			}
		}
	}
	if len(seen) != 3 {
		t.Errorf("want kinds that lack successes, that have them during their faults, and that have them afterwards: %v", seen)
	}
}

func TestCountWithEnoughSuccessesStaysTheSame(t *testing.T) {
	verified := New(1, nil).Verified("a", outage.Fault{Kind: "kill"})
	enough := verified.Succeeded("n1")
	if verified.Enough("kill") || !enough.Enough("kill") {
		t.Errorf("a success must change the new Count, and only that one: %v, then %v", verified, enough)
	}
	if enough.Succeeded("n1") != enough || enough.Curing("unknown") != enough || enough.Waived("kill") != enough {
		t.Error("a call that changes nothing has made a copy")
	}
	if !enough.Waived("pause").Enough("pause") || enough.Enough("pause") {
		t.Error("a waiver must change the new Count, and only that one")
	}
}
