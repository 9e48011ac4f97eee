package hunt

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// buggy is a hunt of a bug that many seeds of total show.
func buggy(t testing.TB) *Hunt {
	total := target(t, "total")
	return &Hunt{Target: total, Base: faulty(total, store.Manifest{Bug: "local-first", TimeLimit: 5 * time.Second}), Seeds: 20, First: 3}
}

// scripted is a worker that is told what seeds come to.
type scripted func(ctx context.Context, seed uint64) (Seed, error)

func (s scripted) Simulate(ctx context.Context, r Request) (Seed, error) {
	res, err := s(ctx, r.Manifest.Seed)
	res.Seed = r.Manifest.Seed
	return res, err
}

func (scripted) Close() {}

func scripts(n int, s scripted) Workers {
	return Workers{Count: n, Start: func() (Worker, error) { return s, nil }}
}

// The first seed that fails is the first that is found, and the one that is kept,
// whichever worker is quicker.
func TestFirst(t *testing.T) {
	h := buggy(t)
	late := make(chan struct{})
	h.Workers = scripts(4, func(_ context.Context, seed uint64) (Seed, error) {
		switch seed {
		case 3: // which was begun first, and is over last
			<-late
		case 6:
			close(late)
		default:
			<-late
			return Seed{Verdict: checker.Valid}, nil
		}
		return Seed{Verdict: checker.Invalid}, nil
	})
	var kept []uint64
	h.Keep = func(s *Seed) { kept = append(kept, s.Seed) }
	tally, err := h.Run(t.Context())
	if err != nil || len(tally.Found) != 2 || tally.Found[0].Seed != 3 || !slices.Equal(kept, []uint64{3}) {
		t.Errorf("%+v, %v, kept %v", tally, err, kept)
	}
}

// What workers can and cannot do, and what a hunt makes of it.
func TestWorkers(t *testing.T) {
	broken := errors.New("out of order")
	for _, test := range []struct {
		name   string
		change func(*Hunt)
		worker scripted
		state  store.State
		counts string // as Tally.line
		why    string // of the first that failed
	}{
		{"valid", nil, func(context.Context, uint64) (Seed, error) { return Seed{Verdict: checker.Valid}, nil }, store.Complete, "valid: 4 0 0", ""},
		{"all are vacuous", nil, func(context.Context, uint64) (Seed, error) { return Seed{Verdict: checker.Vacuous}, nil }, store.Complete, "vacuous: 0 0 0", ""},
		{"one dies", nil, func(_ context.Context, seed uint64) (Seed, error) {
			if seed == 4 {
				return Seed{}, broken
			}
			return Seed{Verdict: checker.Valid}, nil
		}, store.Failed, "unknown: 1 0 1", "seed 4: out of order"},
		{"one dies, and the hunt goes on", func(h *Hunt) { h.KeepGoing = true }, func(_ context.Context, seed uint64) (Seed, error) {
			if seed == 4 {
				return Seed{}, broken
			}
			return Seed{Verdict: checker.Valid}, nil
		}, store.Failed, "unknown: 3 0 1", "seed 4: out of order"},
		{"one is never over", func(h *Hunt) { h.SeedLimit, h.Longer = time.Millisecond, "wait" }, func(ctx context.Context, _ uint64) (Seed, error) {
			<-ctx.Done()
			return Seed{}, context.Cause(ctx)
		}, store.Failed, "unknown: 0 0 1", "seed 3: not finished after 1ms of real time: wait"},
		{"what is kept is another", func(h *Hunt) { h.Keep = func(s *Seed) { s.Error = "another" } }, func(context.Context, uint64) (Seed, error) {
			return Seed{Verdict: checker.Invalid}, nil
		}, store.Failed, "invalid: 0 0 1", "seed 3: another"},
		{"all are invalid, and kept", func(h *Hunt) { h.KeepGoing, h.Keep = true, func(*Seed) {} }, func(context.Context, uint64) (Seed, error) {
			return Seed{Verdict: checker.Invalid}, nil
		}, store.Complete, "invalid: 0 4 0", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := buggy(t)
			h.Seeds, h.Workers = 4, scripts(1, test.worker)
			if test.change != nil {
				test.change(h)
			}
			tally, err := h.Run(t.Context())
			if err != nil || tally.State != test.state || tally.line() != test.counts {
				t.Fatalf("%s, %q, %v: want %s, %q", tally.State, tally.line(), err, test.state, test.counts)
			}
			if test.why != "" && (len(tally.WhyFailed) != 1 || tally.WhyFailed[0].String() != test.why) {
				t.Errorf("%v, want %s", tally.WhyFailed, test.why)
			}
		})
	}
}

