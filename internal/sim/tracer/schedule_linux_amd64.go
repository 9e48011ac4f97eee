package tracer

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	lead       = 400 * time.Microsecond // by which the program's clock may run ahead of the caller's
	timerSlack = 50 * time.Microsecond  // by which a sleep ends late, as in Linux

	switchOdds = 8 // one write or futex wake in so many lets other threads run first

	// One write in holdOdds holds its thread for up to holdMax, unless its process has no other thread.
	// Holds may take holdBurst at once, and 1/holdShare of the time on average.
	holdOdds  = 3
	holdMax   = 3 * time.Millisecond
	holdShare = 50
	holdBurst = 6 * time.Millisecond
)

// A wait says what a blocked thread waits for, and how its system call then goes on.
// Without a function for the event, the kernel executes the call, which no longer blocks.
type wait struct {
	fds      []unix.PollFd // the tracer's copies
	stdin    bool          // whether fds is stdin alone
	futex    futex
	child    bool   // the end of any process
	vfork    *group // the end or the execve of that process
	wanted   uint64 // signals that the call accepts
	due      bool   // whether one of these events has happened
	deadline moment

	mask *uint64 // replaces the thread's signal mask
	held bool    // the thread does not block; the scheduler only keeps it back until the deadline

	onReady, onTimeout, onSignal func()
}

// schedule runs threads until none can run before p.until. It returns the time at which one can, or 0.
func (p *Process) schedule() time.Duration {
	p.host.settle()
	for p.err == nil {
		p.feed()
		if p.now > p.until {
			return p.now
		}
		next := p.fireTimers()
		if t := p.signalled(); t != nil {
			p.run(t)
			continue
		}
		idle := true
		p.ready = p.ready[:0]
		for _, t := range p.all {
			w := t.wait
			if w == nil || p.happened(w) || p.reached(w.deadline) {
				p.ready = append(p.ready, t)
			} else {
				next, idle = p.earlier(next, w.deadline), idle && !w.held
			}
		}
		if len(p.ready) > 0 {
			t := p.ready[0]
			if len(p.ready) > 1 {
				t = p.ready[p.order.IntN(len(p.ready))]
			}
			t.wake()
			p.run(t)
			continue
		}
		if idle {
			p.busy = 0
		}
		if p.err == nil && (next == 0 || next > p.until) {
			return next
		}
		p.skipTo(next)
	}
	return 0
}

// happened reports whether an event has ended the wait. A file can cease to be ready while other threads run.
func (p *Process) happened(w *wait) bool {
	if !w.stdin {
		return w.due || poll(w.fds) > 0
	}
	w.fds[0].Revents = 0
	p.unread = p.unread && poll(w.fds) > 0 // most of the time, this saves the system call
	return p.unread
}

// wake lets t's system call go on after an event or its deadline. The thread may then wait again.
func (t *thread) wake() {
	w := t.wait
	if w == nil {
		return
	}
	t.wait = nil
	then := w.onTimeout
	if w.due || w.someReady() {
		then = w.onReady
	}
	if then != nil {
		then()
	}
}

// someReady reports whether the last poll found a file ready.
func (w *wait) someReady() bool {
	for _, fd := range w.fds {
		if fd.Revents != 0 {
			return true
		}
	}
	return false
}

// run runs t until it waits or ends. No other thread comes between the check of a call and its execution.
func (p *Process) run(t *thread) {
	for t.wait == nil && p.err == nil {
		status, alive := p.resume(t, unix.PTRACE_CONT)
		if !alive {
			return
		}
		switch event := status.TrapCause(); event {
		case unix.PTRACE_EVENT_SECCOMP:
			p.trapped(t)
		case unix.PTRACE_EVENT_EXEC:
			p.executed(t)
			return
		case unix.PTRACE_EVENT_VFORK:
			if child := p.adoptNewcomer(t); child != nil {
				t.wait = &wait{vfork: child.group}
			}
		case unix.PTRACE_EVENT_CLONE, unix.PTRACE_EVENT_FORK:
			p.adoptNewcomer(t)
			return
		default:
			p.receive(t, status.StopSignal())
		}
	}
}

