package clusters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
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
	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/pinned"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
)

// Config describes the runs of a Pool.
type Config struct {
	KeepGoing bool // a find does not end the hunt
	// Clusters is the number of runs at once. With 0, it begins at one and follows the machine's load.
	Clusters int
	// Args returns the arguments with which this program performs the run of a seed, and prints its outcome as JSON.
	Args    func(seed uint64) []string
	Store   string        // the folder in which these runs create their directories
	Limit   time.Duration // of one run; 0: none
	Program string        // the beginning of the commands that repeat a run
	Limits  store.Limits
	Known   func(hunt.Seed) bool // see hunt.Hunt.Known
	Say     func(string)         // gets a line about each run; it is not called concurrently

	KnownKinds []string // the kinds of anomalies that Known may accept; a run ends its load only for others
}

// A Pool performs the runs of a hunt in containers. It keeps each run that is not proven valid.
type Pool struct {
	cfg  Config
	keys *hunted.Keys // nil unless the runs are the rounds of a soak

	whole context.Context // of the hunt, without its time limit

	mu       sync.Mutex
	outcomes map[uint64]*conduct.Outcome // by seed, until Judged
	first    *conduct.Outcome            // of the lowest seed with a find, without its history
	found    []string                    // the kinds of anomalies that runs have shown, except for crashes
	notices  []string                    // those of the first starts, which the user has seen
	pace     *pacer
	peak     int  // greatest number of runs at once so far
	verdicts bool // some run has reached its end
	failures int  // runs that have not
	hopeless bool // a run of each cluster has failed, and none has had a verdict
}

// NewPool returns the Pool for one hunt.
func NewPool(cfg Config) *Pool {
	return &Pool{cfg: cfg, pace: newPacer(), outcomes: map[uint64]*conduct.Outcome{}}
}

// Equip gives h a worker for each cluster that the pool may reach.
func (p *Pool) Equip(ctx context.Context, h *hunt.Hunt) {
	p.whole = ctx
	h.Workers = hunt.Workers{Count: cmp.Or(p.cfg.Clusters, Most), Start: func() (hunt.Worker, error) { return worker{p}, nil }}
	h.SeedLimit = math.MaxInt64 // Config.Limit holds for each try of a seed
}

// Capacity returns the number of clusters that may run now.
func (p *Pool) Capacity() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.cfg.Clusters > 0:
		return p.cfg.Clusters
	case p.pace.admits(time.Now()):
		return len(p.pace.runs) + 1
	}
	return len(p.pace.runs)
}

// Judged returns the outcome of a seed's run, or nil, and forgets it. abort reports whether further runs
// would be wasted: the hunt has its result, or they would fail too.
func (p *Pool) Judged(s hunt.Seed) (o *conduct.Outcome, abort bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	o = p.outcomes[s.Seed]
	delete(p.outcomes, s.Seed)
	for _, kind := range s.Kinds {
		if s.Verdict == checker.Invalid && !symptom.IsCrash(kind) && !slices.Contains(p.found, kind) {
			p.found = append(p.found, kind)
		}
	}
	found := s.Verdict == checker.Invalid && !s.Known
	if found && o != nil && (p.first == nil || s.Seed < p.first.Manifest.Seed) {
		p.first = new(*o)
		p.first.History = histories.History{}
	}
	return o, (found || s.Error != "") && !p.cfg.KeepGoing || p.hopeless
}

// familiarKinds returns the kinds of anomalies for which a run keeps its load. If a rediscovery ended the load, a frequent defect
// would hide the rarer ones that need the same settings. A crash still ends it, since the run lacks a node from then on.
func (p *Pool) familiarKinds() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(p.cfg.KnownKinds, p.found)
}

// Finish adds the run of the first find to t.
func (p *Pool) Finish(_ context.Context, t *hunt.Tally, _ *hunts.Recorder) {
	if p.first != nil && p.complete(p.first) == nil { // the tally names the seed in any case
		t.Run = p.first
	}
}

type worker struct{ *Pool }

func (worker) Close() {}

