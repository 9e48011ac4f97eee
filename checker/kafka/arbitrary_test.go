package kafka

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// arbitrary returns a few calls that no service explains, so that rare cases are frequent. A
// process goes on after an unknown outcome. Many histories end with rewinds and final polls.
func arbitrary(r *rand.Rand) (requests []*request) {
	keys, open, next := pick(r, 1, 1, 2, 3), make([]*request, 1+r.IntN(3)), make([]int, 3)
	busy, final, unknown, noise := 2+r.IntN(7), r.IntN(2)*r.IntN(8), r.IntN(5), pick(r, 3, 8, 100)
	var sent []record
	blur := func(m record) record {
		if r.IntN(noise) == 0 {
			m.offset = pick(r, none, r.IntN(6), r.IntN(6))
		}
		return m
	}
	for op := 0; len(requests) < busy+final || r.IntN(4) > 0; {
		p, late := r.IntN(len(open)), len(requests) >= busy
		if q := open[p]; q != nil {
			if q.end, open[p] = op, nil; r.IntN(10) >= unknown {
				q.outcome = pick(r, histories.OK, histories.OK, histories.OK, histories.OK, histories.OK, histories.Fail)
			}
			q.blank = q.outcome == histories.Info && op%2 == 0
			op++
			continue
		} else if len(requests) == busy+final {
			continue
		}
		q := &request{process: p, begin: op, end: none, outcome: histories.Info, f: "txn", final: late && r.IntN(6) == 0}
		some := r.Perm(keys)[:1+r.IntN(keys)]
		switch how := r.IntN(24); {
		case how == 0:
			q.f = "crash"
		case how < 4 || late && how < 10:
			q.f, q.keys, q.seeks = pick(r, "assign", "assign", "subscribe"), some, late != (r.IntN(4) == 0)
		default:
			for range 1 + r.IntN(3) {
				m := micro{send: r.IntN(2) == 0 && (!late || r.IntN(6) == 0)}
				if k := r.IntN(keys); m.send {
					sent = append(sent, record{k, next[k], len(sent)})
					m.records, next[k] = []record{blur(sent[len(sent)-1])}, next[k]+1+r.IntN(2)
				}
				q.mops = append(q.mops, m)
			}
			if r.IntN(6) == 0 {
				q.keys = some
			}
		}
		open[p], requests, op = q, append(requests, q), op+1
	}
	sent = append(sent, record{r.IntN(keys), r.IntN(6), -1}) // garbage
	if r.IntN(4) == 0 {                                      // one poll of the first message, so that the final phase decides the verdict
		for _, q := range slices.Backward(requests[:busy]) {
			if len(q.mops) > 0 && !q.mops[0].send {
				q.mops[0].records = sent[:1]
				break
			}
		}
		return requests
	}
	for n, q := range requests {
		for i := range q.mops {
			if m := &q.mops[i]; !m.send && (n < busy || r.IntN(4) == 0) {
				for range r.IntN(3) {
					m.records = append(m.records, blur(sent[r.IntN(max(len(sent)-r.IntN(8), 1, len(sent)-1))]))
				}
			}
		}
	}
	return requests
}

func TestArbitraryHistoriesAgreeWithOracle(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 16000, func(t *testing.T, r *rand.Rand) { judge(t, r, arbitrary(r), seen) })
	t.Log(seen)
	for _, kind := range append(declareKafka().Kinds, "valid", "vacuous") {
		if seen[kind] < checkertest.Due(20) {
			t.Errorf("%s occurred only %d times", kind, seen[kind])
		}
	}
}
