package tracer

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

var le = binary.LittleEndian

// A thread is a thread of the program. It is in a ptrace stop unless the scheduler runs it.
type thread struct {
	p     *Process
	tid   int // outside the namespace
	group *group
	core  unix.CPUSet

	regs    unix.PtraceRegs
	changed bool      // whether regs must be written back
	call    uint64    // the last trapped system call
	arg     [6]uint64 // its arguments
	fault   bool      // whether it has passed a bad address
	signal  unix.Signal
	ending  bool // whether the next step may end the other threads of the process

	wait  *wait // nil: it can run
	spins int   // fruitless polls since it last waited

	steps, waits, clockReads atomic.Uint64 // for the watchdog
	seen                     progress      // owned by the watchdog
}

// check records an error of ptrace. A thread that was killed is no error: the next wait reports its end.
func (t *thread) check(err error) {
	if err != nil && err != unix.ESRCH {
		t.p.refused("ptrace", err)
	}
}

func (t *thread) ptrace(request int, data uintptr) {
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.tid), 0, data, 0, 0); errno != 0 {
		t.check(errno)
	}
}

// transfer makes a ptrace request whose data is a pointer.
func (t *thread) transfer(request int, data unsafe.Pointer) {
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.tid), 0, uintptr(data), 0, 0); errno != 0 {
		t.check(errno)
	}
}

func (t *thread) load() { t.transfer(unix.PTRACE_GETREGS, unsafe.Pointer(&t.regs)) }

// newcomer returns the id of the thread or process that t has just created, or 0 if t has been killed since.
func (t *thread) newcomer() int {
	var id uint64
	t.transfer(unix.PTRACE_GETEVENTMSG, unsafe.Pointer(&id))
	return int(id)
}

// status returns the text that proc_pid_status(5) describes.
func (t *thread) status() string {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/status", t.group.pid, t.tid))
	if err != nil {
		t.p.unsupported("the tracer cannot read /proc (%v); mount it", err)
	}
	return string(status)
}

func statusField(status, name string) string {
	_, rest, _ := strings.Cut(status, "\n"+name+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func (t *thread) setArgs(args []uint64) {
	var a [6]uint64
	copy(a[:], args)
	r := &t.regs
	r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9, t.changed = a[0], a[1], a[2], a[3], a[4], a[5], true
}

// answer ends t's system call with a result, without the kernel. After a bad address, the result is EFAULT.
func (t *thread) answer(result int64) {
	if t.fault {
		result = -int64(unix.EFAULT)
	}
	t.regs.Orig_rax, t.regs.Rax, t.changed, t.wait = ^uint64(0), uint64(result), true, nil
}

func (t *thread) reject(errno unix.Errno) { t.answer(-int64(errno)) }

// repeat makes t's system call again after an attempt. It goes back to the instruction syscall.
func (t *thread) repeat() { t.regs.Rip, t.regs.Rax = t.regs.Rip-2, t.call }

// move copies between b and the program's memory. It notes a bad address in t.fault.
func (t *thread) move(call uintptr, at uint64, b []byte) {
	if len(b) == 0 {
		return
	}
	ours, theirs := unix.Iovec{Base: &b[0], Len: uint64(len(b))}, unix.RemoteIovec{Base: uintptr(at), Len: len(b)}
	n, _, errno := unix.RawSyscall6(call, uintptr(t.tid), uintptr(unsafe.Pointer(&ours)), 1, uintptr(unsafe.Pointer(&theirs)), 1, 0)
	if errno != 0 && errno != unix.EFAULT && errno != unix.ESRCH {
		t.p.refused("process_vm_readv", errno)
	}
	t.fault = t.fault || int(n) != len(b)
}

func (t *thread) read(at uint64, n int) []byte {
	b := make([]byte, n)
	t.move(unix.SYS_PROCESS_VM_READV, at, b)
	return b
}

func (t *thread) write(at uint64, b []byte) { t.move(unix.SYS_PROCESS_VM_WRITEV, at, b) }
func (t *thread) word(at uint64) uint64     { return le.Uint64(t.read(at, 8)) }
func (t *thread) half(at uint64) uint32     { return le.Uint32(t.read(at, 4)) }

func (t *thread) put(at uint64, words ...uint64) {
	b := make([]byte, 0, 8*len(words))
	for _, w := range words {
		b = le.AppendUint64(b, w)
	}
	t.write(at, b)
}

// path returns up to 128 bytes of a C string, which may lie at the very end of the program's memory.
func (t *thread) path(at uint64) string {
	b, _, _ := bytes.Cut(t.read(at, 128), []byte{0})
	t.fault = false
	return string(b)
}
