package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/blackbox/clients"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
)

const (
	// patience is the time for which a node may leave its first or a final operation unanswered.
	patience = 5 * time.Second
	// askEvery is the pause between two attempts at the first operation.
	askEvery = 100 * time.Millisecond
	// dialTimeout limits the connection by which torture finds out whether a node is there.
	dialTimeout = 2 * time.Second
)

// world implements run.World.
type world struct {
	*Calls
	tr       *run.Trial
	players  []histories.Player
	clients  *clients.Group
	surveyor *clients.Surveyor     // nil unless the run is a drill, or has a built-in client
	failed   atomic.Pointer[error] // the first error that ends the run
	close    func() error

	unguard func() // nil unless inspect has set it

	silentSince sync.Map // by node: the time of its first final operation in a row without an answer
	answered    sync.Map // by node: it has answered a final operation
}

// launch starts the world of a run without faults. Only Commands.Arm can start that of a drill.
func launch(ctx context.Context, tr *run.Trial, s run.Setting) (run.World, error) {
	if tr.Manifest.Drill != nil {
		return nil, drill.ErrStored
	}
	w, err := connect(ctx, tr, s)
	if err != nil {
		return nil, err
	}
	w.Calls = NewCalls(context.Background(), tr.Manifest.Clients, w.perform)
	w.close = sync.OnceValue(func() error { return errors.Join(w.Calls.Close(), w.clients.Close()) })
	if tr.System.Database != "" {
		w.beginSurveys()
	}
	return w, nil
}

// beginSurveys records the state of the servers until the world is closed. Calls must be set.
func (w *world) beginSurveys() {
	w.surveyor = w.clients.Surveyor(w.Now, w.record)
	w.calls.Go(func() { w.surveyor.Run(w.ctx) })
}

// BeginFinalSamples implements replica.Sampler.
func (w *world) BeginFinalSamples() bool {
	w.surveyor.BeginFinal()
	return w.surveyor != nil
}

// connect returns a world whose nodes answer its clients. The caller must set Calls and close.
func connect(ctx context.Context, tr *run.Trial, s run.Setting) (*world, error) {
	m, dir := tr.Manifest, store.Dir(s.Dir)
	w := &world{tr: tr}
	for _, n := range tr.System.Nodes {
		w.players = append(w.players, histories.Player{Node: n.Name, Declared: n.Role})
	}
	source, err := w.inspect(ctx, s)
	if err != nil {
		return nil, err
	}
	w.clients = clients.New(clients.Config{
		System: *tr.System, Address: w.address, Connect: source, Say: s.Say,
		Workload: m.Workload, Flags: m.Flags, Clients: m.Clients, First: tr.First(), FirstKey: m.FirstKey, Timeout: m.Timeout, Dir: dir,
		Requests: tr.Workload.Requests, Fail: w.fail, Failure: w.failure,
	})
	s.Say(announcement(*tr.System, m.FirstKey))
	if err := w.start(ctx, s.Program); err != nil {
		_ = w.clients.Close() // err has the cause
		w.endGuard()
		return nil, err
	}
	return w, nil
}

// announcement returns the message that tells the user where the run will write.
func announcement(s system.System, firstKey int) string {
	if s.Database != "" {
		return fmt.Sprintf("the run will write to the database at %s, only under the name %s. A valid run removes its data", strings.Join(Written(s), ", "), database.Config{FirstKey: firstKey}.Namespace())
	}
	return fmt.Sprintf("the run will write to %s, with keys from number %d on. Its data stays there", strings.Join(Written(s), ", "), firstKey)
}

// Written returns the addresses of the nodes that get writes.
func Written(s system.System) (written []string) {
	for _, n := range s.Nodes {
		if !n.ReadOnly && !n.Internal {
			written = append(written, n.Address)
		}
	}
	return written
}

// start connects the clients. It returns an error unless each node answers, and has no data under the
// run's keys. program is the command with which the user started torture.
func (w *world) start(ctx context.Context, program string) error {
	serving := w.tr.System.Serving()
	if err := w.clients.Start(ctx); errors.Is(err, system.ErrBroken) || errors.As(err, new(database.Misconfigured)) {
		return err
	} else if err != nil {
		return fmt.Errorf("%w%s", err, w.unreachable(ctx, serving...))
	}
	for i, node := range serving {
		done, err := w.awaitFirst(ctx, histories.Process(i), node)
		if err != nil {
			return err
		}
		if known := w.tr.System.Generator == nil; known && done.Type == histories.OK && showsData(done) {
			return fmt.Errorf("node %s at %s has data under the keys of this run: a %s returned %.100s before anything was written. "+
				`The client must keep the data of each key apart, also that of a set. %s workloads %s shows its requests`, node, w.address(node), done.F, done.Value, program, w.tr.Workload.Name)
		}
	}
	return nil
}

