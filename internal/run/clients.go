package run

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// ClientsChecker returns a checker that judges the trial's history by what clients saw, as
// for a system that records nothing about itself. It judges the workload's operations, less
// the target's permits, and whether every node answers after the last fault.
func (tr *Trial) ClientsChecker() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		operations := tr.Workload.ClientsChecker(tr.params)
		if operations == nil {
			return checker.Result{Why: fmt.Sprintf("with these flags, no checker can judge the workload %s of target %s by clients' operations alone", tr.Workload.Name, tr.Target.Name)}
		}
		seen, err := seenByClients(h)
		if err != nil {
			return checker.Result{Why: err.Error()}
		}
		return tr.judge(checker.All(tr.Target.Name+"/"+tr.Workload.Name, operations, tr.recovery()), true).Check(ctx, seen)
	})
}

// ClientsSuffice reports whether what clients saw can prove an anomaly of the workload.
func (tr *Trial) ClientsSuffice() bool { return tr.Workload.ClientsChecker(tr.params) != nil }

// seenByClients returns h without the records of nodes, and without additional fields in
// their answers. An ignored op replaces each record, so that all other ops keep their
// indices.
func seenByClients(h histories.History) (histories.History, error) {
	var b histories.Builder
	b.Grow(h.Len())
	for _, op := range h.All() {
		switch {
		case op.Process.Client():
			op.Ext = nil
		case op.Process != histories.World && !op.Process.Nemesis():
			op = histories.Op{Index: op.Index, Time: op.Time, Process: histories.World, Type: histories.Info, F: "record"}
		}
		if err := b.Add(op); err != nil {
			return histories.History{}, err
		}
	}
	return b.History(), nil
}
