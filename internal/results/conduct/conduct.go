// Package conduct does whole runs: it creates the run's directory, starts the world, runs
// the loop, judges the history and writes the reports. However a run ends, its recorded
// history is kept, and nothing of its world is left.
package conduct

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/internal/histories/runclock"
	"github.com/torture-harness/torture/internal/histories/runname"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/internal/run/ownwork"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/targets"
)

// Conductor does runs, one after the other. All of its function fields may be nil.
type Conductor struct {
	Targets  targets.Catalogue // the targets that stored runs may name
	Places   []run.Place       // the worlds besides the simulator
	Sabotage sim.Sabotage      // makes the simulator misbehave; only for tests

	Store string   // the folder of all run directories
	Args  []string // the command line, for run.json
	// Program is the command with which the user started torture, quoted for a shell. The
	// commands that messages recommend begin with it. "" stands for "torture".
	Program string
	Limits  store.Limits // of the files that are read
	Trust   Trust        // which stored runs Replay and Shrink may execute
	// Logger returns the logger of a run. It must write to file, and may write elsewhere
	// too. If it is nil, the log goes to file only.
	Logger func(file *os.File) *zap.Logger
	Say    func(string) // shows a message to the user
	Terse  bool         // see run.Setting
	Leaves func(string) // is given the command that the user needs if the process dies now; "": none
	// Watch is called at the start of a run. note then gets each op as it is recorded,
	// and stop is called at the end.
	Watch func(*run.Trial) (note func(histories.Op), stop func())
	// Meanwhile is like Watch, for work that needs the run's directory or log. stop is called as soon as the loop has ended.
	Meanwhile func(context.Context, *run.Trial, run.Setting) (note func(histories.Op), stop func())
	// Removing is called when a run is over, before its world is removed.
	Removing func()
	Exit     func() // ends the process after a run that hangs; nil: os.Exit(255)

	Hang    time.Duration // a run without a new op for this long hangs; 0: see hangLimit
	Handler time.Duration // a simulated node's handler that runs this long is a livelock; 0: handlerPatience

	// Stuck is set once a simulated node's handler did not return. The handler goes on in
	// this process, which should do no further simulation.
	Stuck bool

	traces bool // runs keep their messages, which takes memory for each
}

// ErrNotJudged is the error of a run that was recorded, but interrupted before it was
// judged.
var ErrNotJudged = errors.New("the run was interrupted before its history was checked")

// Do does one run: directory, world, loop, verdict and reports. The history is kept and
// the world removed in any case. If same is not nil, the run must repeat that history. An
// error is torture's own failure or ErrNotJudged; there may be an outcome with it.
//
// Do starts the commands and containers of tr unasked, and remembers them as given by the user: see Admit.
func (c *Conductor) Do(ctx context.Context, tr *run.Trial, same *Identity) (*Outcome, error) {
	secrets := secretsOf(tr)
	o, err := c.do(ctx, tr, same, secrets)
	if refused, ok := err.(*programs.NeedsRealTime); ok {
		o, err = c.doInRealTime(ctx, tr, refused)
	}
	if err == ErrNotJudged || err == ErrInterrupted { // callers compare them
		return o, err
	}
	return o, secrets.Error(err)
}

