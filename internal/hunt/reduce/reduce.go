// Package reduce shrinks the faults and the load of a failed run in containers. A replay there fails only with some
// probability, and takes real time. So one equal anomaly accepts a smaller schedule, and only several
// clean replays reject it. The likeliest small schedules come first, and several replays may run at once.
package reduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt/hunts"
)

// An Outcome is the result of one replay.
type Outcome struct {
	Run string // the directory of a replay that has shown the anomaly, or ""
	// Ineffective has the IDs of the schedule's faults that had not taken effect when the anomaly showed.
	Ineffective []string
	Cut         bool // the replay was ended as soon as the anomaly was certain
	Unclear     bool // the replay has neither shown the anomaly nor passed, as on an overloaded machine
	Valid       bool // the replay has had no anomaly at all, and was not vacuous
}

// A failedStart is the error of a replay that ended before its first operation. Only such a replay is repeated.
type failedStart struct{ error }

// A Search shrinks one failed run.
type Search struct {
	Whole Schedule
	Clues Clues
	// Load is the time for which the load of the original run has lasted. It is below Whole.Limit if the run ended early.
	Load time.Duration
	// Wait is the time from the end of the load until the anomaly showed in the original run. It is 0 if the anomaly showed
	// before a replay would linger.
	Wait time.Duration
	// Control asks for a replay without faults, even if the search does not expect that to fail.
	Control bool
	// Replay plays a schedule once. Unless whole is set, it may end once the anomaly is certain. It is called concurrently.
	// It calls lingers, from any goroutine, once the replay lasts longer than a passed one.
	Replay func(ctx context.Context, s Schedule, whole bool, lingers func()) (Outcome, error)
	// Admit reports whether the machine bears another replay. If so, a call of Replay follows at once.
	Admit func() bool
	// Crowded reports whether a replay has ever been admitted before the last operation of another.
	Crowded func() bool
	Say     func(string) // gets a line after each replay
}

// Result is the smallest schedule that a search has seen failing. Its Faults and Kinds are the caller's to fill in.
type Result struct {
	hunts.Examination
	Schedule Schedule `json:"-"`
}

// String returns the sentences that end the output of the command shrink.
func (r Result) String() string {
	replays := plural.Count(r.Replays, "replay")
	if r.Original {
		return fmt.Sprintf("no shrunk run is stored, since the search found no smaller one in %s. %v", replays, r.Examination)
	}
	return fmt.Sprintf("shrunk to %v, after %s. %v", r.Schedule, replays, r.Examination)
}

// ErrNotRepeated is the error of a schedule whose replays have not shown the anomaly.
var ErrNotRepeated = errors.New("no replay has shown the anomaly again")

const (
	// confirmations is the number of replays that measure how often the result fails.
	confirmations = 5
	// The search gives up if none of its first hopeMax replays fails. After as many without a clear result, it only measures its result.
	hopeMax = 12
	// effectiveTries is the number of replays that try a failed schedule without its ineffective faults, before all others.
	effectiveTries = 2
	// errorsMax is the number of replays in a row that may fail to start.
	errorsMax = 3
	// admitEvery is the interval at which the search asks whether another replay may start.
	admitEvery = 250 * time.Millisecond
	// chooseEvery is the interval at which the search chooses anew while no replay is admitted. The choice depends on the time left.
	chooseEvery = 3 * time.Second
)

// A trial is a replay of the search.
type trial struct {
	parts    selection
	began    time.Time
	confirms bool // its parts had failed or were lingering before it began
	cancel   context.CancelFunc
	dropped  bool // the search has cancelled it, since a smaller schedule has failed
	// lingers reports that the replay waits for a late system. It will probably fail, but only after minutes.
	lingers atomic.Bool

	Outcome
	err  error
	took time.Duration
}

// state is the progress of a Search.
type state struct {
	Search
	prior    map[int]float64
	likely   selection // the parts that took effect up to the end of the damage
	smallest selection // that has failed, at first in the original run
	longest  Schedule  // of all parts that may matter
	kept     *trial    // a failed replay of smallest, or nil

	loads map[string]time.Duration // the results of load so far, since each choice of a replay compares many

	planned       []selection // come before all other trials
	running, done []*trial
	changed       chan struct{} // gets a value when a trial begins to linger
	slow          bool          // a lingering replay has passed, so lingering says nothing about this system
	unfinished    []selection   // of the lingering replays that the time limit has ended
	overhead      time.Duration // the expected time of a whole replay beside its load, if possible of a failed one
	failedStarts  int           // in a row
	secondTries   int
	unclear       int // the number of replays without a clear result
	err           error
}

