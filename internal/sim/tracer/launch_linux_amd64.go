package tracer

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// noCounterTrap is set once rdtsc has raised no signal.
var noCounterTrap atomic.Bool

// spawning is locked while a new program is between fork and execve, where it holds all of the tracer's descriptors.
// A file that another program closed then would stay open, and the reader of a pipe would miss its end.
var spawning sync.RWMutex

// launch starts the program, and leaves it stopped before its first instruction.
func (p *Process) launch(c Command) error {
	attr := &syscall.ProcAttr{Dir: c.Dir, Env: c.Env}
	if !slices.ContainsFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, "GOMAXPROCS=") }) {
		attr.Env = append(slices.Clip(c.Env), "GOMAXPROCS=1")
	}
	for _, ours := range []*pipe{&p.stdin, &p.stdout, &p.stderr} {
		theirs, err := ours.open(ours == &p.stdin)
		if err != nil {
			return fmt.Errorf("make a pipe: %w", err)
		}
		defer unix.Close(theirs)
		attr.Files = append(attr.Files, uintptr(theirs))
	}
	p.share()
	if !p.spawnInNamespace(c, attr) {
		if p.spawn(c, attr, &syscall.SysProcAttr{}); p.err != nil {
			return p.err
		}
	}
	t := p.all[0]
	p.main = t.group
	p.inject(t, unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
	p.trapCounter(t)
	code, at := filter(), t.scratch()
	t.put(at, uint64(len(code)), at+16)
	t.put(at+16, code...)
	if r := p.inject(t, unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, at); r < 0 {
		p.refused("seccomp", unix.Errno(-r))
	}
	p.prepare(t)
	p.file(t, 0) // a machine that refuses pidfd_getfd must say so at the start
	return p.err
}

// trapCounter makes the instruction rdtsc raise SIGSEGV. Some hypervisors ignore that setting, but it still slows
// each stop by a quarter. Once rdtsc has raised no signal, later programs therefore do without the setting.
func (p *Process) trapCounter(t *thread) {
	if noCounterTrap.Load() {
		return
	}
	p.inject(t, unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV)
	if _, stop := p.execute(t, []byte{0x0f, 0x31}, 0); stop == unix.SIGTRAP {
		noCounterTrap.Store(true)
		p.inject(t, unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_ENABLE)
	}
}

// open makes a pipe, and returns the program's end.
func (end *pipe) open(write bool) (theirs int, err error) {
	var fds [2]int
	if err := unix.Pipe2(fds[:], unix.O_CLOEXEC); err != nil {
		return 0, err
	}
	if end.fd, theirs = fds[0], fds[1]; write {
		end.fd, theirs = theirs, end.fd
	} else { // it stays empty, and the pipes of a user share a limited space
		_, _ = unix.FcntlInt(uintptr(theirs), unix.F_SETPIPE_SZ, 4096)
	}
	var s unix.Stat_t
	if err := errors.Join(unix.Fstat(end.fd, &s), unix.SetNonblock(end.fd, true)); err != nil {
		unix.Close(theirs)
		return 0, err
	}
	end.inode = s.Ino
	return theirs, nil
}

// spawn executes the program under ptrace, in a session of its own, which the terminal's signals do not reach.
func (p *Process) spawn(c Command, attr *syscall.ProcAttr, sys *syscall.SysProcAttr) {
	const query, addrNoRandomize = 0xffffffff, 0x40000
	sys.Ptrace, sys.Setsid, sys.Pdeathsig, attr.Sys = true, true, unix.SIGKILL, sys
	spawning.Lock()
	defer spawning.Unlock()
	persona, _, _ := unix.RawSyscall(unix.SYS_PERSONALITY, query, 0, 0)
	unix.RawSyscall(unix.SYS_PERSONALITY, persona|addrNoRandomize, 0, 0)
	pid, err := syscall.ForkExec(c.Path, c.Args, attr)
	unix.RawSyscall(unix.SYS_PERSONALITY, persona, 0, 0)
	if err == unix.EPERM || err == unix.ENOSYS {
		p.refused("ptrace", err)
		return
	} else if err != nil {
		p.fail(&os.PathError{Op: "start", Path: c.Path, Err: err})
		return
	}
	t := p.adopt(pid, nil)
	t.ptrace(unix.PTRACE_SETOPTIONS, unix.PTRACE_O_TRACECLONE|unix.PTRACE_O_TRACEFORK|unix.PTRACE_O_TRACEVFORK|
		unix.PTRACE_O_TRACEEXEC|unix.PTRACE_O_TRACESECCOMP|unix.PTRACE_O_TRACESYSGOOD|unix.PTRACE_O_EXITKILL)
	t.loadNewProgram()
}

