package conduct

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
)

// Replay repeats a recorded run or plays a schedule.
type Replay struct {
	Trial     *run.Trial
	conductor *Conductor
	recorded  *Identity // the history that each repetition must match; nil: none
}

// Replay prepares the repetition of path, which is a run's directory, or a schedule whose
// first line says what to run. world is the world to use; "" is the original one. It fails unless Admit
// accepts the run.
func (c *Conductor) Replay(path, world string) (*Replay, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	r := &Replay{conductor: c}
	var m store.Manifest
	var script []histories.Op
	var lines []int // of script in a schedule file
	stays := func() bool { return world == "" || world == m.World }
	if info.IsDir() {
		tr, opened, err := c.Open(path)
		if err != nil {
			return nil, err
		}
		if err := replayable(tr, world); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		m, script = tr.Manifest, tr.Script
		exact := tr.Place.Repeatable() && stays()
		if exact {
			r.recorded = &Identity{Of: path, Build: m.Build, Want: opened.History, Whole: c.CutShort(path, opened.History.Len()) == nil}
		}
		// Where the seed does not decide everything, what happened is played.
		if script == nil && m.System {
			m, script = run.RecordedFaults(m, opened.History, tr.Target.Primary)
			if _, early := loadend.Of(opened.History); early { // the kinds that never had their turn would make it vacuous
				m = realsystem.WithOnly(m, script)
			}
		} else if script == nil && !exact {
			script = run.Schedule(opened.History)
			m = run.Recorded(m, opened.History, tr.Target.Primary)
			m.Schedule = true
			if n := opened.History.Len(); n > 0 {
				m.End = opened.History.At(n - 1).Time.Duration()
			}
		}
	} else {
		s, numbers, err := c.Limits.ReadScheduleLines(path)
		if err != nil {
			return nil, err
		}
		if s.Run == nil {
			return nil, fmt.Errorf(`%s: the first line does not name a target ({"schedule":1,"run":{…}}). Pass the file to %s run TARGET --schedule instead`, path, c.program())
		}
		m, script, lines = *s.Run, s.Ops, numbers
		m.Schedule = true
	}
	if m.Drill != nil {
		return nil, fmt.Errorf("%s: %w", path, drill.ErrStored)
	}
	dir := path
	if !info.IsDir() {
		dir = filepath.Dir(path)
	}
	if err := realsystem.CheckRepeatable(dir); err != nil && m.System {
		return nil, err
	}
	t, err := realsystem.Target(c.Targets, dir, m)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if !info.IsDir() {
		given := t.With(t.FlagsOf(m.Bug, m.Flags))
		if script, err = nemesis.ResolveSchedule(script, path, lines, given.Cluster(cmp.Or(m.Nodes, given.Size()))); err != nil {
			return nil, err
		}
	}
	moves := !stays()
	if moves {
		if m, script, err = run.Moved(m, script, world, c.Places...); err != nil {
			return nil, err
		}
	}
	recorded := m
	m.ID = ""
	r.Trial, err = c.Trial(t, m, script)
	if err == nil {
		err = c.Admit(r.Trial, path)
	}
	if err == nil && !info.IsDir() && !moves && r.Trial.Place.Repeatable() {
		r.recorded = c.recordedElsewhere(path, recorded)
	}
	if err == nil && r.Trial.Manifest.Program != nil {
		err = r.recallProgram()
	}
	return r, err
}

// recordedElsewhere returns the history to compare with the replay of the schedule in the
// file path. It is only for schedules that another build recorded, where the same seed
// may lead to another run: the user then learns where the two differ. The history is in
// the same directory. If there is none, a message says that another build recorded the
// schedule.
//
// A schedule of this build is compared with nothing, since the user may have edited it.
func (c *Conductor) recordedElsewhere(path string, m store.Manifest) *Identity {
	if m.ID == "" || m.Build == Build() { // written by hand, or here
		return nil
	}
	dir := filepath.Dir(path)
	opened, err := c.Limits.Open(dir)
	if err != nil || filepath.Base(path) != store.ScheduleName || opened.Manifest.ID != m.ID {
		c.say(report.Plain(fmt.Sprintf("%s was recorded by another build of torture: the same seed may be another run here", path), 4000))
		return nil
	}
	return &Identity{Of: dir, Build: m.Build, Want: opened.History, Whole: c.CutShort(dir, opened.History.Len()) == nil}
}

// Once repeats the run once, with a new directory; see Conductor.Do. It may be called
// again unless the conductor is stuck.
func (r *Replay) Once(ctx context.Context) (*Outcome, error) {
	m := r.Trial.Manifest
	if r.Trial.Place.External {
		m.FirstKey = realsystem.NewFirstKey()
	}
	tr, err := r.conductor.Trial(r.Trial.Target, m, r.Trial.Script)
	if err != nil {
		return nil, err
	}
	var same *Identity
	if r.recorded != nil {
		fresh := *r.recorded
		same = &fresh
	}
	return r.conductor.Do(ctx, tr, same)
}
