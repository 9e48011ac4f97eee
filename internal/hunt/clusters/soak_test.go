package clusters

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestSoakKeepsFewRunsOfEachResult(t *testing.T) {
	short.Skip(t, "hunts of many seeds")
	runs, end := t.TempDir(), ""
	s := NewSoak(Config{Store: runs, Say: func(string) {}, Known: func(hunt.Seed) bool { return false }, Args: func(seed uint64) []string {
		return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprint(end, "-", seed)), end}
	}}, nil)
	s.verdicts = true
	seed := uint64(0)
	for _, end = range []string{"stale-read", "no-recovery", "no-start", "broken-judge", "unproven"} {
		for i := range examplesMax + 1 {
			seed++
			res, err := (&soaker{soak: s}).Simulate(t.Context(), hunt.Request{Manifest: store.Manifest{Seed: seed}})
			dir := filepath.Join(runs, fmt.Sprint(end, "-", seed))
			_, missing := os.Stat(dir)
			named, wanted := strings.Contains(res.Run+res.Repeat+res.Error, dir), i < examplesMax
			if err != nil || (missing == nil) != wanted || named != wanted || res.FailedStart != "" {
				t.Errorf("%s, round %d: %+v, %v; its directory: %v", end, i, res, err, missing)
			}
		}
	}
}

func TestSoakComparesItsRounds(t *testing.T) {
	frozen := func(v checker.Verdict, attempts int) checker.Result {
		counts := map[string]any{"operations": map[string]any{"write": map[string]int{"ok": attempts}}}
		return checker.Result{Verdict: v, Parts: []checker.Result{{Checker: "model", Verdict: checker.Vacuous}, {Checker: "stats", Verdict: checker.Valid, Stats: counts}}}
	}
	stoodStill := func(name string) checker.Result {
		f := checker.Find(checker.Declaration{Name: name})
		f.Stalled("nothing arrives")
		r := f.Result()
		r.Parts = append(frozen(checker.Unknown, 100).Parts, r)
		return r
	}
	results := map[rune]checker.Result{
		'v': {Verdict: checker.Valid}, 'k': {Verdict: checker.Invalid},
		'l': frozen(checker.Vacuous, 3), 's': frozen(checker.Vacuous, 100), 'S': frozen(checker.Invalid, 100),
		'u': stoodStill("new"), 'U': stoodStill("known"),
	}
	// The rounds are valid, known, light, or stand still. In S, a known find comes with the standstill. In u, a checker
	// reports the standstill. In U, that one is known.
	for rounds, want := range map[string]int{"vlvl": -1, "ssv": -1, "vs": 1, "ksv": 1, "vSv": 1, "svss": 2, "ss": 0, "vllllllsv": 7, "vuv": 1, "vUv": -1, "Us": 1} {
		plan, _ := planOf(t, store.Manifest{})
		s := NewSoak(Config{Known: func(s hunt.Seed) bool { return len(s.Symptoms) == 0 || s.Symptoms[0].Cause == "known" }}, NewQueue(plan, hunts.Share{}))
		wantRun := ""
		for i, letter := range rounds {
			o := &conduct.Outcome{Run: t.TempDir(), State: store.Complete, Result: results[letter]}
			if s.outcomes[uint64(i)] = o; i == want {
				wantRun = o.Run
			}
			res := seedOf(uint64(i), o)
			s.compare(res)
			s.thin(res)
		}
		got := s.Coverage()
		if _, missing := os.Stat(got.StalledRun); got.StalledRun != wantRun || (got.Stalled != "") != (want >= 0) || want >= 0 && missing != nil {
			t.Errorf("%s: got %+v, want the round %d; its run: %v", rounds, got, want, missing)
		}
	}
}

func TestViolationOutlastsAFailure(t *testing.T) {
	for _, end := range []string{"full-disk", "lost-history"} {
		runs := t.TempDir()
		s := soakOf(runs, end, func(string) {})
		s.cfg.Known = func(hunt.Seed) bool { return false }
		res := performRound(t.Context(), t, s, 0)
		if res.Verdict != checker.Invalid || res.Error != "" || len(res.Symptoms) != 1 || res.Symptoms[0].Anomaly != "stale-read" {
			t.Errorf("%s: %+v", end, res)
		}
		var tally hunt.Tally
		s.Judged(res)
		if s.Finish(t.Context(), &tally, nil); end == "full-disk" && (tally.Run == nil || !tally.Run.Unsaved || tally.Run.History.Len() == 0) {
			t.Errorf("the run of the find is %+v", tally.Run)
		}
	}
}

