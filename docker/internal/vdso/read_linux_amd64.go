package vdso

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// A call borrows the lowest bytes of the main stack, which a program uses last. Its stack pointer
// is at frameAt. Above it lie the machine's time before and after the call, and the result.
const (
	scratchSize = 4096
	frameAt     = scratchSize - 48
	resultAt    = frameAt + 32
)

// A result is the outcome of a call inside a process.
type result struct {
	returned      int64
	stored        unix.Timespec // at the pointer that the function got
	before, after time.Time     // the machine's time of day
}

// read has the process call its own clock_gettime, whether or not that is patched.
func (p *process) read() (Reading, error) {
	r, err := p.call(p.clockGettime().entry, func(pointer uint64) (_, _ uint64) { return unix.CLOCK_REALTIME, pointer })
	if err != nil {
		return Reading{}, err
	}
	if r.returned != 0 {
		return Reading{}, fmt.Errorf("its clock_gettime returns %d", r.returned)
	}
	own := time.Unix(r.stored.Unix())
	return Reading{PID: p.pid, Program: program(p.pid), Low: own.Sub(r.after), High: own.Sub(r.before)}, nil
}

// call has a thread of the process execute the vDSO's function at the position entry. arguments gets a
// pointer for the result. Afterwards, the thread's registers and the borrowed memory are as before.
func (p *process) call(entry int64, arguments func(pointer uint64) (first, second uint64)) (r result, err error) {
	err = hold(p.pid, func(threads []*thread) (err error) {
		if len(threads) > 0 && !slices.ContainsFunc(threads, func(t *thread) bool { return t.stopped }) {
			return errAsleep
		}
		t := idlest(threads)
		if t == nil {
			return errBusy
		}
		p, err := p.open(p.pid, 0) // the threads may have gone on to another program before they stopped
		if err != nil {
			return err
		}
		defer p.mem.Close()
		if err := p.addPatch(); err != nil {
			return err
		}
		scratch, _, err := mapping(p.pid, "[stack]")
		if err != nil {
			return err
		}
		saved, used := make([]byte, scratchSize), make([]byte, scratchSize)
		if _, err := p.mem.ReadAt(saved, scratch); err != nil {
			return err
		}
		defer func() {
			_, restoring := p.mem.WriteAt(saved, scratch)
			err = errors.Join(err, restoring)
		}()
		regs, patch := t.regs, uint64(p.base+p.patch)
		regs.Rip, regs.Rsp, regs.Rbx = patch+readerAt, uint64(scratch+frameAt), uint64(p.base+entry)
		regs.R12, regs.R13 = arguments(uint64(scratch + resultAt))
		if regs, err = t.run(regs, patch+readerEndAt); err != nil {
			return err
		}
		if _, err := p.mem.ReadAt(used, scratch); err != nil {
			return err
		}
		var times [3]unix.Timespec
		_, err = binary.Decode(used[frameAt:], binary.LittleEndian, &times)
		r = result{returned: int64(regs.Rbx), before: time.Unix(times[0].Unix()), after: time.Unix(times[1].Unix()), stored: times[2]}
		return err
	})
	return r, err
}

// idlest returns a stopped thread without a signal, or nil. It prefers one that was in a system call,
// where no restartable sequence can be in progress.
func idlest(threads []*thread) *thread {
	threads = slices.DeleteFunc(slices.Clone(threads), func(t *thread) bool { return !t.stopped || t.signal != 0 })
	if len(threads) == 0 {
		return nil
	}
	return threads[max(0, slices.IndexFunc(threads, func(t *thread) bool { return int64(t.regs.Orig_rax) >= 0 }))]
}