// Simulate performs the run of the requested seed. If the hunt's own load may have cost that run its verdict, the
// seed runs again alone.
func (w worker) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	w.begin(r.Manifest.Seed)
	res, o := w.try(ctx, r.Manifest)
	excused := w.counted(res) == checker.Unknown && slices.ContainsFunc(res.Excused, isViolation) && res.Error == ""
	if excused && w.awaitAlone(ctx, res) {
		res, o = w.repeat(ctx, res, o)
	}
	w.release(ctx, res, o)
	return res, nil
}

// try performs the run m, and deletes it unless it is to be kept. A real system may fail to start now and then,
// so a failed start may get a second try. A later failure gets none, since it may be the only sign of a rare defect.
func (w worker) try(ctx context.Context, m store.Manifest) (hunt.Seed, *conduct.Outcome) {
	seed := m.Seed
	earlier, failedStart := len(w.storedRuns(seed)), ""
	o, err := w.perform(ctx, m)
	if errors.As(err, new(proc.Failure)) && ctx.Err() == nil && w.neverBegan(seed, o, earlier) && w.mayRetry() {
		failedStart, _, _ = strings.Cut(err.Error(), "\n")
		w.say(fmt.Sprintf("seed %d gets a second try: %s", seed, failedStart))
		o, err = w.perform(ctx, m)
	}
	res := seedOf(seed, o)
	isFind := w.counted(res) == checker.Invalid
	switch {
	case errors.As(err, new(proc.Failure)) && (isFind || ctx.Err() != nil): // the tally will not have this error
		w.say(fmt.Sprintf("seed %d: %v", seed, err))
	case err != nil:
	case o.RemovalError != "": // the run is kept, since the remedy names its directory
		w.say(fmt.Sprintf("seed %d: %s", seed, o.RemovalError))
	case provenValid(res), ctx.Err() != nil && o.State == store.Interrupted && !isFind:
		err, res.Run = os.RemoveAll(o.Run), ""
	}
	if err != nil && !isFind {
		res = hunt.Seed{Seed: seed, Error: err.Error(), Excused: res.Excused}
	}
	res.Manifest, res.FailedStart = m, failedStart
	return res, o
}

// counted returns the verdict with which a seed counts in the hunt. Known finds do not affect it.
func (p *Pool) counted(s hunt.Seed) checker.Verdict {
	if s = s.Counted(p.cfg.Known); s.Known {
		return checker.Valid
	}
	return s.Verdict
}

func provenValid(s hunt.Seed) bool { return s.Verdict == checker.Valid && len(s.Unproven) == 0 }

// neverBegan reports whether a failed run ended before its first operation, and without an anomaly. o is
// its outcome, or nil. earlier is the number of runs that the store had of the seed before.
func (p *Pool) neverBegan(seed uint64, o *conduct.Outcome, earlier int) bool {
	if o == nil { // a process that hangs or crashes under load prints no outcome either, but leaves a directory
		return len(p.storedRuns(seed)) == earlier
	}
	return o.Verdict != checker.Invalid && !report.Worked(o.History)
}

// storedRuns returns the directories of the runs of a seed in the store. The name of a run ends with its seed.
func (p *Pool) storedRuns(seed uint64) (dirs []string) {
	entries, _ := os.ReadDir(p.cfg.Store) // a store that does not exist has none
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), fmt.Sprint("-", seed)) {
			dirs = append(dirs, filepath.Join(p.cfg.Store, e.Name()))
		}
	}
	return dirs
}

func (p *Pool) say(line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cfg.Say(line)
}

// begin counts the run of a seed as in progress.
func (p *Pool) begin(seed uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pace.begin(seed, time.Now())
	p.peak = max(p.peak, len(p.pace.runs))
}

