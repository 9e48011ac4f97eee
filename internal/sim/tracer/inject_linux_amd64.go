package tracer

import "golang.org/x/sys/unix"

// scratch returns the address of 4 KiB of unused stack in a new program.
func (t *thread) scratch() uint64 { return t.regs.Rsp - 8192 }

// inject makes a system call in a thread that is about to run its first instruction, and returns the result.
func (p *Process) inject(t *thread, call uint64, args ...uint64) int64 {
	rax, _ := p.execute(t, []byte{0x0f, 0x05}, call, args...)
	return int64(rax)
}

// execute runs one instruction in a thread that is about to run its first, and then puts the thread back.
// It returns the register rax, and SIGTRAP or else the SIGSEGV that the instruction has raised.
func (p *Process) execute(t *thread, instruction []byte, rax uint64, args ...uint64) (_ uint64, stop unix.Signal) {
	if p.err != nil {
		return 0, 0
	}
	const breakpoint = 0xcc
	start, text := t.regs, make([]byte, len(instruction)+1)
	_, err := unix.PtracePeekText(t.tid, uintptr(start.Rip), text)
	t.check(err)
	patch := func(t *thread, text []byte) {
		_, err := unix.PtracePokeText(t.tid, uintptr(start.Rip), text)
		t.check(err)
		t.regs, t.changed = start, true
	}
	patch(t, append(instruction, breakpoint))
	t.regs.Rax = rax
	t.setArgs(args)
	var others []unix.Signal
	for stop == 0 && p.err == nil {
		status, alive := p.resume(t, unix.PTRACE_CONT)
		switch event, signal := status.TrapCause(), status.StopSignal(); {
		case !alive:
			p.fail(exitOf(status))
		case event == unix.PTRACE_EVENT_FORK:
			if child := p.adoptNewcomer(t); child != nil {
				patch(child, text)
			}
		case event == 0, signal == unix.SIGSEGV:
			stop = signal
		case event < 0:
			others = append(others, signal)
		}
	}
	t.load()
	rax = t.regs.Rax
	patch(t, text)
	for _, signal := range others { // they belong to the program, so they must come again
		t.check(unix.Tgkill(t.group.pid, t.tid, signal))
	}
	return rax, stop
}
