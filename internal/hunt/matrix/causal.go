package matrix

import (
	"context"
	"errors"
	"slices"

	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// Causal consistency is a promise to sessions, and the usual clients of a target need not keep any:
// those of gossip change nodes at random. So a run that is not linearizable is repeated with
// --model causal, and that run answers the question. A linearizable run is causal anyway.

// takesCausal reports whether the workload of v has the model causal, and another one by default.
func (v variant) takesCausal() bool {
	i := slices.Index(v.WorkloadNames(), v.workload())
	if i < 0 || v.Workloads[i].Model == nil {
		return false
	}
	w, p := v.Workloads[i], targets.Params{Options: node.Options{Flags: v.FlagsOf("", v.flags)}}
	return slices.Contains(w.Models, compare.Causal) && w.Model(p) != compare.Causal
}

// withSessions returns r with the model causal.
func withSessions(r hunt.Request) hunt.Request {
	r.Manifest.Model = compare.Causal
	return r
}

// askCausal completes the answer to the question causal in s, which is the result of r. Unless the
// run was linearizable, it takes the answer from a second run with the model causal. If the workload
// lacks that model, the first answer stays, provided that a command can confirm it.
func (v variant) askCausal(ctx context.Context, simulate hunt.Simulate, r hunt.Request, s hunt.Seed) error {
	answers := s.Compared.Answers
	switch a := answers[compare.Causal]; {
	case a.Holds == compare.Yes && answers[compare.Linearizable].Holds == compare.Yes:
	case v.takesCausal():
		again, err := simulate(ctx, withSessions(r))
		if err != nil {
			return err
		}
		if again.Error != "" {
			return errors.New(again.Error)
		}
		answers[compare.Causal] = again.Compared.Answers[compare.Causal]
	case a.Holds != compare.Absent && a.Check == nil:
		answers[compare.Causal] = compare.Answer{Holds: compare.Absent, Why: "the registers have siblings or deletes, and the workload takes no --model causal"}
	}
	return nil
}
