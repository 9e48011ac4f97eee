package external

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/child"
	"github.com/torture-harness/torture/internal/targets/relief"
	"github.com/torture-harness/torture/nemesis"
)

// quotedLines is the number of the last lines of a command's output that an error quotes.
const quotedLines = 10

// Commands are the shell commands of a drill. They can harm a real system, so they come only from the command line of
// the present process. A manifest and a history have their texts, which no code turns back into Commands.
type Commands struct {
	Fault string // "": there is no drill
	Heal  string // "": the system must recover by itself
}

// Arm lets the world of tr execute c, if tr is a drill. No drill starts without that.
func (c Commands) Arm(tr *run.Trial) {
	if tr.Manifest.Drill != nil {
		tr.Place.Launch = c.launch
	}
}

func (c Commands) launch(ctx context.Context, tr *run.Trial, s run.Setting) (run.World, error) {
	w, err := connect(ctx, tr, s)
	if err != nil {
		return nil, err
	}
	m := tr.Manifest
	narrate(s, "the command of --fault will run after %v of load", drill.Calm(m))
	if c.Heal != "" {
		narrate(s, "the command of --heal follows %v after its end, or at once if the run is interrupted", m.Interval)
	}
	attendance := w.attendances(ctx)
	d, err := newDrilled(w, c, drill.CommandLimit(m), s)
	if err != nil {
		return nil, errors.Join(err, w.clients.Close())
	}
	d.attendance = attendance
	d.beginSurveys()
	return d, nil
}

// drilled is a world whose fault and heal are commands of the user. It never takes a command from an op.
type drilled struct {
	*world
	commands Commands
	limit    time.Duration // of each command
	setting  run.Setting
	secrets  *secret.Set

	attendance map[string]*attendance // by node

	mu       sync.Mutex // is held while a command runs, so that the heal never overtakes the fault
	guardian *guardian  // nil without a heal: the fault's command then ends the fault itself, also after a crash of torture
	errs     error      // of the commands

	cured bool // the latest result of Wait was a successful cure
}

func newDrilled(w *world, c Commands, limit time.Duration, s run.Setting) (d *drilled, err error) {
	d = &drilled{world: w, commands: c, limit: limit, setting: s, secrets: realsystem.SecretsOfCommands(c.Fault, c.Heal)}
	if c.Heal != "" {
		d.guardian, err = startGuardian()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot start the process that executes the commands of the drill: %w", err)
	}
	w.Calls = NewCalls(context.Background(), w.tr.Manifest.Clients+1+relief.PerNode*len(w.tr.Nodes), d.perform)
	w.close = sync.OnceValue(d.end)
	return d, nil
}

