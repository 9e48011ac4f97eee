package reduce

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/hunt/clusters"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/interim"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// errHung is the error of a replay that has stopped recording.
var errHung = errors.New("a replay hangs")

// lateness is the time after the load and the recovery time from which a replay that still runs lingers.
const lateness = 5 * time.Second

// due returns the time in the history by which a passed replay of s has usually ended.
func (r *Run) due(s Schedule) time.Duration { return s.Limit + r.manifest.Recovery + lateness }

// wait returns Search.Wait for a run with the schedule s, whose anomaly showed at that time.
func (r *Run) wait(s Schedule, shown time.Duration) time.Duration {
	if shown <= r.due(s) {
		return 0
	}
	return shown - s.Limit
}

// An admitted replay has its place on the machine, and a number of its own.
type admitted struct {
	pass   *clusters.Pass
	number int
	target targets.Target
}

// admit implements Search.Admit.
func (r *Run) admit() bool {
	if r.waiting.Load() > 0 {
		return false
	}
	a, ok := r.enter()
	if ok {
		r.admitted <- a
	}
	return ok
}

// enter admits a replay of the run's own system. ok is false if the machine has no room for it.
func (r *Run) enter() (a admitted, ok bool) {
	pass := r.gate.Enter()
	if pass == nil {
		return a, false
	}
	return admitted{pass, int(r.replays.Add(1)), r.target}, true
}

// trial returns the trial of a, a replay of s.
func (r *Run) trial(c *conduct.Conductor, s Schedule, a admitted) (*run.Trial, error) {
	m := r.manifest
	m.ID = fmt.Sprint(m.ID, "-", a.number) // the names of containers derive from it
	m.TimeLimit, m.Quiet, m.Reigns = s.Limit, s.Quiet, s.Reigns
	if m.Quiet >= m.TimeLimit {
		m.Quiet = 0
	}
	return c.Trial(a.target, realsystem.WithOnly(m, s.Ops), s.Ops)
}

// replay implements Search.Replay.
func (r *Run) replay(search context.Context, s Schedule, whole bool, lingers func()) (Outcome, error) {
	return r.play(search, <-r.admitted, s, whole, lingers)
}

// play performs the replay a. Its other parameters are those of Search.Replay.
func (r *Run) play(search context.Context, a admitted, s Schedule, whole bool, lingers func()) (Outcome, error) {
	defer a.pass.Leave()
	// The search's deadline must reach the run as an interrupt. A run takes any other end of its context for a failure.
	ctx, cut := context.WithCancel(context.WithoutCancel(search))
	defer cut()
	defer context.AfterFunc(search, cut)()
	c := *r.conductor
	c.Store, c.Say, c.Watch, c.Logger, c.Leaves = filepath.Join(r.scratch, fmt.Sprint(a.number)), nil, nil, nil, nil
	w := &watch{run: r, pass: a.pass, due: r.due(s), lingers: func() {}}
	if r.search.Wait > 0 { // lingering says nothing about an anomaly that needs no wait
		w.lingers = sync.OnceFunc(lingers)
	}
	if !whole && !r.uncut.Load() {
		w.cut = cut
	}
	c.Meanwhile = w.begin
	tr, err := r.trial(&c, s, a)
	if err != nil {
		return Outcome{}, err
	}
	o, err := r.perform(ctx, c, tr)
	if err == errHung {
		return Outcome{}, err
	}
	if o != nil && o.RemovalError != "" {
		r.say(o.RemovalError)
	}
	interrupted := errors.Is(err, conduct.ErrInterrupted) || errors.Is(err, conduct.ErrNotJudged)
	troubled := ctx.Err() != nil && o != nil && o.Error != ""
	if troubled { // the end of an interrupted run can fail too, and leave containers
		r.say(o.Error)
	}
	named := troubled || o != nil && o.RemovalError != "" // the remedy in the message needs the run's directory
	if o != nil {
		if found, ok := r.shownIn(o); ok {
			r.repeated.Store(true)
			if !named {
				r.failed.Store(c.Store, true)
			}
			clues := cluesOf(s, o.History, symptom.In(o.History, o.Result.Anomalies), found)
			return Outcome{Run: o.Run, Ineffective: clues.Ineffective, Cut: o.Cut() != ""}, nil
		}
	}
	if err == nil || interrupted {
		if w.wasCut { // another anomaly of the same kind has ended it, or the symptom shows only later
			r.uncut.Store(true)
		}
		outcome := Outcome{Unclear: o == nil || troubled || r.unclear(s, o), Valid: o != nil && o.Verdict == checker.Valid}
		if named {
			return outcome, nil
		}
		return outcome, os.RemoveAll(c.Store)
	}
	_, unrecorded := os.Stat(c.Store)
	if unrecorded != nil || o != nil && !report.Worked(o.History) {
		return Outcome{}, failedStart{err}
	}
	return Outcome{}, err
}

