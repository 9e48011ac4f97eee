package conduct

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/run"
)

// neverInjected reports whether a says that no fault of some kind was injected.
func neverInjected(a checker.Anomaly) bool {
	injected, counted := fact.Injected.In(a.Facts)
	return counted && injected == 0
}

// extension returns a sentence about the time for which the run went on after its time limit, or ""
// if it did not.
func extension(ctx context.Context, tr *run.Trial, h histories.History) string {
	m := tr.Manifest
	by := m.Extension(h)
	if by == 0 {
		return ""
	}
	if m.Sequence != "" {
		return fmt.Sprintf("the run went on for %v after its time limit of %v, to finish its sequence", by, m.TimeLimit)
	}
	var before histories.Builder
	for _, op := range h.All() {
		if op.Time.Duration() > m.TimeLimit-m.Quiet || before.Add(op) != nil {
			break
		}
	}
	if slices.Contains(m.Nemesis, rollout.Kind) && rollout.CoverageOf(before.History(), generators.ReadOnly).Gaps(1) != nil {
		return fmt.Sprintf("the run went on for %v after its time limit of %v, since the upgrade was unfinished", by, m.TimeLimit)
	}
	var kinds []string
	for _, a := range tr.Stats().Check(ctx, before.History()).Anomalies {
		if family, kind, ok := strings.Cut(a.Kind, ":"); ok && (family == "few-operations" || family == "fault-not-verified") {
			kinds = append(kinds, kind)
		}
	}
	under := ""
	if len(kinds) > 0 {
		under = " under " + strings.Join(kinds, ", ")
	}
	return fmt.Sprintf("the run went on for %v after its time limit of %v, since too few operations had succeeded%s", by, m.TimeLimit, under)
}

// announceExtension returns a function that is given each op of the run m. It tells the user once
// if the run goes on after its time limit.
func (c *Conductor) announceExtension(m store.Manifest) func(histories.Op) {
	due := m.TimeLimitMax > 0 && !m.Schedule && m.Sequence == ""
	why, with := "too few operations have succeeded so far", " with "+overtimeFaults(m)+","
	if slices.Equal(m.Nemesis, []string{rollout.Kind}) {
		why, with = "the upgrade is unfinished", ""
	} else if slices.Contains(m.Nemesis, rollout.Kind) {
		why = "the upgrade is unfinished, or " + why
	}
	return func(op histories.Op) {
		inMainPhase := op.Process.Client() && op.Type == histories.Invoke && !op.Final && op.Ext[histories.Aftermath] == nil
		if due && inMainPhase && op.Time.Duration() > m.TimeLimit-m.Quiet+time.Second {
			due = false
			c.say(fmt.Sprintf("%s: the run goes on%s until %v at the latest. --time-limit sets a fixed end", why, with, m.TimeLimitMax))
		}
	}
}

// overtimeFaults describes the faults after the time limit of the run m.
func overtimeFaults(m store.Manifest) string {
	if m.Aim == "" || m.FaultsDrawn {
		return "mild faults"
	}
	return "one fault at a time, which may still hit the victims of --aim " + m.Aim
}
