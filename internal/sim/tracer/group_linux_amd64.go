package tracer

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A group is one process of the program, which the kernel calls a thread group.
type group struct {
	pid     int // outside the namespace
	pidfd   int // 0: not open
	threads int
	files   map[int32]*file
	used    time.Duration // processor time when it was last measured

	shares bool     // whether it has the shared pages
	calls  int      // the number of its system calls that a shortcut could have served
	sites  []uint64 // the places that were tried for a shortcut
}

// adopt waits for the first stop of a new thread. It is the first of a new process unless it belongs to g.
func (p *Process) adopt(tid int, g *group) *thread {
	if g == nil || unix.Tgkill(g.pid, tid, 0) != nil {
		g = &group{pid: tid, files: map[int32]*file{}, shares: g != nil && g.shares}
		p.groups = append(p.groups, g)
	}
	t := &thread{p: p, tid: tid, group: g}
	g.threads++
	p.all = append(p.all, t)
	waitFor(tid, 0)
	return t
}

// adoptNewcomer adopts the thread or process that t has just created. It returns nil if t has been killed since.
func (p *Process) adoptNewcomer(t *thread) *thread {
	tid := t.newcomer()
	if tid == 0 { // to wait4 and kill, 0 means the tracer's own process group
		return nil
	}
	return p.adopt(tid, t.group)
}

// waitFor returns the next stop or the end of a thread. A thread that is gone counts as killed.
func waitFor(tid, flags int) (status unix.WaitStatus, reported bool) {
	for {
		switch got, err := unix.Wait4(tid, &status, unix.WALL|flags, nil); err {
		case nil:
			return status, got != 0
		case unix.EINTR:
		default:
			return unix.WaitStatus(unix.SIGKILL), true
		}
	}
}

// awaitAny is waitFor for a step of t that may end the other threads of its process, such as execve.
// The kernel reports nothing about that step until the tracer has reaped them.
func (p *Process) awaitAny(t *thread) unix.WaitStatus {
	for {
		for _, u := range p.all {
			if u.group != t.group {
				continue
			}
			// The first thread is the last to end. It is also the one that returns from execve.
			if status, reported := waitFor(u.tid, unix.WNOHANG); reported && (status.Stopped() || u.tid == u.group.pid) {
				return status
			}
		}
		nap()
	}
}

// ended handles the end of t. Only the system call exit ends a thread without its process.
func (p *Process) ended(t *thread, status unix.WaitStatus) {
	g := t.group
	if t.call == unix.SYS_EXIT && status.Exited() && g.threads > 1 {
		p.all = slices.DeleteFunc(p.all, func(u *thread) bool { return u == t })
		g.threads--
		p.wakeJoiners()
		return
	}
	if t.tid != g.pid && !t.ending { // else the first thread has been reaped
		reap(g.pid)
	}
	p.bury(g, status)
}

// bury forgets a process that has been reaped, and tells the others.
func (p *Process) bury(g *group, status unix.WaitStatus) {
	if g == p.main {
		p.fail(exitOf(status))
	}
	p.drop(g)
	p.wakeJoiners()
	p.signals = true // SIGCHLD
	for _, u := range p.all {
		if w := u.wait; w != nil && (w.child || w.vfork == g) {
			w.due = true
		}
	}
}

func (p *Process) drop(g *group) {
	p.all = slices.DeleteFunc(p.all, func(u *thread) bool { return u.group == g })
	p.groups = slices.DeleteFunc(p.groups, func(h *group) bool { return h == g })
	p.forgetAll(g)
	if p.used += g.used; g.pidfd != 0 {
		unix.Close(g.pidfd)
	}
}

func exitOf(status unix.WaitStatus) *Exit {
	if !status.Signaled() {
		return &Exit{fmt.Sprintf("exited with status %d", status.ExitStatus())}
	}
	if name := unix.SignalName(status.Signal()); name != "" {
		return &Exit{"was killed by " + name}
	}
	return &Exit{fmt.Sprintf("was killed by signal %d", status.Signal())}
}

// measure notes the processor time of a process that may be about to end.
func (g *group) measure() { g.used = max(g.used, processorTime(g.pid)) }

