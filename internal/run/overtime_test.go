package run_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/total"
)

func TestOvertimeChangesOnlyVacuousSeeds(t *testing.T) {
	t.Run("drawn settings", func(t *testing.T) {
		testOvertime(t, func(m store.Manifest) store.Manifest { return run.Draw(total.Target, m) })
	})
	t.Run("default settings", func(t *testing.T) {
		testOvertime(t, func(m store.Manifest) store.Manifest { return m })
	})
}

func testOvertime(t *testing.T, complete func(store.Manifest) store.Manifest) {
	simulate := func(m store.Manifest) (store.Manifest, histories.History, checker.Verdict) {
		tr, err := run.NewTrial(total.Target, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		h, r, err := tr.Simulate(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return tr.Manifest, h, r.Verdict
	}
	// agreement returns the number of ops with which both histories begin.
	agreement := func(a, b histories.History) (n int) {
		for n < min(a.Len(), b.Len()) && reflect.DeepEqual(a.At(n), b.At(n)) {
			n++
		}
		return n
	}
	same := func(a, b histories.History) bool { return agreement(a, b) == max(a.Len(), b.Len()) }

	seen := map[[2]checker.Verdict]int{}
	for seed := range uint64(12) {
		given := store.Manifest{Seed: seed, Nodes: 3, Nemesis: []string{"kill", "delay"}, Rate: []float64{1, 6, 30}[seed%3]}
		m, h, verdict := simulate(complete(given))
		fixed := m
		fixed.TimeLimitMax = 0 // as with --time-limit, and in the runs of earlier revisions
		_, plain, plainVerdict := simulate(fixed)
		seen[[2]checker.Verdict{plainVerdict, verdict}]++
		if plainVerdict != checker.Vacuous {
			if !same(h, plain) {
				t.Errorf("seed %d is %v without overtime, but op %d differs", seed, plainVerdict, agreement(h, plain))
			}
			continue
		}
		if n := agreement(h, plain); n == h.Len() || h.Time(n).Duration() < m.TimeLimit {
			t.Errorf("seed %d: the histories agree in %d of %d ops, want a first difference after %v", seed, n, h.Len(), m.TimeLimit)
		}
		left := m.TimeLimitMax - m.TimeLimit - m.Extension(h)
		if left < 0 || verdict == checker.Valid && left < time.Second {
			t.Errorf("seed %d is %v, and leaves %v of its overtime", seed, verdict, left)
		}
		if _, again, _ := simulate(m); !same(h, again) {
			t.Errorf("seed %d: its manifest does not repeat op %d", seed, agreement(h, again))
		}
	}
	for _, change := range [][2]checker.Verdict{{checker.Valid, checker.Valid}, {checker.Vacuous, checker.Valid}, {checker.Vacuous, checker.Vacuous}} {
		if seen[change] == 0 {
			t.Errorf("no seed is %v without overtime and %v with it: %v", change[0], change[1], seen)
		}
	}
}

func TestRunsWithoutOvertime(t *testing.T) {
	for name, m := range map[string]store.Manifest{"a time limit": {TimeLimit: time.Minute}, "a planted bug": {Bug: total.Target.Bugs[0].Name}} {
		m.Nemesis = []string{"kill"}
		tr, err := run.NewTrial(total.Target, run.Draw(total.Target, m), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := tr.Manifest.TimeLimitMax; got != 0 {
			t.Errorf("a run with %s may go on until %v", name, got)
		}
	}
}