// resume lets t run to its next stop. If t ends instead, resume handles that and reports false.
func (p *Process) resume(t *thread, request int) (status unix.WaitStatus, alive bool) {
	if t.core != p.host.core {
		t.core = p.host.core
		_ = unix.SchedSetaffinity(t.tid, &t.core) // only speed depends on it
	}
	if t.changed {
		t.transfer(unix.PTRACE_SETREGS, unsafe.Pointer(&t.regs))
	}
	if t.ending {
		t.group.measure()
	}
	p.publish(t)
	p.stops++
	t.steps.Add(1)
	p.running.Store(t)
	if t.ptrace(request, uintptr(t.signal)); p.err != nil {
		p.running.Store(nil)
		return 0, false
	}
	if t.ending && t.group.threads > 1 {
		status = p.awaitAny(t)
	} else {
		status, _ = waitFor(t.tid, 0)
	}
	p.running.Store(nil)
	p.collect(t)
	if s := p.stuck.Load(); s != nil {
		p.explain(s)
	}
	if !status.Stopped() {
		p.ended(t, status)
	}
	t.changed, t.signal, t.ending = false, 0, false
	return status, status.Stopped() && p.err == nil
}

// attempt lets the kernel execute a call that cannot block, in place of t's call. Its result is then t's result.
func (p *Process) attempt(t *thread, call uint64, args ...uint64) (result int64, alive bool) {
	t.regs.Orig_rax = call
	t.setArgs(args)
	if _, alive = p.resume(t, unix.PTRACE_SYSCALL); !alive {
		t.wait = &wait{}
		return 0, false
	}
	t.load()
	t.regs.Orig_rax = t.call
	t.setArgs(t.arg[:])
	return int64(t.regs.Rax), true
}

// block makes t wait, unless its call has passed a bad address.
func (p *Process) block(t *thread, w *wait) {
	if p.tick(); t.fault {
		t.reject(unix.EFAULT)
		return
	}
	if t.wait = w; !p.reached(w.deadline) {
		t.waits.Add(1)
		if !w.held {
			t.spins = 0
		}
	}
	p.signals = p.signals || w.mask != nil || w.wanted != 0
}

// hold lets other threads run for d, and then calls then.
func (p *Process) hold(t *thread, d time.Duration, then func()) {
	t.wait = &wait{held: true, deadline: p.after(d), onTimeout: then}
}

// preempt calls then. By seed, other threads run first, now and then for some milliseconds. That brings out races.
func (p *Process) preempt(t *thread, then func()) {
	switch {
	case len(p.all) == 1:
		then()
	case p.credit > 0:
		p.credit--
		then()
	default:
		var d time.Duration
		if t.group.threads > 1 && p.heldUntil <= p.now {
			d = time.Duration(p.order.Int64N(int64(holdMax)))
			p.heldUntil = max(p.heldUntil, p.now-holdShare*holdBurst) + holdShare*d
		}
		p.drawCredit()
		p.hold(t, d, then)
	}
}

// drawCredit chooses how many writes pass before the next preemption. Those writes need no stop.
func (p *Process) drawCredit() {
	odds := switchOdds
	if p.heldUntil <= p.now {
		odds = holdOdds // the next preemption may be a hold
	}
	for p.credit = 0; p.credit < mostCredit && p.order.IntN(odds) != 0; {
		p.credit++
	}
}

// tick charges for a system call. Calls take ever longer in a program that never waits, so that its time passes.
func (p *Process) tick() {
	p.busy++
	p.now += time.Duration(min(1+p.busy/1000, 1000)) * time.Microsecond
}

// spin returns how long a fruitless poll takes. After 100 in a row it is a busy loop, which gets ever slower.
func (p *Process) spin(t *thread) time.Duration {
	t.spins++
	return min(time.Duration(max(t.spins-100, 0))*50*time.Microsecond, 10*time.Millisecond)
}

// yield handles sched_yield.
func (p *Process) yield(t *thread) {
	t.answer(0)
	p.block(t, &wait{held: true, deadline: p.after(p.spin(t))})
}
