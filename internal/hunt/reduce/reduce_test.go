package reduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
)

// twelve returns a schedule with the faults f0 to f11, of three kinds. Fault i begins after 5i+1 seconds.
func twelve() Schedule {
	s := Schedule{Limit: time.Minute}
	for i := range 12 {
		f := nemesis.Fault{ID: fmt.Sprint("f", i), Kind: []nemesis.Kind{nemesis.Kill, nemesis.Pause, nemesis.Power}[i%3], Targets: []string{"n1"}}
		for j, op := range []histories.Op{nemesis.InjectOp(f), nemesis.CureOp(f)} {
			op.Time = histories.Time(time.Duration(5*i+1+3*j) * time.Second)
			s.Ops = append(s.Ops, op)
		}
	}
	return s
}

func ids(s Schedule) (all []string) {
	for _, f := range s.Faults() {
		all = append(all, f.ID)
	}
	return all
}

// A defect shows with the probability rate in a replay that has all of its faults, and enough load.
type defect struct {
	faults []string
	rate   float64
	load   time.Duration
	wait   time.Duration // for which a failed replay lingers
}

// A bench plays schedules against a defect, in the virtual time of package synctest. A replay takes 10 s more than its load.
type bench struct {
	defect
	clusters int
	gap      time.Duration // the least time between two starts
	started  time.Time
	pauses   *rand.Rand

	mu            sync.Mutex
	random        *rand.Rand
	running, peak int
	played        []Schedule
}

func (b *bench) admit() bool {
	time.Sleep(time.Duration(1 + b.pauses.IntN(1e6))) // replays that began or ended at the same instant would do so in any order
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.running == b.clusters || time.Since(b.started) < b.gap {
		return false
	}
	b.running, b.started = b.running+1, time.Now()
	b.peak = max(b.peak, b.running)
	return true
}

func (b *bench) crowded() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.peak > 1
}

func (b *bench) replay(ctx context.Context, s Schedule, whole bool, lingers func()) (Outcome, error) {
	b.mu.Lock()
	b.played = append(b.played, s)
	lucky := b.random.Float64() < b.rate
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.running--
	}()
	select {
	case <-ctx.Done():
		return Outcome{Unclear: true}, nil
	case <-time.After(s.Limit + 10*time.Second):
	}
	if !lucky || s.Limit < b.load || slices.ContainsFunc(b.faults, func(id string) bool { return !slices.Contains(ids(s), id) }) {
		return Outcome{}, nil
	}
	if b.wait > 0 {
		lingers()
		select {
		case <-ctx.Done():
			return Outcome{Unclear: true}, nil
		case <-time.After(b.wait):
		}
	}
	return Outcome{Run: s.String() + ": " + strings.Join(ids(s), " "), Cut: !whole && b.wait == 0}, nil
}

// search returns the search of twelve() on the bench. The damage begins at the time edge, and shows in the final reads.
func (b *bench) search(seed uint64, edge time.Duration) Search {
	b.random, b.pauses, b.clusters = rand.New(rand.NewPCG(seed, 2)), rand.New(rand.NewPCG(seed, 3)), cmp.Or(b.clusters, 3)
	return Search{Whole: twelve(), Load: time.Minute, Clues: Clues{Shown: 70 * time.Second, Edges: []time.Duration{edge}}, Wait: b.wait, Replay: b.replay, Admit: b.admit, Crowded: b.crowded, Say: func(string) {}}
}

// shrink performs a search within a time limit, and returns the time that it took too.
func shrink(t *testing.T, s Search, limit time.Duration) (res Result, took time.Duration, err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		began := time.Now()
		res, err = s.Shrink(ctx)
		took = time.Since(began)
	})
	return res, took, err
}

func TestCertainFailuresShrinkToTheirFaultsDespiteWrongClues(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for seed := range short.Rounds(uint64(30)) {
		b := &bench{defect: defect{faults: slices.DeleteFunc(ids(twelve()), func(string) bool { return r.IntN(6) > 0 }), rate: 1}}
		res, _, err := shrink(t, b.search(seed, time.Duration(r.IntN(60))*time.Second), time.Hour)
		got := res.Schedule
		if err != nil || !slices.Equal(ids(got), b.faults) || len(got.Ops) != 2*len(b.faults) || !res.Minimal || res.After.Failed < 5 || res.After.Replays != res.After.Failed {
			t.Fatalf("%v shrink to %v: %+v, %v", b.faults, ids(got), res.Examination, err)
		}
		if res.Run != got.String()+": "+strings.Join(b.faults, " ") || res.Removed != 12-len(b.faults) || res.Duration != got.Limit+10*time.Second {
			t.Fatalf("%v: the run is no whole replay of %v: %+v", b.faults, got, res.Examination)
		}
		if most := max(calmLoad, time.Duration(len(b.faults))*(3*time.Second+margin)+2*margin); got.Limit > most || b.running > 0 {
			t.Fatalf("the load of %v lasts %v, and %d replays still run", b.faults, got.Limit, b.running)
		}
	}
}

