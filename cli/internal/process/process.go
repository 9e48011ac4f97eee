// Package process gives torture an exit code that never mistakes a crash for a
// verdict, and lets commands clean up before they end.
//
// If a Go program panics, or runs out of memory, threads or file descriptors, the
// runtime ends it with exit code 2. For torture 2 is a verdict: unknown. Therefore
// Run starts the program a second time, as a child that does the work. The parent
// waits for the child, and turns a crash into ExitFailed.
//
// The child ends when it receives a signal, when its parent dies, and when nobody
// reads its output any more. Commands that have something to clean up then get the
// time to do so: see Process.NotifyContext. Work that must be done even after a crash, such as the heal
// of a drill, has a process of its own, for which the parent waits too: see proc.Outlast.
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/base/proc"
)

// Exit codes of a process that does not reach the end of its work.
const (
	ExitInterrupted = 2                          // a signal ended the process
	ExitFailed      = 255                        // the process crashed, was interrupted twice, or could not write its output
	exitPipe        = 128 + int(syscall.SIGPIPE) // nobody reads the output; shells report this code for a program that SIGPIPE ended
)

// sameInterrupt is the time within which several signals count as one. A job
// scheduler may signal a process and then its whole group, and the parent
// forwards signals too.
const sameInterrupt = time.Second

// A Process is the child process of Run, in which a command does its work. Its
// methods may be called concurrently. A nil *Process ignores interrupts.
type Process struct {
	line   *lifeline
	stderr io.Writer
	exit   func(code int)
	fail   func(error) // prints the reason for ExitFailed

	mu          sync.Mutex
	interrupted time.Time // time of the first interrupt; zero: none yet
	unread      bool      // nobody reads stdout or stderr any more
	unwritten   error     // error of the last write to stdout or stderr that failed
	cleaners    int       // number of NotifyContext calls whose stop was not called yet
	cancel      func()    // cancels the context of the first of these calls
	advice      string    // printed after "interrupted"; "" or "; " and the text of SetAdvice
}

// interrupts returns the signals that ask a process to end. SIGHUP is missing if
// it was ignored from the start, as under nohup.
func interrupts() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}

// do calls work in this process, and returns the exit code.
func do(work func(*Process) int, fail func(error), line *lifeline) int {
	p := &Process{line: line, stderr: os.Stderr, fail: fail, exit: func(code int) {
		line.hurry(code)
		os.Exit(code)
	}}
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, interrupts()...)
	// By default Go ends a program that writes to a closed stdout. See output.Write.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		for range signals {
			p.interrupt(time.Now())
		}
	}()
	if line != nil {
		go func() {
			line.wait()
			p.orphan()
		}()
	}
	proc.AfterParent(p.orphan)
	return p.result(work(p))
}

// orphan interrupts the process because its parent has died, or the torture that has started that. A process that
// already cleans up continues, since no impatient user is left.
func (p *Process) orphan() {
	p.mu.Lock()
	cleaning := p.cleaners > 0 && !p.interrupted.IsZero()
	p.mu.Unlock()
	if !cleaning {
		p.interrupt(time.Now())
	}
}

// interrupt handles a request to end the process. The first one lets the command
// clean up if it called NotifyContext. Otherwise, and at the second one, the process
// exits at once.
func (p *Process) interrupt(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	again := !p.interrupted.IsZero()
	switch {
	case again && now.Sub(p.interrupted) < sameInterrupt:
		return
	case p.cleaners == 0:
		p.print("interrupted" + p.advice)
		p.exit(ExitInterrupted)
	case again:
		p.print("interrupted twice: torture exits at once" + p.advice)
		p.exit(ExitFailed)
	default:
		p.interrupted = now
		p.print("interrupted: torture cleans up and ends. Interrupt it again to exit at once")
		p.cancel()
	}
}

// print writes a message to stderr. On a terminal it replaces a line of progress.
func (p *Process) print(message string) {
	if p.unread {
		return
	}
	if terminal.Is(p.stderr) {
		message = terminal.EraseLine + message
	}
	fmt.Fprintln(p.stderr, message)
}

// NotifyContext returns a copy of ctx that is cancelled when the process is asked
// to end. The process then goes on until its work returns, so that the caller can clean
// up. The caller must call stop when it has nothing more to clean up. If calls overlap,
// only the context of the first is cancelled.
func (p *Process) NotifyContext(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	if p == nil {
		return ctx, cancel
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cleaners++; p.cleaners == 1 {
		p.cancel = cancel
	}
	return ctx, sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.cleaners--
		cancel()
	})
}

// SetAdvice sets the advice to print if the process crashes or exits without
// cleaning up, such as the command that removes its containers. "" means none.
func (p *Process) SetAdvice(advice string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line.advice(advice)
	if p.advice = ""; advice != "" {
		p.advice = "; " + advice
	}
}

// Output returns a writer to file, which is stdout or stderr. If nobody reads
// file any more, the process ends without a message, after the command has
// cleaned up. If file cannot be written for another reason, the process ends with
// ExitFailed after its work.
func (p *Process) Output(file *os.File) io.Writer {
	if p == nil {
		return file
	}
	return output{file, p}
}

// An output is the writer that Process.Output returns.
type output struct {
	file    *os.File
	process *Process
}

// Fd returns the file descriptor, by which package terminal recognizes a terminal.
func (o output) Fd() uintptr { return o.file.Fd() }

// Write always succeeds. The process keeps the error.
func (o output) Write(b []byte) (int, error) {
	if _, err := o.file.Write(b); err != nil {
		o.process.writeFailed(err)
	}
	return len(b), nil
}

// writeFailed handles an error of a write to stdout or stderr.
func (p *Process) writeFailed(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !errors.Is(err, syscall.EPIPE) {
		p.unwritten = err
		return
	}
	if p.unread {
		return
	}
	p.unread = true
	if p.cleaners == 0 {
		p.exit(exitPipe)
	} else if p.interrupted.IsZero() {
		p.interrupted = time.Now()
		p.cancel()
	}
}

// Exit ends the process at once. Run returns code, also if code is 2.
func (p *Process) Exit(code int) {
	if p == nil {
		os.Exit(code)
	}
	p.exit(code)
}

// result returns the exit code of a process whose work returned code. If output was lost,
// that decides the exit code instead.
func (p *Process) result(code int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.unread:
		return exitPipe
	case p.unwritten != nil:
		p.fail(p.unwritten)
		return ExitFailed
	}
	return code
}
