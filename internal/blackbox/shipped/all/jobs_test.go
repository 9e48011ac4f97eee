package all

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

func init() { services[jobs.Name] = serveSet }

// jobsLoad is the length of the load. jobsFault is the time at which the workers of these tests go wrong.
const jobsLoad, jobsFault = 6 * time.Second, 3 * time.Second

// A workers function returns the times at which a job finishes, given the time of its submit.
type workers func(submitted time.Duration) []time.Duration

// run performs the workload jobs at these workers, with the default timeout. A recovery of 0 is the default.
func (w workers) run(t *testing.T, model string, recovery time.Duration) outcome {
	s := subjectOf(anySystem(), jobs.Name, model, 1)
	s.TimeLimit, s.Recovery, s.Timeout = jobsLoad, recovery, 0
	return s.run(t, behaviour{service: w.service()})
}

// service returns a store of jobs with these workers, for one run.
func (w workers) service() service {
	type result struct {
		job raw
		at  time.Duration
	}
	var results []result
	return func(tx *transaction, op histories.Op) any {
		if op.F == jobs.Submit {
			for _, at := range w(tx.now.Duration()) {
				results = append(results, result{op.Value, at})
			}
			return nil
		}
		finished := []raw{}
		for _, r := range results {
			if r.at <= tx.now.Duration() {
				finished = append(finished, r.job)
			}
		}
		return finished
	}
}

// finishing returns workers that finish the jobs of one period at the given times, and all others at once.
func finishing(from, length time.Duration, times ...time.Duration) workers {
	return func(submitted time.Duration) []time.Duration {
		if from <= submitted && submitted < from+length {
			return times
		}
		return []time.Duration{submitted}
	}
}

// slowed returns workers that take factor times as long as the load, and keep the order of the jobs.
func slowed(factor time.Duration) workers {
	return func(submitted time.Duration) []time.Duration {
		return []time.Duration{factor * min(submitted, jobsLoad)}
	}
}

// jobStats returns the statistics of the workload's checker.
func (o outcome) jobStats(t *testing.T) map[string]any {
	return o.trial.Workload.Checker(o.trial.Params()).Check(t.Context(), o.history).Stats
}

func TestLostJobsAndStalledWorkersAreSeparateFinds(t *testing.T) {
	lost, stalled := symptom.Key{Story: "lost", Shape: string(extent.Gaps)}, symptom.Key{Story: jobs.Stalled, Shape: string(extent.Tail)}
	for name, c := range map[string]struct {
		workers
		want symptom.Key
	}{
		"a few jobs vanish":        {finishing(jobsFault, time.Second/4), lost},
		"the first probe vanishes": {finishing(jobsLoad, 2*time.Second), lost},
		"the last jobs vanish":     {finishing(jobsFault, jobsLoad-jobsFault+time.Second/2), lost},
		"a stall under load":       {finishing(jobsFault, time.Hour), stalled},
		"a stall after the load":   {finishing(jobsLoad, time.Hour), stalled},
		"no job ever finishes":     {finishing(0, time.Hour), stalled},
		"a stall within a backlog": {func(at time.Duration) []time.Duration { return finishing(10*jobsFault, time.Hour)(10 * at) }, stalled},
	} {
		o := c.run(t, "", 0)
		symptoms := symptom.In(o.history, o.Anomalies)
		if o.Verdict != checker.Invalid {
			t.Errorf("%s: %v", name, o)
		} else if i := slices.IndexFunc(o.Anomalies, func(a checker.Anomaly) bool { return symptoms.Of(a) != c.want }); i >= 0 {
			t.Errorf("%s: the symptom is %+v, want %+v", name, symptoms.Of(o.Anomalies[i]), c.want)
		}
	}
}

func TestBacklogOfJobsIsNeverInvalid(t *testing.T) {
	for _, factor := range []time.Duration{2, 10, 24} {
		o := slowed(factor).run(t, "", 0)
		drain, _ := o.jobStats(t)["drain-ns"].(int64)
		if want := (factor - 1) * jobsLoad; o.Verdict != checker.Valid || (time.Duration(drain)-want).Abs() > 3*time.Second {
			t.Errorf("%v, and drained in %v: want %v", o, time.Duration(drain), want)
		}
	}
	for _, factor := range []time.Duration{30, 300} {
		o := slowed(factor).run(t, "", 0)
		if stats := o.jobStats(t); o.Verdict != checker.Unknown || stats["waiting"] == 0 || stats["drain-ns"] != nil {
			t.Errorf("%d times too slow: %v, with %v", factor, o, stats)
		}
	}
}

func TestWorkersThatRepeatOldJobsAreNotStalled(t *testing.T) {
	const slower = 12 // the queue starts over after the load, and the probes wait behind it
	again := workers(func(submitted time.Duration) []time.Duration {
		if submitted < jobsLoad {
			return []time.Duration{submitted, jobsLoad + slower*submitted}
		}
		return []time.Duration{(1 + slower) * jobsLoad}
	})
	if o := again.run(t, "", 0); o.Verdict != checker.Valid {
		t.Error(o)
	}
}

