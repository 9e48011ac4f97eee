package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/report"
)

// unusedPatience limits the removal of data after a run whose load has not begun. Its server may be out of reach.
const unusedPatience = 3 * time.Second

// removeData removes what a built-in client has written to the nodes of --at, if the run is valid or its load has not
// begun. Otherwise the data is evidence, and removeData says how to remove it. o is nil if the run has no outcome.
func (a *app) removeData(ctx context.Context, tr *run.Trial, o *conduct.Outcome) {
	if tr.System == nil {
		return
	}
	s, firstKey := *tr.System, tr.Manifest.FirstKey
	advice := external.Removal(s, firstKey)
	switch {
	case advice == "", o != nil && database.HasNoData(o.Run): // even a scan would take memory from a full server
	case o != nil && o.Verdict == checker.Valid && o.State == store.Complete:
		if err := external.Remove(ctx, s, firstKey); err != nil {
			o.RemovalError = realsystem.Secrets(&s, nil).Text(fmt.Sprintf("remove the run's data: %v; %s", err, advice))
			a.inform(o.RemovalError)
		}
	case o != nil && !report.Worked(o.History):
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unusedPatience)
		defer cancel()
		_ = external.Remove(ctx, s, firstKey) // the run's own error says what is wrong, and at most an empty table stays
	default:
		fmt.Fprintln(a.stderr, advice) // a folded command could not be pasted
	}
}
