package tracer

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"
)

// A handler emulates the system call at which a thread has stopped.
// The kernel executes the call unless the handler answers it or makes the thread wait.
type handler func(*Process, *thread)

// lastCall is the newest system call that the table has considered. Later ones get ENOSYS, as from an older kernel.
const lastCall = unix.SYS_MSEAL

// handlers has the trapped system calls. The others go straight to the kernel.
//
// A few of those can block: flock, F_SETLKW, semop, msgrcv, msgsnd and the opening of a FIFO.
// None of them has a timeout. If one blocks, the watchdog reports the program as unsupported.
var handlers map[uint64]handler

func init() {
	handlers = map[uint64]handler{}
	on := func(h handler, calls ...uint64) {
		for _, call := range calls {
			handlers[call] = h
		}
	}
	on((*Process).tellTime, unix.SYS_CLOCK_GETTIME, unix.SYS_GETTIMEOFDAY, unix.SYS_TIME)
	on((*Process).sleep, unix.SYS_NANOSLEEP, unix.SYS_CLOCK_NANOSLEEP)
	on((*Process).yield, unix.SYS_SCHED_YIELD)
	on((*Process).futex, unix.SYS_FUTEX)

	on((*Process).read, unix.SYS_READ, unix.SYS_READV, unix.SYS_RECVFROM, unix.SYS_RECVMSG, unix.SYS_ACCEPT, unix.SYS_ACCEPT4)
	on((*Process).readAt, unix.SYS_PREAD64, unix.SYS_PREADV)
	on((*Process).write, unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_SENDTO, unix.SYS_SENDMSG)
	on(onlyFiles("preadv2", 0), unix.SYS_PREADV2)
	on(onlyFiles("pwritev2", 0), unix.SYS_PWRITEV2)
	on(onlyFiles("sendfile", 0, 1), unix.SYS_SENDFILE)
	on((*Process).open, unix.SYS_OPEN, unix.SYS_OPENAT)
	on((*Process).close, unix.SYS_CLOSE, unix.SYS_CLOSE_RANGE)
	on((*Process).duplicate, unix.SYS_DUP, unix.SYS_DUP2, unix.SYS_DUP3, unix.SYS_FCNTL)
	on((*Process).connect, unix.SYS_CONNECT)
	on((*Process).poll, unix.SYS_POLL, unix.SYS_PPOLL)
	on((*Process).selectFiles, unix.SYS_SELECT, unix.SYS_PSELECT6)
	on((*Process).epoll, unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_PWAIT, unix.SYS_EPOLL_PWAIT2)

	on((*Process).exit, unix.SYS_EXIT, unix.SYS_EXIT_GROUP, unix.SYS_EXECVE, unix.SYS_EXECVEAT)
	on((*Process).waitChild, unix.SYS_WAIT4, unix.SYS_WAITID)
	on((*Process).send, unix.SYS_KILL, unix.SYS_TKILL, unix.SYS_TGKILL, unix.SYS_RT_SIGQUEUEINFO, unix.SYS_RT_TGSIGQUEUEINFO, unix.SYS_PIDFD_SEND_SIGNAL)
	on((*Process).suspend, unix.SYS_PAUSE, unix.SYS_RT_SIGSUSPEND)
	on((*Process).waitSignal, unix.SYS_RT_SIGTIMEDWAIT)

	on((*Process).createTimerFile, unix.SYS_TIMERFD_CREATE)
	on((*Process).createTimer, unix.SYS_TIMER_CREATE)
	on((*Process).useTimer, unix.SYS_TIMERFD_SETTIME, unix.SYS_TIMERFD_GETTIME, unix.SYS_TIMER_SETTIME, unix.SYS_TIMER_GETTIME, unix.SYS_TIMER_DELETE)
	on((*Process).alarm, unix.SYS_ALARM, unix.SYS_SETITIMER)

	on((*Process).getrandom, unix.SYS_GETRANDOM)
	on((*Process).describe, unix.SYS_SCHED_GETAFFINITY, unix.SYS_GETCPU, unix.SYS_SYSINFO, unix.SYS_TIMES, unix.SYS_GETRUSAGE)

	// Kernels often lack or forbid these, so their users fall back. With rseq, a thread would see its real core.
	on(func(_ *Process, t *thread) { t.reject(unix.ENOSYS) }, unix.SYS_RSEQ, unix.SYS_IO_URING_SETUP,
		unix.SYS_FUTEX_WAITV, unix.SYS_FUTEX_WAIT, unix.SYS_FUTEX_WAKE, unix.SYS_FUTEX_REQUEUE)

	for call, name := range map[uint64]string{
		unix.SYS_SPLICE: "splice", unix.SYS_TEE: "tee", unix.SYS_VMSPLICE: "vmsplice",
		unix.SYS_RECVMMSG: "recvmmsg", unix.SYS_SENDMMSG: "sendmmsg", unix.SYS_SIGNALFD: "signalfd", unix.SYS_SIGNALFD4: "signalfd",
		unix.SYS_SEMTIMEDOP: "semtimedop", unix.SYS_MQ_TIMEDSEND: "mq_timedsend", unix.SYS_MQ_TIMEDRECEIVE: "mq_timedreceive",
		unix.SYS_IO_SETUP: "io_setup", unix.SYS_TIMER_GETOVERRUN: "timer_getoverrun", unix.SYS_USERFAULTFD: "userfaultfd",
		unix.SYS_ADJTIMEX: "adjtimex", unix.SYS_CLOCK_ADJTIME: "clock_adjtime", unix.SYS_CLOCK_SETTIME: "clock_settime",
		unix.SYS_SETTIMEOFDAY: "settimeofday", unix.SYS_PERF_EVENT_OPEN: "perf_event_open", unix.SYS_PTRACE: "ptrace",
		unix.SYS_SCHED_SETAFFINITY: "sched_setaffinity",
	} {
		on(func(p *Process, _ *thread) { p.unsupported("it uses the system call %s", name) }, call)
	}
}

