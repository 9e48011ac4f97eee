package tracer

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestMissingProgram(t *testing.T) {
	if _, err := Start(Command{Path: filepath.Join(built, "missing")}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing program gives %v", err)
	}
}

// forbid makes a system call fail on this goroutine's thread, as in a container, and ends that thread with the goroutine.
// With flags, it fails only if its first argument has one of them.
func forbid(t *testing.T, call, flags uint32) {
	runtime.LockOSThread()
	code := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: call, Jf: 3},
		{Code: unix.BPF_LD | unix.BPF_ABS, K: 16},
		{Code: unix.BPF_JMP | unix.BPF_JSET, K: flags, Jf: uint8(min(flags, 1))},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	program := &unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(program))); errno != 0 {
		t.Skipf("seccomp is refused: %v", errno)
	}
}

func TestRefusals(t *testing.T) {
	args := goNode(t, "echo")
	start(t, 1, args).Close()
	for name, call := range map[string]uint32{
		"ptrace": unix.SYS_PTRACE, "seccomp": unix.SYS_SECCOMP, "pidfd_getfd": unix.SYS_PIDFD_GETFD, "process_vm_readv": unix.SYS_PROCESS_VM_READV,
	} {
		t.Run(name, func(t *testing.T) {
			forbid(t, call, 0)
			Do(func() {
				_, err := Start(Command{Path: args[0], Args: args})
				if e, ok := errors.AsType[*Unsupported](err); !ok || !strings.Contains(e.Why, "refuses "+name) {
					t.Errorf("got %v", err)
				}
			})
		})
	}
	for name, call := range map[string]uint32{"shmat": unix.SYS_SHMAT, "personality": unix.SYS_PERSONALITY} {
		t.Run("works without "+name, func(t *testing.T) {
			forbid(t, call, 0)
			Do(func() {
				s := start(t, 1, args)
				s.play("a\n", time.Second)
				if s.want(t, "a\n", nil); !strings.HasPrefix(s.log.String(), "2023/11/1") {
					t.Errorf("the log has the real time: %s", &s.log)
				}
			})
		})
	}
}
