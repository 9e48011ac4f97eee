package tracer

import (
	"debug/elf"
	"encoding/binary"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// The tracer replaces the kernel's vDSO by shared pages, so that a look at the clock needs no stop.
// The first page is a shared library with clock_gettime. The others hold the clock, and the data of the shortcuts.
const (
	vdsoAddress = 0x7e9000000000 // far below the libraries, in a range that sanitizers leave to the program
	shmExec     = 0x8000

	nowAt      = 4096
	epochAt    = nowAt + 8
	untilAt    = nowAt + 16
	sinksAt    = nowAt + 24 // the set of descriptors whose writes may take the shortcut
	creditAt   = nowAt + 32 // the number of writes that may take it
	tailAt     = nowAt + 40 // the address of the journal's end
	savedAt    = nowAt + 48 // rdi and rsi
	sleepersAt = nowAt + 64 // the number of entries in the table
	tableAt    = nowAt + 72
	journalAt  = tableAt + 8*mostSleepers
)

// share makes the pages. System V memory needs no file descriptor, which a program could close before an execve.
// If the kernel refuses, the pages are the tracer's alone. The program is then slower, and a seed gives another order of threads.
func (p *Process) share() {
	const size = journalAt + journalSize
	id, err := unix.SysvShmGet(unix.IPC_PRIVATE, size, 0o700)
	if err == nil {
		p.page, err = unix.SysvShmAttach(id, 0, 0)
		_, _ = unix.SysvShmCtl(id, unix.IPC_RMID, nil) // the pages go with their last user
	}
	if p.segment, p.shared = id, err == nil; !p.shared {
		p.page = make([]byte, size)
	}
	copy(p.page, vdso())
}

// publish fills the pages for a thread that is about to run.
func (p *Process) publish(t *thread) {
	le.PutUint64(p.page[nowAt:], uint64(p.now))
	le.PutUint64(p.page[epochAt:], uint64(p.epoch))
	le.PutUint64(p.page[untilAt:], uint64(p.until))
	p.openJournal(t)
	p.listSleepers(t)
}

// collect takes over what a thread has done in the pages. The program can write anything there.
func (p *Process) collect(t *thread) {
	now := max(p.now, min(time.Duration(le.Uint64(p.page[nowAt:])), p.until))
	t.clockReads.Add(uint64((now - p.now) / time.Microsecond)) // see gettime
	p.now = now
	p.readJournal(t)
	p.wakeSleepers()
}

// gettime is the code of clock_gettime. Each call takes 1 µs. Other clocks, and times after until, need the system call.
var gettime = [...]byte{
	0x83, 0xff, 0x07, // cmp edi, 7
	0x77, 71, // ja slow
	0xb8, 0xf3, 0, 0, 0, // mov eax, the set of the clocks 0, 1 and 4 to 7
	0x0f, 0xa3, 0xf8, // bt eax, edi
	0x73, 61, // jnc slow
	0x48, 0xb9, 0x00, 0x10, 0x00, 0x00, 0x90, 0x7e, 0, 0, // mov rcx, vdsoAddress+nowAt
	0x48, 0x8b, 0x01, // mov rax, now
	0x48, 0x05, 0xe8, 0x03, 0, 0, // add rax, 1000
	0x48, 0x3b, 0x41, 0x10, // cmp rax, until
	0x7f, 36, // jg slow
	0x48, 0x89, 0x01, // mov now, rax
	0x85, 0xff, // test edi, edi
	0x74, 5, // jz wall
	0x83, 0xff, 0x05, // cmp edi, CLOCK_REALTIME_COARSE
	0x75, 4, // jne split
	0x48, 0x03, 0x41, 0x08, // wall: add rax, epoch
	0x31, 0xd2, // split: xor edx, edx
	0xb9, 0x00, 0xca, 0x9a, 0x3b, // mov ecx, 1e9
	0x48, 0xf7, 0xf1, // div rcx
	0x48, 0x89, 0x06, // mov [rsi], rax
	0x48, 0x89, 0x56, 0x08, // mov [rsi+8], rdx
	0x31, 0xc0, // xor eax, eax
	0xc3,                                  // ret
	0xb8, unix.SYS_CLOCK_GETTIME, 0, 0, 0, // slow: mov eax, the number of the call
	0x0f, 0x05, // syscall
	0xc3, // ret
}

// vdso returns the least ELF image in which glibc, musl and Go find __vdso_clock_gettime of the version LINUX_2.6.
var vdso = sync.OnceValue(func() []byte {
	const programs, dynamic, hash, symbols, versions, definition, names, code = 64, 256, 384, 448, 512, 576, 640, 1024
	const versionName, symbolName, hashOfVersion = 1, 11, 0x3ae75f6
	const text = "\x00LINUX_2.6\x00__vdso_clock_gettime\x00"
	image := make([]byte, 4096)
	place := func(at int, data any) {
		if _, err := binary.Encode(image[at:], le, data); err != nil {
			panic(err)
		}
	}
	entry := func(tag elf.DynTag, value uint64) elf.Dyn64 { return elf.Dyn64{Tag: int64(tag), Val: value} }
	place(0, elf.Header64{
		Ident: [16]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), 1},
		Type:  uint16(elf.ET_DYN), Machine: uint16(elf.EM_X86_64), Version: 1, Phoff: programs, Ehsize: 64, Phentsize: 56, Phnum: 2,
	})
	place(programs, []elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Filesz: 4096, Memsz: 4096, Align: 4096},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: dynamic, Vaddr: dynamic, Filesz: 128, Memsz: 128, Align: 8},
	})
	place(dynamic, []elf.Dyn64{
		entry(elf.DT_HASH, hash), entry(elf.DT_SYMTAB, symbols), entry(elf.DT_STRTAB, names), entry(elf.DT_STRSZ, uint64(len(text))),
		entry(elf.DT_VERSYM, versions), entry(elf.DT_VERDEF, definition), entry(elf.DT_VERDEFNUM, 1),
	})
	place(hash, []uint32{1, 2, 1, 0, 0}) // one bucket, which holds the symbol 1 of 2
	place(symbols, []elf.Sym64{{}, {Name: symbolName, Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC), Shndx: 1, Value: code, Size: uint64(len(gettime))}})
	place(versions, []uint16{0, 2})
	place(definition, []uint16{1, 0, 2, 1})                             // Elf64_Verdef of the version 2
	place(definition+8, []uint32{hashOfVersion, 20, 0, versionName, 0}) // its rest, and its Elf64_Verdaux
	copy(image[names:], text)
	copy(image[code:], gettime[:])
	return image
})