// do implements Do. The files that users share get none of the secrets.
func (c *Conductor) do(ctx context.Context, tr *run.Trial, same *Identity, secrets *secret.Set) (*Outcome, error) {
	if err := c.prepare(ctx, tr, secrets); err != nil {
		return nil, err
	}
	m := &tr.Manifest
	m.Started = time.Now().UTC().Truncate(time.Microsecond)
	m.Version = store.ManifestVersion
	m.Args, m.Revision, m.Build = secrets.Args(c.Args), Revision(), Build()
	m.Settings = secrets.Variables(m.Settings)
	if m.ID == "" {
		m.ID = runname.At(m.Started, *m)
	}
	dir := filepath.Join(c.Store, m.ID)
	r, err := store.Create(dir, *m)
	if err != nil {
		return nil, fmt.Errorf("--store %s: %w", c.Store, err)
	}
	if err := realsystem.Save(r.Dir, tr.System); err != nil {
		return nil, errors.Join(err, r.CloseAs(store.Failed))
	}
	if tr.Script != nil {
		if err := store.WriteSchedule(filepath.Join(dir, store.ScheduleName), store.Schedule{Run: m, Ops: tr.Script}); err != nil {
			return nil, err
		}
	}
	logFile, err := r.Append(store.LogName)
	if err != nil {
		return nil, err
	}
	defer logFile.Close()
	log := maskedLogger(c.logger(logFile), secrets)
	defer func() { _ = log.Sync() }()
	log.Info("run begins", zap.Any("manifest", m))
	c.remember(tr, log)

	check := fmt.Sprintf("%s check %s judges the recorded history", c.program(), shell.Path(dir))
	defer c.leaves("")
	ifKilled := check
	if !tr.Place.InProcess() && !tr.Place.External {
		ifKilled = fmt.Sprintf("%s clean %s removes the leftovers on the engine, and %s", c.program(), shell.Path(dir), check)
	}
	c.leaves(ifKilled)
	var runErr error
	programs.Drive(m.Program, func() { runErr = c.play(ctx, ownwork.Supplied(tr), r, same, log, secrets) })
	if refused := new(*programs.NeedsRealTime); errors.As(runErr, refused) {
		return nil, discard(r, *refused)
	}
	removal, recordedWhole := runErr.(removalNote)
	if recordedWhole {
		c.say(removal.Error())
		runErr = nil
	}
	if runErr != ErrInterrupted {
		runErr = secrets.Error(runErr)
	}
	if runErr != nil {
		log.Info("the run is cut short", zap.Error(runErr)) // the command says it to the user
	}
	if closed := runErr == nil || errors.Is(runErr, ErrInterrupted); closed {
		c.leaves(check)
	}
	if errors.Is(runErr, ErrInterrupted) && tr.Place.External {
		c.say("interrupted: the recorded history is now checked")
	} else if errors.Is(runErr, ErrInterrupted) {
		c.say("interrupted: the faults were healed and the cluster was removed. The recorded history is now checked")
	}
	if runErr != nil {
		ctx = context.WithoutCancel(ctx) // which has been heard of
	}
	if err := recorded(dir, runErr); err != nil {
		log.Info("how the run ended is not noted", zap.Error(err)) // nor will its result be
	}
	// The history's mark follows result.json, so that a copy of it never claims more than the directory.
	if err := r.CloseAs(stateOf(runErr)); err != nil && !errors.Is(runErr, err) {
		runErr = errors.Join(runErr, err)
	}
	o, err := c.JudgeBy(ctx, realsystem.JudgeOf(tr.System), tr, dir, runErr)
	c.rememberCopies(tr, o, log)
	if o != nil && runErr == nil {
		o.RemovalError = removal.Error()
		err = errors.Join(err, o.transcribe(tr))
	}
	if o != nil && same != nil && o.State != store.Interrupted {
		o.Repeats = same.result()
	}
	if o != nil && (o.State == store.Interrupted || o.State == store.Disturbed) {
		runErr = nil // it is not torture's failure, and part of the outcome
	}
	if errors.Is(err, context.Canceled) {
		c.say(fmt.Sprintf("interrupted: the run is recorded but not judged. Judge it: %s check %s", c.program(), shell.Path(dir)))
		err = ErrNotJudged
	}
	if runErr == nil {
		return o, err
	}
	return o, errors.Join(runErr, err)
}

// prepare finds the trial's program, or verifies the judge of its system and gets the images. A trial may have none of these.
func (c *Conductor) prepare(ctx context.Context, tr *run.Trial, secrets *secret.Set) error {
	if p := tr.Manifest.Program; p != nil {
		present, err := programs.Describe(tr.Options(), *p)
		tr.Manifest.Program = &present
		return err
	}
	if judge := realsystem.JudgeOf(tr.System); judge != nil {
		if err := ownwork.VerifyJudge(*judge); err != nil {
			return err
		}
	}
	if tr.System == nil || tr.Place.Resolve == nil {
		return nil
	}
	s, err := tr.Place.Resolve(ctx, tr, func(line string) { c.say(secrets.Text(line)) })
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	if err != nil {
		return err
	}
	return tr.Resolved(s)
}