// spawnInNamespace starts the program with a process id from the seed, and reports whether the kernel allowed that.
//
// The first process of a namespace has the id 1 and ignores most signals, so it cannot be the program.
// It forks before its first instruction and stays stopped. Its child is the program.
func (p *Process) spawnInNamespace(c Command, attr *syscall.ProcAttr) bool {
	sys := &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID}
	root := os.Geteuid() == 0
	if !root {
		sys.Cloneflags |= unix.CLONE_NEWUSER
		sys.AmbientCaps = []uintptr{unix.CAP_CHECKPOINT_RESTORE} // for ns_last_pid
	}
	if p.spawn(c, attr, sys); p.err == nil && (root || keepIDs(p.all[0].tid) == nil) {
		t := p.all[0]
		last, at := strconv.FormatUint(1000+c.Seed%30000, 10), t.scratch()
		t.write(at, []byte(last+"/proc/sys/kernel/ns_last_pid\x00"))
		fd := uint64(p.inject(t, unix.SYS_OPEN, at+uint64(len(last)), unix.O_WRONLY))
		if p.inject(t, unix.SYS_WRITE, fd, at, uint64(len(last))) > 0 {
			p.inject(t, unix.SYS_CLOSE, fd)
			p.inject(t, unix.SYS_FORK)
		}
		if len(p.all) == 2 && p.err == nil {
			p.keeper = t.tid
			p.drop(t.group)
			return true
		}
	}
	p.killAll()
	p.err = nil
	return false
}

// keepIDs gives a process in a new user namespace the tracer's user and group.
// SysProcAttr.UidMappings could do that, but it leaks a pipe each time that the kernel refuses the namespace.
func keepIDs(pid int) error {
	write := func(name, text string) error {
		return os.WriteFile(fmt.Sprintf("/proc/%d/%s", pid, name), []byte(text), 0)
	}
	return errors.Join(
		write("setgroups", "deny"),
		write("uid_map", fmt.Sprintf("%d %[1]d 1", os.Geteuid())),
		write("gid_map", fmt.Sprintf("%d %[1]d 1", os.Getegid())),
	)
}

// loadNewProgram reads the registers of a thread that has just executed a program.
func (t *thread) loadNewProgram() {
	const codeSegment64 = 0x33
	if t.load(); t.regs.Cs != codeSegment64 {
		t.p.unsupported("it is no 64-bit program")
	}
}

// prepare gives a new program the tracer's vDSO and seeded bytes, through the auxiliary vector on its stack.
func (p *Process) prepare(t *thread) {
	const atIgnore, atUID, atEUID, atGID, atEGID, atRandom, atVDSO = 1, 11, 12, 13, 14, 25, 33
	first := p.keeper != 0 && t.call == 0 // it was executed before keepIDs
	t.group.shares = p.shared && p.inject(t, unix.SYS_SHMAT, uint64(p.segment), vdsoAddress, shmExec) == vdsoAddress
	at := t.regs.Rsp + 8*(t.word(t.regs.Rsp)+2) // behind argc and argv
	for t.word(at) != 0 {                       // the environment
		at += 8
	}
	for at += 8; t.word(at) != 0; at += 16 {
		switch key := t.word(at); {
		case first && (key == atUID || key == atEUID):
			t.put(at+8, uint64(os.Geteuid()))
		case first && (key == atGID || key == atEGID):
			t.put(at+8, uint64(os.Getegid()))
		case key == atRandom:
			t.put(t.word(at+8), p.chance.Uint64(), p.chance.Uint64())
		case key == atVDSO && t.group.shares:
			t.put(at+8, vdsoAddress)
		case key == atVDSO: // without a vDSO, each look at the clock is a system call
			t.put(at, atIgnore)
		}
	}
}
