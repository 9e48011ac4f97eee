package tracer

import (
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A timer is a timerfd or a POSIX timer. Its counterpart in the kernel is never armed.
type timer struct {
	group    *group
	id       int32 // of a POSIX timer; -1 for a timerfd
	wall     bool  // whether its clock counts from 1970
	next     moment
	interval time.Duration
	fire     func(expirations uint64)
}

// fireTimers fires the timers that are due, and returns the time of the next one, or 0.
func (p *Process) fireTimers() (next time.Duration) {
	for _, m := range p.timers {
		if p.reached(m.next) {
			n := time.Duration(1)
			if m.next.set = m.interval > 0; m.next.set {
				n -= p.left(m.next) / m.interval
				m.next.at += n * m.interval
			}
			m.fire(uint64(n))
		}
		next = p.earlier(next, m.next.late())
	}
	return next
}

// createTimerFile handles timerfd_create. The program gets an eventfd, which reads and polls alike and has the same flags.
func (p *Process) createTimerFile(t *thread) {
	if id := int32(t.arg[0]); id != unix.CLOCK_REALTIME && id != unix.CLOCK_MONOTONIC && id != unix.CLOCK_BOOTTIME ||
		uint32(t.arg[1])&^(unix.TFD_CLOEXEC|unix.TFD_NONBLOCK) != 0 {
		t.reject(unix.EINVAL)
		return
	}
	fd, alive := p.attempt(t, unix.SYS_EVENTFD2, 0, t.arg[1])
	if !alive || fd < 0 {
		return
	}
	if f := p.file(t, uint64(fd)); f != nil {
		f.timer = &timer{group: t.group, id: -1, wall: kindOfClock(t.arg[0]) == wallClock, fire: func(n uint64) {
			_, _ = unix.Write(f.fd, le.AppendUint64(nil, n)) // the counter cannot overflow
		}}
		p.timers = append(p.timers, f.timer)
	}
}

// createTimer handles timer_create. Only a timer that signals its process can be armed later. Ruby has one.
func (p *Process) createTimer(t *thread) {
	const sigevSignal, siTimer, firstQueued = 0, -2, 32 // a signal from firstQueued on would be queued for each expiration
	result, alive := p.attempt(t, t.call, t.arg[:]...)
	if !alive || result < 0 || kindOfClock(t.arg[0]) == processorClock {
		return
	}
	id := t.half(t.arg[2])
	value, signal := uint64(id), uint32(unix.SIGALRM)
	if event := t.arg[1]; event != 0 {
		if value, signal = t.word(event), t.half(event+8); t.half(event+12) != sigevSignal || signal >= firstQueued {
			return
		}
	}
	pid := t.group.pid
	p.timers = append(p.timers, &timer{group: t.group, id: int32(id), wall: kindOfClock(t.arg[0]) == wallClock, fire: func(n uint64) {
		info := [32]int32{int32(signal), 0, siTimer, 0, int32(id), int32(n - 1), int32(value), int32(value >> 32)}
		unix.RawSyscall(unix.SYS_RT_SIGQUEUEINFO, uintptr(pid), uintptr(signal), uintptr(unsafe.Pointer(&info)))
		p.signals = true
	}})
}

// useTimer handles the calls that set, read or delete a timer.
func (p *Process) useTimer(t *thread) {
	var m *timer
	var f *file
	if t.call == unix.SYS_TIMERFD_SETTIME || t.call == unix.SYS_TIMERFD_GETTIME {
		if f = p.file(t, t.arg[0]); f == nil || f.kind != event {
			return // the kernel rejects it
		}
		m = f.timer
	} else if i := slices.IndexFunc(p.timers, func(m *timer) bool { return m.group == t.group && m.id == int32(t.arg[0]) }); i >= 0 {
		m = p.timers[i]
	}
	switch {
	case t.call == unix.SYS_TIMER_DELETE:
		p.timers = slices.DeleteFunc(p.timers, func(other *timer) bool { return other == m })
	case m == nil:
		p.unsupported("it uses a timer of the kernel that is inherited, counts processor time, signals a thread or sends a real-time signal")
	case t.call == unix.SYS_TIMERFD_GETTIME, t.call == unix.SYS_TIMER_GETTIME:
		p.putTimer(t, t.arg[1], m)
		t.answer(0)
	default:
		p.setTimer(t, m, f)
	}
}

func (p *Process) setTimer(t *thread, m *timer, f *file) {
	if m.wall && t.arg[1]&unix.TFD_TIMER_CANCEL_ON_SET != 0 {
		p.unsupported("it uses a timer that watches for jumps of the clock")
	}
	interval, valid := t.span(t.arg[2], time.Nanosecond)
	first, ok := t.span(t.arg[2]+16, time.Nanosecond)
	if !valid || !ok {
		return
	}
	if t.arg[3] != 0 {
		p.putTimer(t, t.arg[3], m)
	}
	if m.next, m.interval = p.after(first), interval; t.arg[1]&unix.TIMER_ABSTIME != 0 {
		m.next = moment{wall: m.wall, at: first}
	}
	m.next.set = first != 0
	if f != nil && poll([]unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLIN}}) > 0 {
		_, _ = unix.Read(f.fd, make([]byte, 8)) // earlier expirations no longer count
	}
	p.tick()
	p.fireTimers()
	t.answer(0)
}

// putTimer writes an itimerspec.
func (p *Process) putTimer(t *thread, at uint64, m *timer) {
	p.fireTimers()
	var left time.Duration
	if m.next.set {
		left = p.left(m.next)
	}
	t.putSpan(at, m.interval, time.Nanosecond)
	t.putSpan(at+16, left, time.Nanosecond)
}

// alarm handles alarm and setitimer, which may only disarm their timers.
func (p *Process) alarm(t *thread) {
	if t.call == unix.SYS_ALARM && uint32(t.arg[0]) != 0 {
		p.unsupported("it uses a timer of the kernel (alarm)")
	} else if t.call == unix.SYS_SETITIMER && t.arg[1] != 0 && t.word(t.arg[1]+16)|t.word(t.arg[1]+24) != 0 {
		p.unsupported("it uses a timer of the kernel (setitimer)")
	}
}