func TestUncertainFailuresShrinkTooMostOfTheTime(t *testing.T) {
	short.Skip(t, "the statistics of many searches")
	for _, c := range []struct {
		defect
		limit time.Duration
	}{
		{defect{faults: []string{"f3", "f7"}, rate: 0.5}, 30 * time.Minute},
		{defect{faults: []string{"f7"}, rate: 0.5}, 5 * time.Minute},
		{defect{faults: []string{"f6", "f7"}, rate: 0.7}, 5 * time.Minute},
		{defect{faults: []string{"f6", "f7"}, rate: 0.5}, 5 * time.Minute},
	} {
		small := 0
		for seed := range uint64(100) {
			res, took, err := shrink(t, (&bench{defect: c.defect}).search(seed, 37*time.Second), c.limit)
			if took > c.limit {
				t.Fatalf("the search took %v", took)
			}
			if err == nil && slices.Equal(ids(res.Schedule), c.faults) {
				small++
			}
		}
		if small < 80 {
			t.Errorf("%+v: only %d of 100 results have just its faults", c, small)
		}
	}
}

func TestTheSearchGoesOnWhileFailingReplaysWait(t *testing.T) {
	short.Skip(t, "the statistics of many searches")
	small := map[bool]int{}
	for _, told := range []bool{false, true} {
		for seed := range uint64(100) {
			b := &bench{defect: defect{faults: []string{fmt.Sprint("f", 5+seed%3)}, rate: 0.9, wait: 110 * time.Second}, clusters: 6, gap: 20 * time.Second}
			s := b.search(seed, 37*time.Second)
			if !told {
				s.Replay = func(ctx context.Context, s Schedule, whole bool, _ func()) (Outcome, error) {
					return b.replay(ctx, s, whole, func() {})
				}
			}
			if res, _, err := shrink(t, s, 5*time.Minute); err == nil && slices.Equal(ids(res.Schedule), b.faults) {
				small[told]++
			}
		}
	}
	if small[true] < 50 || 2*small[true] < 3*small[false] {
		t.Errorf("of 100 results, %d have just the needed fault, and %d if no replay ever lingers", small[true], small[false])
	}
}

func TestTheWaitOfTheOriginalRunLeavesTimeForRepeats(t *testing.T) {
	repeats := map[bool]int{}
	for _, known := range []bool{false, true} {
		for seed := range uint64(40) {
			b := &bench{defect: defect{faults: []string{"f6"}, rate: 0.9, wait: 110 * time.Second}, clusters: 6, gap: 8 * time.Second}
			s := b.search(seed, 37*time.Second)
			if !known {
				s.Wait = 0
			}
			res, _, _ := shrink(t, s, 5*time.Minute)
			repeats[known] += res.After.Replays
		}
	}
	if repeats[true] < 40 || 4*repeats[true] < 5*repeats[false] {
		t.Errorf("40 results have %d repeats, and %d if the wait is unknown", repeats[true], repeats[false])
	}
}

func TestASingleClusterKeepsTimeForARepeat(t *testing.T) {
	b := &bench{defect: defect{faults: []string{"f3"}, rate: 1, wait: 110 * time.Second}, clusters: 1}
	// The first replay takes 180 s. Any further one that fails takes at least 129 s.
	if res, _, err := shrink(t, b.search(1, 17*time.Second), 380*time.Second); err != nil || res.After.Failed != 1 {
		t.Errorf("%v, %v", res, err)
	}
}