// Shrink removes faults and load as long as the rest fails, and measures how often the result does. If ctx has a
// deadline, the search leaves time for that measure. No replay is in progress when Shrink returns.
//
// The counts of the result are valid with any error, and its schedule is valid if it names a run.
// Until a replay has failed, the search expects the wait of the original run, but at most half of the time limit. It starts
// no replay with less time left.
func (search Search) Shrink(ctx context.Context) (Result, error) {
	s := &state{Search: search, loads: map[string]time.Duration{}, changed: make(chan struct{}, 1)}
	s.Wait = min(s.Wait, timeLeft(ctx)/2) // a replay may show the anomaly sooner, so some must start
	s.overhead = s.Wait
	s.smallest, s.likely, s.prior = s.Clues.suspects(s.Whole)
	s.planned, s.longest = []selection{s.likely}, s.Whole.only(s.smallest).until(s.Clues.Shown)
	if s.Control && s.likely.faults() > 0 {
		if small, ok := s.belief(nil).best(s.duration, timeLeft(ctx)); ok && small.faults() > 0 {
			s.planned = append(s.planned, small)
		}
		s.planned = append(s.planned, selection{idle})
	}
	ended := make(chan *trial)
	for {
		parts, wanted := s.next(ctx)
		if !wanted && len(s.running) == 0 {
			break
		}
		if t, admitted := s.await(ctx, wanted, ended); t != nil {
			s.end(ctx, t)
		} else if admitted {
			s.start(ctx, parts, ended)
		}
	}
	waited := s.kept != nil && s.kept.lingers.Load()
	if s.kept == nil {
		s.err = cmp.Or(s.err, ErrNotRepeated)
		s.overhead, waited = max(s.overhead, search.Wait), len(s.unfinished) > 0
	}
	if deadline, limited := ctx.Deadline(); limited && waited {
		s.discount(deadline)
	}
	return s.result(), s.err
}

// await returns the next trial that ends. If a further replay is wanted, it also returns as soon as one is admitted, or
// it has become too late for one. It returns nil and false if a trial begins to linger, or after chooseEvery.
func (s *state) await(ctx context.Context, wanted bool, ended <-chan *trial) (t *trial, admitted bool) {
	if !wanted {
		select {
		case t = <-ended:
		case <-s.changed:
		}
		return t, false
	}
	for chosen := time.Now(); timeLeft(ctx) > s.overhead && time.Since(chosen) < chooseEvery; {
		if s.Admit() {
			return nil, true
		}
		select {
		case t := <-ended:
			return t, false
		case <-s.changed:
			return nil, false
		case <-time.After(admitEvery):
		}
	}
	return nil, false
}

// timeLeft returns the time until ctx ends.
func timeLeft(ctx context.Context) time.Duration {
	if ctx.Err() != nil {
		return 0
	}
	if deadline, limited := ctx.Deadline(); limited {
		return time.Until(deadline)
	}
	return math.MaxInt64
}

// duration returns the expected time of a whole replay of these parts.
func (s *state) duration(parts selection) time.Duration { return s.load(parts) + s.overhead }

// load returns the duration of the load in the schedule of these parts.
func (s *state) load(parts selection) time.Duration {
	key := fmt.Sprint(parts)
	if _, known := s.loads[key]; !known {
		s.loads[key] = s.schedule(parts).Limit
	}
	return s.loads[key]
}

// schedule returns the schedule that has only these parts.
func (s *state) schedule(parts selection) Schedule {
	long := s.Whole.only(parts).until(s.Clues.Shown)
	if parts.faults() == 0 { // the control lasts as long as any schedule with faults
		long.Limit, long.Quiet = s.longest.Limit, s.longest.Quiet
	}
	if slices.Contains(parts, idle) {
		return long
	}
	return long.brief()
}

// failing reports whether t, a trial in progress, will probably fail.
func (s *state) failing(t *trial) bool { return t.lingers.Load() && !t.dropped && !s.slow }

// presumed returns the smallest selection that has failed, or that will probably fail in one of these trials.
// ok is false if there is none, and parts are then those of the original run.
func (s *state) presumed(running []*trial) (parts selection, ok bool) {
	parts, ok = s.smallest, s.kept != nil
	for _, t := range running {
		if s.failing(t) && t.parts.within(s.smallest) && (!ok || t.parts.size() < parts.size()) {
			parts, ok = t.parts, true
		}
	}
	return parts, ok
}