// play runs the loop in a new world until it or ctx ends, and removes the world.
func (c *Conductor) play(ctx context.Context, tr *run.Trial, r *store.Run, same *Identity, log *zap.Logger, secrets *secret.Set) (err error) {
	defer func() {
		// A store that could not record says so again when it is synced.
		if unsynced := r.Sync(); unsynced != nil && !errors.Is(err, unsynced) {
			err = errors.Join(err, unsynced)
		}
	}()
	if tr.Place.Play != nil {
		return playExplored(ctx, tr, r, same)
	}
	var launched atomic.Bool
	say := func(line string) {
		line = nodename.Services(tr.Manifest.Services).Annotate(secrets.Text(line))
		c.say(line)
		if !launched.Load() && !tr.Place.External { // a slow start would leave the hunt silent
			hunted.Send(hunted.Report{Notice: line})
		}
	}
	setting := run.Setting{Dir: string(r.Dir), Log: log, Say: say, Terse: c.Terse, Program: c.program()}
	world, err := tr.Place.Launch(ctx, tr, setting)
	launched.Store(true)
	if left(err) {
		return fmt.Errorf("%w; %w", err, c.remains(r.Dir))
	}
	if err != nil && ctx.Err() != nil {
		log.Info("the world was not up yet", zap.Error(err)) // whose fault that is nobody can tell
		return ErrInterrupted
	}
	if err != nil {
		return err
	}
	if err := c.fitWorld(tr, world, r.Dir); err != nil {
		if left(world.Close()) {
			return errors.Join(err, c.remains(r.Dir))
		}
		return err
	}
	patience := cmp.Or(c.Hang, hangLimit(tr.Manifest)+tr.SlowestRestart()*3/2) // a cure waits that long for a silent node
	dog := newWatchdog(patience, func() { c.hangs(patience, string(r.Dir), world, log) })
	defer dog.stop()
	note, stop := func(histories.Op) {}, func() {}
	if c.Watch != nil {
		note, stop = c.Watch(tr)
	}
	defer stop()
	announce, traced := c.announceExtension(tr.Manifest), c.startTracing(world)
	var toHunt hunted.Reporter
	noteMeanwhile, stopMeanwhile := c.meanwhile(ctx, tr, setting)
	looping, noteForEnd, stopEnding := c.endingLoad(ctx, tr, setting.Dir)

	stuck, err := c.Loop(looping, tr.Plan(world.Now()), world, func(op histories.Op) error {
		if showsProgress(op) {
			dog.pat()
		}
		note(op)
		noteMeanwhile(op)
		noteForEnd(op)
		announce(op)
		if report, ok := toHunt.Note(op); ok {
			hunted.Send(report)
		}
		if same != nil {
			same.note(op)
		}
		traced.ops++
		return r.Record(secrets.Op(op))
	})
	stopMeanwhile()
	stopEnding()
	if stuck != "" {
		c.say(secrets.Text(stuck))
	} else if err == nil {
		err = saveTrace(r.Dir, traced.events)
	}
	if err == nil && same != nil {
		err = same.verify()
	}
	if err == nil && hunted.Is() {
		c.endHunted(ctx, tr, r, world)
	}
	if err != nil && ctx.Err() != nil {
		err = interruption(ctx, err)
	}
	if err != nil && ctx.Err() != nil && !c.Stuck { // else the world is not ours to ask
		heal, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
		defer cancel()
		if unhealed := world.Heal(heal); unhealed != nil {
			err = errors.Join(err, unhealed)
		}
	}
	dog.stop()
	closed := c.remove(world, removalFactor*min(patience, time.Hour), r.Dir, log)
	if closed == nil {
		logProcessorTime(log, world)
		return err
	}
	log.Info("the world is not taken down as it should be", zap.Error(closed))
	var remains error
	if left(closed) {
		remains = c.remains(r.Dir)
	}
	if err == nil && onlyRemoval(closed) {
		return removalNote("the removal of the cluster failed, which does not affect the verdict: " + secrets.Text(errors.Join(closed, remains).Error()))
	}
	if err != nil && err != ErrInterrupted {
		return errors.Join(err, remains) // what follows from the failure would only hide it
	}
	return errors.Join(err, closed, remains)
}

// showsProgress reports whether op shows that the run does not hang. Some records also arrive if it does.
func showsProgress(op histories.Op) bool {
	switch op.F {
	case histories.LoadRecord, overload.ThrottleRecord, histories.TriggerRecord, runclock.JumpRecord, logevent.Record:
		return false
	}
	return !replica.IsPeriodic(op)
}

// remains returns an error that tells the user how to remove the rest of a run.
func (c *Conductor) remains(dir store.Dir) error {
	return fmt.Errorf("containers, networks or volumes of the run may be left on the docker engine. Remove them: %s clean %s", c.program(), shell.Path(string(dir)))
}

// interruption returns ErrInterrupted if err only reports that ctx was cancelled, else
// err.
func interruption(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return ErrInterrupted
	}
	return err
}

func (c *Conductor) program() string { return cmp.Or(c.Program, "torture") }

func (c *Conductor) say(what string) {
	if c.Say != nil {
		c.Say(what)
	}
}

func (c *Conductor) leaves(what string) {
	if c.Leaves != nil {
		c.Leaves(what)
	}
}

func (c *Conductor) logger(file *os.File) *zap.Logger {
	if c.Logger != nil {
		return c.Logger(file)
	}
	return zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.Lock(file), zapcore.DebugLevel))
}
