package classic

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// simulateQueue runs a queue that may lose, keep or invent elements. It is drained in the end.
func simulateQueue(r *rand.Rand, wrong func() bool) []histories.Op {
	var held []string
	effect := func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if f == "enqueue" {
			succeeds := r.IntN(5) > 0
			if succeeds != wrong() {
				held = append(held, string(v))
			}
			return v, succeeds
		}
		if wrong() {
			held = append(held, values[r.IntN(6)])
		}
		if f == "drain" {
			all := list(held)
			held = nil
			return all, true
		}
		if len(held) == 0 {
			return nil, r.IntN(2) == 0
		}
		i := r.IntN(len(held))
		v = raw("%s", held[i])
		if !wrong() {
			held = slices.Delete(held, i, i+1)
		}
		return v, true
	}
	ops := checkertest.Clients(r, r.IntN(12), func() (string, json.RawMessage) {
		if f := []string{"drain", "dequeue", "dequeue", "dequeue", "", "", "", "", ""}[r.IntN(9)]; f != "" {
			return f, nil
		}
		return "enqueue", raw("%s", values[r.IntN(4)])
	}, effect)
	if r.IntN(6) == 0 && (len(held) == 0 || wrong()) {
		return ops
	}
	return then(ops, checkertest.Clients(r, 1, func() (string, json.RawMessage) { return "drain", nil }, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if r.IntN(10) == 0 {
			return nil, false
		}
		return effect(f, v)
	}))
}

// deliveries returns a call for each time that v came out of the queue.
func deliveries(calls []histories.Call, v string) (out []histories.Call) {
	for _, c := range slices.Concat(where(calls, "dequeue", ok), where(calls, "drain", ok)) {
		for _, e := range texts(c.Complete.Value) {
			if e == v {
				out = append(out, c)
			}
		}
	}
	return out
}

func TestQueueAgreesWithDefinition(t *testing.T) {
	agree(t, declareQueue().Kinds, func(*rand.Rand) subject {
		return subject{Checker: Queue(), simulate: simulateQueue, define: func(calls []histories.Call, o *outcome) {
			enqueues := where(calls, "enqueue", ok, info)
			for _, v := range values {
				out := deliveries(calls, v)
				o.stats["dequeues"] += len(out)
				o.count("dequeue-from-nowhere", slices.ContainsFunc(out, func(c histories.Call) bool {
					return endedBy(out, c.Complete.Index+1) > begunBy(with(enqueues, v), c.Complete.Index)
				}))
			}
			o.stats["enqueues"], o.vacuous = len(enqueues), o.stats["dequeues"] == 0
		}}
	})
}

func TestTotalQueueAgreesWithDefinition(t *testing.T) {
	agree(t, append(declareTotalQueue().Kinds, "unknown"), func(r *rand.Rand) subject {
		once := []*bool{nil, nil, new(bool), new(bool)}[r.IntN(4)]
		if once != nil {
			*once = r.IntN(2) == 0
		}
		return subject{Checker: TotalQueue(TotalQueueOptions{ExactlyOnce: once}), simulate: simulateQueue, define: func(calls []histories.Call, o *outcome) {
			if once == nil || !*once {
				o.permitted = "duplicated"
			}
			short, shortElements := 0, 0
			for _, v := range values {
				out, of := deliveries(calls, v), with(calls, v)
				acked, possible, failed := where(of, "enqueue", ok), len(where(of, "enqueue", ok, info)), len(where(of, "enqueue", fail))
				consumers := map[histories.Process]bool{}
				for _, c := range out {
					consumers[c.Complete.Process] = true
				}
				o.count("revived", len(out) > 0 && possible == 0 && failed > 0)
				o.count("unexpected", len(out) > 0 && possible+failed == 0)
				o.count("duplicated", possible > 0 && len(out) > possible)
				o.count("two-consumers", once == nil && possible > 0 && len(consumers) > possible)
				due := 0
				for _, drain := range where(calls, "drain", ok) {
					due = max(due, endedBy(acked, drain.Invoke.Index))
				}
				if len(where(calls, "drain")) == 0 {
					due = len(acked)
				}
				if due > len(out) {
					short, shortElements = short+due-len(out), shortElements+1
				}
				o.stats["attempts"] += possible + failed
				o.stats["acknowledged"] += len(acked)
				o.stats["dequeued"] += len(out)
				o.stats["missing"] += max(0, len(acked)-len(out))
				o.stats["recovered"] += max(0, min(len(out), possible)-len(acked))
				o.stats[map[bool]string{true: "unexpected", false: "duplicated"}[possible == 0]] += max(0, len(out)-possible)
			}
			if excuses := len(where(calls, "dequeue", info)); short > excuses && len(where(calls, "drain", info)) == 0 {
				if o.kinds["lost"] = 1; excuses == 0 {
					o.kinds["lost"] = shortElements
				}
			}
			o.unknown, o.vacuous = o.stats["missing"] > 0, o.stats["acknowledged"]+o.stats["dequeued"] == 0
		}}
	})
}
