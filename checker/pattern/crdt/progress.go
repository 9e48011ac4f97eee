package crdt

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/histories"
)

// judgeProgress reports replicas whose reads lack an update after the time limit in contact with
// replicas that have it.
func (x *object) judgeProgress(f *checker.Findings, h histories.History, limit time.Duration) {
	if limit == 0 {
		return
	}
	var v progress.Vectors
	for _, u := range x.updates {
		if u.dot.N > 0 {
			v.Has(u.end, u.dot.Replica, u.dot)
		}
	}
	for _, r := range x.reads {
		if r.vv == nil {
			continue
		}
		replica := x.replicas.Of([]byte(r.node))
		v.HasOnly(r.begin, replica, r.vv)
		for origin, n := range r.vv {
			v.Has(r.end, replica, causal.Dot{Replica: int32(origin), N: n})
		}
	}
	v.Judge(f, h, x.replicas.Texts, limit)
}
