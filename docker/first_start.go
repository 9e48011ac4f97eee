package docker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// stragglersMax is the time that the other nodes get to reach the crash point of a first start, after one has
// reached it. Some defects need all nodes to crash at the same step.
const stragglersMax = time.Second

var errNoFirstStarts = errors.New("only a run with --sequence crash-in-first-start can repeat the first start")

// firstStarts has the state of the kills that erase all nodes, start them, and fall at a crash point of that start.
// Such a fault overlaps with no other fault, and precedes all operations of clients.
type firstStarts struct {
	inWorld
	serving int // number of nodes that served after the undisturbed first start; the first erasure sets it

	mu      sync.Mutex
	refusal error // why no further such fault is possible, or nil
	busy    bool  // such a fault has begun, and the system has not been set up again
}

// survey examines the system after its undisturbed first start. A script such as "[ -d dir ] || initdb" promises no atomic
// initialization, so its failure after a crash would be a false alarm.
func (fs *firstStarts) survey(ctx context.Context) {
	if !fs.cluster.RepeatsFirstStart() {
		return
	}
	for _, m := range fs.cluster.Foreigners() {
		helpers, err := m.RanHelpers(ctx)
		if err != nil {
			err = m.Errorf("list the processes: %w", err)
		} else if helpers {
			err = fmt.Errorf("%s starts with a script, a helper process or a redirection to a file, which need not survive a crash", m.Name)
		}
		if fs.refusal = err; err != nil {
			fs.cluster.Config.Say(fmt.Sprintf("no first start is crashed: %v. The run has only the rounds of crash-in-recovery", err))
			return
		}
	}
}

// CrashesFirstStarts reports whether a fault may now erase all nodes, and crash them in their first start.
func (w *World) CrashesFirstStarts() bool {
	w.firstStarts.mu.Lock()
	defer w.firstStarts.mu.Unlock()
	return w.firstStarts.refusal == nil
}

// admit passes op, an injection or a cure, to begin, unless it conflicts with a first start.
// An erasure is refused after any operation or other fault, so that a schedule cannot erase acknowledged writes.
func (fs *firstStarts) admit(op histories.Op, begin func(histories.Op) (nemesis.Fault, error)) (nemesis.Fault, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f, err := nemesis.Decode(op)
	switch {
	case err != nil || op.F != histories.Inject:
		return begin(op)
	case fs.busy:
		return f, errors.New("a crash in the first start is in progress")
	case !f.Erases():
		fs.refusal = errors.New("a crash in the first start must precede all other faults")
	case fs.cluster.InUse.Load():
		return f, errors.New("a crash in the first start erases the nodes, so it must precede all operations of clients")
	case fs.refusal != nil:
		return f, fs.refusal
	case f.Kind != nemesis.Kill || len(f.Targets) != len(fs.cluster.Members):
		return f, errors.New("a crash in the first start must be a kill of all nodes")
	}
	f, err = begin(op)
	fs.busy = err == nil && f.Erases()
	return f, err
}

// admitsClient reports whether a client's operation may be sent now. If so, no erasure follows.
func (fs *firstStarts) admitsClient() bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if !fs.busy {
		fs.cluster.InUse.Store(true)
	}
	return !fs.busy
}

// erase gives all nodes new containers and empty data directories, and leaves them down. It returns limit, the
// time to wait for a crash point, extended for nodes that start slowly. An error ends the run.
func (fs *firstStarts) erase(ctx context.Context, limit time.Duration) (time.Duration, error) {
	if fs.serving == 0 {
		fs.serving = max(1, fs.cluster.Serving(ctx))
	}
	err := parallel.Each(fs.cluster.Foreigners(), func(m *cluster.ForeignNode) error {
		return m.WithContainer(ctx, func() error {
			return fs.w.membership.replace(ctx, m, string(nemesis.Kill), func(n system.Node) system.Node { return n })
		})
	})
	if err != nil && fs.cluster.Ctx.Err() == nil {
		fs.cluster.Fail(err)
	}
	for _, m := range fs.cluster.Members {
		limit = max(limit, min(2*m.FirstBoot, pointWaitMax).Round(time.Second))
	}
	return limit, err
}

// resume follows each attempt to cure such a fault. If the nodes are up, it sets the system up again. A system
// that does not serve is never erased again, so that the checkers see its state.
func (fs *firstStarts) resume(up bool) {
	fs.mu.Lock()
	fs.busy = !fs.cluster.InUse.Load()
	busy := fs.busy
	fs.mu.Unlock()
	err := errors.New("a node has not restarted")
	if busy && up {
		err = fs.cluster.RestartClients(fs.cluster.Ctx, fs.serving)
		if err != nil && fs.cluster.Ctx.Err() == nil {
			fs.cluster.Config.Say(fmt.Sprintf("the system has not come up after a crash in its first start: %v", err))
		}
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.busy = false; err != nil {
		fs.refusal = fmt.Errorf("the system has not served since the last crash in its first start: %w", err)
	}
}

// whenDone returns a channel that is closed when the wait for g has ended.
func whenDone(g *sync.WaitGroup) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		g.Wait()
		close(done)
	}()
	return done
}
