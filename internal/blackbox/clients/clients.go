// Package clients keeps the clients of a real system during a run. It gives each process a client,
// replaces a stateful client after an unknown outcome, and ends the run if a client is broken. It does
// not know where the nodes run.
package clients

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/system/padding"
	"github.com/torture-harness/torture/internal/targets/canary"
	"github.com/torture-harness/torture/system"
)

const (
	// connectTimeout limits the start of a client. It is not part of an operation's timeout.
	connectTimeout = 30 * time.Second
	// silencesMax is the number of final operations in a row that a client program may leave
	// unanswered at one node.
	silencesMax = 5
	// removedTimeout limits an operation at a node that has been removed.
	removedTimeout = 300 * time.Millisecond
	// startNoted is the least wait for the start of a client that a completion notes.
	startNoted = 10 * time.Millisecond
)

// stateless is the name by which a client declares that no request depends on an earlier one. All processes
// share such clients, which outlive unknown outcomes. That saves most starts of a client program.
const stateless = "stateless"

// Config describes the clients of a run.
type Config struct {
	System   system.System
	Address  func(node string) string // returns the host:port at which clients reach a node
	Ports    func() map[string]string // returns Endpoint.Ports; nil: there are none
	Connect  system.Connect
	Workload string
	Requests []system.Request  // of the workload and its variants
	Flags    map[string]string // of the target
	Clients  int               // number of clients that Start connects
	First    histories.Op      // an operation that changes nothing
	FirstKey int               // number of the workload's first key
	AskAll   bool              // Start awaits an answer to First from each serving node, and not only from one
	Say      func(string)      // tells the user of a node that has not answered, and of a built-in client's server
	Timeout  time.Duration     // of one operation
	Dir      store.Dir         // of the run; errors quote the clients' logs in it
	Fail     func(error)       // ends the run with an error
	Failure  func() error      // returns the error with which the run must end, or nil
}

// A Group has all clients of a run. Invoke may be called concurrently, but not with the other methods.
type Group struct {
	cfg      Config
	pools    map[string]*pool // by node
	reserve  reserve
	patience patience
	supports []string // see Supports
	padded   padding.Ledger
	probes   sync.Map // by node: the idle system.Client of Probe
	latest   sync.Map // by thread: the process of its latest operation
	surveyed bool     // the user has been told of a built-in client's server
	refusals []string // those of the set-up that the user has been told of, without their numbers
}

// New returns a Group without clients.
func New(cfg Config) *Group {
	g := &Group{cfg: cfg, pools: map[string]*pool{}, patience: defaultPatience}
	for _, n := range cfg.System.Nodes {
		g.pools[n.Name] = new(pool)
	}
	return g
}

// Supports returns the variants that the client has declared during Start, and those of inferKeyVariants.
func (g *Group) Supports() []string { return g.supports }

// Close closes all clients, and returns the error of one that turns out to be broken.
func (g *Group) Close() (broken error) {
	g.reserve.close()
	for _, n := range g.cfg.System.Nodes {
		broken = cmp.Or(broken, g.pools[n.Name].close())
		if c, ok := g.probes.LoadAndDelete(n.Name); ok {
			broken = cmp.Or(broken, closeClient(c.(system.Client)))
		}
	}
	return broken
}

// AskRemovedNodes returns an error that wraps system.ErrBroken if a read still succeeds after all
// nodes have been removed. This finds a client that talks to another cluster, even if no fault has
// halted all nodes, and it cannot disturb the system. It uses clients of the run, since they may
// have learned other addresses from the nodes.
// The reads may fail with any error, and are not part of the history.
func (g *Group) AskRemovedNodes(ctx context.Context) error {
	return each(g.cfg.System.Nodes, func(n system.Node) error {
		op := g.cfg.First
		var c system.Client
		if op.Process, c = g.pools[n.Name].takeUsed(); c == nil {
			return nil
		}
		op.Type, op.Node = histories.Invoke, n.Name
		limited, cancel := context.WithTimeout(ctx, removedTimeout)
		defer cancel()
		_, err := c.Do(limited, op)
		_ = c.Close() // a client need not cope with a node that is gone
		if err != nil {
			return nil
		}
		return fmt.Errorf("%w: a %s at %s succeeded after all nodes had been removed, so it talks to something else than these nodes. "+
			"Make it connect only to the addresses in its requests, and not to one that the system advertises. Turn its cache off", system.ErrBroken, op.F, n.Name)
	})
}

// connect returns a new client of a node. If there is none, the run ends with an error.
func (g *Group) connect(ctx context.Context, node string) (system.Client, error) {
	c, err := g.dial(ctx, node)
	if err != nil && ctx.Err() == nil {
		g.cfg.Fail(fmt.Errorf("start a client for %s: %w", node, err))
	}
	return c, err
}

