package run

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
)

// exploredChecker returns the checker of an explored run. It leaves out the checkers of rates and
// amounts, such as availability and stats, which mean nothing for a few operations.
func (tr *Trial) exploredChecker() checker.Checker {
	return tr.judge(checker.All(tr.Target.Name+"/"+tr.Workload.Name, tr.guarantees(), health.Panics(), health.Contract(), tr.recovery()), true)
}

// Guarantees returns the part of an explored run's checker that judges the workload's guarantees,
// less the target's permits.
func (tr *Trial) Guarantees() checker.Checker { return tr.judge(tr.guarantees(), false) }

// guarantees returns the checker of an explored run's workload.
func (tr *Trial) guarantees() checker.Checker {
	c := tr.Workload.Checker(tr.params)
	if e := tr.Manifest.Explored; e != nil && len(e.Forbidden) > 0 {
		return forbidding(c, e.Forbidden)
	}
	return c
}

// forbidding returns c with permitted anomalies of some kinds as violations.
func forbidding(c checker.Checker, kinds []string) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		r.Permitted = slices.DeleteFunc(r.Permitted, func(a checker.Anomaly) bool {
			if slices.Contains(kinds, a.Kind) {
				r.Verdict, r.Why, r.Anomalies = checker.Invalid, "", append(r.Anomalies, a)
			}
			return slices.Contains(kinds, a.Kind)
		})
		return r
	})
}
