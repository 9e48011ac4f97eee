package clusters

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// This file repeats a seed alone, after overload has excused an anomaly of its run.

// aloneEvery is the interval at which a seed that is to run alone looks for other runs.
const aloneEvery = 100 * time.Millisecond

// awaitAlone waits until all other runs have ended, and reports whether the seed of first should run again now.
// It returns false at once if no other cluster ran beside first, or if the number of clusters is fixed.
func (p *Pool) awaitAlone(ctx context.Context, first hunt.Seed) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cfg.Clusters > 0 || ctx.Err() != nil || !p.pace.askAlone(first.Seed) {
		return false
	}
	p.verdicts, p.hopeless = true, false
	p.cfg.Say(fmt.Sprintf("seed %d will run again alone, since the machine was overloaded: %s", first.Seed, resultWithRun(first)))
	for ctx.Err() == nil && !p.pace.beginAlone(first.Seed) {
		p.mu.Unlock()
		time.Sleep(aloneEvery)
		p.mu.Lock()
	}
	return ctx.Err() == nil
}

// repeat performs the run of first again, and returns the seed's result and outcome. They stay first and o unless
// the repetition fails, has a new find, or shows the excused anomalies as known ones. Any other result would
// let the seed pass without explaining its first run. That run stays in the store in any case. The seed is in progress
// until repeat returns, so the record of a killed hunt lacks it.
func (w worker) repeat(ctx context.Context, first hunt.Seed, o *conduct.Outcome) (hunt.Seed, *conduct.Outcome) {
	again, other := w.try(ctx, first.Manifest)
	first.FailedStart = cmp.Or(first.FailedStart, again.FailedStart)
	again.FailedStart = first.FailedStart

	kept := again.Verdict == checker.Invalid && again.Run != ""
	unexplained := func(kind string) bool { return isViolation(kind) && !slices.Contains(again.Kinds, kind) }
	switch {
	case kept && !slices.ContainsFunc(first.Excused, unexplained):
		return again, other
	case kept && w.counted(again) == checker.Invalid, again.Error != "" && ctx.Err() == nil:
		again.Excused = slices.Compact(slices.Sorted(slices.Values(slices.Concat(first.Excused, again.Excused))))
		return again, other
	case ctx.Err() == nil:
		w.say(fmt.Sprintf("seed %d alone: %s", first.Seed, resultWithRun(again)))
	}
	return first, o
}

// isViolation reports whether an anomaly of this kind blames the system. The others only say that too little happened.
func isViolation(kind string) bool {
	family, _, _ := strings.Cut(kind, ":")
	return !slices.Contains(kinds.Names("stats"), family)
}

// resultWithRun returns resultOf(res), and the run's directory if it was kept.
func resultWithRun(res hunt.Seed) string {
	if res.Run == "" {
		return resultOf(res)
	}
	return resultOf(res) + "; run: " + res.Run
}
