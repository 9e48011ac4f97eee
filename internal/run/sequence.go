package run

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/nemesis"
)

// drawsRounds reports whether the trial's faults are new rounds of a sequence.
func (tr *Trial) drawsRounds() bool { return tr.Manifest.Sequence != "" && tr.Script == nil }

// checkSequence returns an error if the trial has a sequence that it cannot run.
func (tr *Trial) checkSequence() error {
	switch {
	case !tr.drawsRounds():
		return nil
	case !tr.Manifest.System:
		return fmt.Errorf("--sequence needs a real system in containers, and %s is none: leave the flag out", tr.Target.Name)
	}
	return sequence.Check(tr.Manifest.Sequence, tr.faults)
}

func (tr *Trial) sequence(start histories.Time) sequence.Config {
	m := tr.Manifest
	c := sequence.Config{Name: m.Sequence, Plan: tr.faults, System: *tr.System, Points: m.Writeback != "", Rate: m.Rate}
	c.Start = start
	return c
}

// sequenceTriggers returns the events that the trial's sequence awaits. No fault needs to fall on them.
func (tr *Trial) sequenceTriggers() []nemesis.Trigger {
	if tr.System == nil {
		return nil
	}
	return tr.sequence(0).Triggers()
}

// sequencePhase returns the main phase of a trial that runs or replays a sequence, and otherwise nil.
func (tr *Trial) sequencePhase(start histories.Time, work gen.Generator) gen.Generator {
	switch {
	case tr.drawsRounds():
		return tr.sequence(start).Generator(gen.Clients(work))
	case tr.System != nil && sequence.Recorded(tr.Script):
		return tr.sequence(start).Replay(tr.Script, gen.Clients(work))
	}
	return nil
}

// countingRounds returns stats, whose result also counts the rounds of the trial's sequence. Without a completed
// round, the result is at best vacuous.
func (tr *Trial) countingRounds(stats checker.Checker) checker.Checker {
	if !tr.drawsRounds() {
		return stats
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r, rounds := stats.Check(ctx, h), sequence.Summarize(tr.Manifest.Sequence, h)
		if r.Stats != nil {
			r.Stats["sequence"] = rounds
		}
		if rounds.Completed == 0 {
			r.Verdict = checker.Worse(r.Verdict, checker.Vacuous)
			r.Why, r.Reasons = reason.Fields(append(reason.Of(r.Why, r.Reasons), reason.Reason{Code: reason.NoRound, Why: rounds.String()})...)
			r.Unchecked = append(r.Unchecked, "a whole round: "+rounds.String())
		} else if r.Verdict == checker.Valid {
			r.Checked = append(r.Checked, rounds.String())
		}
		return r
	})
}
