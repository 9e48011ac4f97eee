package tracer

import (
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// The kernel keeps the program's signals. Only a running thread sends one, and a stopped thread takes it
// when it next runs. Signals thus arrive at the same instruction in each run.

func bit(s unix.Signal) uint64 { return 1 << (s - 1) }

var (
	ignoredByDefault = bit(unix.SIGCHLD) | bit(unix.SIGURG) | bit(unix.SIGWINCH) | bit(unix.SIGCONT)
	stopsByDefault   = bit(unix.SIGSTOP) | bit(unix.SIGTSTP) | bit(unix.SIGTTIN) | bit(unix.SIGTTOU)
)

// signalState has the sets of signals of one thread.
type signalState struct{ pending, blocked, ignored, caught uint64 }

func (t *thread) signalState() signalState {
	status := t.status()
	set := func(name string) uint64 {
		bits, _ := strconv.ParseUint(statusField(status, name), 16, 64)
		return bits
	}
	caught := set("SigCgt")
	return signalState{set("SigPnd") | set("ShdPnd"), set("SigBlk"), set("SigIgn") | ignoredByDefault&^caught, caught}
}

// signalled returns the first thread that has a signal to take, with its wait ended, or nil.
// That thread must run next, or another one could take the signal.
func (p *Process) signalled() *thread {
	for i := 0; p.signals && i < len(p.all); i++ {
		t := p.all[i]
		s, w := t.signalState(), t.wait
		if w != nil && w.mask != nil {
			s.blocked = *w.mask
		}
		switch {
		case s.pending&bit(unix.SIGKILL) != 0:
			t.group.measure()
			reap(t.group.pid)
			p.bury(t.group, unix.WaitStatus(unix.SIGKILL))
			i = -1
		case w != nil && s.pending&w.wanted != 0:
			t.wait = nil
			return t
		case s.pending&^s.blocked&^s.ignored == 0, w != nil && w.vfork != nil && !w.due:
		case w == nil || p.happened(w) || w.held && w.mask == nil:
			t.wake()
			return t
		default:
			if t.wait = nil; w.onSignal != nil {
				w.onSignal()
			}
			return t
		}
	}
	p.signals = false
	return nil
}

// receive handles a signal that t is about to take.
func (p *Process) receive(t *thread, signal unix.Signal) {
	if signal == unix.SIGSEGV {
		if t.load(); p.readCounter(t) || p.leaveShortcut(t) {
			return
		}
	}
	s := t.signalState()
	t.signal, t.ending = signal, bit(signal)&(s.caught|s.ignored) == 0
	if t.ending && bit(signal)&stopsByDefault != 0 {
		p.unsupported("it stops a process with %s", unix.SignalName(signal))
	}
}

// send handles the calls that send a signal.
func (p *Process) send(t *thread) {
	t.ending = true // with SIGKILL to its own process
	if _, alive := p.attempt(t, t.call, t.arg[:]...); alive {
		p.signals = true
		p.tick()
		p.hold(t, 0, nil)
	}
}

// suspend handles pause and rt_sigsuspend.
func (p *Process) suspend(t *thread) {
	if t.call == unix.SYS_PAUSE {
		p.block(t, &wait{})
	} else if t.arg[1] == 8 {
		p.block(t, &wait{mask: new(t.word(t.arg[0]))})
	}
}

// waitSignal handles rt_sigtimedwait.
func (p *Process) waitSignal(t *thread) {
	if d, ok := t.span(t.arg[2], time.Nanosecond); ok && t.arg[3] == 8 {
		p.block(t, &wait{
			wanted:    t.word(t.arg[0]) &^ bit(unix.SIGSTOP),
			deadline:  p.timeout(d),
			onTimeout: func() { t.reject(unix.EAGAIN) },
			onSignal:  func() { t.reject(unix.EINTR) },
		})
	}
}
