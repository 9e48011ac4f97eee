package explore

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// A judge has what one goroutine needs to judge histories.
type judge struct {
	recorder   *recorder
	all        checker.Checker
	guarantees checker.Checker // the part of all that matters before the healing, if nodes keep their contract
}

func newJudge(w *world) *judge {
	return &judge{recorder: newRecorder(w), all: w.Checker(), guarantees: checker.Safe(w.Workload.Name, w.Guarantees())}
}

// check returns the history of a job with an ending, which may be nil, and the verdict. The
// history is valid until the next call.
func (j *judge) check(one *job, ending []entry) (histories.History, checker.Result, error) {
	r, c := j.recorder, j.all
	r.begin()
	for _, o := range one.path {
		r.add(o.entries)
	}
	if one.last != nil {
		if r.add(one.last.entries); ending == nil && !slices.ContainsFunc(one.last.entries, entry.breach) {
			c = j.guarantees
		}
	}
	r.add(ending)
	h, err := r.history()
	return h, c.Check(context.Background(), h), err
}
