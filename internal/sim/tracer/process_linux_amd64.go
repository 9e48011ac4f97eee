package tracer

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// A Process is a program in virtual time, with all its threads and children.
// One goroutine at a time may call its methods.
type Process struct {
	host   *host
	keeper int       // the first process of the PID namespace, which never runs; 0 without a namespace
	main   *group    // the process whose end is the end of the program
	groups []*group  // in the order of their creation
	all    []*thread // likewise
	ready  []*thread // scratch space of the scheduler
	timers []*timer
	err    error // the first reason why the program cannot go on
	closed bool

	order  *rand.Rand    // decides which thread runs
	chance *rand.ChaCha8 // gives the program's random bytes
	clock
	busy      int           // calls since all threads last waited
	credit    int           // writes before the next one at which a thread is preempted
	heldUntil time.Duration // the time at which the holds so far are paid for
	signals   bool          // whether a signal may be pending

	page     []byte // the vDSO and its data
	shared   bool   // whether the program can map page
	segment  int
	sleepers []*thread // of the table in page
	givesWay bool      // whether the running thread lets others run when it wakes one

	stdin, stdout, stderr pipe
	input, output, log    []byte // not yet handed on
	unread                bool   // whether the pipe of stdin may hold bytes
	logTo                 io.Writer

	running atomic.Pointer[thread] // for the watchdog
	stuck   atomic.Pointer[stall]  // from the watchdog
	unwatch chan struct{}
	pace    pace
	used    time.Duration // processor time of the processes that have ended
	stops   int
}

// A pipe is the tracer's end of a standard stream.
type pipe struct {
	fd    int // 0: not open
	inode uint64
}

// Start starts a program, which runs only during [Process.Advance]. The caller must close it.
// The error is an [*Unsupported] if the machine refuses the tracer.
func Start(c Command) (*Process, error) {
	var key [32]byte
	le.PutUint64(key[:], c.Seed)
	p := &Process{
		host: joinHost(), order: rand.New(rand.NewPCG(c.Seed, 0)), chance: rand.NewChaCha8(key),
		logTo: c.Stderr, unwatch: make(chan struct{}), heldUntil: -time.Hour,
	}
	p.phase = time.Duration(p.order.Int64N(int64(10 * time.Microsecond)))
	p.drawCredit()
	if p.host.do(func() { p.fail(p.launch(c)) }); p.err != nil {
		p.Close()
		return nil, p.err
	}
	go p.watch()
	return p, nil
}

// Advance gives the program input on stdin, and lets it run at the time now (monotonic) and wall (since 1970).
// The program runs until all threads wait, or until its clock is 0.4 ms ahead of now.
//
// Advance returns the new output on stdout, and the monotonic time at which to call it again at the latest.
// That time is later than now, or 0 if only input can wake the program.
// Output and an error may come together. After an error, each call returns that error.
func (p *Process) Advance(now, wall time.Duration, input []byte) (output []byte, again time.Duration, err error) {
	if p.err != nil {
		return nil, 0, p.err
	}
	p.skipTo(now + p.phase)
	p.epoch, p.until = max(wall, 0)-now, now+lead
	p.input = append(p.input, input...)
	p.host.do(func() { again = p.schedule() })
	p.checkPace(now)
	if len(p.log) > 0 && p.logTo != nil {
		_, _ = p.logTo.Write(p.log) // a log that fails must not change the run
	}
	output, p.output, p.log = p.output, nil, p.log[:0]
	return output, again, p.err
}

// Close kills and reaps the program and all its children. It may be called again.
// Any goroutine may call it, also outside [Do], but not during Advance.
func (p *Process) Close() {
	if p.closed {
		return
	}
	p.closed = true
	p.fail(os.ErrClosed)
	close(p.unwatch)
	p.killAll()
	for _, end := range []pipe{p.stdin, p.stdout, p.stderr} {
		if end.fd != 0 {
			unix.Close(end.fd)
		}
	}
	if p.shared {
		_ = unix.SysvShmDetach(p.page)
	}
	p.host.leave()
}

// ProcessorTime returns the user and system time of the program and its children. It is valid after Close.
func (p *Process) ProcessorTime() time.Duration { return p.used }

// fail records err, unless there is an earlier error.
func (p *Process) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

func (p *Process) unsupported(format string, args ...any) {
	p.fail(&Unsupported{fmt.Sprintf(format, args...)})
}

// refused records that the kernel does not let the tracer use a system call.
func (p *Process) refused(call string, err error) {
	switch {
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES):
		p.unsupported("this machine refuses %s (%v); in Docker, add --cap-add SYS_PTRACE; elsewhere, set kernel.yama.ptrace_scope to 0 or 1", call, err)
	case errors.Is(err, unix.ENOSYS), errors.Is(err, unix.EINVAL):
		p.unsupported("this kernel lacks %s (%v); use Linux 5.9 or later, without an emulator", call, err)
	default:
		p.fail(fmt.Errorf("trace the program: %s: %w", call, err))
	}
}