// trapped handles the system call at which t has stopped.
func (p *Process) trapped(t *thread) {
	t.load()
	r := &t.regs
	t.call, t.arg, t.fault = r.Orig_rax, [6]uint64{r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9}, false
	switch h := handlers[t.call]; {
	case h == nil:
		p.unsupported("it has a seccomp filter that asks for a tracer")
	case p.now > p.until:
		p.hold(t, 0, func() { h(p, t) })
	default:
		h(p, t)
	}
}

// filter returns the seccomp filter, with one word for each instruction of classic BPF.
func filter() []uint64 {
	const number, architecture = 0, 4 // offsets in seccomp_data
	op := func(code, ifTrue, ifFalse int, k uint64) uint64 {
		return uint64(code|ifTrue<<16|ifFalse<<24) | k<<32
	}
	load, equal, above := unix.BPF_LD|unix.BPF_W|unix.BPF_ABS, unix.BPF_JMP|unix.BPF_JEQ, unix.BPF_JMP|unix.BPF_JGT
	code := []uint64{
		op(load, 0, 0, architecture),
		op(equal, 0, 2, unix.AUDIT_ARCH_X86_64),
		op(load, 0, 0, number),
		op(above, 0, 1, lastCall),
		op(unix.BPF_RET, 0, 0, unix.SECCOMP_RET_ERRNO|uint64(unix.ENOSYS)),
	}
	for i, call := range slices.Sorted(maps.Keys(handlers)) {
		code = append(code, op(equal, len(handlers)-i, 0, call))
	}
	return append(code, op(unix.BPF_RET, 0, 0, unix.SECCOMP_RET_ALLOW), op(unix.BPF_RET, 0, 0, unix.SECCOMP_RET_TRACE))
}
