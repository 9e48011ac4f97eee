package vdso

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

var (
	errNoMapping = errors.New("the process has no vDSO or no stack")
	// errBusy is the error of an attempt that has met the process at a bad moment.
	errBusy = errors.New("its threads cannot be stopped")
	// errAsleep is the error of a call in a process whose threads are all frozen, or wait for a disk.
	errAsleep = errors.New("all its threads sleep in the kernel")
	// errForbidden is the error of a write that the kernel refuses. An exec during the write can cause it too.
	errForbidden = errors.New("the kernel forbids writes to code through /proc/PID/mem, as with proc_mem.force_override=never")
)

// ended reports whether err means that a process has ended, or has begun to run another program.
func ended(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESRCH) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

func procFile(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// numbered returns the numbers among the names in dir, in ascending order.
func numbered(dir string) (ids []int, err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(0)
	for _, name := range names {
		if id, err := strconv.Atoi(name); err == nil {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids, err
}

// isOver reports whether all threads of a process have ended. During an exec, only its first one has.
func isOver(pid int) bool {
	status, _ := os.ReadFile(procFile(pid, "status"))
	onlyZombie := bytes.Contains(status, []byte("\nState:\tZ")) && bytes.Contains(status, []byte("\nThreads:\t1\n"))
	return onlyZombie || unix.Kill(pid, 0) == unix.ESRCH
}

// program returns the name of a process's program, or "" if the process has ended.
func program(pid int) string {
	name, _ := os.ReadFile(procFile(pid, "comm"))
	return strings.TrimSpace(string(name))
}

// mapping returns the addresses of a process's mapping with this name, such as "[stack]".
func mapping(pid int, name string) (from, to int64, err error) {
	maps, err := os.ReadFile(procFile(pid, "maps"))
	if err != nil {
		return 0, 0, err
	}
	if len(maps) == 0 { // a zombie
		return 0, 0, unix.ESRCH
	}
	for line := range strings.Lines(string(maps)) {
		if fields := strings.Fields(line); len(fields) == 6 && fields[5] == name {
			_, err := fmt.Sscanf(line, "%x-%x", &from, &to)
			return from, to, err
		}
	}
	return 0, 0, errNoMapping
}

// A memory is an open /proc/PID/mem.
type memory interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

// A process is the memory of one program. After an exec, its methods fail, and never touch the next
// program.
type process struct {
	*layout
	pid  int
	mem  memory
	base int64 // address of the vDSO
}

// open returns the process with this ID. known is the address at which it has had a patched vDSO,
// or 0. The caller must close mem.
func (l *layout) open(pid int, known int64) (*process, error) {
	mem, err := os.OpenFile(procFile(pid, "mem"), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	p := &process{layout: l, pid: pid, mem: mem, base: known}
	if known != 0 && p.has(l.patch, []byte(magic)) {
		return p, nil
	}
	header := make([]byte, len(l.header))
	if p.base, _, err = mapping(pid, "[vdso]"); err == nil {
		_, err = mem.ReadAt(header, p.base)
	}
	switch {
	case errors.Is(err, unix.EIO): // the address is that of the next program
		err = errBusy
	case err == nil && !bytes.Equal(header, l.header):
		err = errors.New("it is not a 64-bit program")
	}
	if err != nil {
		mem.Close()
		return nil, err
	}
	return p, nil
}

// has reports whether the vDSO has this content at a position.
func (p *process) has(position int64, content []byte) bool {
	b := make([]byte, len(content))
	_, err := p.mem.ReadAt(b, p.base+position)
	return err == nil && bytes.Equal(b, content)
}

// write changes the vDSO at a position. It must be called inside hold: with proc_mem.force_override=ptrace,
// the default since Linux 7.1, only the thread that traces a process may write to its code.
func (p *process) write(position int64, content []byte) error {
	_, err := p.mem.WriteAt(content, p.base+position)
	if errors.Is(err, unix.EIO) {
		return errForbidden
	}
	return err
}

// addPatch writes the patch, unless the process has it. No thread executes it before the hooks exist.
func (p *process) addPatch() error {
	if p.has(p.patch+clockGettimeAt, patch[clockGettimeAt:]) { // its end, since a fork may have copied half of a write
		return nil
	}
	return p.write(p.patch, patch)
}

// isHooked reports whether all functions of the vDSO lead to the patch.
func (p *process) isHooked() bool {
	last := p.clockGettime()
	return p.has(last.entry, last.code())
}

// hasOffset reports whether the process reads its clocks with this offset.
func (p *process) hasOffset(offset time.Duration) bool {
	if !p.isHooked() {
		return offset == 0
	}
	current, err := p.currentSlot()
	return err == nil && p.has(p.patch+slotsAt+int64(current), slot(offset))
}

// currentSlot returns the position of the current offset, counted from slotsAt.
func (p *process) currentSlot() (byte, error) {
	var selector [1]byte
	_, err := p.mem.ReadAt(selector[:], p.base+p.patch+selectorAt)
	return selector[0] % (slots * slotSize), err // the process may have written anything
}

// shift gives the process this offset. It does not stop a process that already has it.
// The patch stays after the fault, so each later reading of any clock costs a system call.
func (p *process) shift(offset time.Duration) error {
	if p.hasOffset(offset) {
		return nil
	}
	return hold(p.pid, func(threads []*thread) error {
		if err := p.addPatch(); err != nil {
			return err
		}
		if err := p.store(offset); err != nil || p.isHooked() {
			return err
		}
		return p.addHooks(threads)
	})
}

// store makes the offset current.
func (p *process) store(offset time.Duration) error {
	current, err := p.currentSlot()
	if err != nil {
		return err
	}
	next := (current + slotSize) % (slots * slotSize)
	if err := p.write(p.patch+slotsAt+int64(next), slot(offset)); err != nil {
		return err
	}
	return p.write(p.patch+selectorAt, []byte{next})
}

// addHooks replaces the first bytes of each function. A thread that is past them finishes the original code.
func (p *process) addHooks(threads []*thread) error {
	if slices.ContainsFunc(threads, func(t *thread) bool { return p.splitsHook(int64(t.regs.Rip) - p.base) }) {
		return errBusy
	}
	for _, h := range p.hooks {
		if err := p.write(h.entry, h.code()); err != nil {
			return err
		}
	}
	return nil
}