func TestKnownFindOfAnIncompleteRunIsUnknown(t *testing.T) {
	p := NewPool(Config{Known: func(hunt.Seed) bool { return true }})
	for state, want := range map[store.State]checker.Verdict{store.Complete: checker.Valid, store.Disturbed: checker.Unknown} {
		if got := p.counted(seedOf(0, &conduct.Outcome{State: state, Result: checker.Result{Verdict: checker.Invalid}})); got != want {
			t.Errorf("a run that is %v counts as %v", state, got)
		}
	}
}

// soakOf returns a Soak in the store runs whose rounds all end in the same way. See TestRunProcess.
func soakOf(runs, end string, say func(string)) *Soak {
	return NewSoak(Config{Store: runs, Say: say, Args: func(seed uint64) []string {
		return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprint("round-", seed)), end}
	}}, nil)
}

func performRound(ctx context.Context, t *testing.T, s *Soak, seed uint64) hunt.Seed {
	t.Helper()
	res, err := (&soaker{soak: s}).Simulate(ctx, hunt.Request{Manifest: store.Manifest{Seed: seed}})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func TestSoakThinsOnlyItsOwnKilledRounds(t *testing.T) {
	runs := t.TempDir()
	foreign, err := store.Create(filepath.Join(runs, fmt.Sprint("earlier-", examplesMax)), store.Manifest{Version: store.ManifestVersion, FirstKey: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer foreign.CloseAs(store.Complete)
	s := soakOf(runs, "crash", func(string) {})
	for seed := range uint64(examplesMax + 1) {
		performRound(t.Context(), t, s, seed)
		if kept := s.storedRuns(seed); len(kept) != 1 || seed == examplesMax && kept[0] != string(foreign.Dir) {
			t.Errorf("the store has %v of seed %d", kept, seed)
		}
	}
}

func TestRoundsGetTheirKeysFromTheSoak(t *testing.T) {
	s := soakOf(t.TempDir(), "unproven", func(string) {})
	var firsts []int
	for seed := range uint64(2) {
		performRound(t.Context(), t, s, seed)
		firsts = append(firsts, s.outcomes[seed].Manifest.FirstKey)
	}
	if distance := max(firsts[0]-firsts[1], firsts[1]-firsts[0]); distance < 30e12 || !s.keys.Gave(firsts[0]) || !s.keys.Gave(firsts[1]) {
		t.Errorf("successive rounds have the first keys %v", firsts)
	}
}

func TestTimeLimitOfASoakEndsNoRound(t *testing.T) {
	h := &hunt.Hunt{Seeds: 3, Limit: time.Nanosecond, Steady: true}
	soakOf(t.TempDir(), "excused", func(string) {}).Equip(t.Context(), h)
	if tally, err := h.Run(t.Context()); err != nil || tally.Seeds != 1 || tally.Unknown != 1 || tally.State != store.Complete {
		t.Errorf("%v, with the tally\n%s", err, tally)
	}
}

func TestInterruptedRoundSaysNothing(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot interrupt a process")
	}
	runs := t.TempDir()
	s := soakOf(runs, "deaf", func(line string) { t.Errorf("the soak says %q", line) })
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		for len(s.storedRuns(0)) == 0 && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		interrupt()
	}()
	performRound(ctx, t, s, 0)
}

func TestSoakSlowsDownWhileRoundsFail(t *testing.T) {
	var spacing time.Duration
	var seconds []float64
	for _, outcome := range "ffffffvf" {
		spacing = spacingAfter(hunt.Seed{Error: strings.Trim(string(outcome), "v")}, spacing)
		seconds = append(seconds, spacing.Seconds())
	}
	if want := []float64{2, 4, 8, 16, 32, 60, 1, 2}; !slices.Equal(seconds, want) {
		t.Errorf("got %v, want %v", seconds, want)
	}
}
