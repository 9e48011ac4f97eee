package all

import (
	"context"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/interimtest"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
)

var shrinkLimit = flag.Duration("shrink-limit", time.Minute, "time limit for shrinking the find of one planted bug")

// TestShrunkRunsPassOnCorrectNodes shrinks the run in which selftest finds a planted bug, and replays
// the result without the bug.
//
//	go test ./targets/all -v -timeout 100m -run TestShrunkRuns -bugs -first 0
func TestShrunkRunsPassOnCorrectNodes(t *testing.T) {
	short.Skip(t, "some hundred simulations")
	sample := []string{"causal/own-entry-missing", "crdt/merge-adds"}
	for _, target := range Targets() {
		for _, b := range target.Bugs {
			name := target.Name + "/" + b.Name
			if !*bugs && !slices.Contains(sample, name) {
				continue
			}
			t.Run(name, func(t *testing.T) {
				tr, h, r := find(t, target, b)
				ctx, cancel := context.WithTimeout(t.Context(), *shrinkLimit)
				defer cancel()
				s, err := run.Shrink(ctx, tr, h, r, nil)
				if err != nil {
					t.Fatal(err)
				}
				t.Logf("seed %d: %d operations and %d faults in %v after %d tries: %v; out of time: %t",
					tr.Manifest.Seed, s.Ops, s.Faults, s.Manifest.End, s.Tries, run.Kinds(s.Result), ctx.Err() != nil)
				s.Manifest.Bug = ""
				if _, _, r := play(t, target, s.Manifest, s.Script); r.Verdict == checker.Invalid {
					t.Errorf("correct nodes are invalid:%s", anomalies(r))
				}
			})
		}
	}
}

// find returns the first run that shows the bug, under the faults that selftest uses.
func find(t *testing.T, target targets.Target, b targets.Bug) (*run.Trial, histories.History, checker.Result) {
	m := store.Manifest{Bug: b.Name, World: run.Simulator().Name}
	m.Nemesis = names(run.Simulator().Promised(target, m))
	for m.Seed = *first; ; m.Seed++ {
		if m.Seed == *first+uint64(b.Within) {
			t.Fatalf("not found in %d runs", b.Within)
		}
		tr, h, r := play(t, target, run.Draw(target, m), nil)
		if slices.ContainsFunc(run.Kinds(r), func(kind string) bool { return slices.Contains(b.Anomalies, kind) }) {
			return tr, h, r
		}
	}
}

func play(t *testing.T, target targets.Target, m store.Manifest, script []histories.Op) (*run.Trial, histories.History, checker.Result) {
	t.Helper()
	tr, err := run.NewTrial(target, m, script)
	if err != nil {
		t.Fatal(err)
	}
	h, r, err := tr.Simulate(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	interimtest.NoFalseAlarm(t, tr, h, r.Verdict)
	return tr, h, r
}
