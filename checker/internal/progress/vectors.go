package progress

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// Vectors judges replicas that exchange all their updates. Each learns the updates of a peer in
// the order of their dots. The zero value has no observations.
type Vectors struct {
	has   []holding
	shown []showing
}

// A holding is an op by which a replica had an update, and all earlier ones of the same origin.
type holding struct {
	op      int
	replica int32
	dot     causal.Dot
}

// A showing is an op at which a replica had no update beyond a version vector.
type showing struct {
	op      int
	replica int32
	vector  []int64
}

// Has notes that the replica had the update d by op i.
func (v *Vectors) Has(i int, replica int32, d causal.Dot) {
	v.has = append(v.has, holding{i, replica, d})
}

// HasOnly notes that the replica had no update beyond the version vector at op i.
func (v *Vectors) HasOnly(i int, replica int32, vector []int64) {
	v.shown = append(v.shown, showing{i, replica, vector})
}

// Judge reports the anomaly stalled for each replica that lacked an update after the time limit
// in contact with replicas that had it. The times with each of them add up.
func (v *Vectors) Judge(f *checker.Findings, h histories.History, replicas []string, limit time.Duration) {
	t := Of(f, "whether updates keep reaching connected replicas during faults", h, replicas, limit)
	if t == nil {
		return
	}
	n := len(replicas)
	known := make([][]records.Progress, n*n) // by origin*n+replica
	slices.SortStableFunc(v.has, func(a, b holding) int { return cmp.Compare(a.op, b.op) })
	for _, x := range v.has {
		k := int(x.dot.Replica)*n + int(x.replica)
		known[k] = records.Further(known[k], x.op, uint64(x.dot.N))
	}
	reported := make([]bool, n)
	for _, s := range v.shown {
		for origin := 0; origin < n && !reported[s.replica]; origin++ {
			have := uint64(causal.Entry(s.vector, origin))
			var w Wait
			for peer, steps := range known[origin*n : (origin+1)*n] {
				if peer != int(s.replica) && len(steps) > 0 && steps[len(steps)-1].Index > have {
					since := records.Passed(steps, have)
					w.Add(peer, since, t.Together(since, s.op, peer, int(s.replica)))
				}
			}
			if w.Total > limit {
				reported[s.replica] = true
				f.With(fact.Nodes.Are(replicas[s.replica], replicas[origin], replicas[w.Peer])).
					Addf("stalled", []int{w.Since, s.op}, "%s still lacked update %d of %s at op %d, although %s had it by op %d, and the two were in contact for %v",
						replicas[s.replica], have+1, replicas[origin], s.op, replicas[w.Peer], w.Since, w.Longest.Round(time.Millisecond))
			}
		}
	}
}

// A Wait sums up the times that a node spent in contact with peers which had an update that it
// lacked. A node that asks peers at random finds the update sooner if more of them have it.
type Wait struct {
	Total       time.Duration
	Longest     time.Duration // the time with Peer
	Peer, Since int           // the peer with the longest time, and the op by which it had the update
}

// Add adds the time d with a peer that had the update by op since.
func (w *Wait) Add(peer, since int, d time.Duration) {
	if w.Total += d; d > w.Longest {
		w.Longest, w.Peer, w.Since = d, peer, since
	}
}
