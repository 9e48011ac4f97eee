package tracer

import (
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The operations and flags of futex(2).
const (
	futexWait       = 0
	futexWake       = 1
	futexRequeue    = 3
	futexCmpRequeue = 4
	futexWakeOp     = 5
	futexWaitBitset = 9
	futexWakeBitset = 10
	futexLast       = 13
	futexPrivate    = 128
	futexRealtime   = 256
	anyBit          = ^uint32(0)
)

// A futex is a word on which a thread waits.
type futex struct {
	at          uint64 // 0: none
	value, bits uint32
	shared      bool
}

// futex handles the system call futex.
func (p *Process) futex(t *thread) {
	flags := uint32(t.arg[1])
	op, count := flags&^(futexPrivate|futexRealtime), int32(t.arg[2])
	f := futex{at: t.arg[0], value: uint32(t.arg[2]), bits: anyBit, shared: flags&futexPrivate == 0}
	if op == futexWaitBitset || op == futexWakeBitset {
		f.bits = uint32(t.arg[5])
	}
	woken := 0
	switch {
	case op > futexLast, flags&futexRealtime != 0 && (op <= futexWakeOp || op == futexWakeBitset):
		t.reject(unix.ENOSYS)
		return
	case f.at%4 != 0, f.bits == 0:
		t.reject(unix.EINVAL)
		return
	case op == futexWait, op == futexWaitBitset:
		p.waitFutex(t, f, op == futexWaitBitset, flags&futexRealtime != 0)
		return
	case flags == futexWake|futexPrivate && count == 1 && p.addShortcut(t):
		return
	case op == futexWake, op == futexWakeBitset:
		woken = p.wakeFutex(t, f, max(count, 1))
	case op == futexRequeue, op == futexCmpRequeue:
		woken = p.requeue(t, f, op == futexCmpRequeue)
	case op == futexWakeOp:
		woken = p.wakeOp(t, f)
	default:
		p.unsupported("it uses a lock with priority inheritance (futex operation %d)", op)
	}
	p.tick()
	if t.answer(int64(woken)); woken > 0 && p.givesWay {
		p.hold(t, 0, nil)
	}
}

func (p *Process) waitFutex(t *thread, f futex, absolute, wall bool) {
	d, ok := t.span(t.arg[3], time.Nanosecond)
	if !ok {
		return
	}
	if t.half(f.at) != f.value {
		p.tick()
		t.reject(unix.EAGAIN)
		return
	}
	w := &wait{futex: f}
	if d != forever { // without a timeout, the kernel decides whether a signal restarts the call
		if w.deadline = p.timeout(d); absolute {
			w.deadline = moment{set: true, wall: wall, at: d}.late()
		}
		w.onTimeout = func() { t.reject(unix.ETIMEDOUT) }
		w.onSignal = func() { t.reject(unix.EINTR) }
	}
	p.block(t, w)
}

// waiters returns up to most threads that wait on t's futex f. The seed chooses among more.
func (p *Process) waiters(t *thread, f futex, most int32) []*thread {
	var found []*thread
	for _, u := range p.all {
		switch w := u.wait; {
		case w == nil || w.futex.bits&f.bits == 0 || w.futex.shared != f.shared:
		case u.group == t.group && w.futex.at == f.at, f.shared && t.group.sharedWord(f.at).is(u.group.sharedWord(w.futex.at)):
			found = append(found, u)
		}
	}
	if len(found) > int(most) {
		p.order.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
		return found[:most]
	}
	return found
}

// A fileWord is a place in a file or in shared memory, which each process may map at another address.
type fileWord struct {
	device        string // "": the memory is private
	inode, offset uint64
}

func (w fileWord) is(other fileWord) bool { return w.device != "" && w == other }

// sharedWord returns the place that g has mapped at an address.
func (g *group) sharedWord(at uint64) fileWord {
	mappings, _ := os.ReadFile(fmt.Sprintf("/proc/%d/maps", g.pid)) // a process that has ended shares nothing
	for line := range strings.Lines(string(mappings)) {
		var from, to uint64
		var rights string
		var w fileWord
		_, err := fmt.Sscanf(line, "%x-%x %s %x %s %d", &from, &to, &rights, &w.offset, &w.device, &w.inode)
		if err == nil && from <= at && at < to && strings.HasSuffix(rights, "s") {
			w.offset += at - from
			return w
		}
	}
	return fileWord{}
}

func (p *Process) wakeFutex(t *thread, f futex, most int32) int {
	woken := p.waiters(t, f, most)
	for _, u := range woken {
		u.answer(0)
	}
	return len(woken)
}

// requeue wakes some waiters and moves others to a second futex. It returns the result of the call.
func (p *Process) requeue(t *thread, f futex, compare bool) int {
	wake, move := int32(t.arg[2]), int32(t.arg[3])
	if wake < 0 || move < 0 || t.arg[4]%4 != 0 {
		return -int(unix.EINVAL)
	}
	if compare && (t.half(f.at) != uint32(t.arg[5]) || t.fault) {
		return -int(unix.EAGAIN)
	}
	woken := p.wakeFutex(t, f, wake)
	moved := p.waiters(t, f, move)
	for _, u := range moved {
		if u.wait.futex.at = t.arg[4]; u.group != t.group {
			p.unsupported("it moves another process from one futex to another")
		}
	}
	return woken + len(moved)
}

// wakeOp changes a second futex, and wakes its waiters too if its old value passes a test. It returns the result of the call.
func (p *Process) wakeOp(t *thread, f futex) int {
	code, second := int32(t.arg[5]), f
	second.at = t.arg[4]
	op, test, operand, bound := code>>28&7, code>>24&15, code<<8>>20, code<<20>>20
	if code < 0 { // FUTEX_OP_OPARG_SHIFT
		operand = 1 << (operand & 31)
	}
	old := int32(t.half(second.at))
	values := []int32{operand, old + operand, old | operand, old &^ operand, old ^ operand}
	tests := []bool{old == bound, old != bound, old < bound, old <= bound, old > bound, old >= bound}
	if second.at%4 != 0 {
		return -int(unix.EINVAL)
	} else if t.fault || int(op) >= len(values) || int(test) >= len(tests) {
		return -int(unix.ENOSYS)
	}
	t.write(second.at, le.AppendUint32(nil, uint32(values[op])))
	woken := p.wakeFutex(t, f, max(int32(t.arg[2]), 1))
	if tests[test] {
		woken += p.wakeFutex(t, second, max(int32(t.arg[3]), 1))
	}
	return woken
}

// wakeJoiners wakes each waiter whose shared futex has changed. At the end of a thread, the kernel changes
// the futexes for pthread_join and for robust locks, but it cannot wake the tracer's waiters.
func (p *Process) wakeJoiners() {
	for _, u := range p.all {
		if w := u.wait; w != nil && w.futex.shared && u.half(w.futex.at) != w.futex.value {
			u.answer(0)
		}
	}
}
