package conduct

import (
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/interim"
)

// restartMargin is the time for which the records of a restarted node may be on their way, although the history
// does not show that any are missing.
const restartMargin = 2 * time.Second

// meanwhile calls c.Meanwhile, which may be nil.
func (c *Conductor) meanwhile(ctx context.Context, tr *run.Trial, s run.Setting) (note func(histories.Op), stop func()) {
	if c.Meanwhile == nil {
		return func(histories.Op) {}, func() {}
	}
	return c.Meanwhile(ctx, tr, s)
}

// JudgeSoFar returns a violation of safety in the run in dir, or nil. The run may still go on, but its final
// operations must not have begun. JudgeSoFar writes no file, reads no logs, and executes no judge program.
func (c *Conductor) JudgeSoFar(ctx context.Context, dir string) (*checker.Anomaly, error) {
	_, violations, err := c.violationsSoFar(ctx, dir)
	if len(violations) == 0 {
		return nil, err
	}
	return &violations[0], err
}

// violationsSoFar is like JudgeSoFar, but returns all violations, and the history that has them.
func (c *Conductor) violationsSoFar(ctx context.Context, dir string) (h histories.History, _ []checker.Anomaly, _ error) {
	quiet := *c
	quiet.Say = nil // the last line of a growing file is often incomplete
	tr, opened, err := quiet.Open(dir)
	if err != nil {
		return h, nil, err
	}
	h = opened.History
	if !tr.Manifest.System {
		h = prefix(h, min(knownLength(h, tr.Nodes), settledLength(h)))
	}
	return h, interim.Violations(ctx, tr, h), ctx.Err()
}

// settledLength returns the number of ops up to the last one of a client that is older than restartMargin. Since the
// files of nodes are read after that of the harness, their last records may lack the requests that caused them.
func settledLength(h histories.History) int {
	last := histories.Time(-1)
	for i := h.Len() - 1; i >= 0; i-- {
		if !h.Process(i).Client() {
			continue
		}
		if last = max(last, h.Time(i)); h.Time(i).Add(restartMargin) <= last {
			return i + 1
		}
	}
	return 0
}
