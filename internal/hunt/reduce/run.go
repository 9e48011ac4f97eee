package reduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/hunt/clusters"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Shrunk is a run with fewer faults or a shorter load, as --json prints it. If no such run has failed, it is the original one.
type Shrunk struct {
	*conduct.Outcome
	Shrinking Result `json:"shrinking"`
}

// Unrepeated is the error of a run whose anomaly no replay has shown again. Neither the user nor torture is at fault.
type Unrepeated string

func (u Unrepeated) Error() string { return string(u) }

// Options are the settings of a Run. The zero value suits the command shrink.
type Options struct {
	// Find is the find of a hunt whose anomaly the replays must show. They then include a control without
	// faults. nil: the anomaly that the run's explanation tells.
	Find     *hunts.Group
	Clusters int // the greatest number of replays at once; 0: as many as the machine bears
}

// A Run is a failed run in containers, and plays schedules with its settings. In each replay, clients
// run the workload anew.
type Run struct {
	conductor *conduct.Conductor
	target    targets.Target
	system    *system.System // nil for a built-in target
	dir       string
	original  *conduct.Outcome
	manifest  store.Manifest // of a replay
	search    Search
	wanted    []symptom.Key // a replay fails if it shows one of them

	gate     *clusters.Gate
	admitted chan admitted // from admit to replay
	replays  atomic.Int64  // that enter has counted
	waiting  atomic.Int64  // number of controls that wait for room
	scratch  string        // folder with a store for each replay
	failed   sync.Map      // has the stores of the replays that have shown the anomaly, unless a message has named them
	repeated atomic.Bool   // some replay has shown the anomaly
	uncut    atomic.Bool   // replays must reach their end
	saying   sync.Mutex
}

// Open returns the run in dir, whose trial and history are tr and h. It returns an error unless its
// stored verdict is invalid, and c admits it.
func Open(c *conduct.Conductor, tr *run.Trial, h histories.History, dir string, options Options) (*Run, error) {
	dir = filepath.Clean(dir)
	if err := realsystem.CheckRepeatable(dir); err != nil {
		return nil, err
	}
	var stored conduct.Outcome
	if err := store.Dir(dir).Load(store.ResultName, &stored); err != nil {
		return nil, fmt.Errorf("%w. Judge the run first: %s check %s", err, c.Program, shell.Path(dir))
	}
	if stored.Verdict != checker.Invalid {
		return nil, fmt.Errorf("%s is %s: only a run with an anomaly can be shrunk", dir, stored.Verdict)
	}
	outside := func(a checker.Anomaly) bool {
		return slices.ContainsFunc(a.Ops, func(i int) bool { return i < 0 || i >= h.Len() })
	}
	anomalies := slices.DeleteFunc(slices.Clone(stored.Result.Anomalies), func(a checker.Anomaly) bool { return !violates(stored.Result, a) })
	if len(anomalies) == 0 || h.Len() == 0 || slices.ContainsFunc(anomalies, outside) {
		return nil, fmt.Errorf("%s: the result does not fit the history. Judge the run again: %s check %s", dir, c.Program, shell.Path(dir))
	}
	err := c.Admit(tr, dir)
	if err != nil {
		return nil, err
	}
	a := story.ExplainedFirst(story.Run{History: h, Checker: stored.Result.Checker, Foreign: tr.Manifest.System}, anomalies)[0]
	if options.Find != nil {
		own, ok := options.Find.AnomalyIn(h, anomalies)
		if !ok {
			return nil, fmt.Errorf("the result of %s has no example of this find, so replays could not recognize it. Read the run's logs", dir)
		}
		a = own
	}
	m, script := run.RecordedFaults(tr.Manifest, h, tr.Target.Primary)
	m.ID, m.TimeLimitMax, m.End, m.Done = filepath.Base(dir)+"-shrunk", 0, 0, nil
	symptoms, whole := symptom.In(h, anomalies), Schedule{script, m.TimeLimit, m.Quiet, m.Reigns}
	stored.Run, stored.Repeat, stored.History = dir, realsystem.RepeatCommand(c.Program, dir), h
	r := &Run{
		conductor: c, target: tr.Target, system: tr.System, dir: dir, original: &stored, manifest: m, wanted: options.wanted(symptoms, a),
		gate: clusters.NewGate(tr.System, options.Clusters), admitted: make(chan admitted, clusters.Most),
	}
	r.search = Search{
		Whole: whole, Clues: cluesOf(whole, h, symptoms, a), Load: min(whole.Limit, lastRequest(h)+m.Quiet), Control: options.Find != nil,
		Replay: r.replay, Admit: r.admit, Crowded: r.gate.Crowded, Say: r.say,
	}
	r.search.Wait = r.wait(r.search.Whole, r.search.Clues.Shown)
	return r, nil
}

