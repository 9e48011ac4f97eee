package conduct

import (
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/hunted"
)

// previewLimit limits the check that precedes the removal of a cluster. A longer check costs more than the
// copy of the disks that it could save.
const previewLimit = 2 * time.Second

// endHunted tells the hunt that the run's operations are complete. If the hunt is going to delete the run, the
// world need not save the disks of a real system.
func (c *Conductor) endHunted(ctx context.Context, tr *run.Trial, r *store.Run, world run.World) {
	hunted.Send(hunted.Report{Over: true})
	disks, ok := world.(interface{ DiscardDisks() })
	if ok && tr.System != nil && c.looksValid(ctx, tr, r) {
		disks.DiscardDisks()
	}
}

// looksValid reports whether a short check proves the history and the logs so far valid. The run's verdict
// does not depend on that check.
func (c *Conductor) looksValid(ctx context.Context, tr *run.Trial, r *store.Run) bool {
	if realsystem.JudgeOf(tr.System) != nil || r.Sync() != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, previewLimit)
	defer cancel()
	result, err := promptly(ctx, func() (checker.Result, error) {
		opened, err := c.Limits.Open(string(r.Dir))
		if err != nil {
			return checker.Result{}, err
		}
		h := opened.History.WithCompleteness(histories.Completeness(store.Complete))
		return tr.Checker(nodeLogs(string(r.Dir), tr, h)).Check(ctx, h), nil
	})
	return err == nil && result.Verdict == checker.Valid && result.Unproven == ""
}
