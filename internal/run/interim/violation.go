// Package interim checks the history of a run in real time while the run goes on. It decides when a
// check takes place, and which anomalies of an unfinished history the run's verdict cannot take back.
package interim

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/verdict"
)

// Violations returns the violations of safety in h. h is a prefix of the history of tr, and has
// the cause of each of its events.
func Violations(ctx context.Context, tr *run.Trial, h histories.History) []checker.Anomaly {
	safety := tr.Checker().(verdict.Judge)
	safety.Ongoing = true
	r := safety.Check(ctx, h.WithCompleteness(histories.Unfinished))
	kinds := run.Kinds(r) // without those that only make a run vacuous
	return slices.DeleteFunc(r.Anomalies, func(a checker.Anomaly) bool {
		return !slices.Contains(kinds, a.Kind) || mayDissolve(a, tr.Manifest.Model)
	})
}

// mayDissolve reports whether a is a cycle of transactions that the whole history may lack, without being invalid for
// another reason. The longest read of a list defines the order of its appends, so a later read can replace that order.
// The two reads then contradict each other, which only the weakest models permit.
func mayDissolve(a checker.Anomaly, model string) bool {
	forbidden, _ := txn.Prohibited(model) // a model of other operations forbids no anomaly of transactions
	return len(a.Steps) > 0 && slices.Contains(forbidden, a.Kind) && !slices.Contains(forbidden, "incompatible-order")
}
