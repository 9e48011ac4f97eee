package database

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/system"
)

// This file keeps a run from filling servers that torture has not started.

const (
	// LookTimeout limits the wait for a server's answer before the run. A silent server counts as down.
	LookTimeout = 3 * time.Second
	// watchTimeout limits that wait during the run. It is long, since each timeout abandons a connection.
	watchTimeout = 10 * time.Second
	// The pause between two looks at a server is pauseFactor times as long as the last one took, within these bounds.
	pauseMin, pauseMax, pauseFactor = 100 * time.Millisecond, 500 * time.Millisecond, 20
	// reactionTime is the time for which clients may go on writing after a server has become too full.
	reactionTime = 2 * pauseMax
)

// An Inspector is a Driver that looks at the servers before the first write. It needs Config.Guard.
type Inspector interface {
	// Inspect returns a Misconfigured error if the run could harm a server, or if the nodes are not one system. It writes
	// nothing. It passes over a node that is down or refuses the login, for which Setup has the better error.
	Inspect(ctx context.Context, nodes []system.Endpoint) error
}

// A Load describes what a run will ask of the servers.
type Load struct {
	Workload string
	Variants []string
	Clients  int
	Rate     float64 // operations per second of all clients
	Duration time.Duration
	Padding  int64 // mean number of bytes that large values add to an operation
}

// Operations returns the expected number of operations.
func (l Load) Operations() int64 { return l.operationsIn(l.Duration) }

func (l Load) operationsIn(d time.Duration) int64 { return int64(l.Rate * d.Seconds()) }

// A Room is the space of a server that a run may fill. All numbers are bytes.
type Room struct {
	Free     int64
	Headroom int64 // the part of Free that must remain for the server's other users
	Fixed    int64 // what the run takes however short it is
	Stored   int64 // what each operation leaves in the server
	// Transient is what each past operation may take again at any moment, as in the reply to a read of all data.
	Transient int64

	Server string // its address
	Limit  string // names the limit, as in "maxmemory of 2 MB"
	Harm   string // says what happens at the limit
	Remedy string // says how to make room
}

// ErrNoRoom is part of the error with which a Guard ends a run.
var ErrNoRoom = errors.New("torture has ended the run to protect the server")

// A Guard watches the servers of one run. Its methods may be called concurrently.
type Guard struct {
	Load
	connections
	fail       func(error)
	operations atomic.Int64
	watched    sync.Map // by address

	ctx      context.Context // ends the watchers
	cancel   context.CancelFunc
	watchers sync.WaitGroup
}

// NewGuard returns the Guard of a run. fail must end that run. The caller must call Close after it has closed the clients.
func NewGuard(load Load, fail func(error)) *Guard {
	g := &Guard{Load: load, fail: fail}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.SetLimit(anyAddress, g.Needed(1)+SpareConnections)
	return g
}

// Close ends the watchers, and closes the abandoned connections.
func (g *Guard) Close() {
	g.cancel()
	g.watchers.Wait()
	g.connections.close()
}

// Needed returns the number of connections that the run needs at a server to which each client keeps that many. Each
// client may have abandoned one more. The set-up and the watcher have their own.
func (g *Guard) Needed(perClient int) int { return g.Clients*(perClient+1) + 2 }

// Dial returns a TCP connection within the limit of its address. If g is nil, there is no limit.
func (g *Guard) Dial(ctx context.Context, address string) (net.Conn, error) {
	if g == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	return g.dial(ctx, address)
}

// Note returns the sentence of a Survey that states the limit of connections.
func (g *Guard) Note() string {
	return fmt.Sprintf("The run holds at most %d connections to each server", g.greatestLimit())
}

// Count notes that an operation begins. g may be nil.
func (g *Guard) Count() {
	if g != nil {
		g.operations.Add(1)
	}
}

// reserve returns the space that must be free after that many operations.
func (g *Guard) reserve(r Room, operations int64) int64 {
	return r.Headroom + operations*r.Transient + g.operationsIn(reactionTime)*(r.Stored+r.Transient)
}