// receiver returns the reader of the reports of a seed's run.
func (p *Pool) receiver(seed uint64, awaiting *atomic.Bool) *hunted.Receiver {
	return &hunted.Receiver{Handle: func(r hunted.Report) {
		if r.Awaiting {
			awaiting.Store(true)
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		switch {
		case r.Notice == "":
			p.pace.note(seed, r)
		case !p.verdicts && !slices.Contains(p.notices, r.Notice): // later starts would repeat the first ones
			p.notices = append(p.notices, r.Notice)
			p.cfg.Say(fmt.Sprintf("seed %d: %s", seed, r.Notice))
		}
	}}
}

// mayRetry reports whether a failed start gets a second try. A first run that fails by itself gets none, since
// its command line is probably wrong. Neither does the round of a soak, which starts no node.
func (p *Pool) mayRetry() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.keys == nil && (p.verdicts || len(p.pace.runs) > 1)
}

// release ends a run.
func (p *Pool) release(ctx context.Context, res hunt.Seed, o *conduct.Outcome) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pace.end(res.Seed)
	p.outcomes[res.Seed] = o
	if ctx.Err() != nil && (res.Verdict != checker.Invalid || res.Run == "") {
		return
	}
	m := res.Manifest
	if o != nil {
		m.Sequence = o.Manifest.Sequence // the system may have ruled out the drawn one
	}
	p.cfg.Say(describe(res, m))
	if res.Error != "" {
		p.failures++
		p.hopeless = !p.verdicts && p.failures >= max(p.cfg.Clusters, p.peak)
		return
	}
	p.verdicts, p.hopeless = true, false
}

// describe returns a line about the run of a seed, whose settings are m.
func describe(res hunt.Seed, m store.Manifest) string {
	if worldkind.Named(m.World).External { // its seed chooses no faults
		return fmt.Sprintf("seed %d, workload %s: %s", res.Seed, m.Workload, resultOf(res))
	}
	return fmt.Sprintf("seed %d, workload %s, %s: %s", res.Seed, m.Workload, describeFaults(m), resultOf(res))
}

// The phrases for aims and triggers. Any other value appears as its flag.
var (
	aimPhrases     = map[string]string{atLeader: "on the leader", atOne: "on one node", atAll: "on all nodes", inHalves: "split into random halves"}
	triggerPhrases = map[string]string{
		nemesis.OnDisk: "at a disk operation", nemesis.OnSend: "just after a send", nemesis.OnLeader: "just after an election", nemesis.OnLog: "just after a log line",
	}
)

// TriggerPhrase returns the moment of a fault that awaits the event on, such as "at a disk operation".
func TriggerPhrase(on string) string { return triggerPhrases[on] }

// describeFaults returns a phrase about the faults of m, such as "fault power (on all nodes, at a disk operation)".
func describeFaults(m store.Manifest) string {
	if len(m.Nemesis) == 0 {
		return "no faults"
	}
	faults := "fault " + m.Nemesis[0]
	if len(m.Nemesis) > 1 {
		faults = "faults " + strings.Join(m.Nemesis, ", ")
	}
	var details []string
	if m.Aim != "" {
		details = append(details, cmp.Or(aimPhrases[m.Aim], "--aim "+shell.Word(m.Aim)))
	}
	for _, trigger := range m.Triggers {
		details = append(details, cmp.Or(triggerPhrases[trigger], "--trigger "+shell.Word(trigger)))
	}
	if m.Sequence != "" {
		details = append(details, "sequence "+m.Sequence)
	}
	if details == nil {
		return faults
	}
	return faults + " (" + strings.Join(details, ", ") + ")"
}

// resultOf returns the verdict of a run with its kinds of anomalies.
func resultOf(res hunt.Seed) string {
	result := res.Verdict.String()
	if res.Error != "" {
		result = "failed"
	} else if res.Verdict == checker.Invalid {
		result += ": " + strings.Join(res.Kinds, ", ")
	} else if res.StoodStill() {
		result += ": " + reason.Standstill
	} else if len(res.Unproven) > 0 {
		result += " but unproven"
	}
	if len(res.Excused) > 0 {
		result += "; not counted as violations, because the machine was overloaded or torture was delayed: " + strings.Join(res.Excused, ", ")
	}
	return result
}

