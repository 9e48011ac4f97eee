package external

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/internal/system/child"
)

// A guardian is a process that executes both commands of a drill, so that the heal does not depend on the process of
// the run. It reads a plan from stdin, and executes the fault. It executes the heal at the next value on stdin. If stdin
// ends instead, as it does when the run dies, the guardian kills the fault's command and heals at once.
//
// While a heal is owed, the guardian keeps a plan for a successor with the run and with the supervisor. So either of
// them can heal if the guardian itself is killed. Plans pass only through pipes, since the commands may have secrets.

// GuardianCommand is the internal command of torture that calls Guard.
const GuardianCommand = "drill-guardian"

// stillInForce follows the news that a fault was not ended.
const stillInForce = "so the fault may still be in force. End it yourself"

// A plan is the task of a guardian. Its commands are bytes, since JSON would change a string that is not UTF-8.
type plan struct {
	Fault []byte // nil: an earlier guardian has begun the fault
	Heal  []byte
	Limit time.Duration // of each command
	Group int           // the process group of that earlier fault's command; 0: it has ended
}

// A report is a message of a guardian to the run.
type report struct {
	Owed  *plan // for a successor; nil: no heal is owed
	Ended bool  // a command has ended, with Exit and Error
	Exit  *child.Exit
	Error string
}

// Guard does the work of a guardian, on the standard files of this process. No signal but SIGKILL ends it early.
func Guard() {
	// Unlike Ignore, Notify leaves the signals of the commands as they are.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGPIPE)
	proc.Attach(nil)
	orders := json.NewDecoder(os.Stdin)
	var p plan
	err := orders.Decode(&p)
	if err != nil { // the run has ended before the fault
		return
	}
	runLasts, endRun := context.WithCancel(context.Background())
	defer endRun()
	healWaits, orderHeal := context.WithCancel(runLasts)
	defer orderHeal()
	go func() {
		for orders.Decode(new(any)) == nil {
			orderHeal()
		}
		endRun()
	}()
	begun := p.begin(runLasts)
	if begun {
		<-healWaits.Done()
		p.heal(runLasts)
	}
}

// begin executes the fault until ctx ends, or takes it over from an earlier guardian. It reports whether a heal is owed.
func (p plan) begin(ctx context.Context) bool {
	owed := &plan{Heal: p.Heal, Limit: p.Limit}
	if p.Fault == nil {
		if p.Group != 0 {
			kill(p.Group)
		}
		report{Owed: owed}.send()
		return true
	}
	report{Owed: owed}.send()
	exit, err := within(ctx, p.Limit, string(p.Fault), func(group int) {
		report{Owed: &plan{Heal: p.Heal, Limit: p.Limit, Group: group}}.send()
	})
	if exit == nil {
		owed = nil
	}
	ended(owed, exit, err).send()
	return owed != nil
}

// kill kills a process group, unless that has ended.
func kill(group int) {
	leader, err := os.FindProcess(group)
	if err == nil {
		_ = proc.KillGroup(leader)
	}
}

// heal executes the heal. If the run has ended, it tells the user itself, but never before the command has started: a
// write to a terminal may block.
func (p plan) heal(runLasts context.Context) {
	tell := func(format string, args ...any) {
		if runLasts.Err() != nil {
			fmt.Fprintf(proc.Stderr(), "drill: "+format+"\n", args...)
		}
	}
	report{}.send()
	exit, err := within(context.Background(), p.Limit, string(p.Heal), func(int) { tell("running --heal, since the run ends early") })
	if err != nil {
		tell("the command of --heal has failed (%v), %s", err, stillInForce)
	} else {
		tell("the command of --heal has succeeded")
	}
	ended(nil, exit, err).send()
}

// within is child.Once with a time limit.
func within(ctx context.Context, limit time.Duration, command string, started func(group int)) (*child.Exit, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("it was killed after %v. If it needs longer, set --time-limit above that", limit))
	defer cancel()
	return child.Once(ctx, command, started)
}

func ended(owed *plan, exit *child.Exit, err error) report {
	r := report{Owed: owed, Ended: true, Exit: exit}
	if err != nil {
		r.Error = err.Error()
	}
	return r
}

// send passes r to the run, and its plan to the supervisor.
func (r report) send() {
	var will []byte
	if r.Owed != nil {
		will, _ = json.Marshal(r.Owed) // it has only plain data
	}
	proc.Bequeath(GuardianCommand, string(will))
	_ = json.NewEncoder(os.Stdout).Encode(r) // the run may have died
}

// errGuardianLost is the error of a command whose guardian has died.
var errGuardianLost = errors.New("the process of torture that executes it was killed")

// A guardian is the run's end of such a process. Its methods must not be called concurrently.
type guardian struct {
	cmd     *exec.Cmd
	orders  io.WriteCloser
	reports *json.Decoder
	owed    *plan // of the latest report
}

// startGuardian starts a guardian in a process group of its own, which signals to torture's group do not reach. It
// stays in torture's session, since sudo remembers a login only for that.
func startGuardian() (*guardian, error) {
	cmd, err := proc.Self(context.Background(), GuardianCommand)
	if err != nil {
		return nil, err
	}
	cmd.Stderr = proc.Stderr()
	proc.OwnGroup(cmd)
	proc.Outlast(cmd)
	orders, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	reports, err := cmd.StdoutPipe()
	if err != nil {
		return nil, errors.Join(err, orders.Close())
	}
	return &guardian{cmd: cmd, orders: orders, reports: json.NewDecoder(reports)}, cmd.Start()
}

// assign gives the guardian its plan. When ctx ends, the guardian heals at once.
func (g *guardian) assign(ctx context.Context, p plan) {
	_ = json.NewEncoder(g.orders).Encode(p) // await notices a guardian that has died
	context.AfterFunc(ctx, func() { g.orders.Close() })
}

// await returns the end of the next command. The exit is nil if the command has not started, or if the guardian is lost.
func (g *guardian) await() (*child.Exit, error) {
	for {
		var r report
		err := g.reports.Decode(&r)
		if err != nil {
			return nil, errGuardianLost
		}
		g.owed = r.Owed
		if r.Error != "" {
			return r.Exit, errors.New(r.Error)
		}
		if r.Ended {
			return r.Exit, nil
		}
	}
}

// heal has the heal executed, by a successor if the guardian has died before. ctx is that of assign.
func (g *guardian) heal(ctx context.Context) (*child.Exit, error) {
	exit, err := g.orderHeal(ctx)
	if g.owed == nil {
		return exit, err
	}
	next, err := startGuardian()
	if err != nil {
		return nil, err
	}
	defer next.close()
	next.assign(ctx, *g.owed)
	g.owed = nil
	return next.orderHeal(ctx)
}

func (g *guardian) orderHeal(ctx context.Context) (*child.Exit, error) {
	if ctx.Err() == nil {
		_ = json.NewEncoder(g.orders).Encode("heal") // await notices a guardian that has died
	}
	return g.await()
}

// close waits for the end of a guardian that owes no heal.
func (g *guardian) close() {
	g.orders.Close()
	_ = g.cmd.Wait() // await has reported a crash
}