// Admit returns a Misconfigured error unless the whole run fits into r. A run that keeps to its estimate then passes
// each Check, even while its transient space is in use.
func (g *Guard) Admit(r Room) error {
	need := r.Fixed + g.Operations()*(r.Stored+r.Transient) + g.reserve(r, g.Operations())
	if r.Free >= need {
		return nil
	}
	return Misconfiguredf("%s lacks the room for this run: %s are free below its %s, and the run needs up to %s with its reserve. At that limit, %s. %s, or lower --rate, --time-limit and --clients",
		r.Server, plural.Bytes(max(r.Free, 0)), r.Limit, plural.Bytes(need), r.Harm, r.Remedy)
}

// Check returns an error that wraps ErrNoRoom if the run must end now to stay within r.
func (g *Guard) Check(r Room) error {
	if r.Free >= g.reserve(r, g.operations.Load()) {
		return nil
	}
	return fmt.Errorf("%w: %s has only %s free below its %s. At that limit, %s. %s, or test another server", ErrNoRoom, r.Server, plural.Bytes(max(r.Free, 0)), r.Limit, r.Harm, r.Remedy)
}

// Refuse ends the run for the refusal of a server that a client has reached only after Inspect.
func (g *Guard) Refuse(refusal error) { g.fail(fmt.Errorf("%w: %w", ErrNoRoom, refusal)) }

// A Watcher looks at one server again and again.
type Watcher interface {
	// Look returns an error that wraps ErrNoRoom if the run must end. Any other error means that the server has not answered.
	Look(ctx context.Context) error
	Close()
}

// Watches reports whether the server at an address has a Watcher.
func (g *Guard) Watches(address string) bool {
	_, watched := g.watched.Load(address)
	return watched
}

// Watch lets w look at the server at an address until Close, unless that server has a Watcher already.
func (g *Guard) Watch(address string, w Watcher) {
	_, watched := g.watched.LoadOrStore(address, true)
	if watched {
		return
	}
	g.watchers.Go(func() {
		defer w.Close()
		for pause := pauseMin; ; {
			select {
			case <-g.ctx.Done():
				return
			case <-time.After(pause):
			}
			began := time.Now()
			ctx, cancel := context.WithTimeout(g.ctx, watchTimeout)
			err := w.Look(ctx)
			cancel()
			if errors.Is(err, ErrNoRoom) {
				g.fail(err)
				return
			}
			pause = min(max(pauseFactor*time.Since(began), pauseMin), pauseMax)
		}
	})
}

// Each calls f for all items at once, and returns the results in the order of the items.
func Each[T, R any](items []T, f func(T) R) []R {
	results := make([]R, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { results[i] = f(item) })
	}
	all.Wait()
	return results
}

// Unrelated returns the indexes of two nodes that are not of one system, and reports whether there are such nodes. Each node has
// marks, such as the ID of its cluster, and a common mark relates two nodes. A node without marks may belong to any system.
func Unrelated(marks [][]string) (a, b int, found bool) {
	a = slices.IndexFunc(marks, func(own []string) bool { return len(own) > 0 })
	if a < 0 {
		return 0, 0, false
	}
	known := map[string]bool{marks[a][0]: true}
	related := func(own []string) bool {
		return slices.ContainsFunc(own, func(mark string) bool { return known[mark] })
	}
	for before := 0; before < len(known); {
		before = len(known)
		for _, own := range marks {
			if !related(own) {
				continue
			}
			for _, mark := range own {
				known[mark] = true
			}
		}
	}
	b = slices.IndexFunc(marks, func(own []string) bool { return len(own) > 0 && !related(own) })
	return a, b, b >= 0
}

// noDataName is the name of an empty file in the directory of a failed run that has left nothing in the database.
const noDataName = "database-clean"

// NoteNoData notes in the directory of a failed run that the database has none of its data.
func NoteNoData(dir string) error { return os.WriteFile(filepath.Join(dir, noDataName), nil, 0o644) }

// HasNoData reports whether NoteNoData was called for the run in dir.
func HasNoData(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, noDataName))
	return err == nil
}