// wanted returns the symptoms by which a replay repeats the anomaly a of a run with these symptoms.
//
// A stale read is one way to have no linearization, and the timing decides which of the two a replay shows. Without a shape,
// they are different symptoms. A stale read then repeats a missing linearization too, if the run has both.
// A hunt's find needs its own symptom, since the other may be known.
func (o Options) wanted(symptoms symptom.Run, a checker.Anomaly) []symptom.Key {
	own, stale := symptoms.Of(a), symptom.Key{Story: "stale-read"}
	if o.Find == nil && own == (symptom.Key{Story: kinds.Nonlinearizable}) && symptoms.With(stale) != nil {
		return []symptom.Key{own, stale}
	}
	return []symptom.Key{own}
}

// violates reports whether a is among the anomalies that make the result r invalid.
func violates(r checker.Result, a checker.Anomaly) bool {
	return r.Verdict == checker.Invalid && slices.Contains(run.Kinds(r), a.Kind)
}

// lastOp returns the op of h at which a shows.
func lastOp(h histories.History, a checker.Anomaly) int {
	if len(a.Ops) == 0 || fact.AtEnd.In(a.Facts) {
		return h.Len() - 1
	}
	return slices.Max(a.Ops)
}

// lastRequest returns the time of the last request of the load in h.
func lastRequest(h histories.History) time.Duration {
	for i := h.Len() - 1; i >= 0; i-- {
		if h.Process(i).Client() && h.Type(i) == histories.Invoke && !h.Final(i) && h.Ext(i, histories.Aftermath) == nil {
			return h.Time(i).Duration()
		}
	}
	return 0
}

// tookEffect reports whether f, a fault of h, may have had an effect by the op last. That includes an unverified fault that
// has struck only some of its victims, or whose victims could not be observed.
func tookEffect(h histories.History, line *timeline.Timeline, f timeline.Fault, last int) bool {
	switch traits, done := f.Traits(), h.Pair(f.Inject); {
	case f.Failed || f.Inject > last:
		return false
	case f.Verified:
		return true
	case traits.Crashes:
		return slices.ContainsFunc(line.Crashes, func(c timeline.Crash) bool {
			return c.Kind == f.Kind && slices.Contains(f.Targets, c.Node) && f.Inject < c.From && c.From <= last
		})
	case traits.Admin || traits.Graceful || done < 0: // the system carries out the first two, and may break as it does
		return true
	default:
		e, _ := histories.Decode[nemesis.Evidence](h.At(done))
		return len(e.Checks) == 0 || slices.ContainsFunc(e.Checks, func(c nemesis.Check) bool { return c.OK })
	}
}

// cluesOf returns the clues of the anomaly a, which is one of the symptoms of h. h is a run of s.
func cluesOf(s Schedule, h histories.History, symptoms symptom.Run, a checker.Anomaly) Clues {
	if crash, announced := symptoms.Announced(a); announced {
		a = crash
	}
	last := lastOp(h, a)
	edges, node := []int{last}, ""
	switch d := symptoms.Damage(a); {
	case d.Shape != "" && d.To == histories.Never:
		edges, node = []int{d.From}, d.Node
	case d.Shape != "" || d.Unit == extent.Requests:
		edges, node = []int{d.From, d.To}, d.Node
	case symptom.IsCrash(a.Kind) && len(a.Ops) > 0: // the further ops are crashes after restarts
		last = slices.Min(a.Ops)
		edges, node = []int{last}, h.Process(last).String()
	case len(a.Ops) > 0:
		edges = []int{slices.Min(a.Ops), last}
	}
	clues := Clues{Shown: h.Time(last).Duration(), Node: node}
	for _, op := range edges {
		clues.Edges = append(clues.Edges, h.Time(op).Duration())
	}
	line := timeline.Of(h)
	for _, planned := range s.Faults() {
		if !slices.ContainsFunc(line.Faults, func(f timeline.Fault) bool { return f.ID == planned.ID && tookEffect(h, line, f, last) }) {
			clues.Ineffective = append(clues.Ineffective, planned.ID)
		}
	}
	return clues
}

func (r *Run) say(line string) {
	r.saying.Lock()
	defer r.saying.Unlock()
	if r.conductor.Say != nil {
		r.conductor.Say(line)
	}
}

