package tracer

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const (
	chunk    = 1 << 20              // the most bytes that the tracer copies at once
	byteTime = 10 * time.Nanosecond // of output, which bounds the output of one Advance
)

// A region is a part of the program's memory.
type region struct{ at, size uint64 }

// regions returns the buffers of a call that reads or writes. The result is empty if the kernel rejects them.
func (t *thread) regions() (all []region) {
	const most = 1024 // IOV_MAX
	if t.call != unix.SYS_READV && t.call != unix.SYS_PREADV && t.call != unix.SYS_WRITEV {
		all = []region{{t.arg[1], t.arg[2]}}
	} else if t.arg[2] <= most {
		for b := range slices.Chunk(t.read(t.arg[1], 16*int(t.arg[2])), 16) {
			all = append(all, region{le.Uint64(b), le.Uint64(b[8:])})
		}
	}
	if t.fault || slices.ContainsFunc(all, func(r region) bool { return int64(r.size) < 0 }) {
		return nil
	}
	return slices.DeleteFunc(all, func(r region) bool { return r.size == 0 })
}

// gather appends to b up to a chunk of the regions' bytes, after the first skip. It reports whether more follow.
func (t *thread) gather(b []byte, regions []region, skip uint64) (_ []byte, more bool) {
	start, room := len(b), uint64(chunk)
	for _, r := range regions {
		skipped := min(skip, r.size)
		n := min(r.size-skipped, room)
		b = append(b, make([]byte, n)...)
		t.move(unix.SYS_PROCESS_VM_READV, r.at+skipped, b[len(b)-int(n):])
		skip, room, more = skip-skipped, room-n, more || skipped+n < r.size
	}
	if t.fault {
		return b[:start], false
	}
	return b, more
}

// feed moves as much input into stdin as fits.
func (p *Process) feed() {
	if len(p.input) > 0 {
		n, _ := unix.Write(p.stdin.fd, p.input) // a full pipe takes the rest later
		if p.input, p.unread = p.input[max(n, 0):], true; n > 0 {
			p.busy = 0 // slower calls would delay the answer to this input
		}
	}
}

// socketFlags returns the flags, such as MSG_DONTWAIT, of a call that reads or writes.
func (t *thread) socketFlags() uint64 {
	switch t.call {
	case unix.SYS_RECVFROM, unix.SYS_SENDTO:
		return t.arg[3]
	case unix.SYS_RECVMSG, unix.SYS_SENDMSG:
		return t.arg[2]
	}
	return 0
}

// blocks reports whether t's call waits if f is not ready. A file whose access mode is wrongMode fails at once.
func (p *Process) blocks(t *thread, f *file, wrongMode, timeoutOption int) bool {
	flags := f.flags()
	if flags&unix.O_NONBLOCK != 0 || flags&unix.O_ACCMODE == wrongMode || t.socketFlags()&unix.MSG_DONTWAIT != 0 {
		return false
	}
	if f.kind == socket || f.kind == network {
		if limit, err := unix.GetsockoptTimeval(f.fd, unix.SOL_SOCKET, timeoutOption); err == nil && limit.Nano() != 0 {
			p.unsupported("it uses a socket with a timeout in the kernel")
		}
	}
	return true
}

// read handles the calls that read from a file or a socket, or accept a connection.
func (p *Process) read(t *thread) {
	f := p.file(t, t.arg[0])
	ordinary := t.call == unix.SYS_READ || t.call == unix.SYS_READV
	switch {
	case f == nil, f.kind == plain, !ordinary && f.kind != socket && f.kind != network, ordinary && t.arg[2] == 0:
		return
	case f.kind == random:
		p.readAt(t)
		return
	}
	w := &wait{fds: []unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLIN}}, stdin: f.stdin}
	if p.feed(); p.happened(w) {
		if f.stdin {
			t.waits.Add(1) // a thread that works through its input is in no loop
		}
		p.tick()
		return
	}
	if !p.blocks(t, f, unix.O_WRONLY, unix.SO_RCVTIMEO) {
		w.held, w.deadline = true, p.after(p.spin(t))
	}
	p.block(t, w)
}

// readAt handles the calls that read, as far as they read random bytes.
func (p *Process) readAt(t *thread) {
	if f := p.file(t, t.arg[0]); f != nil && f.kind == random && f.flags()&unix.O_ACCMODE != unix.O_WRONLY {
		if regions := t.regions(); len(regions) > 0 { // otherwise the kernel answers, with 0 or an error
			p.fill(t, regions)
		}
	}
}

// write handles the calls that write to a file or a socket.
func (p *Process) write(t *thread) {
	if f := p.file(t, t.arg[0]); f == nil || f.kind == plain || f.kind == random || f.sink != nil && p.addShortcut(t) {
		return
	}
	p.tick()
	p.preempt(t, func() {
		ordinary := t.call == unix.SYS_WRITE || t.call == unix.SYS_WRITEV
		switch f := p.file(t, t.arg[0]); {
		case f == nil, f.kind != socket && f.kind != stream && f.kind != network, f.kind == stream && !ordinary:
		case f.kind == network:
			p.unsupported("it uses the network (send)")
		case f.sink != nil:
			p.print(t, f.sink, t.regions(), 0)
		case !p.blocks(t, f, unix.O_RDONLY, unix.SO_SNDTIMEO):
		case ordinary, t.call == unix.SYS_SENDTO && t.arg[3]&^unix.MSG_NOSIGNAL == 0 && t.arg[4] == 0:
			p.pour(t, f, t.regions(), 0)
		default: // if the message does not fit even then, the watchdog reports it
			p.block(t, &wait{fds: []unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLOUT}}})
		}
	})
}

// print writes to stdout or stderr. The bytes go past the pipe, which is therefore never full.
func (p *Process) print(t *thread, sink *[]byte, regions []region, done uint64) {
	if len(regions) == 0 {
		return
	}
	before, more := len(*sink), false
	*sink, more = t.gather(*sink, regions, done)
	n := len(*sink) - before
	p.now += time.Duration(n) * byteTime
	if done += uint64(n); more {
		p.hold(t, 0, func() { p.print(t, sink, regions, done) })
	} else {
		t.answer(int64(done))
	}
}

// pour does a blocking write to a pipe or a socket, in as many parts as the reader makes necessary.
func (p *Process) pour(t *thread, f *file, regions []region, done uint64) {
	if len(regions) == 0 {
		return
	}
	b, more := t.gather(nil, regions, done)
	flags := f.flags()
	_, _ = unix.FcntlInt(uintptr(f.fd), unix.F_SETFL, flags|unix.O_NONBLOCK) // no thread runs, so none sees it
	n, err := unix.Write(f.fd, b)
	_, _ = unix.FcntlInt(uintptr(f.fd), unix.F_SETFL, flags)
	done += uint64(max(n, 0))
	finish := func() {
		if done > 0 || t.fault { // else the kernel gives the error, with its SIGPIPE or its restart
			t.answer(int64(done))
		}
	}
	if err != nil && err != unix.EAGAIN || n == len(b) && !more {
		finish()
		return
	}
	p.block(t, &wait{
		fds:      []unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLOUT}},
		onReady:  func() { p.pour(t, f, regions, done) },
		onSignal: finish,
	})
}
