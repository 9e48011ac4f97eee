package conduct

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/run"
)

// Unfit is the reason why a run cannot be shrunk. It is not a failure of torture.
type Unfit string

func (u Unfit) Error() string { return string(u) }

// Shrink searches the failing run in dir for the smallest part that still fails, and
// stores it as a run in dir-shrunk. tr and h are the trial and the history in dir. The
// search lasts limit at most. show, unless it is nil, gets each smaller part, and nil at
// the end of the search. If no smaller part fails, Shrink stores no run, and returns the outcome of dir.
//
// The error is ErrInterrupted if ctx ended before any part was found, or an Unfit. All
// other errors are failures of torture.
func (c *Conductor) Shrink(ctx context.Context, tr *run.Trial, h histories.History, dir string, limit time.Duration, show func(*run.Shrunk)) (*Outcome, error) {
	if tr.Manifest.Explored != nil {
		return nil, Unfit(dir + " is an explored run, and has the fewest events already")
	}
	r := tr.Checker().Check(ctx, h)
	if ctx.Err() != nil {
		c.say("interrupted before any smaller failing run was found")
		return nil, ErrInterrupted
	}
	if r.Verdict != checker.Invalid {
		return nil, Unfit(fmt.Sprintf("%s is %s: only a run with an anomaly can be shrunk", dir, r.Verdict))
	}
	if handler := endless(h); handler != "" {
		return nil, Unfit(fmt.Sprintf("%s ends in a livelock of %s: a smaller part would not end either", dir, handler))
	}
	err := c.Admit(tr, dir)
	if err != nil {
		return nil, Unfit(err.Error())
	}
	if tr.Manifest.Program != nil {
		if _, err := c.recall(tr); err != nil {
			return nil, Unfit(err.Error())
		}
	}
	if show == nil {
		show = func(*run.Shrunk) {}
	}
	again := *tr
	working, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s, err := run.Shrink(working, &again, h, r, show)
	show(nil)
	switch {
	case err != nil && ctx.Err() != nil:
		c.say("interrupted before any smaller failing run was found")
		return nil, ErrInterrupted
	case err != nil && tr.Manifest.Program != nil:
		return nil, Unfit(fmt.Sprintf("%s cannot be shrunk: %v. The program may have changed, or its anomaly may be too rare", dir, err))
	case err != nil && tr.Manifest.Build != Build() && working.Err() == nil:
		return nil, Unfit(fmt.Sprintf("%s was recorded by another build of torture, and does not fail in the same way in this one: shrink it with that build, or find the anomaly anew by %s (%v)", dir, c.hunting(tr.Manifest), err))
	case err != nil:
		return nil, err
	case ctx.Err() != nil:
		c.say("interrupted: an even smaller run that fails may exist")
	case working.Err() != nil:
		c.say(fmt.Sprintf("the search has reached its time limit of %v: shrinking its result may give a smaller run", limit))
	}
	tries := "1 try"
	if s.Tries != 1 {
		tries = fmt.Sprintf("%d tries", s.Tries)
	}
	if isWhole(s, tr.Manifest, h) {
		c.say("no shrunk run is stored, since the search found no smaller one in " + tries)
		return c.Judge(context.WithoutCancel(ctx), tr, dir, c.CutShort(dir, h.Len()))
	}
	c.say(fmt.Sprintf("shrunk to %s and %s, a run of %v; the search took %s", plural.Count(s.Ops, "operation"), plural.Count(s.Faults, "fault"), s.Manifest.End.Truncate(time.Millisecond), tries))
	m := run.Recorded(s.Manifest, s.History, tr.Target.Primary)
	m.ID = filepath.Base(dir) + "-shrunk"
	small, err := c.Trial(tr.Target, m, s.Script)
	if err != nil {
		return nil, err
	}
	beside := *c
	beside.Store, beside.traces = filepath.Dir(filepath.Clean(dir)), true
	o, err := beside.doUntilInvalid(context.WithoutCancel(ctx), small)
	c.Stuck = c.Stuck || beside.Stuck
	return o, err
}

// isWhole reports whether s still has everything of the run with the manifest m and the history h.
func isWhole(s *run.Shrunk, m store.Manifest, h histories.History) bool {
	same := func(a, b histories.Op) bool { return a.Time == b.Time && bytes.Equal(a.Value, b.Value) }
	shorter := h.Len() > 0 && s.Manifest.End < h.Time(h.Len()-1).Duration()
	calmer := s.Manifest.Conditions == nil && m.Conditions != nil
	return !shorter && !calmer && slices.EqualFunc(s.Script, run.Schedule(h), same)
}

// hunting returns the command that searches for a run that fails like m.
func (c *Conductor) hunting(m store.Manifest) string {
	command := c.program() + " hunt " + m.Target
	if m.Bug != "" {
		command += " --bug " + m.Bug
	}
	return command
}
