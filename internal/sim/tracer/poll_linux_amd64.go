package tracer

import (
	"strconv"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mostFiles bounds the descriptors of one poll.
const mostFiles = 1 << 20

// poll returns how many of the tracer's own descriptors are ready now.
func poll(fds []unix.PollFd) int {
	for len(fds) > 0 {
		if n, _, errno := unix.RawSyscall(unix.SYS_POLL, uintptr(unsafe.Pointer(&fds[0])), uintptr(len(fds)), 0); errno != unix.EINTR {
			return int(n)
		}
	}
	return 0
}

// A polling is a call that waits for one of several files.
type polling struct {
	fds     []unix.PollFd
	timeout time.Duration
	// remainder is where the call reports the time that is left, in units of unit; 0 for nowhere.
	remainder uint64
	unit      time.Duration
	// mask and maskSize give the signal mask during the call; 0 for the thread's own.
	mask, maskSize uint64
	// finish ends the call, when a file is ready or the time is up.
	finish func(ready bool)
}

// await does what poll, select and epoll_wait have in common.
func (p *Process) await(t *thread, c polling) {
	w, end := &wait{fds: c.fds, deadline: p.timeout(c.timeout)}, p.after(c.timeout)
	if c.mask != 0 {
		if c.maskSize != 8 {
			t.reject(unix.EINVAL)
			return
		}
		w.mask = new(t.word(c.mask))
	}
	remain := func() { t.putSpan(c.remainder, p.left(end), c.unit) }
	w.onReady = func() { remain(); c.finish(true) }
	w.onTimeout = func() { remain(); c.finish(false) }
	w.onSignal = func() {
		if w.mask == nil {
			t.reject(unix.EINTR)
		} else { // only the kernel can run a handler under the call's mask
			p.attempt(t, unix.SYS_RT_SIGSUSPEND, c.mask, 8)
		}
		remain()
	}
	if p.feed(); !t.fault && poll(c.fds) > 0 {
		p.tick()
		w.onReady()
		return
	}
	if c.timeout == 0 {
		w.held, w.deadline = true, p.after(p.spin(t))
	}
	p.block(t, w)
}

func milliseconds(arg uint64) time.Duration {
	return max(time.Duration(int32(arg))*time.Millisecond, forever)
}

// poll handles poll and ppoll.
func (p *Process) poll(t *thread) {
	c, count, ok := polling{timeout: milliseconds(t.arg[2])}, uint32(t.arg[1]), true
	if t.call == unix.SYS_PPOLL {
		c.remainder, c.unit, c.mask, c.maskSize = t.arg[2], time.Nanosecond, t.arg[3], t.arg[4]
		c.timeout, ok = t.span(c.remainder, c.unit)
	}
	if !ok || count > mostFiles {
		t.reject(unix.EINVAL)
		return
	}
	list := t.read(t.arg[0], 8*int(count))
	for i := range count {
		entry := unix.PollFd{Fd: int32(le.Uint32(list[8*i:])), Events: int16(le.Uint16(list[8*i+4:]))}
		if entry.Fd >= 0 {
			f := p.file(t, uint64(entry.Fd))
			if entry.Fd = 1<<31 - 1; f != nil { // no such descriptor exists, so the kernel says POLLNVAL
				entry.Fd = int32(f.fd)
			}
		}
		c.fds = append(c.fds, entry)
		if events := list[8*i+6:][:2]; le.Uint16(events) != 0 { // even a call that is interrupted clears them
			clear(events)
			t.write(t.arg[0]+8*uint64(i)+6, events)
		}
	}
	c.finish = func(bool) {
		ready := int64(0)
		for i, entry := range c.fds {
			if le.PutUint16(list[8*i+6:], uint16(entry.Revents)); entry.Revents != 0 {
				ready++
			}
		}
		t.write(t.arg[0], list)
		t.answer(ready)
	}
	p.await(t, c)
}

// selectFiles handles select and pselect6.
func (p *Process) selectFiles(t *thread) {
	c, count, ok := polling{remainder: t.arg[4], unit: time.Microsecond}, int(int32(t.arg[0])), true
	if t.call == unix.SYS_PSELECT6 {
		if c.unit = time.Nanosecond; t.arg[5] != 0 {
			c.mask, c.maskSize = t.word(t.arg[5]), t.word(t.arg[5]+8)
		}
	}
	if c.timeout, ok = t.span(c.remainder, c.unit); !ok || count < 0 {
		t.reject(unix.EINVAL)
		return
	}
	if count > unix.FD_SETSIZE { // the sets may be shorter: the kernel reads no more than its table of descriptors holds
		size, _ := strconv.Atoi(statusField(t.status(), "FDSize"))
		count = min(count, size)
	}
	asks := [3]int16{unix.POLLIN, unix.POLLOUT, unix.POLLPRI}
	counts := [3]int16{unix.POLLIN | unix.POLLHUP | unix.POLLERR, unix.POLLOUT | unix.POLLERR, unix.POLLPRI}
	type member struct{ set, fd int }
	var members []member
	var sets [3][]byte
	for i, at := range t.arg[1:4] {
		if at == 0 {
			continue
		}
		sets[i] = t.read(at, (count+63)/64*8)
		for fd := range count {
			if sets[i][fd/8]>>(fd%8)&1 == 0 {
				continue
			}
			f := p.file(t, uint64(fd))
			if f == nil {
				t.reject(unix.EBADF)
				return
			}
			members, c.fds = append(members, member{i, fd}), append(c.fds, unix.PollFd{Fd: int32(f.fd), Events: asks[i]})
		}
		clear(sets[i])
	}
	end := p.timeout(c.timeout)
	c.finish = func(early bool) {
		ready := int64(0)
		for i, m := range members {
			if events := c.fds[i].Revents; events&counts[m.set] != 0 {
				sets[m.set][m.fd/8] |= 1 << (m.fd % 8)
				ready++
			} else if events != 0 {
				c.fds[i].Fd = -1 // poll reports a hang-up that this set ignores
			}
		}
		if early && ready == 0 && !p.reached(end) {
			if end.set {
				c.timeout = p.left(end)
			}
			p.await(t, c)
			return
		}
		for i, set := range sets {
			t.write(t.arg[1+i], set)
		}
		t.answer(ready)
	}
	p.await(t, c)
}

// epoll handles epoll_wait, epoll_pwait and epoll_pwait2. An epoll is readable when it has events.
func (p *Process) epoll(t *thread) {
	f := p.file(t, t.arg[0])
	if f == nil || f.kind != event || int32(t.arg[2]) <= 0 {
		return // the kernel rejects it
	}
	c, ok := polling{fds: []unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLIN}}, timeout: milliseconds(t.arg[3])}, true
	if t.call != unix.SYS_EPOLL_WAIT {
		c.mask, c.maskSize = t.arg[4], t.arg[5]
	}
	if t.call == unix.SYS_EPOLL_PWAIT2 {
		if c.timeout, ok = t.span(t.arg[3], time.Nanosecond); !ok {
			return
		}
	}
	c.finish = func(ready bool) {
		if !ready {
			t.answer(0)
		}
	}
	p.await(t, c)
}
