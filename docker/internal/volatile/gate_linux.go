package volatile

import (
	"slices"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// frozenMax is the time after which disks thaw if no kill has followed. torture may itself have been
// killed, and the engine could not remove a node whose calls are held.
// After such a thaw, the fault is not verified.
const frozenMax = 10 * time.Second

// A Gate stands before all disks of a node. It counts the calls that change them, and freezes the
// disks at a crash point. Frozen disks hold every change, and still answer reads.
//
// The zero Gate is open. Its methods may be called concurrently.
type Gate struct {
	mu     sync.Mutex
	census census
	traps  []*Trap
	thawed chan struct{} // closed when the disks thaw; nil: they are not frozen
	life   *life         // of the node's current process; nil: it has had no call held yet

	mounted map[*Disk]*fileSystem // the latest mount of each disk

	syncTime time.Duration // see SetSyncTime
}

// A Trap is a crash point that a Gate waits for.
type Trap struct {
	point  Point
	sprung chan struct{}
	hit    Hit // set before sprung is closed
}

// Sprung returns a channel that is closed when the disks have frozen at the trap's point.
func (t *Trap) Sprung() <-chan struct{} { return t.sprung }

// Hit returns the call at which the trap has sprung, or nil.
func (t *Trap) Hit() *Hit {
	select {
	case <-t.sprung:
		return &t.hit
	default:
		return nil
	}
}

// Arm makes the disks freeze when the node next reaches p. Disks that are frozen reach no point.
func (g *Gate) Arm(p Point) *Trap {
	g.mu.Lock()
	defer g.mu.Unlock()
	t := &Trap{point: p, sprung: make(chan struct{})}
	g.traps = append(g.traps, t)
	return t
}

// Disarm removes t. It does not thaw the disks.
func (g *Gate) Disarm(t *Trap) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.traps = slices.DeleteFunc(g.traps, func(other *Trap) bool { return other == t })
}

// Freeze holds all further changes. Calls that have already passed the gate complete.
func (g *Gate) Freeze() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.freeze()
}

func (g *Gate) freeze() {
	if g.thawed != nil {
		return
	}
	thawed := make(chan struct{})
	g.thawed = thawed
	time.AfterFunc(frozenMax, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.thawed == thawed && !g.currentLife().isKilled() {
			g.thawed = nil
			close(thawed)
		}
	})
}

// Frozen reports whether the disks hold all changes.
func (g *Gate) Frozen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.thawed != nil
}

// Thaw lets changes pass again. Held calls are then performed, unless Release has come first.
func (g *Gate) Thaw() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.thawed != nil {
		close(g.thawed)
		g.thawed = nil
	}
	if g.life != nil && g.life.isKilled() {
		g.life = nil
	}
}

// Count resumes or suspends the census, which begins suspended. Calls of a start or a shutdown must
// not count, since a node that serves would never reach them.
func (g *Gate) Count(on bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.census.count(on)
}

// Census returns the calls that were counted so far.
func (g *Gate) Census() Census {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.census.report()
}

// A file that a call names.
type target struct {
	path string // in the form of Site.File; "": the file has no name, so that the call is no crash point
	kind string
}

func (g *Gate) target(path string) target {
	if path == "" {
		return target{}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return target{path, g.census.kindOf(path)}
}

// pass performs a call at a site, unless the disks are frozen, or freeze before it. If they freeze
// after it, the caller still gets its answer. So a program that acknowledges a write right after the
// call can do so before the crash.
func (g *Gate) pass(cancel <-chan struct{}, call string, file target, perform func() fuse.Status) fuse.Status {
	g.reach(call, file, false)
	if call == Sync {
		g.spendSyncTime()
	}
	status := g.admit(cancel, perform)
	if status.Ok() {
		g.reach(call, file, true)
	}
	return status
}

// admit performs a change as soon as the disks are not frozen.
func (g *Gate) admit(cancel <-chan struct{}, perform func() fuse.Status) fuse.Status {
	g.mu.Lock()
	thawed, l := g.thawed, g.currentLife()
	g.mu.Unlock()
	if thawed != nil {
		if status := l.hold(cancel, thawed); !status.Ok() {
			return status
		}
	}
	return perform()
}

// reach notes that the node is at one side of a call, and springs the traps for that point.
func (g *Gate) reach(call string, file target, after bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.thawed != nil || file.path == "" {
		return
	}
	site := Site{call, file.kind}
	if !after {
		g.census.add(site)
	}
	g.traps = slices.DeleteFunc(g.traps, func(t *Trap) bool {
		p := t.point
		if p.After != after || p.Call != "" && p.Call != call || !g.census.covers(p.File, file.kind, file.path) {
			return false
		}
		g.freeze()
		t.hit = Hit{Point{site, after}, file.path}
		close(t.sprung)
		return true
	})
}

func (g *Gate) currentLife() *life {
	if g.life == nil {
		g.life = &life{killed: make(chan struct{})}
	}
	return g.life
}

// hold delays the answer to a call until the channel until is closed, and then returns OK. If the
// caller is killed first, hold returns an error, and the call must not be performed. cancel is the
// channel of the request.
func (g *Gate) hold(cancel, until <-chan struct{}) fuse.Status {
	g.mu.Lock()
	l := g.currentLife()
	g.mu.Unlock()
	return l.hold(cancel, until)
}

// Release lets the node's processes end, by failing their held calls. The first process must have
// been sent SIGKILL. ago is the time since that signal was requested. Calls that are held later
// fail too, until Thaw.
func (g *Gate) Release(ago time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.currentLife(); !l.isKilled() {
		l.doomed = time.Now().Add(-ago)
		close(l.killed)
	}
}