func TestRecoveryTimeIsTheTimeoutOfRedelivery(t *testing.T) {
	const timeout = 5 * time.Minute
	for kind, w := range map[string]workers{
		"lost":       finishing(jobsFault, time.Second/4, jobsLoad+timeout),
		jobs.Stalled: finishing(jobsFault, time.Hour, jobsLoad+timeout), // a dead worker's job blocks all later ones
	} {
		if o := w.run(t, "", 0); !o.has(kind) {
			t.Errorf("without --recovery: %v, want %s", o, kind)
		}
		if o := w.run(t, "", timeout); o.Verdict != checker.Valid {
			t.Errorf("with --recovery, in place of %s: %v", kind, o)
		}
	}
	for _, recovery := range []time.Duration{0, 5 * time.Second, 30 * time.Second} {
		if o := finishing(jobsFault, time.Second/4, jobsLoad+100*time.Second).run(t, "", recovery); o.Verdict != checker.Valid {
			t.Errorf("a broker that rarely looks for expired jobs, with --recovery %v: %v", recovery, o)
		}
	}
	if o := slowed(1).run(t, "", timeout); o.Verdict != checker.Valid || o.pause()+o.finalPhase() > 2*time.Second {
		t.Errorf("nothing is missing: %v after %v", o, o.pause()+o.finalPhase())
	}
}

func TestJobsAreWatchedForRepeatsBeyondTheRecoveryTime(t *testing.T) {
	short.Skip(t, "long runs")
	const timeout = time.Minute
	if o := finishing(jobsFault, time.Second/4, jobsLoad, jobsLoad+timeout*3/2).run(t, "exactly-once", timeout); !o.has("applied-twice") {
		t.Errorf("a late repeat: %v", o)
	}
	if o := finishing(jobsFault, time.Second/4, jobsLoad, 19*timeout).run(t, "exactly-once", 10*timeout); !o.has("applied-twice") {
		t.Errorf("a repeat after the reads have become overdue: %v", o)
	}
	const scan = 100 * time.Second // of Celery on Redis
	for _, recovery := range []time.Duration{0, 5 * time.Second, timeout} {
		if o := finishing(jobsFault, time.Second/4, jobsLoad, jobsLoad+recovery+scan).run(t, "exactly-once", recovery); !o.has("applied-twice") {
			t.Errorf("a repeat at the next scan, with --recovery %v: %v", recovery, o)
		}
	}
	if o := finishing(jobsFault, time.Second/4, jobsLoad, jobsLoad).run(t, "exactly-once", 0); !o.has("applied-twice") || o.finalPhase() > 3*time.Second {
		t.Errorf("an early repeat: %v after %v", o, o.finalPhase())
	}
	if o := slowed(1).run(t, "exactly-once", 0); o.Verdict != checker.Valid || o.finalPhase() > 2*time.Minute+3*time.Second {
		t.Errorf("no repeat: %v after %v", o, o.finalPhase())
	}
	if o := finishing(jobsFault, time.Second/4, jobsLoad, jobsLoad).run(t, "", 0); o.Verdict != checker.Valid || len(o.Permitted) == 0 {
		t.Errorf("at-least-once: %v, and permits %v", o, o.Permitted)
	}
}

// The broker takes no jobs for a while after the load, and the workers need longer still to reach it.
func TestWorkersGetTheirTimeFromTheFirstAcceptedProbe(t *testing.T) {
	const back = histories.Time(jobsLoad + 45*time.Second)
	s := subjectOf(anySystem(), jobs.Name, "", 1)
	s.TimeLimit, s.Recovery, s.Timeout = jobsLoad, 0, 0
	o := s.run(t, behaviour{
		replica: atView,
		answer:  answering(histories.Fail, "loading", func(op histories.Op) bool { return op.Final && op.F == jobs.Submit && op.Time < back }),
		arrives: func(written histories.Time) histories.Time {
			if written < back {
				return written
			}
			return max(written, back.Add(30*time.Second))
		},
	})
	if o.Verdict != checker.Valid {
		t.Error(o)
	}
}

func TestRefusedJobMustNotFinish(t *testing.T) {
	var refused []raw
	o := subjectOf(anySystem(), jobs.Name, "", 1).run(t, behaviour{service: func(tx *transaction, op histories.Op) any {
		switch {
		case op.F == "read":
			return slices.Concat([]raw{}, tx.values(op.Key), refused)
		case refused == nil:
			refused = []raw{op.Value}
			return system.NoEffect("the queue is full")
		}
		return serveSet(tx, op)
	}})
	if !o.has("revived") {
		t.Error(o)
	}
}
