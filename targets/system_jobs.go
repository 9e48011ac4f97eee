package targets

import (
	"encoding/json"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/system"
)

var jobRequests = []system.Request{
	{
		F: jobs.Submit, Doc: "enqueues a job without waiting for it; the job's last step is to record the value under the key",
		Key: keyFromZero(0), Value: json.RawMessage(`7`),
	},
	{
		F: "read", Doc: "returns the values that jobs have recorded under the key, in any order; a value occurs as often as it was recorded",
		Key: keyFromZero(0), Results: examples(`[7,2,5]`, `[]`),
	},
}

// backgroundJobs returns the workload jobs. Its reads during the load show when the workers made progress.
func backgroundJobs() Workload {
	const reads = 0.1
	const jobsPerNode = 8 // so that each of several workers is likely to get one
	return Workload{
		Name: jobs.Name, Doc: "submits background jobs, and lists those that have finished",
		Requests: jobRequests, Models: []string{atLeastOnce, exactlyOnce},
		Model: func(Params) string { return atLeastOnce },
		Ops: func(p Params) gen.Generator {
			return gen.Map(func(op gen.Op) gen.Op {
				if op.Key = p.nthKey(0); op.F != "read" {
					op.F = jobs.Submit
				}
				return op
			}, gen.Sets(reads))
		},
		Final: func(p Params, _ string) []FinalOp {
			return []FinalOp{{Op: catchup.With(gen.Op{F: "read", Key: p.nthKey(0)}, catchup.Overdue, false)}}
		},
		CatchUp: awaitJobs, Grows: true,
		LastWrites: lastWrites{objects: onFirstKeys(storing(jobs.Submit)), perNode: jobsPerNode}.generator,
		Checker:    jobsChecker, Clients: jobsChecker,
	}.steady(renewed)
}

// jobsChecker returns the checker of p.Model.
func jobsChecker(p Params) checker.Checker {
	c, err := checker.Registry(object.Declarations()).ByName(jobs.Name, map[string]json.RawMessage{exactlyOnce: histories.Encode(p.Model == exactlyOnce)})
	if err != nil {
		panic(err)
	}
	return c
}