// processorTime returns the time that all threads of a process have used, or 0 if it is gone.
func processorTime(pid int) time.Duration {
	const scheduled = 2 // as in clock_getcpuclockid(3)
	var ts unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|scheduled), &ts)
	return time.Duration(ts.Nano())
}

// killAll kills and reaps each process. The keeper comes last, since it cannot end before the others.
func (p *Process) killAll() {
	for len(p.groups) > 0 {
		g := p.groups[0]
		g.measure()
		kill(g.pid)
		p.drop(g)
	}
	if p.keeper != 0 {
		// A process whose parent was killed within fork is in no group. It is now the keeper's child.
		orphans, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", p.keeper))
		for orphan := range strings.FieldsSeq(string(orphans)) {
			if pid, err := strconv.Atoi(orphan); err == nil {
				kill(pid)
			}
		}
		kill(p.keeper)
		p.keeper = 0
	}
}

func kill(pid int) {
	_ = unix.Kill(pid, unix.SIGKILL) // it may have ended already
	reap(pid)
}

// reap waits for the end of a dying process.
func reap(pid int) {
	reapFollowers(pid)
	reapThread(pid)
}

// reapFollowers waits for the end of all threads of a dying process but the first.
func reapFollowers(pid int) {
	tasks, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, task := range tasks {
		if tid, err := strconv.Atoi(task.Name()); err == nil && tid != pid {
			reapThread(tid)
		}
	}
}

func reapThread(tid int) {
	for status, _ := waitFor(tid, 0); status.Stopped(); {
		status, _ = waitFor(tid, 0)
	}
}

// executed handles a successful execve, which leaves t as the only thread of its process.
func (p *Process) executed(t *thread) {
	g := t.group
	p.all = slices.DeleteFunc(p.all, func(u *thread) bool { return u.group == g && u != t })
	g.threads, g.calls, g.sites, p.signals = 1, 0, nil, true
	if t.tid != g.pid { // the watchdog may still read t
		t = &thread{p: p, tid: g.pid, group: g}
		p.all[slices.IndexFunc(p.all, func(u *thread) bool { return u.group == g })] = t
	}
	p.forgetAll(g)
	for _, u := range p.all {
		if u.wait != nil && u.wait.vfork == g {
			u.wait.due = true
		}
	}
	if _, alive := p.resume(t, unix.PTRACE_SYSCALL); alive { // to the end of the call
		t.loadNewProgram()
		p.prepare(t)
	}
}

// exit handles the system calls exit and exit_group, and execve, which all may end threads.
func (p *Process) exit(t *thread) {
	if t.call == unix.SYS_EXIT && t.tid == t.group.pid && t.group.threads > 1 {
		p.unsupported("its main thread ends before its other threads")
	}
	t.ending = t.call != unix.SYS_EXIT || t.group.threads == 1
}

// waitChild handles wait4 and waitid. The kernel tries the call with WNOHANG, and again after the end of each process.
func (p *Process) waitChild(t *thread) {
	args, options, usage := t.arg, 2, t.arg[3]
	if t.call == unix.SYS_WAITID {
		if options, usage = 3, t.arg[4]; t.arg[2] == 0 {
			p.unsupported("it calls waitid without a siginfo")
			return
		}
	}
	args[options] |= unix.WNOHANG
	result, alive := p.attempt(t, t.call, args[:]...)
	switch found := result > 0 || result == 0 && t.call == unix.SYS_WAITID && t.half(t.arg[2]) != 0; {
	case !alive || result < 0:
	case found:
		if usage != 0 {
			t.write(usage, make([]byte, rusageSize))
		}
	case t.arg[options]&unix.WNOHANG != 0:
		p.block(t, &wait{child: true, deadline: p.after(p.spin(t)), held: true})
	default:
		const restartSys = 512 // the kernel turns it into EINTR, or restarts the call
		p.block(t, &wait{
			child:    true,
			onReady:  t.repeat,
			onSignal: func() { t.regs.Rax = ^uint64(restartSys - 1) },
		})
	}
}
