package tracer

import (
	"runtime"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A host is a thread of this process that traces programs. The kernel accepts ptrace only from that thread.
//
// A host and its programs share one core, because waking another core at each stop costs several times more.
type host struct {
	tid     int
	work    chan func() // nil for the thread of a call to Do
	done    chan struct{}
	users   int         // open Processes; guarded by hosts
	allowed unix.CPUSet // the affinity that the thread had
	core    unix.CPUSet
	settled time.Time
}

var hosts = struct {
	sync.Mutex
	shared *host
	lent   map[int]*host // by Do
}{lent: map[int]*host{}}

// Do calls f, and makes the programs that f starts faster: Advance need not hand over to another thread.
//
// Only f's own goroutine may advance these programs, and only until f returns.
// While one of them is open, that goroutine is pinned to a core, and so is any process that it starts.
func Do(f func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	h := thisThread()
	hosts.Lock()
	nested := hosts.lent[h.tid] != nil
	if !nested {
		hosts.lent[h.tid] = h
	}
	hosts.Unlock()
	if !nested {
		defer func() {
			hosts.Lock()
			defer hosts.Unlock()
			delete(hosts.lent, h.tid)
			h.unpin()
		}()
	}
	f()
}

func thisThread() *host {
	h := &host{tid: unix.Gettid()}
	_ = unix.SchedGetaffinity(0, &h.allowed) // after a failure the set is empty, and nothing is pinned
	return h
}

// joinHost returns the host for a new Process: the caller's thread within Do, or else a shared one.
func joinHost() *host {
	quietStops()
	hosts.Lock()
	defer hosts.Unlock()
	h := hosts.lent[unix.Gettid()]
	if h == nil {
		if hosts.shared == nil {
			started := make(chan *host)
			go serve(started)
			hosts.shared = <-started
		}
		h = hosts.shared
	}
	h.users++
	return h
}

// quietStops tells the kernel to send no SIGCHLD when a child stops, which would double the cost of a stop.
// The signal for the end of a child still comes.
var quietStops = sync.OnceFunc(func() {
	const noChildStop = 1 // SA_NOCLDSTOP
	var action struct{ handler, flags, restorer, mask uint64 }
	if _, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGCHLD), 0, uintptr(unsafe.Pointer(&action)), 8, 0, 0); errno == 0 {
		action.flags |= noChildStop
		unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGCHLD), uintptr(unsafe.Pointer(&action)), 0, 8, 0, 0)
	}
})

func serve(started chan<- *host) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	h := thisThread()
	h.work, h.done = make(chan func()), make(chan struct{})
	started <- h
	for f := range h.work {
		f()
		h.done <- struct{}{}
	}
}

// leave undoes joinHost.
func (h *host) leave() {
	hosts.Lock()
	defer hosts.Unlock()
	if h.users--; h.users > 0 {
		return
	}
	h.unpin()
	if h == hosts.shared {
		close(h.work)
		hosts.shared = nil
	}
}

// do calls f on the host's thread.
func (h *host) do(f func()) {
	switch {
	case h.work != nil:
		h.work <- f
		<-h.done
	case unix.Gettid() == h.tid:
		f()
	default:
		panic("tracer: a program that was started within Do is advanced outside it")
	}
}

// settle chooses the host's core anew, every 50 ms. The kernel wakes a sleeper on an idle core if there is one.
// Two hosts therefore do not stay on one core while another is free.
func (h *host) settle() {
	if time.Since(h.settled) < 50*time.Millisecond || h.allowed.Count() < 2 {
		return
	}
	h.unpin()
	nap()
	var core uint32
	unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&core)), 0, 0)
	h.core.Zero()
	h.core.Set(int(core))
	_ = unix.SchedSetaffinity(0, &h.core) // only speed depends on it
	h.settled = time.Now()
}

func (h *host) unpin() {
	_ = unix.SchedSetaffinity(h.tid, &h.allowed)
	h.settled = time.Time{}
}

// nap gives up the core for some microseconds.
func nap() { _ = unix.Nanosleep(&unix.Timespec{Nsec: 1000}, nil) }
