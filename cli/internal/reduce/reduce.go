// Package reduce shrinks the faults of a failed run in containers. A replay there fails only with some
// probability, and takes real time. So one equal anomaly accepts a smaller schedule, and only several
// clean replays reject it.
package reduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/minimize"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/nemesis"
)

// A Schedule has the faults of a run, and the duration of its load.
type Schedule struct {
	Ops   []histories.Op // injections and cures, by time
	Limit time.Duration
}

// Faults returns the faults that s injects.
func (s Schedule) Faults() (faults []nemesis.Fault) {
	for _, op := range s.Ops {
		if f, err := nemesis.Decode(op); err == nil && op.F == histories.Inject {
			faults = append(faults, f)
		}
	}
	return faults
}

// Kinds returns the sorted kinds of the faults of s.
func (s Schedule) Kinds() (kinds []string) {
	for _, f := range s.Faults() {
		kinds = append(kinds, string(f.Kind))
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// String returns a phrase such as "2 faults in 12s".
func (s Schedule) String() string {
	return fmt.Sprintf("%s in %v", plural.Count(len(s.Faults()), "fault"), s.Limit.Round(100*time.Millisecond))
}

// margin is the time for which the load outlasts the last cure and the anomaly.
const margin = 3 * time.Second

// only returns s with the faults for which keep is true; i is a fault's index in s.Faults. The load ends
// soon after these, but not before the time until.
func (s Schedule) only(keep func(i int, f nemesis.Fault) bool, until time.Duration) Schedule {
	var less Schedule
	kept, i := map[string]bool{}, 0 // by id; a schedule may use one again after its cure
	for _, op := range s.Ops {
		f, _ := histories.Decode[nemesis.Fault](op)
		if op.F == histories.Inject {
			kept[f.ID], i = keep(i, f), i+1
		}
		if !kept[f.ID] {
			continue
		}
		less.Ops, until = append(less.Ops, op), max(until, op.Time.Duration())
	}
	less.Limit = min(s.Limit, until+margin)
	return less
}

// A Failure is a replay that has shown the anomaly.
type Failure struct {
	Run string        // its directory
	At  time.Duration // time of the anomaly's last operation
}

// Replay plays a schedule once. It returns nil if the anomaly has not shown.
type Replay func(context.Context, Schedule) (*Failure, error)

// A failedStart is the error of a replay that ended before its first operation. Only such a replay is repeated.
type failedStart struct{ error }

// Frequency counts replays.
type Frequency struct {
	Failed  int `json:"failed"`
	Replays int `json:"replays"`
}

// String returns a phrase such as "3 of 5 replays".
func (f Frequency) String() string {
	return fmt.Sprintf("%d of %s", f.Failed, plural.Count(f.Replays, "replay"))
}

// patience returns the number of clean replays that reject a schedule with a confidence of 95 %, if it
// would fail as often as f says. The estimate is Laplace's, so a few failures in a row are no certainty.
func (f Frequency) patience() int {
	p := float64(f.Failed+1) / float64(f.Replays+2)
	return int(math.Ceil(math.Log(0.05) / math.Log(1-p)))
}

// Result is the smallest schedule that Shrink has seen failing.
type Result struct {
	Schedule Schedule  `json:"-"`
	Failure  Failure   `json:"-"`
	Before   Frequency `json:"before"`  // of the whole schedule
	After    Frequency `json:"after"`   // of this one, without the replay that accepted it
	Replays  int       `json:"replays"` // in all
	Minimal  bool      `json:"minimal"` // the search has tried to remove each fault that is left
	// SecondTries is the number of failed starts that were repeated. Replays leaves them out.
	SecondTries int `json:"second-tries,omitempty"`
}

// String returns the sentences that end the output of the command shrink.
func (r Result) String() string {
	text := fmt.Sprintf("shrunk to %v, after %s. ", r.Schedule, plural.Count(r.Replays, "replay"))
	if r.After.Replays == 0 {
		text += fmt.Sprintf("No time was left to repeat it. The whole schedule failed in %v", r.Before)
	} else {
		text += fmt.Sprintf("It failed again in %v, and the whole schedule in %v", r.After, r.Before)
	}
	if r.SecondTries > 0 {
		text += ". A second try followed " + plural.Count(r.SecondTries, "failed start")
	}
	if !r.Minimal && len(r.Schedule.Faults()) > 1 {
		text += ". Fewer faults may suffice: shrink the result again"
	}
	return text
}

// ErrNotRepeated is the error of a schedule whose replays have not shown the anomaly.
var ErrNotRepeated = errors.New("no replay has shown the anomaly again")

const (
	// The whole schedule is replayed until it has failed measureFailures times, or measureMax times in all.
	measureFailures, measureMax = 3, 6
	// confirmations is the number of replays of the result.
	confirmations = 5
	// errorsMax is the number of replays in a row that may fail to start.
	errorsMax = 3
)

// Shrink measures how often whole fails. It then removes its end, whole kinds of faults, and single
// faults, as long as the rest fails. If ctx has a deadline, the search leaves time to measure the
// result. say gets a line after each step.
//
// If Result.Failure names a run, the result is valid even with an error.
func Shrink(ctx context.Context, whole Schedule, replay Replay, say func(string)) (Result, error) {
	s := &search{ctx: ctx, replay: replay, say: say}
	for s.Before.Failed < measureFailures && s.Before.Replays < measureMax {
		f, ok := s.once(whole)
		if !ok {
			break
		}
		if s.Before.Replays++; f != nil {
			s.Before.Failed++
			if s.accepted == nil || f.At < s.Failure.At {
				s.accepted = []step{{whole, *f}}
				s.Schedule, s.Failure = whole, *f
			}
		}
		say(fmt.Sprintf("the whole schedule, %v, failed in %v", whole, s.Before))
	}
	if s.accepted == nil {
		return s.Result, cmp.Or(s.err, ErrNotRepeated)
	}
	s.cutEnd()
	s.dropKinds()
	s.dropFaults()
	s.Minimal = !s.stopped
	s.confirm()
	return s.Result, s.err
}

// A step is a schedule that has failed.
type step struct {
	schedule Schedule
	failure  Failure
}

type search struct {
	Result
	ctx      context.Context
	replay   Replay
	say      func(string)
	accepted []step        // from the whole schedule to the present one
	took     time.Duration // by the last replay
	stopped  bool          // the search has had to leave out a replay
	err      error
}

// once replays a schedule. ok is false if that was impossible.
func (s *search) once(schedule Schedule) (f *Failure, ok bool) {
	for attempt := 1; s.ctx.Err() == nil && s.err == nil; attempt++ {
		began := time.Now()
		f, err := s.replay(s.ctx, schedule)
		switch {
		case f != nil || err == nil && s.ctx.Err() == nil:
			s.Replays, s.took = s.Replays+1, time.Since(began)
			return f, true
		case s.ctx.Err() != nil:
		case attempt == errorsMax, !errors.As(err, new(failedStart)):
			s.err = err
		default:
			s.SecondTries++
			s.say(fmt.Sprintf("a replay did not start, and is repeated: %v", err))
		}
	}
	return nil, false
}

// hurried reports whether the time that is left is needed to measure the result.
func (s *search) hurried() bool {
	deadline, limited := s.ctx.Deadline()
	return limited && time.Until(deadline) < (confirmations+1)*s.took
}

// try replays the present schedule with only some faults, and reports whether that fails. It is then
// the present one. what names the faults that are left out.
func (s *search) try(what string, keep func(int, nemesis.Fault) bool) bool {
	until := s.Failure.At
	if until > s.Schedule.Limit { // a final operation has shown it
		until = 0
	}
	less := s.Schedule.only(keep, until)
	for n := 1; n <= s.Before.patience(); n++ {
		if s.stopped = s.stopped || s.hurried(); s.stopped {
			return false
		}
		f, ok := s.once(less)
		if s.stopped = !ok; f != nil {
			s.Schedule, s.Failure, s.accepted = less, *f, append(s.accepted, step{less, *f})
			s.say(fmt.Sprintf("without %s it still fails: %v", what, less))
			return true
		}
	}
	if !s.stopped {
		s.say(fmt.Sprintf("without %s it passed %s", what, plural.Count(s.Before.patience(), "replay")))
	}
	return false
}

// cutEnd removes the faults after the anomaly, and then the later half of the faults while the rest fails.
func (s *search) cutEnd() {
	before := 0
	for _, op := range s.Schedule.Ops {
		if op.F == histories.Inject && op.Time.Duration() <= s.Failure.At {
			before++
		}
	}
	if before < len(s.Schedule.Faults()) || s.Failure.At+2*margin < s.Schedule.Limit {
		s.try("the time after the anomaly", func(i int, _ nemesis.Fault) bool { return i < before })
	}
	for n := len(s.Schedule.Faults()); n > 2; n = len(s.Schedule.Faults()) {
		s.Failure.At = 0 // the anomaly must then come earlier
		if !s.try("the last "+plural.Count(n/2, "fault"), func(i int, _ nemesis.Fault) bool { return i < n-n/2 }) {
			s.Failure = s.accepted[len(s.accepted)-1].failure
			return
		}
	}
}

func (s *search) dropKinds() {
	for _, kind := range s.Schedule.Kinds() {
		if len(s.Schedule.Kinds()) > 1 {
			s.try("all "+kind+" faults", func(_ int, f nemesis.Fault) bool { return string(f.Kind) != kind })
		}
	}
}

// dropFaults removes ranges of faults, of ever smaller length, while the rest fails.
func (s *search) dropFaults() {
	drop := func(from, to, _ int) bool {
		what := s.Schedule.Faults()[from].ID
		if to-from > 1 {
			what = fmt.Sprintf("the %d faults from %s on", to-from, what)
		}
		return s.try(what, func(i int, _ nemesis.Fault) bool { return i < from || i >= to })
	}
	// Each try costs runs in containers, so no range is longer than half of the remaining faults.
	left := len(s.Schedule.Faults())
	for length := left; left > 0; {
		length = (min(length, left) + 1) / 2
		left = minimize.Sweep(left, length, func() bool { return s.stopped }, drop)
		if length == 1 {
			return
		}
	}
}

// confirm measures how often the result fails. A schedule may have been accepted by luck. If it fails
// less than half as often as the whole one, the schedule before it takes its place, as time allows.
func (s *search) confirm() {
	for {
		for s.After = (Frequency{}); s.After.Replays < confirmations; s.After.Replays++ {
			f, ok := s.once(s.Schedule)
			if !ok {
				return
			}
			if f != nil {
				s.After.Failed++
			}
		}
		rare := 2*s.After.Failed*s.Before.Replays < s.Before.Failed*s.After.Replays
		if !rare || len(s.accepted) == 1 || s.hurried() {
			return
		}
		s.say(fmt.Sprintf("%v failed in only %v, so the last step is undone", s.Schedule, s.After))
		s.accepted, s.Minimal = s.accepted[:len(s.accepted)-1], false
		last := s.accepted[len(s.accepted)-1]
		s.Schedule, s.Failure = last.schedule, last.failure
	}
}
