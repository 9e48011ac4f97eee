package tracer

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	watchInterval = 200 * time.Millisecond
	computeLimit  = 4 * time.Second  // of a thread's processor time without a stop
	restlessLimit = 5 * time.Second  // of a thread's processor time without a wait
	paceLimit     = 10 * time.Second // of the program's processor time within one simulated second
	asleepLimit   = 10               // looks in a row that find a thread asleep in one call
	watchingReads = 2                // of the clock late in a stall, or between the last system call and the stall
)

// progress is what the watchdog last saw of a thread.
type progress struct {
	steps, waits    uint64
	stepped, rested time.Duration // its processor time when these numbers last changed
	asleep          int
	clockReads      uint64 // their number early in its present stretch without a wait
}

// A stall is a thread that the watchdog has killed.
type stall struct {
	thread     *thread
	used       time.Duration // the processor time of its process
	call       string        // the number of the system call in which it was blocked, if it was
	restless   bool          // whether it made calls but never waited
	clockReads uint64        // their number before the stall
}

// watch ends a thread that keeps the scheduler waiting. It runs until Close.
func (p *Process) watch() {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	for {
		select {
		case <-p.unwatch:
			return
		case <-ticker.C:
		}
		if t := p.running.Load(); t != nil {
			p.inspect(t)
		}
	}
}

func (p *Process) inspect(t *thread) {
	task := fmt.Sprintf("/proc/%d/task/%d/", t.group.pid, t.tid)
	stat, _ := os.ReadFile(task + "stat")
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) < 13 {
		return
	}
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	state, used, seen := fields[0], time.Duration(user+system)*10*time.Millisecond, &t.seen
	if steps := t.steps.Load(); steps != seen.steps {
		seen.steps, seen.stepped, seen.asleep = steps, used, 0
	}
	if waits := t.waits.Load(); waits != seen.waits {
		seen.waits, seen.rested = waits, used
	}
	if used-seen.rested < restlessLimit/2 { // a runtime reads the clock often when it starts
		seen.clockReads = t.clockReads.Load()
	}
	if seen.asleep++; state != "S" {
		seen.asleep = 0
	}
	s := &stall{thread: t, used: processorTime(t.group.pid), clockReads: seen.clockReads}
	switch {
	case state == "Z" && t.tid == t.group.pid: // killed from outside; the scheduler learns of it only after the other threads
		reapFollowers(t.tid)
		return
	case seen.asleep >= asleepLimit:
		call, _ := os.ReadFile(task + "syscall")
		s.call, _, _ = strings.Cut(string(call)+"? ", " ")
	case used-seen.stepped >= computeLimit:
	case used-seen.rested >= restlessLimit && used-seen.stepped < time.Second:
		s.restless = true
	default:
		return
	}
	if p.stuck.CompareAndSwap(nil, s) {
		_ = unix.Tgkill(t.group.pid, t.tid, unix.SIGKILL) // it may have ended just now
	}
}

// explain turns a stall into the program's error.
func (p *Process) explain(s *stall) {
	s.thread.group.used = s.used
	// In real time, another thread, a timer or the clock could end what looks like a loop here.
	// Computing takes no virtual time, so their moment may not have come.
	canRun := func(u *thread) bool {
		w := u.wait
		return u != s.thread && (w == nil || w.deadline.set || p.happened(w) || p.awaitsInput(u))
	}
	limit := computeLimit
	if s.restless {
		limit = restlessLimit
	}
	what := fmt.Sprintf("computed for %d s without waiting for anything", limit/time.Second)
	switch {
	case s.call != "":
		p.unsupported("it blocks in a system call that is not emulated (number %s)", s.call)
	case slices.ContainsFunc(p.all, canRun), slices.ContainsFunc(p.timers, func(m *timer) bool { return m.next.set }):
		p.unsupported("a thread %s, and may be waiting for another thread", what)
	case s.thread.clockReads.Load()-s.clockReads >= watchingReads:
		p.unsupported("a thread %s, and may be waiting for the clock", what)
	default:
		p.fail(&Loop{what})
	}
}

// A pace has the beginning of the simulated second in which the program's processor time is being measured.
type pace struct {
	now, used time.Duration
	looked    time.Time
}

// checkPace ends a program that computes for long between short sleeps. Computing takes no virtual time, so its run would take hours.
func (p *Process) checkPace(now time.Duration) {
	if time.Since(p.pace.looked) < watchInterval {
		return
	}
	used := p.used
	for _, g := range p.groups {
		used += processorTime(g.pid)
	}
	if p.pace.looked = time.Now(); now-p.pace.now >= time.Second {
		p.pace.now, p.pace.used = now, used
	} else if used-p.pace.used >= paceLimit {
		p.unsupported("it computed for %d s within one simulated second", paceLimit/time.Second)
	}
}

// awaitsInput reports whether t waits for stdin, by itself or through an epoll.
func (p *Process) awaitsInput(t *thread) bool {
	return slices.ContainsFunc(t.wait.fds, func(fd unix.PollFd) bool {
		var s unix.Stat_t
		members, _ := os.ReadFile(fmt.Sprintf("/proc/self/fdinfo/%d", fd.Fd))
		return unix.Fstat(int(fd.Fd), &s) == nil && s.Ino == p.stdin.inode || strings.Contains(string(members), fmt.Sprintf(" ino:%x ", p.stdin.inode))
	})
}
