package tracer

import (
	"bytes"
	"slices"

	"golang.org/x/sys/unix"
)

// A shortcut lets a frequent system call pass without a stop.
// The tracer replaces the instructions before the call by a jump, in the program's memory.
// The code behind the jump notes the call in the shared pages, and the tracer carries it out at the next stop.
// The debugger rr does the same (O'Callahan and others, USENIX ATC 2017, section 3).
type shortcut struct {
	call          uint64
	before, after []byte // the instructions around the instruction syscall, by which the tracer knows the place

	// code changes rax, rcx and r11, like a system call. It also changes the arithmetic flags, which no compiler keeps
	// across inline assembly or a call. It begins with the address of nowAt in r11.
	// Two jumps follow it: one behind the system call, and then "slow", which leads to the system call.
	code []byte
}

var shortcuts = []shortcut{
	{unix.SYS_WRITE, []byte{0xb8, 1, 0, 0, 0}, []byte{0x48, 0x3d}, writeCode},                   // glibc: mov eax, 1; syscall; cmp rax, …
	{unix.SYS_WRITE, []byte{0x48, 0x89, 0xce, 0x48, 0x89, 0xdf}, []byte{0x48, 0x3d}, writeCode}, // Go: mov rsi, rcx; mov rdi, rbx; …
	{unix.SYS_FUTEX, []byte{0xb8, unix.SYS_FUTEX, 0, 0, 0}, nil, wakeCode},                      // both: mov eax, 202; syscall
}

const (
	jumpSize   = 5
	patchAfter = 8 // calls of a process, so that short commands are left alone
)

func appendJump(code []byte, codeAt, to uint64) []byte {
	return le.AppendUint32(append(code, 0xe9), uint32(to-codeAt-uint64(len(code))-jumpSize))
}

// addShortcut patches the place of t's call, if it can. It reports whether t must then make its call again.
func (p *Process) addShortcut(t *thread) bool {
	g, site := t.group, t.regs.Rip-2
	if g.calls++; g.calls < patchAfter || !g.shares || slices.Contains(g.sites, site) {
		return false
	}
	g.sites = append(g.sites, site)
	text := t.read(site-8, 12)
	i := slices.IndexFunc(shortcuts, func(s shortcut) bool {
		return s.call == t.call && bytes.HasSuffix(text[:8], s.before) && bytes.HasPrefix(text[10:], s.after)
	})
	if t.fault = false; i < 0 {
		return false
	}
	const reach = 1 << 30 // half of that of a jump
	hint := site - reach
	if site < 2*reach {
		hint = site + reach
	}
	page, alive := p.attempt(t, unix.SYS_MMAP, hint, 4096, unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS, ^uint64(0), 0)
	if distance := page - int64(site); alive && page > 0 && max(distance, -distance) < 2*reach-4096 {
		s, at := shortcuts[i], uint64(page)
		code := slices.Concat(s.before, le.AppendUint64([]byte{0x49, 0xbb}, vdsoAddress+nowAt), s.code) // mov r11, …
		if _, err := unix.PtracePokeText(t.tid, uintptr(at), appendJump(appendJump(code, at, site+2), at, site)); err == nil {
			start := site - uint64(len(s.before))
			_, err = unix.PtracePokeText(t.tid, uintptr(start), appendJump(nil, start, at))
			t.check(err)
		}
	}
	t.repeat()
	return true
}
