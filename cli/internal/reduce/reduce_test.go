package reduce

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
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

// needing returns the replay of a defect that shows with the probability p, after the last of some faults.
func needing(r *rand.Rand, p float64, faults ...string) Replay {
	return func(_ context.Context, s Schedule) (*Failure, error) {
		f := &Failure{Run: strings.Join(ids(s), " "), At: time.Second}
		for _, op := range s.Ops {
			if fault, _ := histories.Decode[nemesis.Fault](op); slices.Contains(faults, fault.ID) {
				f.At = op.Time.Duration()
			}
		}
		if slices.ContainsFunc(faults, func(id string) bool { return !slices.Contains(ids(s), id) }) || r.Float64() >= p {
			return nil, nil
		}
		return f, nil
	}
}

func quiet(string) {}

func TestCertainFailuresShrinkToTheirFaults(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		needed := slices.DeleteFunc(ids(twelve()), func(string) bool { return r.IntN(6) > 0 })
		res, err := Shrink(t.Context(), twelve(), needing(r, 1, needed...), quiet)
		got := res.Schedule
		if err != nil || !slices.Equal(ids(got), needed) || len(got.Ops) != 2*len(needed) || !res.Minimal || res.After != (Frequency{5, 5}) || res.Failure.Run != strings.Join(needed, " ") {
			t.Fatalf("%v shrink to %v: %+v, %v", needed, ids(got), res, err)
		}
		if end := max(res.Failure.At, time.Second) + margin; got.Limit > end+margin {
			t.Fatalf("the load of %v lasts %v", needed, got.Limit)
		}
	}
}

func TestUncertainFailuresShrinkTooMostOfTheTime(t *testing.T) {
	r, small := rand.New(rand.NewPCG(1, 2)), 0
	for range 50 {
		res, err := Shrink(t.Context(), twelve(), needing(r, 0.5, "f3", "f7"), quiet)
		got := ids(res.Schedule)
		if err == nil && (!slices.Contains(got, "f3") || !slices.Contains(got, "f7")) {
			t.Fatalf("%v cannot fail", got)
		}
		if err == nil && len(got) <= 3 {
			small++
		}
	}
	if small < 40 {
		t.Errorf("only %d of 50 results have at most three faults", small)
	}
}

func TestPatience(t *testing.T) {
	for f, want := range map[Frequency]int{{3, 3}: 2, {3, 6}: 5, {1, 6}: 11} {
		if got := f.patience(); got != want {
			t.Errorf("%v: %d, want %d", f, got, want)
		}
	}
}

func TestAScheduleThatFailedByLuckIsNotTheResult(t *testing.T) {
	lucky := true
	res, err := Shrink(t.Context(), twelve(), func(ctx context.Context, s Schedule) (*Failure, error) {
		if len(s.Ops) == 0 && lucky {
			lucky = false
			return &Failure{Run: "lucky"}, nil
		}
		return needing(rand.New(rand.NewPCG(1, 2)), 1, "f4")(ctx, s)
	}, quiet)
	if err != nil || lucky || res.Failure.Run != "f4" || res.After != (Frequency{5, 5}) {
		t.Errorf("%+v, %v", res, err)
	}
}

func TestShrinkEndsEarly(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	if res, err := Shrink(t.Context(), twelve(), needing(r, 0), quiet); err != ErrNotRepeated || res.Replays != measureMax {
		t.Errorf("without a failure: %+v, %v", res, err)
	}
	broken := errors.New("the engine is gone")
	for _, want := range []error{nil, broken} {
		ctx, cancel := context.WithCancel(t.Context())
		n := 0
		res, err := Shrink(ctx, twelve(), func(ctx context.Context, s Schedule) (*Failure, error) {
			if n++; n <= 4 {
				return needing(r, 1, "f5")(ctx, s)
			} else if want == nil {
				cancel()
			}
			return nil, want
		}, quiet)
		if cancel(); err != want || res.Minimal || res.After.Replays != 0 || len(res.Schedule.Faults()) != 6 {
			t.Errorf("want the faults up to the anomaly, and %v: %+v, %v", want, res, err)
		}
	}
}

func TestShrinkRepeatsOnlyAFailedStart(t *testing.T) {
	broken := errors.New("the client is broken")
	for _, c := range []struct {
		failure, want error
		secondTries   int
	}{{failedStart{broken}, nil, 1}, {broken, broken, 0}} {
		n, replay := 0, needing(rand.New(rand.NewPCG(1, 2)), 1, "f5")
		res, err := Shrink(t.Context(), twelve(), func(ctx context.Context, s Schedule) (*Failure, error) {
			n++
			if n == 2 {
				return nil, c.failure
			}
			return replay(ctx, s)
		}, quiet)
		if err != c.want || res.SecondTries != c.secondTries {
			t.Errorf("after a %T: %v, %v", c.failure, res, err)
		}
	}
}

func TestUnfinishedSearchAdvisesOnlyIfFaultsAreLeft(t *testing.T) {
	for faults, want := range map[int]bool{1: false, 2: true} {
		res := Result{Schedule: twelve().only(func(i int, _ nemesis.Fault) bool { return i < faults }, 0)}
		if got := strings.Contains(res.String(), "Fewer faults"); got != want {
			t.Errorf("%d faults: %v", faults, res)
		}
	}
}
