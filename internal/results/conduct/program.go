package conduct

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/report"
)

// This file has what differs if the simulated nodes are processes of a user's program.

// discard removes a run whose program needs real time, and returns why. The run will begin anew.
func discard(r *store.Run, why *programs.NeedsRealTime) error {
	if err := errors.Join(r.CloseAs(store.Failed), os.RemoveAll(string(r.Dir))); err != nil {
		return err
	}
	return why
}

// logProcessorTime logs for how long the programs of a closed world have computed. No simulation can be faster than that.
func logProcessorTime(log *zap.Logger, world run.World) {
	if w, ok := world.(*programs.World); ok {
		log.Info("the programs have ended", zap.Float64("processor-seconds", w.ProcessorTime().Seconds()))
	}
}

// saidRealTime has the notices of real time that this process has given. A worker of a hunt gives each only once.
var saidRealTime sync.Map

// doInRealTime changes tr so that its program runs in real time, and does that run. No history is then expected to repeat.
func (c *Conductor) doInRealTime(ctx context.Context, tr *run.Trial, refused *programs.NeedsRealTime) (*Outcome, error) {
	m, notice := tr.Manifest, "note: the program cannot run in virtual time: "+refused.Why+". The run begins anew in real time, and will not repeat exactly"
	m.Program = &store.Program{Files: m.Program.Files, RealTime: refused.Why}
	if slices.ContainsFunc(m.Nemesis, faultkind.Skews) {
		m.Nemesis = slices.DeleteFunc(slices.Clone(m.Nemesis), faultkind.Skews)
		notice += ". It has no faults of clocks"
	}
	paced, err := c.Trial(tr.Target, m, tr.Script)
	if err != nil {
		return nil, err
	}
	if _, said := saidRealTime.LoadOrStore(notice, true); !said {
		c.say(notice)
	}
	*tr = *paced
	return c.do(ctx, tr, nil, secretsOf(tr))
}

// recall tells the user which program the stored run tr executes, and reports whether that has changed since.
// Its error says why the program cannot start.
func (c *Conductor) recall(tr *run.Trial) (changed bool, err error) {
	recorded := *tr.Manifest.Program
	present, err := programs.Describe(tr.Options(), recorded)
	if err != nil {
		return false, errors.New(report.Plain(err.Error(), 4000))
	}
	c.say("program: " + report.Plain(tr.Options().Flag(programs.Flag), 4000))
	if changed = recorded.Digest != "" && recorded.Digest != present.Digest; changed {
		c.say("note: the program has changed since the run was recorded")
	}
	return changed, nil
}

// recallProgram is recall for a replay. It also notes why the history may differ, which is then no failure of torture.
func (r *Replay) recallProgram() error {
	changed, err := r.conductor.recall(r.Trial)
	switch {
	case r.recorded == nil:
	case changed:
		r.recorded.cause = "the program has changed"
	case r.recorded.Build == Build(): // otherwise the build is cause enough
		r.recorded.cause = "the program does not repeat in virtual time, or a file that it loads has changed"
	}
	return err
}

// storeTrials is the number of runs in which a shrunk schedule of a program may show its anomaly again.
const storeTrials = 5

// doUntilInvalid is Do for a schedule that has failed before. A program may not repeat, so its run is done anew while it passes.
func (c *Conductor) doUntilInvalid(ctx context.Context, tr *run.Trial) (*Outcome, error) {
	for trial := 1; ; trial++ {
		o, err := c.Do(ctx, tr, nil)
		if err != nil || tr.Manifest.Program == nil || o.Verdict == checker.Invalid {
			return o, err
		}
		if err := os.RemoveAll(o.Run); err != nil {
			return nil, err
		}
		if trial == storeTrials {
			return nil, Unfit(fmt.Sprintf("the shrunk schedule passed in %d further runs, since the program does not repeat. Shrink the run again, or read it whole", storeTrials))
		}
	}
}
