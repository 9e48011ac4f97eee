package tracer

import (
	"bytes"
	"slices"
	"time"
)

// The journal holds the short writes to stdout and stderr that have taken a shortcut.
// A record has a descriptor and a length, in two bytes each, and then the data.
const (
	mostCredit  = 15 // writes that may take the shortcut between two stops
	journalSize = mostCredit * (4 + 4096)
)

// writeCode is the shortcut for write.
var (
	writeCode  = slices.Concat(beforeCopy, fromCopy)
	beforeCopy = []byte{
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

// leaveShortcut reports whether t has passed a bad address to a shortcut. If so, it sends t to the system call.
func (p *Process) leaveShortcut(t *thread) bool {
	if !t.group.shares || !bytes.Equal(t.read(t.regs.Rip, len(fromCopy)), fromCopy) {
		return false
	}
	t.regs.Rdi, t.regs.Rsi = le.Uint64(p.page[savedAt:]), le.Uint64(p.page[savedAt+8:])
	t.regs.Rip, t.changed = t.regs.Rip+uint64(len(fromCopy))+jumpSize, true
	return true
}

// openJournal prepares the shortcut for writes for a thread that is about to run.
func (p *Process) openJournal(t *thread) {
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

// readJournal carries out the writes for which t has taken the shortcut.
func (p *Process) readJournal(t *thread) {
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
