package programs

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/internal/sim/tracer"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
)

// Config describes a cluster of programs.
type Config struct {
	Simulator sim.Config // Start replaces its fields New and MessagesMax
	Workload  string
	Options   node.Options
	Rate      float64 // operations per second
	RealTime  bool
	Dir       string // the run's directory, which gets each node's stderr; "": it is discarded
}

// A World is the simulator with the processes of its nodes. It implements run.World.
type World struct {
	*sim.World
	cfg      Config
	command  command
	homes    *homes
	logs     *runlog.Logs // nil: there is no directory
	pace     *pace        // nil: time is virtual
	latency  func(*rand.Rand) time.Duration
	services *maelstrom.Services

	nodes    map[string]*program // the latest life of each node that has started
	clients  map[string]*client
	arrivals map[[2]string]histories.Time // of the latest message from one party to another, if either is a service
	lastID   int                          // of the latest message
	requests int                          // that clients have sent

	traffic    int            // messages so far
	recorded   int            // messages in the latest maelstrom.TrafficRecord; -1: there is none
	recordedAt histories.Time // of that record

	early []histories.Op // records from before the load, which Wait has yet to return
	err   error          // why the run cannot go on

	ignoreAgain func() // see dropIgnoredSignals

	mu     sync.Mutex // guards all and closed, since any goroutine may call Close
	all    []*process // of all lives of all nodes
	closed bool
}

// Drive calls f, in which a World with the program p can be started and used faster. Only Close may follow.
// p may be nil.
func Drive(p *store.Program, f func()) {
	if p == nil || p.RealTime != "" {
		f()
		return
	}
	tracer.Do(f)
}

// Start returns a cluster whose nodes have answered init, or one of which has failed to. Wait then returns the record
// of that failure. The error is a *NeedsRealTime if the run must begin anew with Config.RealTime. The caller must close the World.
func Start(ctx context.Context, cfg Config) (*World, error) {
	command, err := commandOf(cfg.Options)
	if err != nil {
		return nil, err
	}
	w := &World{
		cfg: cfg, recorded: -1, command: command, latency: maelstrom.Latency(cfg.Options), services: maelstrom.NewServices(),
		nodes: map[string]*program{}, clients: map[string]*client{}, arrivals: map[[2]string]histories.Time{},
	}
	if w.homes, err = newHomes(); err != nil {
		return nil, err
	}
	if cfg.Dir != "" {
		w.logs = runlog.New(store.Dir(cfg.Dir), nil)
	}
	if cfg.RealTime {
		w.pace = newPace()
	}
	cfg.Simulator.New = func(name string) node.Node {
		w.nodes[name] = &program{World: w, name: name}
		return w.nodes[name]
	}
	cfg.Simulator.MessagesMax = messagesMax(len(cfg.Simulator.Nodes), cfg.Rate)
	w.World, w.ignoreAgain = sim.New(cfg.Simulator), dropIgnoredSignals()
	if err := w.boot(ctx); err != nil {
		_ = w.Close() // err is the cause
		return nil, err
	}
	return w, nil
}

// boot lets time pass until each node is ready or has ended. The timer initTimer limits that.
func (w *World) boot(ctx context.Context) error {
	const step = time.Millisecond
	for {
		ready := len(w.nodes) == len(w.Nodes())
		for _, p := range w.nodes { // the order makes no difference
			ready = ready && p.awaited == ""
		}
		if ready {
			return nil
		}
		op, ok, err := w.wait(ctx, w.Now().Add(step))
		if err != nil || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		if !ok {
			continue
		}
		if w.early = append(w.early, op); op.Process == histories.World && op.Node != "" { // it ends the run
			return nil
		}
	}
}

// messagesMax returns the number of messages in one second that make a storm. It allows each operation to flood all
// links twice, with replies. The simulator's own limit is the most, and would take a program minutes to reach.
func messagesMax(nodes int, rate float64) int {
	return int(min(5_000+4*rate*float64(nodes*nodes), 100_000))
}

// Wait implements run.World. Its errors are those of Start.
func (w *World) Wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	if len(w.early) > 0 {
		op, w.early = w.early[0], w.early[1:]
		return op, true, nil
	}
	return w.wait(ctx, until)
}

func (w *World) wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	if w.pace != nil {
		op, ok, err = w.waitPaced(ctx, until)
	} else {
		op, ok, err = w.World.Wait(ctx, until)
	}
	if w.err != nil {
		return histories.Op{}, false, w.err
	}
	return op, ok, err
}

// Heal does nothing, since no fault outlasts Close.
func (w *World) Heal(context.Context) error { return nil }

// ProcessorTime returns the time for which the programs have computed. w must be closed.
func (w *World) ProcessorTime() (sum time.Duration) {
	for _, p := range w.all {
		sum += p.processorTime()
	}
	return sum
}

// Close ends all processes, and removes their directories.
func (w *World) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	w.closed = true
	defer w.ignoreAgain()
	var errs []error
	for _, p := range w.all {
		errs = append(errs, p.end())
	}
	return errors.Join(append(errs, w.homes.remove(), w.World.Close())...)
}