func TestAPromptFirstFailureDropsTheExpectedWait(t *testing.T) {
	const wait, took = time.Minute, 20 * time.Second
	for name, c := range map[string]struct {
		Outcome
		lingers        bool
		kept           *trial
		overhead, wait time.Duration
	}{
		"cut":               {Outcome{Run: "run", Cut: true}, false, nil, 5 * time.Second, 0},
		"late cut":          {Outcome{Run: "run", Cut: true}, true, nil, 5 * time.Second, 0},
		"prompt failure":    {Outcome{Run: "run"}, false, nil, took, 0},
		"lingering failure": {Outcome{Run: "run"}, true, nil, took, wait},
		"later failure":     {Outcome{Run: "run"}, false, new(trial), took, wait},
		"pass":              {Outcome{}, false, nil, took + wait, wait},
	} {
		s := &state{Search: Search{Wait: wait}, loads: map[string]time.Duration{}, overhead: wait + 5*time.Second, kept: c.kept}
		ended := &trial{Outcome: c.Outcome, took: took}
		ended.lingers.Store(c.lingers)
		if s.learnOverhead(ended); s.overhead != c.overhead || s.Wait != c.wait {
			t.Errorf("%s: the overhead is %v with a wait of %v; want %v with %v", name, s.overhead, s.Wait, c.overhead, c.wait)
		}
	}
}

func TestNoPassCountsIfNoReplayHadTheTimeToFail(t *testing.T) {
	b := &bench{defect: defect{faults: []string{"f3"}, rate: 0.5, wait: 4 * time.Minute}, clusters: 6}
	res, _, err := shrink(t, b.search(1, 17*time.Second), 3*time.Minute)
	if err != ErrNotRepeated || res.Replays == 0 || res.Before.Replays+res.Control.Replays > 0 {
		t.Errorf("%+v, %v", res.Examination, err)
	}
}

func TestLingeringReplaysDoNotDistortTheRate(t *testing.T) {
	short.Skip(t, "the statistics of many searches")
	var failed, replays int
	for seed := range uint64(300) {
		b := &bench{defect: defect{faults: []string{"f6"}, rate: 0.6, wait: 110 * time.Second}, clusters: 12, gap: 10 * time.Second}
		res, _, _ := shrink(t, b.search(seed, 33*time.Second), 4*time.Minute)
		failed, replays = failed+res.After.Failed, replays+res.After.Replays
	}
	if rate := float64(failed) / float64(replays); replays < 300 || rate < 0.53 || rate > 0.67 {
		t.Errorf("%d of %d repeats have failed; want six in ten", failed, replays)
	}
}

func TestLingeringSaysNothingOnceSuchAReplayHasPassed(t *testing.T) {
	passed, next := new(trial), new(trial)
	passed.lingers.Store(true)
	next.lingers.Store(true)
	s := &state{Search: Search{Say: func(string) {}}, loads: map[string]time.Duration{}}
	before := s.failing(next)
	if s.end(t.Context(), passed); !before || s.failing(next) {
		t.Errorf("a failure is presumed before the pass: %v, after it: %v", before, s.failing(next))
	}
}

func TestAPassCountsOnlyIfItsReplayHadTheTimeToFail(t *testing.T) {
	early, late := &trial{began: time.Unix(0, 0)}, &trial{began: time.Unix(100, 0)}
	s := &state{done: []*trial{early, late}, loads: map[string]time.Duration{}, overhead: 2 * time.Minute}
	if s.discount(time.Unix(200, 0)); early.Unclear || !late.Unclear {
		t.Errorf("unclear: the early pass %v, the late one %v", early.Unclear, late.Unclear)
	}
}

func TestNoFaultIsNeededWhileAReplayWithoutItLingers(t *testing.T) {
	for hangs, minimal := range map[bool]bool{false: true, true: false} {
		b := &bench{defect: defect{faults: []string{"f3"}, rate: 1}}
		s := b.search(1, 17*time.Second)
		s.Control = true
		s.Replay = func(ctx context.Context, s Schedule, whole bool, lingers func()) (Outcome, error) {
			o, err := b.replay(ctx, s, whole, lingers)
			if hangs && len(s.Ops) == 0 && s.Limit == time.Minute { // the control
				lingers()
				<-ctx.Done()
			}
			return o, err
		}
		if res, _, err := shrink(t, s, 5*time.Minute); err != nil || res.Minimal != minimal {
			t.Errorf("the control hangs: %v; got %+v, %v", hangs, res.Examination, err)
		}
	}
}