// dial returns a new client of a node.
func (g *Group) dial(ctx context.Context, node string) (system.Client, error) {
	e := system.Endpoint{Node: node, Address: g.cfg.Address(node), Nodes: map[string]string{}, Workload: g.cfg.Workload, Flags: g.cfg.Flags}
	for _, other := range g.cfg.System.Nodes {
		if other.Internal && other.Port == 0 {
			continue
		}
		for _, name := range other.Names() {
			e.Nodes[name] = g.cfg.Address(other.Name)
		}
	}
	if g.cfg.Ports != nil {
		e.Ports = g.cfg.Ports()
	}
	limited, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return g.cfg.Connect(limited, e)
}

// Invoke performs op at op.Node, and returns its completion.
func (g *Group) Invoke(ctx context.Context, op histories.Op) histories.Op {
	shared := slices.Contains(g.supports, stateless)
	if canary.Reconnects(op) && !shared {
		g.retire(op.Process)
	}
	thread := int(op.Process) % max(1, g.cfg.Clients)
	g.latest.Store(thread, op.Process)
	idle := g.pools[op.Node]
	c := idle.take(op.Process)
	if c == nil && shared {
		_, c = idle.takeUsed()
	}
	var waited time.Duration
	if c == nil {
		var err error
		asked := time.Now()
		if c, err = g.connect(ctx, op.Node); err != nil {
			done, _ := system.Complete(op, nil, system.NoEffect(histories.NotReceived))
			return done
		}
		waited = time.Since(asked)
	}
	sent := time.Now()
	limited, cancel := context.WithTimeout(ctx, g.cfg.Timeout)
	defer cancel()
	result, err := g.do(limited, c, op)
	took := time.Since(sent)
	done, broken := system.Complete(op, result, err)
	done = g.timed(done, waited, took)
	switch {
	case ctx.Err() != nil:
	case broken != nil:
		g.cfg.Fail(broken)
	case Starved(err):
		g.cfg.Fail(fmt.Errorf("a client of %s lacks file descriptors, local ports or memory: %w", op.Node, err))
	case !op.Final || !errors.Is(err, system.ErrSilent):
		idle.silences.Store(0)
	case idle.silences.Add(1) == silencesMax:
		g.cfg.Fail(fmt.Errorf("the client program answered none of %d final operations at %s within %v. Either it or the node hangs. "+
			`Make it give up after the request's "timeout" and answer info, or raise --timeout%s`, silencesMax, op.Node, g.cfg.Timeout, g.QuoteLog(op.Node)))
	}
	if shared && (broken != nil || errors.Is(err, system.ErrSilent)) { // its program has ended, so no other process may take it
		g.discard(c)
		return done
	}
	idle.keep(op.Process, c)
	// After an unknown outcome, the process has no further operations at any node. After a failed
	// final operation, a client that never reconnects must not make the node look unrecovered.
	// A process also ends if its thread has been relieved of this operation.
	latest, _ := g.latest.Load(thread)
	spent := latest != op.Process || done.Type == histories.Info || done.Type == histories.Fail && op.Final && !g.refusesTest(op, done)
	if spent && !shared {
		if quick := took < g.cfg.Timeout/2; quick && !op.Final { // after a timeout, a start hardly lowers the load further
			g.replenish(op.Node, waited > 0)
		}
		g.retire(op.Process)
	}
	return done
}

// refusesTest reports whether done is a node's right refusal of the test request op. There are many of these, and
// the start of a client after each would take too long.
func (g *Group) refusesTest(op, done histories.Op) bool {
	_, test := catchup.TestNumber(op)
	return test && (done.Error == string(system.NotLeader) || refusal.Declared(g.cfg.Requests, op.F, done.Error))
}

// timed returns done with the time that it has waited for the start of a client, and the time that its
// request took. The first is left out if it is short, and the second if the node promises no time.
func (g *Group) timed(done histories.Op, waited, took time.Duration) histories.Op {
	times := map[string]json.RawMessage{}
	if waited >= startNoted {
		times[outage.StartField] = histories.Encode(waited)
	}
	if n, _ := g.cfg.System.Node(done.Node); n.AnswersWithin > 0 {
		times[outage.TookField] = histories.Encode(took)
	}
	if len(times) > 0 {
		maps.Copy(times, done.Ext) // the invocation has the same map
		done.Ext = times
	}
	return done
}

// retire closes the clients of process p at all nodes.
func (g *Group) retire(p histories.Process) {
	for _, idle := range g.pools {
		if c := idle.retire(p); c != nil {
			g.discard(c)
		}
	}
}

// discard closes c, and ends the run if c turns out to be broken.
func (g *Group) discard(c system.Client) {
	if err := closeClient(c); err != nil {
		g.cfg.Fail(err)
	}
}

// QuoteLog returns the path and the last lines of the log of a node's clients, after a line break.
// It returns "" if the log is empty.
func (g *Group) QuoteLog(node string) string {
	return runlog.Quote(g.cfg.Dir, node, store.ClientLogName)
}

// Starved reports whether err means that this process lacks a resource, such as file
// descriptors or local ports. Such an error says nothing about the server.
func Starved(err error) bool {
	lacks := []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, syscall.EADDRNOTAVAIL}
	return slices.ContainsFunc(lacks, func(lack error) bool { return errors.Is(err, lack) })
}
