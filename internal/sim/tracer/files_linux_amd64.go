package tracer

import (
	"maps"
	"math"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A file is what the tracer knows about a file descriptor of the program.
type file struct {
	fd    int // the tracer's copy, which is closed just before the original
	kind  fileKind
	stdin bool
	sink  *[]byte // where the bytes of stdout or stderr go
	timer *timer  // of a timerfd
}

type fileKind int

const (
	plain   fileKind = iota // never blocks, like a file on a disk or /dev/null
	random                  // /dev/random or /dev/urandom
	stream                  // a pipe
	socket                  // a local socket
	network                 // any other socket
	event                   // an eventfd, an epoll or the like
)

// file returns the file behind a descriptor of t, or nil if it is not open.
func (p *Process) file(t *thread, descriptor uint64) *file {
	g, number := t.group, int32(descriptor)
	if f := g.files[number]; f != nil {
		return f
	}
	if g.pidfd == 0 {
		pidfd, err := unix.PidfdOpen(g.pid, 0)
		if err != nil {
			p.refused("pidfd_open", err)
			return nil
		}
		g.pidfd = pidfd
	}
	fd, err := unix.PidfdGetfd(g.pidfd, int(number), 0)
	if err != nil {
		if err != unix.EBADF && err != unix.ESRCH {
			p.refused("pidfd_getfd", err)
		}
		return nil
	}
	g.files[number] = p.classify(fd)
	return g.files[number]
}

func (p *Process) classify(fd int) *file {
	f := &file{fd: fd}
	var s unix.Stat_t
	if err := unix.Fstat(fd, &s); err != nil {
		p.refused("fstat", err)
	}
	switch s.Mode & unix.S_IFMT {
	case unix.S_IFCHR:
		if s.Rdev == unix.Mkdev(1, 8) || s.Rdev == unix.Mkdev(1, 9) {
			f.kind = random
		}
	case unix.S_IFIFO:
		f.kind, f.stdin = stream, s.Ino == p.stdin.inode && f.flags()&unix.O_ACCMODE == unix.O_RDONLY
		if s.Ino == p.stdout.inode {
			f.sink = &p.output
		} else if s.Ino == p.stderr.inode {
			f.sink = &p.log
		}
	case unix.S_IFSOCK:
		f.kind = network
		if domain, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DOMAIN); domain == unix.AF_UNIX || domain == unix.AF_NETLINK {
			f.kind = socket
		}
	case 0:
		f.kind = event
	}
	return f
}

// flags returns the status flags, such as O_NONBLOCK. The copy shares them with the original.
func (f *file) flags() int {
	flags, _, _ := unix.RawSyscall(unix.SYS_FCNTL, uintptr(f.fd), unix.F_GETFL, 0)
	return int(flags)
}

// forget closes the tracer's copies of the descriptors from first to last.
func (p *Process) forget(g *group, first, last uint32) {
	maps.DeleteFunc(g.files, func(number int32, f *file) bool {
		if uint32(number) < first || uint32(number) > last {
			return false
		}
		for _, u := range p.all {
			if u.wait != nil && slices.ContainsFunc(u.wait.fds, func(w unix.PollFd) bool { return int(w.Fd) == f.fd }) {
				p.unsupported("it closes a file on which another thread waits")
			}
		}
		if f.timer != nil && f.timer.next.set && (len(p.groups) > 1 || last == math.MaxUint32) { // a copy of the file may live on
			p.unsupported("it may pass a running timerfd on to another program")
		}
		p.timers = slices.DeleteFunc(p.timers, func(m *timer) bool { return m == f.timer })
		spawning.RLock()
		defer spawning.RUnlock()
		unix.Close(f.fd)
		return true
	})
}

// forgetAll drops the files and timers of a process that has ended or has executed another program.
func (p *Process) forgetAll(g *group) {
	p.forget(g, 0, math.MaxUint32)
	p.timers = slices.DeleteFunc(p.timers, func(m *timer) bool { return m.group == g })
}

// close handles close and close_range.
func (p *Process) close(t *thread) {
	if first := uint32(t.arg[0]); t.call == unix.SYS_CLOSE {
		p.forget(t.group, first, first)
	} else if t.arg[2]&unix.CLOSE_RANGE_CLOEXEC == 0 {
		p.forget(t.group, first, uint32(t.arg[1]))
	}
}

// duplicate handles dup, dup2, dup3 and fcntl.
func (p *Process) duplicate(t *thread) {
	second := uint32(t.arg[1])
	if t.call == unix.SYS_FCNTL && second != unix.F_DUPFD && second != unix.F_DUPFD_CLOEXEC {
		return
	}
	if f := t.group.files[int32(t.arg[0])]; f != nil && f.timer != nil {
		p.unsupported("it duplicates a timerfd")
	}
	if (t.call == unix.SYS_DUP2 || t.call == unix.SYS_DUP3) && second != uint32(t.arg[0]) {
		p.forget(t.group, second, second)
	}
}

// connect lets only those connections reach the kernel that fail at once.
func (p *Process) connect(t *thread) {
	if uint16(t.half(t.arg[1])) != unix.AF_UNIX {
		p.unsupported("it uses the network (connect)")
		return
	}
	path := t.path(t.arg[1] + 2)
	if strings.HasSuffix(path, "/run/nscd/socket") { // glibc asks this cache for names, and reads the files without it
		t.reject(unix.ENOENT)
	} else if _, err := os.Stat(path); err == nil || !strings.HasPrefix(path, "/") {
		p.unsupported("it connects to the socket %q", path)
	}
}

// onlyFiles returns a handler that allows a call only if the given arguments are files that never block.
func onlyFiles(name string, args ...int) handler {
	return func(p *Process, t *thread) {
		for _, i := range args {
			if f := p.file(t, t.arg[i]); f != nil && f.kind != plain {
				p.unsupported("it uses %s on a pipe, a socket or a device", name)
			}
		}
	}
}
