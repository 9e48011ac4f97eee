// Package interimcheck checks a long run while it goes on, in child processes.
package interimcheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/capacity"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/interim"
	"github.com/torture-harness/torture/report"
)

const (
	// Command is the internal command that checks a run while it goes on.
	Command = "interim-check"
	// longHistory is the number of operations from which a run's checks save memory.
	longHistory = 100_000
	// garbagePercent is their GOGC. By default, garbage doubles the peak. A history has few pointers, so
	// frequent collections cost little.
	garbagePercent = 20
)

// interimChecks are the checks of one run. Each is a process that uses one processor, on Unix at a low priority. So
// the run's loop shares no garbage collector with it, it can be ended at any moment, and it returns all of its memory.
type interimChecks struct {
	recordLimit spec.Size
	trial       *run.Trial
	setting     run.Setting
	restoreGC   func()
	toldOfGap   bool // the user knows that a check had no result

	operations atomic.Int64
	violation  atomic.Pointer[checker.Anomaly]
}

// Attach makes c check the run tr while it goes on, if tr is long enough. recordLimit is the value of --max-record.
// violation receives an anomaly as soon as a check finds one. The caller must call done after the run has been judged.
func Attach(c *conduct.Conductor, tr *run.Trial, recordLimit spec.Size) (violation *atomic.Pointer[checker.Anomaly], done func()) {
	k := &interimChecks{recordLimit: recordLimit, restoreGC: func() {}}
	if interim.Suits(tr) {
		c.Meanwhile = k.begin
	}
	return &k.violation, func() { k.restoreGC() }
}

// begin implements Conductor.Meanwhile. The checks end with the first final operation.
func (k *interimChecks) begin(ctx context.Context, tr *run.Trial, s run.Setting) (note func(histories.Op), stop func()) {
	k.trial, k.setting = tr, s
	noteChecks, stopChecks := interim.Long.Watch(ctx, k.check, k.announce)
	note = func(op histories.Op) {
		if noteChecks(op); !op.Final && op.Process.Client() && op.Type == histories.Invoke {
			k.operations.Add(1)
		}
	}
	return note, func() {
		stopChecks()
		if k.savesMemory() { // in the check at the end
			usual := debug.SetGCPercent(garbagePercent)
			k.restoreGC = func() { debug.SetGCPercent(usual) }
		}
	}
}

// savesMemory reports whether checks use garbagePercent. A user's GOGC takes precedence.
func (k *interimChecks) savesMemory() bool {
	return k.operations.Load() >= longHistory && os.Getenv("GOGC") == ""
}

// announce tells the user of the violation v.
func (k *interimChecks) announce(v *checker.Anomaly) {
	k.violation.Store(v)
	k.setting.Log.Info("an interim check found a violation", zap.String("kind", v.Kind), zap.String("why", v.Why))
	k.setting.Say("violation: " + report.Plain(v.Kind+": "+v.Why, 1000))
	k.setting.Say("the run goes on. Ctrl-C ends it now, with the verdict INVALID and a report")
}

// tellOfGap tells the user of the first check without a result, since silence would suggest that all is well.
// fate completes "an interim check …".
func (k *interimChecks) tellOfGap(fate string) {
	if !k.toldOfGap {
		k.toldOfGap = true
		k.setting.Say("an interim check " + fate + ". From now on, a violation may show only in the check at the end, which still takes place")
	}
}

// check implements interim.Check. A check that fails does not affect the run.
func (k *interimChecks) check(ctx context.Context) (violation *checker.Anomaly, cost time.Duration) {
	operations := k.operations.Load()
	log := k.setting.Log.With(zap.Int64("operations", operations))
	if !capacity.SparesMemory(k.trial, operations) {
		log.Info("an interim check is skipped, since memory is scarce")
		k.tellOfGap("was skipped, since memory is scarce")
		return nil, 0
	}
	cost, err := k.execute(ctx, &violation)
	switch {
	case ctx.Err() != nil:
		log.Info("an interim check is cancelled", zap.Duration("cpu", cost), zap.Error(ctx.Err()))
		if errors.Is(ctx.Err(), context.DeadlineExceeded) { // else the load has ended
			k.tellOfGap("was stopped, since it took too long")
		}
	case err != nil:
		log.Info("an interim check has failed", zap.Duration("cpu", cost), zap.Error(err))
		reason, _, _ := strings.Cut(err.Error(), "\n")
		k.tellOfGap("has failed (" + report.Plain(reason, 300) + ")")
	default:
		log.Info("an interim check has ended", zap.Duration("cpu", cost))
	}
	return violation, cost
}

// execute runs Command, decodes its output into result, and returns its processor time.
func (k *interimChecks) execute(ctx context.Context, result any) (time.Duration, error) {
	cmd, err := proc.Self(ctx, Command, "--max-record", k.recordLimit.String(), "--", k.setting.Dir)
	if err != nil {
		return 0, err
	}
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	if k.savesMemory() {
		cmd.Env = append(cmd.Env, fmt.Sprint("GOGC=", garbagePercent))
	}
	proc.CancelWithChildren(cmd)
	if _, err = proc.Decode(cmd, result); cmd.ProcessState == nil {
		return 0, err
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), err
}
