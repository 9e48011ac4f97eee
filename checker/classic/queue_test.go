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
	distinct := 1 + r.IntN(4)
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
	ops := checkertest.Clients(r, r.IntN(16), func() (string, json.RawMessage) {
		if f := []string{"drain", "dequeue", "dequeue", "dequeue", "", "", "", "", ""}[r.IntN(9)]; f != "" {
			return f, nil
		}
		return "enqueue", raw("%s", values[r.IntN(distinct)])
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

// deliveries returns a call for each time that v came out of the queue, in that order.
func deliveries(calls []histories.Call, v string) (out []histories.Call) {
	for _, c := range slices.Concat(where(calls, "dequeue", ok), where(calls, "drain", ok)) {
		for _, e := range texts(c.Complete.Value) {
			if e == v {
				out = append(out, c)
			}
		}
	}
	return byEnd(out)
}

// inOrderOfAppearance returns the elements that were enqueued or came out.
func inOrderOfAppearance(calls []histories.Call) (all []string) {
	for _, c := range calls {
		value := c.Invoke.Value
		if c.Complete.Type == ok {
			value = c.Complete.Value
		}
		for _, v := range texts(value) {
			if !slices.Contains(all, v) {
				all = append(all, v)
			}
		}
	}
	return all
}

func TestQueueAgreesWithDefinition(t *testing.T) {
	agree(t, declareQueue().Kinds, func(*rand.Rand) subject {
		return subject{Checker: Queue(), simulate: simulateQueue, define: func(calls []histories.Call, o *outcome) {
			enqueues := where(calls, "enqueue", ok, info)
			for _, v := range values {
				out := deliveries(calls, v)
				o.stats["dequeues"] += len(out)
				for n, c := range out {
					if in := with(enqueues, v); n >= begunBy(in, c.Complete.Index) {
						o.report("dequeue-from-nowhere", slices.Concat(in[:n], out[:n+1], lastOf(where(with(calls, v), "enqueue", fail)))...)
						break
					}
				}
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
			drain, excuses := lastOf(where(calls, "drain", ok)), where(calls, "dequeue", info)
			certain := len(where(calls, "drain", info)) == 0
			short, proof := 0, slices.Concat(drain, excuses)
			for _, v := range inOrderOfAppearance(calls) {
				out, of := deliveries(calls, v), with(calls, v)
				in, acked := where(of, "enqueue", ok, info), byEnd(where(of, "enqueue", ok))
				possible, failed := len(in), len(where(of, "enqueue", fail))
				var firsts []histories.Call // of each consumer
				for _, c := range out {
					if !slices.ContainsFunc(firsts, func(f histories.Call) bool { return f.Complete.Process == c.Complete.Process }) {
						firsts = append(firsts, c)
					}
				}
				switch {
				case len(out) <= possible:
				case possible > 0:
					o.report("duplicated", slices.Concat(in, out[:possible+1])...)
				case failed > 0:
					o.report("revived", lastOf(where(of, "enqueue", fail))[0], out[0])
				default:
					o.report("unexpected", out[0])
				}
				if once == nil && possible > 0 && len(firsts) > possible {
					o.report("two-consumers", slices.Concat(in, firsts[:possible+1])...)
				}
				due := 0
				for _, drain := range where(calls, "drain", ok) {
					due = max(due, endedBy(acked, drain.Invoke.Index))
				}
				if due > len(out) && certain && len(excuses) == 0 {
					o.report("lost", slices.Concat(acked[:len(out)+1], out, drain)...)
				}
				for n := len(out); n < due && short <= len(excuses); n++ {
					short, proof = short+1, slices.Concat(proof, acked[:n+1], out)
				}
				o.stats["attempts"] += possible + failed
				o.stats["acknowledged"] += len(acked)
				o.stats["dequeued"] += len(out)
				o.stats["missing"] += max(0, len(acked)-len(out))
				o.stats["recovered"] += max(0, min(len(out), possible)-len(acked))
				o.stats[map[bool]string{true: "unexpected", false: "duplicated"}[possible == 0]] += max(0, len(out)-possible)
			}
			if certain && len(excuses) > 0 && short > len(excuses) {
				o.report("lost", proof...)
			}
			o.untaken = len(where(calls, "dequeue", ok))+len(where(calls, "drain", ok)) == 0
			o.unknown, o.vacuous = o.stats["missing"] > 0, o.stats["acknowledged"]+o.stats["dequeued"] == 0
		}}
	})
}