// belief returns the belief about the presumed selection. It takes the trials in assumed as passed, unless they will probably fail.
func (s *state) belief(assumed []*trial) belief {
	parts, _ := s.presumed(assumed)
	failures, passed := 0, []selection(nil)
	for _, t := range slices.Concat(s.done, assumed) {
		switch inProgress := slices.Contains(assumed, t); {
		case inProgress && t.dropped: // it will have no result
		case inProgress && s.failing(t), !inProgress && t.Run != "":
			failures++
		case inProgress && parts.within(t.parts): // it tests no removal, so its pass would only suggest that the failure is rare
		case inProgress || !t.Unclear:
			passed = append(passed, t.parts)
		}
	}
	if s.load(parts)-s.load(parts.without(selection{idle})) < margin { // a load that is hardly shorter is not worth a replay
		parts = parts.without(selection{idle})
	}
	return newBelief(parts, s.prior, failures, passed)
}

// next returns the parts for the next replay. wanted is false if no replay should start now.
func (s *state) next(ctx context.Context) (parts selection, wanted bool) {
	begun, left := len(s.done)+len(s.running), timeLeft(ctx)
	if left <= s.overhead || s.err != nil || s.unclear >= hopeMax+confirmations || s.kept == nil && begun >= hopeMax {
		return nil, false
	}
	if len(s.planned) > 0 {
		return s.planned[0], true
	}
	// Replays in progress count as passed unless they linger, so that those beside them try other parts.
	smaller, open := s.belief(s.running).best(s.duration, left)
	result, failed := s.presumed(s.running)
	if !failed {
		return s.hopeful(smaller, open, begun), true
	}
	repeat := func(t *trial) bool { return t.confirms && slices.Equal(t.parts, result) }
	repeats := s.frequency(repeat).Replays
	for _, t := range s.running {
		if repeat(t) && !t.dropped {
			repeats++
		}
	}
	spare := left - s.duration(result) // after a replay that measures the result
	busy := s.duration(smaller)
	if s.Crowded() { // a repeat can start while another replay lingers
		busy -= min(s.Wait, s.overhead)
	}
	if hurried := repeats < 2 && spare >= 0 && spare < busy; open && !hurried && s.unclear < hopeMax {
		return smaller, true
	}
	// A replay that fails may end early, so it is worth a start even if a whole one is a little too long.
	return result, repeats < confirmations && left >= s.duration(result)*3/4
}

// hopeful returns the parts for the next replay while none has failed. begun is the number of replays so far.
func (s *state) hopeful(smaller selection, open bool, begun int) selection {
	switch {
	case open && begun%2 == 1:
		return smaller
	case begun%4 == 0: // the clues may mislead
		return s.smallest
	}
	return s.likely
}

func (s *state) start(ctx context.Context, parts selection, ended chan<- *trial) {
	s.planned = s.planned[min(1, len(s.planned)):]
	result, failed := s.presumed(s.running)
	t := &trial{parts: parts, began: time.Now(), confirms: failed && slices.Equal(parts, result)}
	ctx, t.cancel = context.WithCancel(ctx)
	s.running = append(s.running, t)
	// One whole replay of the result is the better evidence, and shows how long a replay takes.
	schedule, whole := s.schedule(parts), t.confirms && (s.kept == nil || s.kept.Cut)
	go func() {
		defer t.cancel()
		outcome, err := s.Replay(ctx, schedule, whole, func() {
			t.lingers.Store(true)
			select {
			case s.changed <- struct{}{}:
			default:
			}
		})
		t.Outcome, t.err, t.took = outcome, err, time.Since(t.began)
		ended <- t
	}()
}

// end takes the result of a trial.
func (s *state) end(ctx context.Context, t *trial) {
	s.running = slices.DeleteFunc(s.running, func(other *trial) bool { return other == t })
	switch {
	case t.Run == "" && ctx.Err() != nil && t.lingers.Load() && !t.dropped:
		s.unfinished = append(s.unfinished, t.parts)
		return
	case t.Run == "" && (t.dropped || ctx.Err() != nil):
		return
	case t.Run == "" && t.err != nil:
		s.fail(t)
		return
	}
	s.done, s.failedStarts = append(s.done, t), 0
	s.slow = s.slow || t.lingers.Load() && t.Run == "" && !t.Unclear
	s.learnOverhead(t)
	result := "passed"
	if t.Run != "" {
		result = "failed"
		s.accept(t)
	} else if t.Unclear {
		result, s.unclear = "had no clear result", s.unclear+1
	}
	s.Say(fmt.Sprintf("replay %d, with %v: %s", len(s.done), s.schedule(t.parts), result))
}

