package tracer

import (
	"bytes"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Most system calls of a node are short writes to stdout and stderr. A shortcut lets them pass without a stop.
// The tracer replaces the instructions before the system call by a jump, in the program's memory.
// The code behind the jump appends the bytes to a journal in the shared pages, which the tracer reads at the next stop.
// The rr debugger does the same (O'Callahan and others, USENIX ATC 2017, section 3).
const (
	sinksAt   = nowAt + 24 // the set of descriptors that may take the shortcut
	creditAt  = nowAt + 32 // the number of writes that may take it
	tailAt    = nowAt + 40 // the address of the journal's end
	savedAt   = nowAt + 48 // rdi and rsi
	journalAt = nowAt + 64 // records of a descriptor and a length, in two bytes each, and the data

	mostCredit  = 15
	journalSize = mostCredit * (4 + 4096)
	patchAfter  = 8 // writes of a process, so that short commands are left alone
)

// preludes are the instructions before the system call in glibc's write, and in Go's Syscall6.
var preludes = [][]byte{
	{0xb8, 1, 0, 0, 0},                   // mov eax, SYS_write
	{0x48, 0x89, 0xce, 0x48, 0x89, 0xdf}, // mov rsi, rcx; mov rdi, rbx
}

// Like the instruction syscall, the shortcut changes only rax, rcx and r11.
// Its code is a prelude, beforeCopy, fromCopy, a jump behind the system call, and slow: a jump to the system call.
var (
	beforeCopy = []byte{
		0x49, 0xbb, 0x00, 0x10, 0x00, 0x00, 0x90, 0x7e, 0, 0, // mov r11, vdsoAddress+nowAt
		0x48, 0x83, 0xf8, 0x01, 0x75, 76, // cmp rax, SYS_write; jne slow
		0x48, 0x83, 0xff, 0x02, 0x77, 70, // cmp rdi, 2; ja slow
		0x49, 0x0f, 0xa3, 0x7b, 24, 0x73, 63, // bt sinks, rdi; jnc slow
		0x48, 0x81, 0xfa, 0x00, 0x10, 0, 0, 0x77, 54, // cmp rdx, 4096; ja slow
		0x49, 0xff, 0x4b, 32, 0x78, 48, // dec credit; js slow
		0x49, 0x89, 0x7b, 48, 0x49, 0x89, 0x73, 56, // save rdi and rsi
		0x49, 0x8b, 0x4b, 40, // mov rcx, tail
		0x66, 0x89, 0x39, 0x66, 0x89, 0x51, 0x02, // mov [rcx], di; mov [rcx+2], dx
		0x48, 0x8d, 0x79, 0x04, 0x48, 0x89, 0xd1, // lea rdi, [rcx+4]; mov rcx, rdx
	}
	fromCopy = []byte{
		0xf3, 0xa4, // rep movsb
		0x49, 0x89, 0x7b, 40, // mov tail, rdi
		0x49, 0x8b, 0x7b, 48, 0x49, 0x8b, 0x73, 56, // restore rdi and rsi
		0x48, 0x89, 0xd0, // mov rax, rdx
	}
)

const jumpSize = 5

func appendJump(code []byte, codeAt, to uint64) []byte {
	return le.AppendUint32(append(code, 0xe9), uint32(to-codeAt-uint64(len(code))-jumpSize))
}

// addShortcut patches the place of t's write, if it can. It reports whether t must then make its call again.
func (p *Process) addShortcut(t *thread) bool {
	g, site := t.group, t.regs.Rip-2
	if g.writes++; g.writes < patchAfter || !g.shares || t.call != unix.SYS_WRITE || slices.Contains(g.sites, site) {
		return false
	}
	g.sites = append(g.sites, site)
	text := t.read(site-8, 12)
	i := slices.IndexFunc(preludes, func(prelude []byte) bool { return bytes.HasSuffix(text[:8], prelude) })
	if t.fault = false; i < 0 || !bytes.Equal(text[8:], []byte{0x0f, 0x05, 0x48, 0x3d}) { // syscall; cmp rax, …
		return false
	}
	const reach = 1 << 30 // half of that of a jump
	hint := site - reach
	if site < 2*reach {
		hint = site + reach
	}
	page, alive := p.attempt(t, unix.SYS_MMAP, hint, 4096, unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS, ^uint64(0), 0)
	if distance := page - int64(site); alive && page > 0 && max(distance, -distance) < 2*reach-4096 {
		at, start := uint64(page), site-uint64(len(preludes[i]))
		code := appendJump(appendJump(slices.Concat(preludes[i], beforeCopy, fromCopy), at, site+2), at, site)
		if _, err := unix.PtracePokeText(t.tid, uintptr(at), code); err == nil {
			_, err = unix.PtracePokeText(t.tid, uintptr(start), appendJump(nil, start, at))
			t.check(err)
		}
	}
	t.repeat()
	return true
}

// leaveShortcut reports whether t has passed a bad address to a shortcut. If so, it sends t to the system call.
func (p *Process) leaveShortcut(t *thread) bool {
	if !t.group.shares || !bytes.Equal(t.read(t.regs.Rip, len(fromCopy)), fromCopy) {
		return false
	}
	t.regs.Rdi, t.regs.Rsi = le.Uint64(p.page[savedAt:]), le.Uint64(p.page[savedAt+8:])
	t.regs.Rip, t.changed = t.regs.Rip+uint64(len(fromCopy))+jumpSize, true
	return true
}

// openJournal prepares the shortcuts for a thread that is about to run.
func (p *Process) openJournal(t *thread) {
	if p.page == nil {
		return
	}
	sinks, credit := uint64(0), p.credit
	for fd := range int32(3) {
		if f := t.group.files[fd]; f != nil && f.sink != nil {
			sinks |= 1 << fd
		}
	}
	if len(p.all) == 1 {
		credit = mostCredit
	}
	le.PutUint64(p.page[sinksAt:], sinks)
	le.PutUint64(p.page[creditAt:], uint64(credit))
	le.PutUint64(p.page[tailAt:], vdsoAddress+journalAt)
}

// readJournal carries out the writes for which t has taken a shortcut.
func (p *Process) readJournal(t *thread) {
	if p.page == nil {
		return
	}
	journal := p.page[journalAt:][:min(le.Uint64(p.page[tailAt:])-vdsoAddress-journalAt, journalSize)]
	for len(journal) >= 4 {
		f, data := t.group.files[int32(le.Uint16(journal))], journal[4:]
		data = data[:min(int(le.Uint16(journal[2:])), len(data))]
		if f != nil && f.sink != nil {
			*f.sink = append(*f.sink, data...)
		}
		p.tick()
		p.now += time.Duration(len(data)) * byteTime
		if journal = journal[4+len(data):]; len(p.all) > 1 {
			p.credit = max(p.credit-1, 0)
		}
	}
}
