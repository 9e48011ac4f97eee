// Package campaign drives a hunt, or one shard of it. A Source chooses the seeds, an Executor performs their
// runs, and the store gets a record of the results. Pods hands the shards of a hunt to Kubernetes, where each
// pod drives its own.
package campaign

import (
	"context"
	"strings"
	"time"

	"github.com/torture-harness/torture/cli/internal/jobfiles"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/steer"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
)

// A Source chooses the runs of a hunt. Its methods are called one at a time.
type Source interface {
	// Next returns a seed of the shard that it has not returned before. It is called only when a run can
	// begin, and at most once for each seed.
	Next() uint64
	// Manifest returns the run of a seed. It must be the run that spec.Spec.OfSeed repeats.
	Manifest(seed uint64) store.Manifest
	// Done gets the result of each seed that counts. o is nil if the Executor has no outcome of it.
	Done(s hunt.Seed, o *conduct.Outcome)
	// Coverage returns what the runs have tested so far, and what they have not.
	Coverage() hunts.Coverage
}

// An Executor performs the runs of a hunt in one world.
type Executor interface {
	// Equip sets the workers of h, and the way in which h limits and keeps their runs.
	Equip(ctx context.Context, h *hunt.Hunt)
	// Capacity returns the number of runs that may be in progress now.
	Capacity() int
	// Judged returns the outcome behind the result s, or nil. abort ends the runs in progress, and the hunt.
	Judged(s hunt.Seed) (o *conduct.Outcome, abort bool)
	// Finish adds the stored runs to the tally and the record.
	Finish(ctx context.Context, t *hunt.Tally, r *hunts.Recorder)
}

// A Campaign is a hunt whose settings have been checked. Call Begin, Run, Examine and End in this order, or
// pass it to Pods.
type Campaign struct {
	Spec     spec.Spec
	Trial    *run.Trial // of the settings that all seeds have
	Note     string     // tells the user of a setting that was adapted; "": none
	Source   Source
	Executor Executor

	given    spec.Spec // Spec without the faults that Engine.Plan has chosen
	program  string
	settings hunts.Settings
	recorder *hunts.Recorder
	warn     func(line string)
	examiner *conduct.Conductor // replays the finds of a hunt in containers; nil in any other hunt
}

// Env is what a Campaign needs from the program.
type Env struct {
	Conductor *conduct.Conductor
	Known     hunts.Known       // the entries of --known
	Class     string            // see hunts.Settings
	Warn      func(line string) // tells the user
}

func newCampaign(env Env, s spec.Spec, tr *run.Trial, note string) *Campaign {
	warnOfAbsentServices(env, s, tr)
	return &Campaign{Spec: s, Trial: tr, Note: note, given: s, program: env.Conductor.Program, warn: env.Warn, settings: hunts.Settings{
		Command: s.Identity(), First: s.Search.First, Seeds: s.Search.Seeds, KeepGoing: s.Search.KeepGoing,
		Known: env.Known, Class: env.Class, Guarantees: jobfiles.Guarantees(tr), Workload: tr.Manifest.Workload,
		Soak: s.External(), Drills: tr.Manifest.Drill != nil,
	}}
}

// Repeat returns the command that repeats the run of a seed.
func (c *Campaign) Repeat(seed uint64) string {
	return strings.Join(append(c.Spec.Assignments(), c.program, c.Spec.OfSeed(seed).String()), " ")
}

// Begin writes the first record of the hunt, and returns its folder.
func (c *Campaign) Begin() (folder string, err error) {
	if c.recorder, err = hunts.Begin(c.settings, c.Spec.Search.Shard, c.Spec.Common.Store); err != nil {
		return "", err
	}
	return c.recorder.Dir(), nil
}

// Progress shows the state of a hunt periodically.
type Progress struct {
	Interval time.Duration                           // 0: never
	Show     func(t *hunt.Tally, finds, running int) // it must not keep the tally
}

// Run searches the seeds as hunt.Hunt.Run does. An error means that a worker could not be started.
// After an endless soak, Spec has the number of seeds that it took.
func (c *Campaign) Run(ctx context.Context, progress Progress) (*hunt.Tally, error) {
	searching, abort := context.WithCancel(ctx)
	defer abort()
	search, share := c.Spec.Search, c.Spec.Search.Share()
	h := &hunt.Hunt{
		First: share.First, Stride: share.Stride, Seeds: share.Seeds, Limit: search.For, KeepGoing: search.KeepGoing,
		Known: c.settings.Known.Covers, Again: c.Repeat, Beat: progress.Interval,
	}
	c.Executor.Equip(searching, h)
	begun, finds := 0, 0
	*steer.Of(h) = steer.Controls{Capacity: c.Executor.Capacity, Next: func() store.Manifest {
		begun++
		return c.Source.Manifest(c.Source.Next())
	}}
	if c.examines() && search.KeepGoing {
		steer.Of(h).Reserve = func() time.Duration { return allowance(finds, search.For) }
	}
	h.Each = func(t *hunt.Tally) { progress.Show(t, len(c.recorder.Groups()), begun-t.Seeds) }
	h.Judged = func(s hunt.Seed) {
		o, ends := c.Executor.Judged(s)
		c.Source.Done(s, o)
		c.recorder.Judged(s)
		if s.Symptoms != nil && c.examines() {
			finds = len(c.unexamined())
		}
		if ends {
			abort()
		}
	}
	tally, err := h.Run(searching)
	if c.Spec.Endless() {
		settleAsked(tally)
		c.Spec.Search.Seeds = tally.Asked
	}
	if err == nil {
		c.Executor.Finish(ctx, tally, c.recorder)
	}
	return tally, err
}

// End completes the record, and returns the result, which is valid even with an error. It may be called again
// after a change to the tally.
func (c *Campaign) End(t *hunt.Tally) (hunts.Result, error) {
	coverage := c.Source.Coverage()
	if !c.given.Given("compose") || c.given.Given("nemesis") { // no file could take a declaration, or it would add no kind of fault
		coverage.Declare = nil
	}
	if c.given.Given("nemesis") || c.given.Given("sequence") || c.given.Given("aim") { // the user has chosen what to test
		coverage.Shortfall = nil
	}
	return c.recorder.End(t, coverage)
}