// shownIn returns an anomaly of the replay o that has a wanted symptom. ok is false if there is none.
func (r *Run) shownIn(o *conduct.Outcome) (a checker.Anomaly, ok bool) {
	symptoms := symptom.In(o.History, o.Result.Anomalies)
	for _, k := range r.wanted {
		if found := symptoms.With(k); len(found) > 0 && violates(o.Result, found[0]) {
			return found[0], true
		}
	}
	return a, false
}

// wants reports whether an anomaly of this kind may have a wanted symptom.
func (r *Run) wants(kind string) bool {
	return slices.ContainsFunc(r.wanted, func(k symptom.Key) bool { return symptom.Story(kind, k.Shape) == k.Story })
}

// unclear reports whether o, a replay of s without the wanted symptom, is no evidence against that symptom either. A replay
// without faults is none if it has the wanted kind of anomaly in another shape.
func (r *Run) unclear(s Schedule, o *conduct.Outcome) bool {
	return o.Cut() != "" || o.Verdict == checker.Unknown || missedStep(o.History) || slices.ContainsFunc(o.Result.ExcusedKinds, r.wants) ||
		len(s.Ops) == 0 && slices.ContainsFunc(run.Kinds(o.Result), r.wants)
}

// perform is like c.Do, but returns errHung where that would end the process.
func (r *Run) perform(ctx context.Context, c conduct.Conductor, tr *run.Trial) (*conduct.Outcome, error) {
	type result struct {
		o   *conduct.Outcome
		err error
	}
	ended := make(chan result, 2)
	c.Exit = func() {
		dir := filepath.Join(c.Store, tr.Manifest.ID)
		r.say(fmt.Sprintf("a replay hangs. Its goroutines are in %s. Remove its containers: %s clean %s", filepath.Join(dir, runfile.Goroutines), c.Program, shell.Path(dir)))
		ended <- result{nil, errHung}
	}
	go func() {
		o, err := c.Do(ctx, tr, nil)
		ended <- result{o, err}
	}()
	first := <-ended
	return first.o, first.err
}

// A watch follows one replay. It tells the gate of the machine's load, and ends the replay once its anomaly is certain.
type watch struct {
	run    *Run
	pass   *clusters.Pass
	cut    func() // ends the replay; nil: it must reach its end
	wasCut bool

	due     time.Duration
	lingers func() // is called for each op after the time due
}

// begin implements Conductor.Meanwhile. The checks end with the first final operation.
func (w *watch) begin(ctx context.Context, _ *run.Trial, s run.Setting) (note func(histories.Op), stop func()) {
	noteChecks, stopChecks := func(histories.Op) {}, func() {}
	if w.cut != nil {
		noteChecks, stopChecks = interim.Shrinking.Watch(ctx, func(ctx context.Context) (*checker.Anomaly, time.Duration) {
			began := time.Now()
			a, _ := w.run.conductor.JudgeSoFar(ctx, s.Dir) // the check at the end reports a history that cannot be read
			return a, time.Since(began)
		}, w.found)
	}
	note = func(op histories.Op) {
		w.pass.Note(op)
		noteChecks(op)
		if op.Time.Duration() > w.due {
			w.lingers()
		}
	}
	return note, func() { stopChecks(); w.pass.Over() }
}

// found takes the first violation of the replay. Later checks would return the same one.
func (w *watch) found(a *checker.Anomaly) {
	if w.wasCut = w.run.wants(a.Kind); w.wasCut {
		w.cut()
	}
}
