package reduce

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/internal/real/realsystem"
	"github.com/torture-harness/torture/internal/shell"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
	"github.com/torture-harness/torture/targets"
)

// Shrunk is a run with fewer faults, as --json prints it.
type Shrunk struct {
	*conduct.Outcome
	Shrinking Result `json:"shrinking"`
}

// Unrepeated is the error of a run whose anomaly no replay has shown again. Neither the user nor torture is at fault.
type Unrepeated string

func (u Unrepeated) Error() string { return string(u) }

// A Run is a failed run in containers, and plays schedules with its settings. In each replay, clients
// run the workload anew.
type Run struct {
	conductor *conduct.Conductor
	target    targets.Target
	dir       string
	manifest  store.Manifest // of a replay
	whole     Schedule
	symptoms  []hunt.Symptom

	scratch string // folder with a store for each replay
	replays int
	failed  []string // stores of the replays that have shown the anomaly
}

// Open returns the run in dir, whose trial and history are tr and h. It returns an error unless its
// stored verdict is invalid.
func Open(c *conduct.Conductor, tr *run.Trial, h histories.History, dir string) (*Run, error) {
	dir = filepath.Clean(dir)
	if err := realsystem.CheckRepeatable(dir); err != nil {
		return nil, err
	}
	var stored conduct.Outcome
	if err := store.Dir(dir).Load(store.ResultName, &stored); err != nil {
		return nil, fmt.Errorf("%w. Judge the run first: %s check %s", err, c.Program, shell.Path(dir))
	}
	if stored.Verdict != checker.Invalid {
		return nil, fmt.Errorf("%s is %s: only a run with an anomaly can be shrunk", dir, stored.Verdict)
	}
	outside := func(a checker.Anomaly) bool {
		return slices.ContainsFunc(a.Ops, func(i int) bool { return i < 0 || i >= h.Len() })
	}
	if slices.ContainsFunc(stored.Result.Anomalies, outside) {
		return nil, fmt.Errorf("%s: the result does not fit the history. Judge the run again: %s check %s", dir, c.Program, shell.Path(dir))
	}
	m, script := run.RecordedFaults(tr.Manifest, h, tr.Target.Primary)
	m.ID, m.TimeLimitMax, m.End, m.Done = filepath.Base(dir)+"-shrunk", 0, 0, nil
	return &Run{conductor: c, target: tr.Target, dir: dir, manifest: m, whole: Schedule{script, m.TimeLimit}, symptoms: hunt.Symptoms(h, stored.Result)}, nil
}

// Shrink shrinks r, for the time limit at most. It stores a failed replay of the result beside r, with
// the suffix -shrunk. It removes the other replays, except those in which torture failed.
//
// If the error is an Unrepeated, no replay has shown the anomaly. There may be a result beside another error.
func (r *Run) Shrink(ctx context.Context, limit time.Duration) (_ *Shrunk, err error) {
	c, dir := r.conductor, r.dir
	if r.scratch, err = os.MkdirTemp(filepath.Dir(dir), ".shrink-*"); err != nil {
		return nil, err
	}
	defer r.clean()
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	res, err := Shrink(limited, r.whole, r.replay, c.Say)
	switch {
	case res.Failure.Run != "":
	case ctx.Err() != nil:
		return nil, conduct.ErrInterrupted
	case err != ErrNotRepeated:
		return nil, err
	case limited.Err() != nil:
		return nil, Unrepeated(fmt.Sprintf("%s: the time was up after %s, and none had shown the anomaly. Raise --limit", dir, plural.Count(res.Replays, "replay")))
	default:
		return nil, Unrepeated(fmt.Sprintf("%s failed again in %v, which is too rare to shrink it. A hunt with its kinds of faults may find a better run", dir, res.Before))
	}
	o, unkept := keep(context.WithoutCancel(ctx), c, res.Failure.Run, dir+"-shrunk")
	if o == nil {
		return nil, errors.Join(err, unkept)
	}
	return &Shrunk{o, res}, errors.Join(err, unkept)
}

// keep moves a run, and judges it again, since its reports name its directory.
func keep(ctx context.Context, c *conduct.Conductor, from, to string) (*conduct.Outcome, error) {
	if err := os.Rename(from, to); err != nil {
		return nil, err
	}
	tr, opened, err := c.Open(to)
	if err != nil {
		return nil, err
	}
	return c.JudgeBy(ctx, realsystem.JudgeOf(tr.System), tr, to, c.CutShort(to, opened.History.Len()))
}

func (r *Run) clean() {
	for _, store := range r.failed {
		os.RemoveAll(store)
	}
	os.Remove(r.scratch) // fails if it has a run that a message has named
}

func (r *Run) replay(ctx context.Context, s Schedule) (*Failure, error) {
	m := r.manifest
	m.TimeLimit, m.Nemesis, m.Schedule, m.Triggers = s.Limit, s.Kinds(), len(s.Ops) > 0, nil // the faults name their triggers
	if m.Quiet >= m.TimeLimit {
		m.Quiet = 0
	}
	if !slices.Contains(m.Nemesis, string(nemesis.Power)) {
		m.Writeback = ""
	}
	if !m.Schedule {
		m.Aim, m.Sequence = "", ""
	}
	r.replays++
	c := *r.conductor
	c.Store, c.Say, c.Watch = filepath.Join(r.scratch, fmt.Sprint(r.replays)), nil, nil
	tr, err := c.Trial(r.target, m, s.Ops)
	if err != nil {
		return nil, err
	}
	o, err := c.Do(ctx, tr, nil)
	if o != nil && o.RemovalError != "" && r.conductor.Say != nil {
		r.conductor.Say(o.RemovalError)
	}
	if o != nil {
		if at, ok := r.shows(o); ok {
			r.failed = append(r.failed, c.Store)
			return &Failure{o.Run, at}, nil
		}
	}
	if err == nil || errors.Is(err, conduct.ErrInterrupted) || errors.Is(err, conduct.ErrNotJudged) {
		return nil, os.RemoveAll(c.Store)
	}
	_, unrecorded := os.Stat(c.Store)
	if unrecorded != nil || o != nil && !report.Worked(o.History) {
		return nil, failedStart{err}
	}
	return nil, err
}

// shows reports whether o has an anomaly of the original run, and returns the time of the earliest one.
func (r *Run) shows(o *conduct.Outcome) (at time.Duration, ok bool) {
	for _, s := range hunt.Symptoms(o.History, o.Result) {
		if !slices.ContainsFunc(r.symptoms, func(t hunt.Symptom) bool {
			return (t.Anomaly == s.Anomaly || t.Anomaly == s.Former) && t.Cause == s.Cause
		}) {
			continue
		}
		for _, a := range o.Result.Anomalies {
			if a.Kind != s.Anomaly {
				continue
			}
			last := o.History.Len() - 1
			if len(a.Ops) > 0 {
				last = slices.Max(a.Ops)
			}
			if t := o.History.Time(last).Duration(); !ok || t < at {
				at, ok = t, true
			}
		}
	}
	return at, ok
}
