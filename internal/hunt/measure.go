package hunt

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// Bench runs the benchmarks (measures) of targets.
type Bench struct {
	Seed    uint64
	Place   run.Place     // the world of the nodes
	Latency string        // the distance between nodes, unless the measure sets it
	Store   string        // folder for runs that are not valid, and for all runs outside of the simulator
	Args    []string      // the command line, for run.json
	Limit   time.Duration // of one run, in real time
	Longer  string        // tells the user how to raise Limit; may be ""
	Workers Workers
	Each    func(done, all int) // shows progress after each run; may be nil
}

// Task is one benchmark to run.
type Task struct {
	Target  targets.Target
	Measure targets.Measure
}

// Take runs the benchmarks, each of which has several runs. The workers share the runs.
// Take fails if no worker can be started or ctx ends.
func (b Bench) Take(ctx context.Context, tasks []Task) ([]targets.Measured, error) {
	type job struct {
		Task
		run int
		of  *targets.Measured
	}
	var jobs []job
	var of targets.Catalogue
	all := make([]targets.Measured, len(tasks))
	for k, t := range tasks {
		of = append(of, t.Target)
		for _, s := range t.Measure.Runs {
			if s.Other != nil {
				of = append(of, *s.Other)
			}
		}
		m := &all[k]
		*m = targets.Measured{Target: t.Target.Name, Measure: t.Measure.Name, Claim: t.Measure.Claim, Against: t.Measure.Against, Runs: make([]targets.MeasuredRun, len(t.Measure.Runs))}
		for _, c := range t.Measure.Columns {
			m.Columns = append(m.Columns, c.Name)
		}
		for i := range t.Measure.Runs {
			jobs = append(jobs, job{t, i, m})
		}
	}
	failed := b.Workers.Share(ctx, Job{Of: of, Limit: b.Limit, Longer: b.Longer, N: len(jobs), Each: b.Each, Do: func(ctx context.Context, i int, simulate Simulate) (err error) {
		j := jobs[i]
		j.of.Runs[j.run], err = b.measure(ctx, simulate, j.Task, j.run)
		return err
	}})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	for i, t := range tasks {
		all[i].Conclude(t.Measure.Shows)
	}
	return all, failed
}

// measure does run i of a benchmark, as often as its setup says. The result has the mean of the
// figures, or the first run that is not valid.
func (b Bench) measure(ctx context.Context, simulate Simulate, t Task, i int) (mean targets.MeasuredRun, err error) {
	n := max(1, t.Measure.Runs[i].Repeat)
	for k := range n {
		r, err := b.measureOnce(ctx, simulate, t, i, b.Seed+uint64(k))
		if k == 0 || err != nil || r.Verdict != checker.Valid {
			mean = r
		}
		if err != nil || r.Verdict != checker.Valid {
			return mean, err
		}
		for c := range r.Figures {
			if k > 0 {
				mean.Figures[c] += r.Figures[c]
			}
			if k == n-1 {
				mean.Figures[c] /= targets.Figure(n)
			}
		}
	}
	return mean, nil
}

// measureOnce does run i of a benchmark with a seed.
func (b Bench) measureOnce(ctx context.Context, simulate Simulate, t Task, i int, seed uint64) (targets.MeasuredRun, error) {
	setup := t.Measure.Runs[i]
	r := targets.MeasuredRun{At: setup.At}
	request := Request{Measure: t.Measure.Name, MeasureOf: t.Target.Name, Args: b.Args}
	request.Manifest, request.Script = run.Measured(t.Target, setup, b.Place)
	request.Manifest.Latency = cmp.Or(setup.Latency, b.Latency)
	if request.Manifest.Seed = seed; !b.Place.InProcess() { // the nodes need a directory for their files
		request.Store = b.Store
	}
	res, err := simulate(ctx, request)
	if err != nil {
		return r, fmt.Errorf("target %s, measure %s (%s %s): %w", t.Target.Name, t.Measure.Name, t.Measure.Against, r.At, err)
	}
	if res.Error == "" && res.Verdict != checker.Valid && request.Store == "" { // for whoever wants to know why
		request.Store = b.Store
		if kept, err := simulate(ctx, request); err == nil {
			res.Run = kept.Run
		}
	}
	r.Verdict, r.Figures, r.Why, r.Run = res.Verdict, res.Figures, res.Why, res.Run
	if res.Error != "" {
		r.Verdict, r.Figures, r.Why = checker.Unknown, nil, res.Error
	}
	return r, nil
}
