package checker

import (
	"context"

	"github.com/torture-harness/torture/histories"
)

// OwnOperations are operations that torture adds to a workload, such as a question about the
// state of a node at the end of a run. They are not about the objects of the workload, so that
// checkers of objects ignore them.
var OwnOperations = []string{"final", "primary"}

// Without returns a checker that passes c the history without some operations of clients:
// those whose name is f. Ops that c ignores replace them, so that all other ops keep
// their indices.
func Without(f string, c Checker) Checker {
	return Func(func(ctx context.Context, h histories.History) Result {
		var rest histories.Builder
		for _, op := range h.All() {
			if op.F == f {
				op.Process, op.Type = histories.World, histories.Info
			}
			if err := rest.Add(op); err != nil {
				return Result{Why: err.Error()} // h would not be a history either
			}
		}
		return c.Check(ctx, rest.History().WithCompleteness(h.Completeness()))
	})
}