// learnOverhead takes the duration of a trial that has ended. A failed replay may last minutes longer than a passed one,
// so a pass counts only until the duration of a failure is known.
func (s *state) learnOverhead(t *trial) {
	if s.kept == nil && t.Run != "" && (t.Cut || !t.lingers.Load()) { // the anomaly can show without the wait
		s.overhead, s.Wait = s.overhead-s.Wait, 0
	}
	switch measured := max(0, t.took-s.load(t.parts)); {
	case t.Cut:
	case t.Run != "", s.kept != nil && s.kept.Cut:
		s.overhead = measured
	case s.kept == nil && t.lingers.Load():
		s.overhead = max(measured, s.Wait)
	case s.kept == nil:
		s.overhead = measured + s.Wait
	}
}

// discount marks as unclear the passed replays that began too late to fail before the deadline. If a failure takes
// much longer than a pass, these would lower the rates.
func (s *state) discount(deadline time.Time) {
	for _, t := range s.done {
		t.Unclear = t.Unclear || t.Run == "" && t.began.Add(s.duration(t.parts)).After(deadline)
	}
}

// fail takes the error of a trial. Any error but a rare failed start ends the search.
func (s *state) fail(t *trial) {
	if s.failedStarts++; s.failedStarts < errorsMax && errors.As(t.err, new(failedStart)) {
		s.secondTries++
		s.planned = slices.Insert(s.planned, 0, t.parts)
		s.Say(fmt.Sprintf("a replay did not start, and is repeated: %v", t.err))
		return
	}
	s.err = cmp.Or(s.err, t.err)
	s.drop(func(*trial) bool { return true })
}

// accept takes a trial that has failed.
func (s *state) accept(t *trial) {
	same := slices.Equal(t.parts, s.smallest)
	if s.kept != nil && t.parts.size() >= s.smallest.size() && !(same && t.tellsMore(s.kept)) {
		return
	}
	if s.kept == nil || !same { // the first failure of a schedule is no repeat, even if a lingering replay has preceded it
		for _, other := range slices.Concat(s.done, s.running) {
			other.confirms = other.confirms && (other.began.After(t.began) || !slices.Equal(other.parts, t.parts))
		}
	}
	s.smallest, s.kept = t.parts, t
	ineffective := s.Whole.indices(t.Ineffective)
	for _, part := range ineffective {
		s.prior[part] = latePrior
	}
	// Only the control can still tell something new among the replays that are not smaller.
	useless := func(parts selection) bool {
		isControl := s.Control && parts.faults() == 0 && s.smallest.faults() > 0
		return !parts.within(s.smallest) && !isControl
	}
	s.planned = slices.DeleteFunc(s.planned, useless)
	s.drop(func(other *trial) bool { return useless(other.parts) })
	if len(ineffective) > 0 {
		s.planned = slices.Insert(s.planned, 0, slices.Repeat([]selection{t.parts.without(ineffective)}, effectiveTries)...)
	}
}

// tellsMore reports whether t is better evidence than other. Both are failed replays of one schedule.
func (t *trial) tellsMore(other *trial) bool {
	own, others := len(t.Ineffective), len(other.Ineffective)
	return own < others || own == others && other.Cut && !t.Cut
}

// drop cancels some of the trials in progress.
func (s *state) drop(which func(*trial) bool) {
	for _, t := range s.running {
		if which(t) {
			t.dropped = true
			t.cancel()
		}
	}
}

// frequency returns how often some of the ended trials have failed. Those without a clear result do not count.
func (s *state) frequency(which func(*trial) bool) (f hunts.Frequency) {
	for _, t := range s.done {
		if t.Run != "" && which(t) {
			f.Failed++
		}
		if !t.Unclear && which(t) {
			f.Replays++
		}
	}
	return f
}

func (s *state) result() Result {
	r := Result{Examination: hunts.Examination{
		Replays: len(s.done), SecondTries: s.secondTries,
		Before: s.frequency(func(t *trial) bool { return s.likely.within(t.parts) }),
		Control: s.frequency(func(t *trial) bool {
			return t.parts.faults() == 0 && s.load(t.parts) >= s.load(s.smallest)
		}),
	}}
	if s.kept == nil {
		return r
	}
	r.Run, r.Schedule = s.kept.Run, s.schedule(s.smallest)
	r.Removed = len(s.Whole.Faults()) - s.smallest.faults()
	r.Original = r.Removed == 0 && r.Schedule.Limit+margin > s.Load
	fewer := func(parts selection) bool { return parts.faults() < s.smallest.faults() }
	r.Minimal = s.belief(nil).settled(s.smallest.without(selection{idle})) && !slices.ContainsFunc(s.unfinished, fewer)
	r.After = s.frequency(func(t *trial) bool { return t.confirms && slices.Equal(t.parts, s.smallest) })
	r.Total = s.frequency(func(t *trial) bool { return slices.Equal(t.parts, s.smallest) })
	if !s.kept.Cut {
		r.Duration = s.kept.took
	}
	return r
}
