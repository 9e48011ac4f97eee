package tracer

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Every program sees the same machine. It has several processors, since a pool
// of one thread can deadlock a program that works on its author's machine.
const (
	processors = 4
	memory     = 8 << 30
	rusageSize = 144
)

// describe handles the calls that tell the state of the machine, or the use of it.
func (p *Process) describe(t *thread) {
	const userHz = 10 * time.Millisecond
	result := int64(0)
	switch t.call {
	case unix.SYS_SCHED_GETAFFINITY:
		if size := uint32(t.arg[1]); size == 0 || size%8 != 0 {
			t.reject(unix.EINVAL)
			return
		}
		t.put(t.arg[2], 1<<processors-1)
		result = 8
	case unix.SYS_GETCPU:
		for _, at := range t.arg[:2] {
			if at != 0 {
				t.write(at, make([]byte, 4))
			}
		}
	case unix.SYS_SYSINFO:
		info := unix.Sysinfo_t{Uptime: int64(p.now / time.Second), Totalram: memory, Freeram: memory / 2, Procs: 1, Unit: 1}
		t.write(t.arg[0], unsafe.Slice((*byte)(unsafe.Pointer(&info)), unsafe.Sizeof(info)))
	case unix.SYS_TIMES:
		p.tick()
		if result = int64(p.now / userHz); t.arg[0] != 0 {
			t.put(t.arg[0], uint64(p.spent()/userHz), 0, 0, 0)
		}
	case unix.SYS_GETRUSAGE:
		who := int32(t.arg[0])
		if who < unix.RUSAGE_CHILDREN || who > unix.RUSAGE_THREAD {
			return
		}
		p.tick()
		if t.write(t.arg[1], make([]byte, rusageSize)); who != unix.RUSAGE_CHILDREN {
			t.putSpan(t.arg[1], p.spent(), time.Microsecond)
		}
	}
	t.answer(result)
}

// open handles open and openat, for the few files through which runtimes see the real machine.
func (p *Process) open(t *thread) {
	at, flags := t.arg[0], t.arg[1]
	if t.call == unix.SYS_OPENAT {
		at, flags = t.arg[1], t.arg[2]
	}
	switch path := t.path(at); {
	case path == "/sys/devices/system/cpu/online", path == "/sys/devices/system/cpu/possible":
		p.openText(t, at, flags, fmt.Sprintf("0-%d\n", processors-1))
	case path == "/proc/sys/kernel/random/uuid":
		var b [16]byte
		_, _ = p.chance.Read(b[:])
		b[6], b[8] = b[6]&15|0x40, b[8]&63|0x80 // version 4
		p.openText(t, at, flags, fmt.Sprintf("%x-%x-%x-%x-%x\n", b[:4], b[4:6], b[6:8], b[8:10], b[10:]))
	case strings.HasPrefix(path, "/tmp/hsperfdata_"):
		// All JVMs keep statistics there, by process id. Two runs of one seed would collide, and one would warn on stdout.
		t.reject(unix.EACCES)
	case p.keeper != 0 && ofProcess.MatchString(path):
		p.unsupported("it opens %s, but /proc has the process ids of the machine", path)
	}
}

// ofProcess matches the files of a process by its id, apart from those of the machine's first process.
var ofProcess = regexp.MustCompile(`^/proc/\d\d+(/|$)`)

// openText answers a call of open with a file in memory.
func (p *Process) openText(t *thread, name, flags uint64, text string) {
	var memfdFlags uint64
	if flags&unix.O_CLOEXEC != 0 {
		memfdFlags = unix.MFD_CLOEXEC
	}
	if fd, alive := p.attempt(t, unix.SYS_MEMFD_CREATE, name, memfdFlags); alive && fd >= 0 {
		if f := p.file(t, uint64(fd)); f != nil {
			_, err := unix.Pwrite(f.fd, []byte(text), 0)
			p.fail(err)
		}
	}
}

// getrandom handles the system call getrandom.
func (p *Process) getrandom(t *thread) {
	const exclusive = unix.GRND_RANDOM | unix.GRND_INSECURE
	if flags := uint32(t.arg[2]); flags&^(exclusive|unix.GRND_NONBLOCK) == 0 && flags&exclusive != exclusive {
		p.fill(t, []region{{t.arg[0], t.arg[1]}})
	}
}

// fill answers a call with seeded bytes.
func (p *Process) fill(t *thread, regions []region) {
	total := uint64(0)
	for _, r := range regions {
		for done := uint64(0); done < r.size && !t.fault; done += chunk {
			b := make([]byte, min(r.size-done, chunk))
			_, _ = p.chance.Read(b)
			t.write(r.at+done, b)
		}
		total += r.size
	}
	t.answer(int64(total))
}

// readCounter emulates the instructions rdtsc and rdtscp, which raise SIGSEGV in the program.
// It reports whether t has stopped at one. The counter runs at 1 GHz.
func (p *Process) readCounter(t *thread) bool {
	switch code := t.read(t.regs.Rip, 3); {
	case bytes.HasPrefix(code, []byte{0x0f, 0x31}):
		t.regs.Rip += 2
	case bytes.Equal(code, []byte{0x0f, 0x01, 0xf9}):
		t.regs.Rip, t.regs.Rcx = t.regs.Rip+3, 0
	default:
		return false
	}
	p.tick()
	t.clockReads.Add(1)
	t.regs.Rax, t.regs.Rdx, t.changed = uint64(uint32(p.now)), uint64(p.now>>32), true
	if p.now > p.until {
		p.hold(t, 0, nil)
	}
	return true
}
