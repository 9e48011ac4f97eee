package tracer

import (
	"time"

	"golang.org/x/sys/unix"
)

// A clock is the virtual time of a program.
type clock struct {
	now     time.Duration // monotonic
	epoch   time.Duration // the time since 1970, less now
	until   time.Duration // the end of this Advance
	phase   time.Duration // keeps programs that run at the same moment from reading the same nanosecond
	skipped time.Duration // the part of now in which no thread ran
}

// A moment is a deadline. The zero moment never comes.
type moment struct {
	set  bool
	wall bool // whether at counts from 1970, and so follows the jumps of that clock
	at   time.Duration
}

// late returns the moment at which a sleep until m ends.
func (m moment) late() moment {
	m.at += timerSlack
	return m
}

// forever is the span of a call without a timeout.
const forever time.Duration = -1

func (c *clock) skipTo(at time.Duration) {
	if at > c.now {
		c.skipped, c.now = c.skipped+at-c.now, at
	}
}

// spent returns the virtual processor time.
func (c *clock) spent() time.Duration { return c.now - c.skipped }

func (c *clock) after(d time.Duration) moment { return moment{set: d != forever, at: c.now + d} }

// left returns the time until m, which is negative once m has passed.
func (c *clock) left(m moment) time.Duration {
	if m.wall {
		return m.at - c.epoch - c.now
	}
	return m.at - c.now
}

func (c *clock) reached(m moment) bool { return m.set && c.left(m) <= 0 }

// earlier returns the earlier of a monotonic time, for which 0 means never, and a moment in the future.
func (c *clock) earlier(at time.Duration, m moment) time.Duration {
	if then := c.now + c.left(m); m.set && (at == 0 || then < at) {
		return then
	}
	return at
}

// timeout returns the end of a wait for d.
func (c *clock) timeout(d time.Duration) moment {
	if d > 0 {
		d += timerSlack
	}
	return c.after(d)
}

// span reads a timespec or a timeval, whose second field has the given unit. The address 0 means forever.
// If the value is invalid, span answers the call and reports false.
func (t *thread) span(at uint64, unit time.Duration) (d time.Duration, ok bool) {
	if at == 0 {
		return forever, true
	}
	b := t.read(at, 16)
	seconds, rest := int64(le.Uint64(b)), time.Duration(le.Uint64(b[8:]))
	if t.fault || seconds < 0 || rest < 0 || unit == time.Nanosecond && rest >= time.Second {
		t.reject(unix.EINVAL)
		return 0, false
	}
	const most = 200 * 365 * 24 * 3600 // seconds, so that no sum overflows
	return time.Duration(min(seconds, most))*time.Second + min(rest, 1<<40)*unit, true
}

// putSpan writes a timespec or a timeval, unless its address is 0.
func (t *thread) putSpan(at uint64, d, unit time.Duration) {
	if d = max(d, 0); at != 0 {
		t.put(at, uint64(d/time.Second), uint64(d%time.Second/unit))
	}
}

type clockKind int

const (
	noClock clockKind = iota
	wallClock
	monotonicClock
	processorClock
)

func kindOfClock(id uint64) clockKind {
	switch id := int32(id); id {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_REALTIME_ALARM, unix.CLOCK_TAI:
		return wallClock
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_BOOTTIME, unix.CLOCK_BOOTTIME_ALARM:
		return monotonicClock
	default:
		if id < 0 || id == unix.CLOCK_PROCESS_CPUTIME_ID || id == unix.CLOCK_THREAD_CPUTIME_ID {
			return processorClock
		}
		return noClock
	}
}

// tellTime handles clock_gettime, gettimeofday and time.
func (p *Process) tellTime(t *thread) {
	p.tick()
	t.clockReads.Add(1)
	wall, result := p.now+p.epoch, int64(0)
	switch kind := kindOfClock(t.arg[0]); {
	case t.call == unix.SYS_TIME:
		if result = int64(wall / time.Second); t.arg[0] != 0 {
			t.put(t.arg[0], uint64(result))
		}
	case t.call == unix.SYS_GETTIMEOFDAY:
		if t.putSpan(t.arg[0], wall, time.Microsecond); t.arg[1] != 0 {
			t.put(t.arg[1], 0)
		}
	case kind == noClock:
		result = -int64(unix.EINVAL)
	default:
		t.fault = t.arg[1] == 0
		t.putSpan(t.arg[1], [...]time.Duration{wallClock: wall, monotonicClock: p.now, processorClock: p.spent()}[kind], time.Nanosecond)
	}
	if t.answer(result); p.now > p.until { // the thread may be watching the clock in a loop
		p.block(t, &wait{held: true, deadline: p.after(p.spin(t))})
	}
}

// sleep handles nanosleep and clock_nanosleep.
func (p *Process) sleep(t *thread) {
	id, absolute, request, remainder := uint64(unix.CLOCK_MONOTONIC), false, t.arg[0], t.arg[1]
	if t.call == unix.SYS_CLOCK_NANOSLEEP {
		id, absolute, request, remainder = t.arg[0], t.arg[1]&unix.TIMER_ABSTIME != 0, t.arg[2], t.arg[3]
	}
	switch int32(id) {
	case unix.CLOCK_REALTIME, unix.CLOCK_MONOTONIC, unix.CLOCK_BOOTTIME, unix.CLOCK_TAI:
	case unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_MONOTONIC_COARSE:
		return // the kernel rejects them
	default:
		if kindOfClock(id) != noClock {
			p.unsupported("it sleeps on the clock %d", int32(id))
		}
		return
	}
	d, ok := t.span(request, time.Nanosecond)
	if !ok || d == forever {
		return
	}
	end := p.after(d)
	if absolute {
		end, remainder = moment{set: true, wall: kindOfClock(id) == wallClock, at: d}, 0
	}
	if p.reached(end) {
		p.yield(t)
		return
	}
	p.block(t, &wait{deadline: end.late(), onTimeout: func() { t.answer(0) }, onSignal: func() {
		t.putSpan(remainder, p.left(end), time.Nanosecond)
		t.reject(unix.EINTR)
	}})
}