// Shrink shrinks r, and starts no replay after the time limit. If the result is smaller than r, Shrink stores a failed
// replay of it beside r, with the suffix -shrunk. It removes the other replays, except those in which torture failed.
//
// Shrunk.Shrinking counts the replays even if none has failed. Shrunk.Outcome is nil if there is no result, and there may be a
// result beside an error. If the error is an Unrepeated, no replay has shown the anomaly.
func (r *Run) Shrink(ctx context.Context, limit time.Duration) (small Shrunk, err error) {
	c, dir := r.conductor, r.dir
	if r.scratch, err = os.MkdirTemp(filepath.Dir(dir), ".shrink-*"); err != nil {
		return small, err
	}
	defer r.clean()
	if c.Leaves != nil {
		c.Leaves(c.Program + " clean lists the leftovers of the replays")
		defer c.Leaves("")
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	controls := r.startControls(limited)
	res, err := r.search.Shrink(limited)
	if res.Run == "" { // passed controls would mean nothing
		cancel()
	}
	controlled := controls()
	res.OldAlone, res.NewAlone, res.Order, res.Reversed = controlled.OldAlone, controlled.NewAlone, controlled.Order, controlled.Reversed
	if res.Run != "" && r.search.Whole.changesVersions() && !res.Schedule.changesVersions() { // that failure had the old version alone
		res.OldAlone.Failed++
		res.OldAlone.Replays++
	}
	failed := res.Run
	small.Shrinking = res
	small.Shrinking.Run = "" // until the run is kept
	switch {
	case failed != "":
	case ctx.Err() != nil:
		return small, conduct.ErrInterrupted
	case err != ErrNotRepeated:
		return small, err
	case res.Replays > 0 && res.Before.Replays == 0:
		return small, Unrepeated(fmt.Sprintf("%s: no replay of its faults had a clear result. Try again on an idle machine, or raise --limit", dir))
	case res.Replays < hopeMax:
		return small, Unrepeated(fmt.Sprintf("%s: the time was up after %s, and none had shown the anomaly. Raise --limit", dir, plural.Count(res.Replays, "replay")))
	default:
		return small, Unrepeated(fmt.Sprintf("%s failed again in none of %s, which is too rare to shrink it. A hunt with its kinds of faults may find a better run", dir, plural.Count(res.Replays, "replay")))
	}
	var unkept error
	if small.Outcome = r.original; !res.Original {
		small.Outcome, unkept = keep(context.WithoutCancel(ctx), c, failed, r.placeOf(failed), ctx.Err() != nil)
	}
	if small.Outcome == nil {
		small.Shrinking = Result{} // its counts would say that no replay has failed
	} else {
		small.Shrinking.describe(small.Outcome, r.manifest.Services)
	}
	return small, errors.Join(err, unkept)
}

// describe sets the run of r to o, and names the faults as o has had them. Their victims may differ from those in
// the schedule, since the faults of a replay follow the leader.
func (r *Result) describe(o *conduct.Outcome, services nodename.Services) {
	r.Run = o.Run
	played := Schedule{Ops: run.Schedule(o.History)}.Faults()
	for _, f := range r.Schedule.Faults() {
		if i := slices.IndexFunc(played, func(p nemesis.Fault) bool { return p.ID == f.ID }); i >= 0 {
			f = played[i]
		}
		r.Faults, r.Kinds = append(r.Faults, services.Annotate(faultName(f))), append(r.Kinds, string(f.Kind))
	}
}

// faultName returns a phrase such as "kill of n1 and n2", or "maintenance (compact) of n3".
func faultName(f nemesis.Fault) string {
	name := string(f.Kind)
	if detail := cmp.Or(f.Params.F, f.Params.Shape); detail != "" {
		name += " (" + detail + ")"
	}
	if len(f.Targets) > 0 {
		name += " of " + plural.List(f.Targets, "and")
	}
	if t := f.Params.Trigger; t != nil {
		name += " " + clusters.TriggerPhrase(t.On)
	}
	return name
}

// placeOf returns the directory in which a failed replay is kept as the result. A replay stays where it is if a
// message has named its directory, such as the remedy for a cluster that was not removed.
func (r *Run) placeOf(replay string) string {
	if _, movable := r.failed.Load(filepath.Dir(replay)); !movable {
		return replay
	}
	return unusedName(r.dir + "-shrunk")
}

// unusedName returns dir, or a variant of it if dir exists. A run may show several finds, each with its own shrunk run.
func unusedName(dir string) string {
	name := dir
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s-%d-shrunk", strings.TrimSuffix(dir, "-shrunk"), n)
	}
}

// keep moves a run, and judges it again, since its reports name its directory. interrupted means that the user has
// ended the search. Otherwise a replay that the search has cut has ended as planned, so its state becomes complete.
// The mark in its history still tells the checkers that the final operations are missing.
func keep(ctx context.Context, c *conduct.Conductor, from, to string, interrupted bool) (*conduct.Outcome, error) {
	if from != to {
		if err := os.Rename(from, to); err != nil {
			return nil, err
		}
	}
	tr, opened, err := c.Open(to)
	if err != nil {
		return nil, err
	}
	cut := c.CutShort(to, opened.History.Len())
	if cut == conduct.ErrInterrupted && !interrupted {
		cut = nil
	}
	return c.JudgeBy(ctx, realsystem.JudgeOf(tr.System), tr, to, cut)
}

func (r *Run) clean() {
	for store := range r.failed.Range {
		os.RemoveAll(store.(string))
	}
	os.Remove(r.scratch) // fails if it has a run that a message has named
}
