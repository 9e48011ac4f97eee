package programs

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/sim/tracer"
	"github.com/torture-harness/torture/internal/system/child"
)

// A process is one life of a node's program, on either clock.
type process struct {
	traced *tracer.Process // in virtual time, else nil
	free   *freeProcess    // in real time, else nil

	logged *atomic.Int64 // lines on stderr since its latest output on stdout

	// end kills the program with its children, and closes its log. It may be called again.
	end func() error
}

// start starts the program of a node. The seed decides all that is random in virtual time.
func (w *World) start(node string, seed uint64) (p *process, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil, errors.New("the run has ended")
	}
	dir, err := w.homes.of(node)
	if err != nil {
		return nil, err
	}
	file := new(lineCounter)
	if w.logs != nil {
		if file.to, err = w.logs.Open(node, store.NodeLogName); err != nil {
			return nil, err
		}
	}
	log, c := &child.Log{File: file}, w.command
	// With a shared TMPDIR, a file of an earlier run could change this one. Environ keeps the last value of each name.
	c.env = (&exec.Cmd{Env: append([]string{"TMPDIR=" + dir}, c.env...)}).Environ()
	if w.pace != nil {
		p, err = startFree(c, dir, log, w.pace.notify)
	} else {
		p, err = startTraced(c, dir, log, seed)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", w.command.args[0], err), log.Close())
	}
	p.logged, w.all = &file.lines, append(w.all, p)
	return p, nil
}

func startTraced(c command, dir string, log *child.Log, seed uint64) (*process, error) {
	stderr := bufio.NewWriterSize(log, 16<<10) // many programs log each message
	traced, err := tracer.Start(tracer.Command{Path: c.args[0], Args: c.args, Env: c.env, Dir: dir, Stderr: stderr, Seed: seed})
	if err != nil {
		return nil, err
	}
	return &process{traced: traced, end: sync.OnceValue(func() error {
		traced.Close()
		return errors.Join(stderr.Flush(), log.Close())
	})}, nil
}

// dropIgnoredSignals makes this process handle and drop the signals that it ignores, until ignoreAgain is called.
// A program would inherit ignored signals, and so behave otherwise in the worker of a hunt, or under nohup.
func dropIgnoredSignals() (ignoreAgain func()) {
	ignored := slices.DeleteFunc([]os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}, func(s os.Signal) bool { return !signal.Ignored(s) })
	if len(ignored) == 0 {
		return func() {}
	}
	signal.Notify(make(chan os.Signal, 1), ignored...)
	return func() { signal.Ignore(ignored...) }
}

// advance is tracer.Process.Advance on either clock. A process in real time gets its input, and has run meanwhile.
func (p *process) advance(now, wall time.Duration, input []byte) (output []byte, again time.Duration, err error) {
	if p.traced != nil {
		output, again, err = p.traced.Advance(now, wall, input)
	} else {
		output, err = p.free.exchange(input)
	}
	if len(output) > 0 {
		p.logged.Store(0)
	} else if err == nil && p.logged.Load() > loggedMax {
		err = &tracer.Loop{Why: fmt.Sprintf("wrote %d lines to stderr, and no message meanwhile", loggedMax)}
	}
	return output, again, err
}

// loggedMax is the number of lines that a program may write to stderr between two messages.
const loggedMax = 100_000

// A lineCounter counts the lines of a log, and passes them on.
type lineCounter struct {
	to    io.WriteCloser // nil: the lines are discarded
	lines atomic.Int64
}

func (c *lineCounter) Write(b []byte) (int, error) {
	if c.lines.Add(int64(bytes.Count(b, []byte("\n")))); c.to == nil {
		return len(b), nil
	}
	return c.to.Write(b)
}

func (c *lineCounter) Close() error {
	if c.to == nil {
		return nil
	}
	return c.to.Close()
}

// pause suspends or continues a process in real time. One in virtual time runs only during advance.
func (p *process) pause(paused bool) error {
	if p.traced != nil {
		return nil
	}
	return p.free.pause(paused)
}

// processorTime returns the time for which the ended process has computed.
func (p *process) processorTime() time.Duration {
	if p.traced == nil {
		return p.free.State().UserTime() + p.free.State().SystemTime()
	}
	return p.traced.ProcessorTime()
}