// awaitFirst repeats the trial's first operation at a node until that answers.
func (w *world) awaitFirst(ctx context.Context, p histories.Process, node string) (histories.Op, error) {
	op := w.tr.First()
	op.Type, op.Process, op.Node = histories.Invoke, p, node
	for began := time.Now(); ; time.Sleep(askEvery) {
		done := w.clients.Invoke(ctx, op)
		if err := cmp.Or(w.failure(), ctx.Err()); err != nil || w.answers(done) {
			return done, err
		}
		if time.Since(began) > patience {
			return done, w.silent(ctx, done, "Start it, or correct --at")
		}
	}
}

// perform implements Perform. A node that gives no final answer is no anomaly, since torture cannot
// know what has happened to it.
func (w *world) perform(ctx context.Context, op histories.Op) (histories.Op, error) {
	done := w.clients.Invoke(ctx, op)
	word, _, _ := strings.Cut(done.Error, ":")
	_, mayFail := catchup.TestNumber(op)
	if op.Final && (w.answers(done) || word == string(system.Gone)) {
		w.silentSince.Delete(op.Node)
		w.answered.Store(op.Node, true)
	} else if op.Final && !mayFail {
		since, _ := w.silentSince.LoadOrStore(op.Node, time.Now())
		if time.Since(since.(time.Time)) > max(patience, w.tr.Manifest.Recovery) {
			w.fail(w.silent(ctx, done, "torture cannot see why: read the node's log"))
		}
	}
	return done, w.failure()
}

// answers reports whether a completion shows that its node serves. A refusal that the workload
// declares does so too: a lock may stay held for longer than a node may be silent.
func (w *world) answers(done histories.Op) bool {
	if done.Type != histories.Fail {
		return done.Type == histories.OK
	}
	return done.Error == string(system.NotLeader) || refusal.Declared(w.tr.Workload.Requests, done.F, done.Error)
}

// silent returns the error for a node that has left an operation unanswered for a while. last is the latest attempt.
func (w *world) silent(ctx context.Context, last histories.Op, advice string) error {
	return fmt.Errorf("node %s at %s %s (%s: %s). %s%s%s", last.Node, w.address(last.Node), w.failsAt(last), last.Type, last.Error,
		advice, w.unreachable(ctx, last.Node), w.clients.QuoteLog(last.Node))
}

// failsAt says what the node of op does not answer. If it has answered other final operations, a single key may
// be unreadable, so the phrase names the key or the argument.
func (w *world) failsAt(op histories.Op) string {
	if _, served := w.answered.Load(op.Node); !served {
		return "answers no " + op.F
	}
	object := fmt.Sprintf("%.200s", jsontext.NotNull(op.Value))
	if op.Key != nil {
		object = "of the key " + strings.Trim(string(op.Key), `"`)
	}
	return strings.TrimSpace("has answered other requests, but not the " + op.F + " " + object)
}

// unreachable returns a line for each of the nodes to which torture cannot connect. That only explains
// a failure, since a client may have a way of its own, such as a tunnel.
func (w *world) unreachable(ctx context.Context, nodes ...string) (lines string) {
	for _, node := range nodes {
		conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", w.address(node))
		if err != nil {
			lines += fmt.Sprintf("\n%s takes no connection from this machine: %v", node, err)
		} else {
			conn.Close()
		}
	}
	return lines
}

func (w *world) address(node string) string {
	n, _ := w.tr.System.Node(node)
	return n.Address
}

func (w *world) fail(err error) { w.failed.CompareAndSwap(nil, &err) }

func (w *world) failure() error {
	if err := w.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (w *world) Nodes() []string           { return w.tr.Nodes }
func (w *world) Roles() []histories.Player { return w.players }
func (w *world) ClientSupports() []string  { return w.clients.Supports() }
func (w *world) Close() error              { defer w.endGuard(); return w.close() }