func TestTheFirstMinutePays(t *testing.T) {
	b := &bench{defect: defect{faults: []string{"f3"}, rate: 1}}
	res, _, err := shrink(t, b.search(1, 17*time.Second), time.Minute)
	if err != nil || !slices.Equal(ids(res.Schedule), b.faults) || res.After.Replays == 0 || b.peak != 3 {
		t.Errorf("%v with %d replays at once: %v", res, b.peak, err)
	}
	b = &bench{defect: b.defect, clusters: 1}
	if _, _, _ = shrink(t, b.search(1, 17*time.Second), time.Minute); !slices.Equal(ids(b.played[0]), []string{"f0", "f1", "f2", "f3", "f4"}) {
		t.Errorf("the first replay has %v; want the faults up to the first one after the damage", ids(b.played[0]))
	}
}

func TestAShortReplayStartsWhenALongOneWouldNotEnd(t *testing.T) {
	b := &bench{defect: defect{faults: []string{"f3"}, rate: 1}, clusters: 1}
	// The first replay takes 70 s, and one with a single fault 19 s.
	if res, _, err := shrink(t, b.search(1, 17*time.Second), 110*time.Second); err != nil || !slices.Equal(ids(res.Schedule), b.faults) {
		t.Errorf("%v, %v", res, err)
	}
}

func TestALongLoadStaysIfTheDefectNeedsIt(t *testing.T) {
	b := &bench{defect: defect{faults: []string{"f9"}, rate: 1, load: 40 * time.Second}}
	if res, _, err := shrink(t, b.search(1, 47*time.Second), time.Hour); err != nil || !slices.Equal(ids(res.Schedule), b.faults) || res.Schedule.Limit < b.load {
		t.Errorf("%v, %v", res, err)
	}
}

func TestTheControl(t *testing.T) {
	for _, c := range []struct {
		faults []string
		want   string
	}{
		{nil, "It shows without any fault. That schedule reproduced it in "},
		{[]string{"f3"}, "The same load without faults did not show it in "},
	} {
		b := &bench{defect: defect{faults: c.faults, rate: 1}}
		s := b.search(1, 17*time.Second)
		s.Control = true
		res, _, err := shrink(t, s, 3*time.Minute)
		res.Faults = ids(res.Schedule)
		sameLoad := slices.ContainsFunc(b.played, func(s Schedule) bool { return len(s.Ops) == 0 && s.Limit == time.Minute })
		if err != nil || !sameLoad || !strings.Contains(res.String(), c.want) {
			t.Errorf("%v: %v, %v; a control with the same load: %v", c.faults, res, err, sameLoad)
		}
	}
}

func TestAFailureThatDoesNotRepeat(t *testing.T) {
	res, _, err := shrink(t, new(bench).search(1, 17*time.Second), time.Hour)
	if err != ErrNotRepeated || res.Replays != hopeMax || res.Run != "" || res.Before.Replays < hopeMax/2 {
		t.Errorf("%+v, %v", res.Examination, err)
	}
}

func TestNothingRemovedIsSaid(t *testing.T) {
	b := &bench{defect: defect{faults: ids(twelve()), rate: 1}}
	res, _, err := shrink(t, b.search(1, time.Minute), 100*time.Second)
	if res.Faults = ids(res.Schedule); err != nil || res.Minimal || !res.Original || strings.Contains(res.String(), "shrunk to") || !strings.Contains(res.String(), "all 12 faults") {
		t.Errorf("%v, %v", res, err)
	}
}

func TestAShorterLoadAloneMakesARunSmaller(t *testing.T) {
	for load, original := range map[time.Duration]bool{time.Minute: false, 8 * time.Second: true} { // the second run has ended early
		s := (&bench{defect: defect{faults: []string{"f0"}, rate: 1}}).search(1, 2*time.Second)
		s.Whole, s.Load = s.Whole.only(selection{0}), load
		if res, _, err := shrink(t, s, time.Hour); err != nil || res.Removed != 0 || res.Original != original {
			t.Errorf("after a load of %v: %v, %v", load, res, err)
		}
	}
}

func TestTheRateCountsTheReplaysThatTheLogHas(t *testing.T) {
	s, failed := (&bench{defect: defect{faults: []string{"f3"}, rate: 1}}).search(1, 17*time.Second), 0
	var lines []string
	s.Say = func(line string) { lines = append(lines, line) }
	res, _, err := shrink(t, s, 3*time.Minute)
	for _, line := range lines {
		if strings.HasSuffix(line, fmt.Sprintf("with %v: failed", res.Schedule)) {
			failed++
		}
	}
	if err != nil || !strings.Contains(res.String(), fmt.Sprintf(" in %d of %[1]d replays", failed)) {
		t.Errorf("%v, %v, after %q", res, err, lines)
	}
}