// Beside each seed that is not valid is the command that does it again.
func TestAgain(t *testing.T) {
	h := buggy(t)
	h.First, h.Seeds, h.KeepGoing = 3, 5, true
	h.Again = func(seed uint64) string { return "again " + strconv.FormatUint(seed, 10) }
	h.Workers = scripts(1, func(_ context.Context, seed uint64) (Seed, error) {
		if seed == 7 {
			return Seed{Seed: seed, Error: "torn"}, nil
		}
		return Seed{Seed: seed, Verdict: []checker.Verdict{checker.Valid, checker.Invalid, checker.Vacuous, checker.Unknown}[seed-3], Why: "so", Kinds: []string{"lost"}}, nil
	})
	tally, err := h.Run(t.Context())
	_, seeds, _ := strings.Cut(tally.String(), "\n")
	if want := `invalid seeds are listed below with the kinds of anomalies in their runs; the help topic anomalies explains the built-in kinds
  invalid: seed 4: lost
    again 4
  failed: seed 7: torn
    again 7
  unknown: seed 6: so
    again 6
  vacuous: seed 5: so
    again 5`; err != nil || seeds != want {
		t.Errorf("%v\n%s\nwant\n%s", err, seeds, want)
	}
	if f := tally.Found[0]; f.Repeat != "again 4" || tally.WhyVacuous[0].Repeat != "again 5" {
		t.Errorf("%+v, %+v", f, tally.WhyVacuous)
	}
}

// A worker that is of no more use is closed, and there is another for the next seed.
func TestRenewed(t *testing.T) {
	var started, closed atomic.Int32
	h := buggy(t)
	h.KeepGoing, h.Seeds = true, 5
	h.Workers.Start = func() (Worker, error) { started.Add(1); return &closing{seeds: 2, closed: &closed}, nil }
	tally, err := h.Run(t.Context())
	if err != nil || tally.Seeds != 5 || tally.Failed != 2 || started.Load() != 3 || closed.Load() != 3 {
		t.Errorf("%+v, %v; %d workers were started, and %d closed", tally, err, started.Load(), closed.Load())
	}
	h = buggy(t)
	h.Workers.Start = func() (Worker, error) { return nil, errors.New("nobody is there") }
	if _, err := h.Run(t.Context()); err == nil || err.Error() != "nobody is there" {
		t.Errorf("%v", err)
	}
}

// closing is a worker that breaks at its last seed.
type closing struct {
	seeds  int
	closed *atomic.Int32
}

func (c *closing) Simulate(context.Context, Request) (Seed, error) {
	if c.seeds--; c.seeds <= 0 {
		return Seed{}, errors.New("broken")
	}
	return Seed{Verdict: checker.Valid}, nil
}

func (c *closing) Close() { c.closed.Add(1) }

// A hunt that is interrupted knows nothing of the seeds that were under way.
func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	h := buggy(t)
	h.Workers = scripts(1, func(ctx context.Context, seed uint64) (Seed, error) {
		if seed == 5 {
			cancel()
		}
		return Seed{Verdict: checker.Valid}, nil
	})
	tally, err := h.Run(ctx)
	if err != nil || tally.State != store.Interrupted || tally.Verdict != checker.Unknown || tally.line() != "unknown: 2 0 0" {
		t.Errorf("%+v, %v", tally, err)
	}
}

// line is what a tally came to: its verdict, and how many seeds were valid, invalid
// and failed.
func (t *Tally) line() string {
	n := func(i int) string { return string(histories.Encode(i)) }
	return t.Verdict.String() + ": " + n(t.Valid) + " " + n(t.Invalid) + " " + n(t.Failed)
}

// A hunt that had no time for all seeds says so.
func TestTimeIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := buggy(t)
		h.Limit = time.Second
		h.Workers = scripts(1, func(ctx context.Context, seed uint64) (Seed, error) {
			if seed > 4 {
				<-ctx.Done()
			}
			return Seed{Verdict: checker.Valid}, nil
		})
		tally, err := h.Run(t.Context())
		if s := tally.String(); err != nil || !strings.HasPrefix(s, "2 seeds: 2 valid, ") || !strings.Contains(s, "\ntime was up: 18 of 20 seeds were not") {
			t.Errorf("%s, %v", s, err)
		}
	})
}

func TestStoredAnomalyCountsAfterTheTimeIsUp(t *testing.T) {
	excused := []string{"no-recovery"}
	for _, c := range []struct {
		result Seed
		counts int
	}{
		{Seed{Verdict: checker.Invalid, Run: "kept"}, 1},
		{Seed{Verdict: checker.Unknown, Excused: excused, Run: "kept"}, 1},
		{Seed{Verdict: checker.Unknown, Excused: excused}, 0},
		{Seed{Verdict: checker.Unknown, Run: "kept"}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := buggy(t)
			h.Limit = time.Second
			h.Workers = scripts(1, func(ctx context.Context, _ uint64) (Seed, error) {
				<-ctx.Done()
				return c.result, nil
			})
			if tally, err := h.Run(t.Context()); err != nil || tally.Seeds != c.counts {
				t.Errorf("%+v: %s, %v", c.result, tally, err)
			}
		})
	}
}

// A hunt tells in how many seeds something showed that is permitted.
func TestPermitted(t *testing.T) {
	h := buggy(t)
	h.Seeds, h.Workers = 3, scripts(1, func(_ context.Context, seed uint64) (Seed, error) {
		return Seed{Verdict: checker.Valid, Permits: []string{"stale-read", "split-brain"}[:seed-h.First]}, nil
	})
	tally, err := h.Run(t.Context())
	if want := "permitted anomaly (it does not make a run invalid): split-brain in 1 seed\n  permitted anomaly (it does not make a run invalid): stale-read in 2 seeds"; err != nil || !strings.Contains(tally.String(), want) {
		t.Errorf("%v, %v, want %s", tally, err, want)
	}
}