// perform implements Perform. After a failed injection, the run ends with the cure, so that the history has both commands.
func (d *drilled) perform(ctx context.Context, op histories.Op) (histories.Op, error) {
	if op.Process.Client() { // a node that does not answer is a result of the drill, which the test of recovery judges
		return d.send(ctx, op), d.failure()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if op.F == histories.Inject {
		exit, err := d.inject()
		if ctx.Err() == nil { // otherwise Close has ended the command
			d.errs = err
		}
		return completed(op, exit, err), nil
	}
	exit, err := d.heal()
	return completed(op, exit, err), d.errs
}

// evidence is the value with which an injection or a cure of a drill completes.
type evidence struct {
	nemesis.Evidence
	*child.Exit
}

// completed returns the completion of op, whose command has had that end. A command that fails may have had its effect.
// An injection is never verified, since an exit code does not show what has happened to the system.
func completed(op histories.Op, exit *child.Exit, err error) histories.Op {
	e := nemesis.Evidence{ID: drill.ID, Kind: drill.Kind, Verified: err == nil && op.F == histories.Cure}
	if op.Type, op.Value = histories.OK, histories.Encode(evidence{e, exit}); err != nil {
		op.Type = histories.Info
		op.Error, _, _ = strings.Cut(err.Error(), "\n")
	}
	return op
}

// inject runs the command of the fault, until Close at the latest. The caller must hold mu.
func (d *drilled) inject() (*child.Exit, error) {
	if d.ctx.Err() != nil {
		return nil, d.ctx.Err()
	}
	d.announce("--fault", d.commands.Fault)
	if d.guardian != nil {
		d.guardian.assign(d.ctx, plan{Fault: []byte(d.commands.Fault), Heal: []byte(d.commands.Heal), Limit: d.limit})
		exit, err := d.guardian.await()
		return exit, d.conclude("--fault", exit, err)
	}
	exit, err := within(d.ctx, d.limit, d.commands.Fault, func(int) {})
	if exit != nil && exit.Code < 0 {
		d.setting.Say("drill: the command of --fault was killed, and there is no --heal, " + stillInForce)
	}
	return exit, d.conclude("--fault", exit, err)
}

// heal runs the command of the heal if the fault has begun, and at most once. No interrupt ends that command.
// After Close has begun, the guardian tells the user of the heal. The caller must hold mu.
func (d *drilled) heal() (*child.Exit, error) {
	if d.guardian == nil || d.guardian.owed == nil {
		return nil, nil
	}
	if d.ctx.Err() == nil {
		d.announce("--heal", d.commands.Heal)
	}
	exit, err := d.guardian.heal(d.ctx)
	err = d.conclude("--heal", exit, err)
	d.errs = errors.Join(d.errs, err)
	guardianHasTold := d.ctx.Err() != nil && exit != nil
	if err != nil && !guardianHasTold { // an earlier error of the run would hide this one
		d.setting.Say("drill: the command of --heal has failed, " + stillInForce)
	}
	return exit, err
}

func (d *drilled) announce(flag, command string) {
	narrate(d.setting, "running %s at %.1fs: %s", flag, d.Now().Duration().Seconds(), d.secrets.Command(command))
}

// narrate tells the user of a routine step of a drill, unless s is terse.
func narrate(s run.Setting, format string, args ...any) {
	if !s.Terse {
		s.Say("drill: " + fmt.Sprintf(format, args...))
	}
}

// conclude masks and logs the end of the command of a flag. It returns err with the end of the output. exit may be nil.
func (d *drilled) conclude(flag string, exit *child.Exit, err error) error {
	var lines []string
	if exit != nil {
		exit.Output = d.secrets.Text(exit.Output)
		lines = strings.FieldsFunc(exit.Output, func(r rune) bool { return r == '\n' || r == '\r' })
	}
	d.setting.Log.Info("a command of the drill has ended", zap.String("flag", flag), zap.Any("exit", exit), zap.Error(err))
	if err == nil {
		return nil
	}
	return drill.Failure(flag, err, lines[max(0, len(lines)-quotedLines):])
}

// Wait adds the record that no fault is in force, which starts the test of recovery.
func (d *drilled) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	if d.cured {
		d.cured = false
		for node, a := range d.attendance {
			d.calls.Go(func() { d.watchAttendance(node, a) })
		}
		return histories.Op{Process: histories.World, Type: histories.Info, F: histories.HealRecord, Value: histories.Encode(struct{}{})}, true, nil
	}
	op, ok, err := d.Calls.Wait(ctx, until)
	d.cured = ok && op.Process.Nemesis() && op.F == histories.Cure && op.Type == histories.OK
	return op, ok, err
}

// end implements Close. It kills the command of the fault, and runs a heal that is still due, before it waits for
// the clients. Every end of a run closes its world, whereas World.Heal follows only an interrupt, and has a time limit.
func (d *drilled) end() error {
	d.cancel()
	d.mu.Lock()
	_, _ = d.heal() // errs has the error
	errs := d.errs
	if d.guardian != nil {
		d.guardian.close()
	}
	d.mu.Unlock()
	return errors.Join(errs, d.Calls.Close(), d.clients.Close())
}