func TestIneffectiveFaultsAreDroppedFirst(t *testing.T) {
	for _, c := range []struct {
		name             string
		original, replay []string // the ineffective faults
		needed           []string
		without          int // the first replay that lacks f4
	}{
		{"in the original run", []string{"f4"}, []string{"f4"}, []string{"f2", "f3"}, 0},
		{"only in replays", nil, []string{"f4"}, []string{"f2", "f3"}, 1},
		{"although one is needed", []string{"f4"}, []string{"f4"}, []string{"f3", "f4"}, 0},
	} {
		b := &bench{defect: defect{faults: c.needed, rate: 1}, clusters: 1}
		s := b.search(1, 22*time.Second) // during f4
		s.Clues.Shown, s.Clues.Ineffective = 22*time.Second, c.original
		s.Replay = func(ctx context.Context, s Schedule, whole bool, lingers func()) (Outcome, error) {
			o, err := b.replay(ctx, s, whole, lingers)
			o.Ineffective = slices.DeleteFunc(ids(s), func(id string) bool { return !slices.Contains(c.replay, id) })
			return o, err
		}
		res, _, err := shrink(t, s, time.Hour)
		if got := ids(b.played[c.without]); err != nil || !slices.Equal(got, []string{"f0", "f1", "f2", "f3"}) || !slices.Equal(ids(res.Schedule), c.needed) {
			t.Errorf("%s: replay %d has %v, and the result %v: %v", c.name, c.without+1, got, ids(res.Schedule), err)
		}
	}
}

func TestOnlyAFailedStartIsRepeated(t *testing.T) {
	broken := errors.New("the client is broken")
	for _, c := range []struct {
		failure, want      error
		times, secondTries int
	}{{failedStart{broken}, nil, 1, 1}, {failedStart{broken}, failedStart{broken}, errorsMax, errorsMax - 1}, {broken, broken, 1, 0}} {
		b := &bench{defect: defect{faults: []string{"f5"}, rate: 1}, clusters: 1}
		s, n := b.search(1, 27*time.Second), 0
		s.Replay = func(ctx context.Context, s Schedule, whole bool, lingers func()) (Outcome, error) {
			o, _ := b.replay(ctx, s, whole, lingers)
			if n++; n > 1 && n <= 1+c.times {
				return Outcome{}, c.failure
			}
			return o, nil
		}
		if res, _, err := shrink(t, s, time.Hour); err != c.want || res.SecondTries != c.secondTries || res.Run == "" {
			t.Errorf("after %d × %T: %v, %v", c.times, c.failure, res, err)
		}
	}
}

func TestUnclearReplaysProveNothing(t *testing.T) {
	b := &bench{defect: defect{faults: []string{"f3"}, rate: 1}}
	s := b.search(1, 17*time.Second)
	s.Replay = func(ctx context.Context, s Schedule, whole bool, lingers func()) (Outcome, error) {
		o, err := b.replay(ctx, s, whole, lingers)
		o.Unclear = o.Run == ""
		return o, err
	}
	if res, _, err := shrink(t, s, 10*time.Minute); err != nil || res.Minimal || res.Control.Replays > 0 || res.After.Replays == 0 {
		t.Errorf("%+v, %v", res.Examination, err)
	}
}

func TestBriefSchedulesKeepTheirFaultsApartAndTheirLeaders(t *testing.T) {
	s := twelve()
	again := s.Ops[5] // the cure of f2
	again.Time = again.Time.Add(time.Second)
	s.Ops = slices.Insert(s.Ops, 6, again)
	s.Quiet, s.Reigns = 12*time.Second, []store.Reign{{From: histories.Time(30 * time.Second)}}
	short := s.only(selection{2, 9}).brief()
	var times []time.Duration
	for _, op := range short.Ops {
		times = append(times, op.Time.Duration()/time.Second)
	}
	if !slices.Equal(times, []time.Duration{3, 6, 9, 12}) || short.Limit != 15*time.Second || short.Quiet != 4*time.Second || short.Reigns[0].From.Duration() != 9*time.Second {
		t.Errorf("ops at the seconds %d in %+v", times, short)
	}
}