// seedOf returns the result of a seed, whose run had the outcome o. That may be nil.
func seedOf(seed uint64, o *conduct.Outcome) hunt.Seed {
	res := hunt.Seed{Seed: seed}
	if o == nil {
		return res
	}
	res.SetResult(o.History, o.Result)
	if cut := o.Cut(); cut != "" && res.Verdict == checker.Invalid {
		res.Otherwise, res.Why = new(checker.Unknown), cut
	}
	services := nodename.Services(o.Manifest.Services)
	res.Ops, res.Why, res.WhyOtherwise = o.Ops, services.Annotate(res.Why), services.Annotate(res.WhyOtherwise)
	for _, fault := range o.History.Intervals() {
		if fault.Verified {
			res.Faults++
		}
	}
	if !provenValid(res) {
		res.Run, res.Repeat = o.Run, o.Repeat
	}
	return res
}

// complete adds to the outcome that a run has printed what only its directory has. Without the history, the
// anomalies keep their kinds and sentences, but lose their ops.
func (p *Pool) complete(o *conduct.Outcome) error {
	_, missing := os.Stat(store.Dir(o.Run).Path(store.ReportName))
	o.Repeat, o.Unsaved = realsystem.RepeatCommand(p.cfg.Program, o.Run), missing != nil
	opened, err := p.cfg.Limits.Open(o.Run)
	if err != nil {
		for i := range o.Result.Anomalies {
			o.Result.Anomalies[i].Ops = nil
		}
		return err
	}
	o.History = opened.History
	return nil
}

// runLine precedes the directory of a failed run at the end of its error.
const runLine = "\nrun: "

// perform performs the run m in another process, since a run that hangs ends its process. If ctx ends, that
// process removes its cluster. There may be an outcome beside an error.
func (p *Pool) perform(ctx context.Context, m store.Manifest) (*conduct.Outcome, error) {
	seed := m.Seed
	// The hunt's time limit spares a run that awaits late data. It would abort exactly those runs that have lost some.
	var awaiting atomic.Bool
	limited, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	defer context.AfterFunc(ctx, func() {
		if awaiting.Load() && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			context.AfterFunc(p.whole, abort)
		} else {
			abort()
		}
	})()
	if p.cfg.Limit > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(limited, p.cfg.Limit)
		defer cancel()
	}
	cmd, err := proc.Self(limited, p.cfg.Args(seed)...)
	if err != nil {
		return nil, err
	}
	cmd.Env = append(cmd.Environ(), pinned.Env(ctx), hunted.Variable+"=1", hunted.KnownEnv(p.familiarKinds()))
	if p.keys != nil {
		cmd.Env = append(cmd.Env, p.keys.Env())
	}
	// A run that the hunt has interrupted would take the terminal's signal as its second interrupt, and would
	// exit without removing its cluster.
	proc.OwnGroup(cmd)
	settle := func() error { return nil }
	if m.Drill != nil { // any surviving process must heal it
		settle, err = proc.BecomeExecutor(cmd)
	}
	if err != nil {
		return nil, err
	}
	o, unread := new(conduct.Outcome), error(nil)
	decoded, err := proc.Decode(cmd, o, p.receiver(seed, &awaiting)) // a run that cannot store its result still prints it
	err = errors.Join(err, settle())
	if !decoded {
		o = nil
	} else if unread = p.complete(o); unread != nil && o.Verdict != checker.Invalid {
		o = nil
	}
	switch failed := errors.As(err, new(proc.Failure)); {
	case failed && o != nil:
		return o, fmt.Errorf("%w%s%s", err, runLine, o.Run)
	case failed && ctx.Err() != nil && proc.Interrupted(cmd.ProcessState): // the process did not yet, or no longer, handle the signal
		return nil, ctx.Err()
	case failed:
		return nil, err
	case unread != nil:
		return nil, fmt.Errorf("the run ended with exit code %d, but cannot be read: %w", cmd.ProcessState.ExitCode(), unread)
	case limited.Err() != nil && ctx.Err() == nil && (o == nil || o.State == store.Interrupted):
		return o, fmt.Errorf("not finished after %v: raise --seed-limit", p.cfg.Limit)
	}
	return o, err
}
