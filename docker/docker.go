// Package docker runs a cluster in Docker containers, and injects faults into it. Each
// node is a process in its own container. Beside it runs an agent (package agent), which
// disturbs and observes the node's network. The package uses only the API of the Docker
// engine. It needs no privileges and no tools on this machine.
//
// All objects that the package creates on the engine have the label torture=1.
// Containers, networks and volumes also have a label with the run's id. Close removes
// these. If torture was killed, Clean removes them.
package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/docker/docker/client"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/host/wire"
	"github.com/torture-harness/torture/internal/real/clients"
	"github.com/torture-harness/torture/internal/real/runlog"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
	"github.com/torture-harness/torture/node"
)

// Config describes a cluster in containers.
type Config struct {
	RunID   string   // the run's id, unique on the engine; the containers' names contain it
	Dir     string   // the run's directory; the files of a node are in nodes/NODE
	Nodes   []string // names of the nodes
	Roles   []string // declared role of each node, such as voter; nil: none
	Target  string   // name of the system under test
	Options node.Options
	// Foreign is set if the nodes are not torture's own.
	Foreign *Foreign
	// Timeout is how long a client waits for an answer. Then its operation completes as
	// info. 0 means 1 s.
	Timeout time.Duration
	Primary string // role of a node that leads, such as leader
	// Members is the operation that returns the members of a node's group. It is "" if
	// the target has no such operation.
	Members string
	// CPUs limits the processor time of each node: 0.5 is half a processor. 0 means no
	// limit.
	CPUs float64
	// Far are delays of links that simulate distance. They work like faults that are
	// never cured.
	Far []nemesis.Fault
	// Binary is the path of a build of the running program for Linux. If it is "", the
	// containers use the running program. If that cannot run there, New builds another
	// one.
	Binary string
	// Publish is the address of the engine's machine at which clients reach the nodes. An
	// unspecified address, such as 0.0.0.0, stands for all addresses of that machine. If
	// Publish is "", it is the address of the engine, or loopback if the engine is on
	// this machine.
	Publish string
	Log     *zap.Logger // nil: no log
	// Say, if not nil, is called with messages for the user, such as the reason for a
	// long wait.
	Say func(string)
	// Records, if not nil, is called with each line of the nodes' records as it arrives.
	// Calls may be concurrent, and must not keep the line.
	Records func(node string, line []byte)
	// Program is the command with which the user starts torture, quoted for a shell.
	// Error messages suggest commands that begin with it. "" means torture.
	Program string
	// LogPatterns match lines of the nodes' logs that must be kept when a log exceeds its limit.
	LogPatterns []*regexp.Regexp
	// Triggers are events on which faults fall. The world adds a histories.TriggerRecord for each new
	// leader and each matching line that they name.
	Triggers []nemesis.Trigger
	// Sabotage prevents faults from working as requested, to test that torture notices.
	Sabotage Sabotage
}

// A World is a running cluster in containers. It implements run.World.
type World struct {
	cfg      Config
	log      *zap.Logger
	cli      *client.Client
	info     Info
	bindings []binding
	image    string
	base     time.Time
	began    atomic.Int64 // time from base until the cluster was up, ns
	clock    *wire.Clock
	out      *outbox
	nodeLogs *runlog.Logs
	jobs     engine.Throttle // for the start and the removal of the cluster
	http     *http.Client
	members  []*member
	byName   map[string]*member
	clients  *clients.Group // of a foreign system
	commands commands
	admin    administration
	group    group

	companions   []*companion
	clientHost   *clientHost    // nil: the clients run in this process, or beside it
	accompanying sync.WaitGroup // goroutines that create and run these containers

	upTimeout time.Duration // limits the start of the cluster
	slack     time.Duration // further time for injections and cures, for nodes that are slow to end or start

	waited   bool           // whether Wait was called before; only Wait uses this and lastWait
	lastWait histories.Time // time of the last call of recordStall

	mu          sync.Mutex
	faults      *ledger.Ledger
	version     uint64             // counts changes of faults
	enacting    int                // changes of faults that are not carried out yet
	changed     chan struct{}      // closed at the next change of faults
	players     []histories.Player // roles of the nodes; replaced, never modified
	led         bool               // some node has been a leader
	unconfirmed []string           // objects that the engine may have created, but did not confirm

	droppedBefore map[string]int64 // dropped packets on the links of each partition at its injection; guarded by mu

	postponed map[string]bool // ids of active faults that wait for their crash points; guarded by mu
	turns     *pointTurns     // of a foreign system; guarded by mu

	failed    chan struct{} // closed when the run must end with an error
	failedErr error         // error with which the run must end; set before failed is closed
	failOnce  sync.Once

	ctx         context.Context // for work in the background
	cancel      context.CancelFunc
	working     sync.WaitGroup  // operations and faults in progress
	logs        sync.WaitGroup  // goroutines that read the containers' output
	logsContext context.Context // context of the connections that read the containers' output
	closeLogs   context.CancelFunc
	closing     sync.Once
	closed      error
}

// leftoverError is the error of New and Close if objects of the run may be left on the
// Docker engine.
type leftoverError struct{ error }

func (e leftoverError) Unwrap() error { return e.error }

// Left returns true. Package run/conduct recognizes the error by this method, without
// importing this package.
func (leftoverError) Left() bool { return true }

// New starts a cluster, and returns when all nodes answer. It creates the image if the
// Docker engine does not have it. After an error, nothing is left on the engine, unless
// the error says so.
func New(ctx context.Context, cfg Config) (*World, error) {
	if len(cfg.Nodes) == 0 {
		return nil, errors.New("docker: Config.Nodes is empty")
	}
	if cfg.RunID == "" || cfg.Dir == "" {
		return nil, errors.New("docker: Config.RunID or Config.Dir is empty")
	}
	if f := cfg.Foreign; f != nil && (len(f.System.Nodes) != len(cfg.Nodes) || len(f.System.Serving()) == 0) {
		return nil, errors.New("docker: Config.Foreign does not declare Config.Nodes, or none that serves clients")
	}
	w, err := newWorld(cfg)
	if err != nil {
		return nil, err
	}
	if w.info, err = engine.Inspect(ctx, w.cli); err != nil {
		return nil, errors.Join(err, w.cli.Close())
	}
	if err := w.chooseBindings(ctx); err != nil {
		return nil, errors.Join(err, w.cli.Close())
	}
	if err := w.prepareAndStart(ctx, w.startNodes); err != nil {
		if gone := w.failure(); gone != nil {
			err = gone // other errors are consequences of this one
		} else if ctx.Err() == nil {
			err = w.adviseDoctor(err)
		}
		if closed := w.Close(); errors.As(closed, new(leftoverError)) {
			w.log.Info("objects of the run may be left on the docker engine", zap.Error(closed))
			err = leftoverError{err}
		}
		return nil, err
	}
	w.began.Store(int64(time.Since(w.base)))
	go w.watch(watchEvery, engine.AnswerTimeout)
	go w.recordLoad(loadEvery)
	w.guardRules()
	for _, m := range w.foreigners() {
		if m.node.Leader != nil {
			w.working.Go(m.watchRole)
		}
	}
	return w, nil
}

// newWorld returns a World without containers.
func newWorld(cfg Config) (*World, error) {
	if cfg.Timeout <= 0 {
		cfg.Timeout = time.Second
	}
	if cfg.Log == nil {
		cfg.Log = zap.NewNop()
	}
	if cfg.Say == nil {
		cfg.Say = func(string) {}
	}
	cfg.Program = cmp.Or(cfg.Program, "torture")
	w := &World{
		cfg: cfg, log: cfg.Log, jobs: engine.NewThrottle(), upTimeout: engine.StartTimeout + largeClusterTime(len(cfg.Nodes)), clock: &wire.Clock{}, base: time.Now(), droppedBefore: map[string]int64{},
		byName: map[string]*member{}, faults: ledger.New(cfg.Nodes, cfg.Members != "" || cfg.Foreign != nil && cfg.Foreign.System.Group() != nil, cfg.Sabotage), changed: make(chan struct{}), failed: make(chan struct{}),
	}
	var err error
	if w.cli, err = engine.Connect(w.watchEngineDials); err != nil {
		return nil, err
	}
	w.out, w.nodeLogs = newOutbox(w.clock, w.Now), runlog.New(store.Dir(cfg.Dir), cfg.LogPatterns)
	w.ctx, w.cancel = context.WithCancel(context.Background())
	w.logsContext, w.closeLogs = context.WithCancel(context.Background())
	calls := &http.Transport{Proxy: nil, DialContext: new(net.Dialer).DialContext, MaxIdleConnsPerHost: 1024, DisableCompression: true}
	w.watchDials(calls)
	w.http = &http.Client{Transport: calls}
	if w.postponed = map[string]bool{}; cfg.Foreign != nil {
		w.turns = newPointTurns(cfg.Foreign.Seed)
	}
	w.admin.patience = refusalTimeouts * cfg.Timeout
	w.addCompanions()
	w.clientHost = w.newClientHost()
	w.clients = w.newClients()
	for i, name := range cfg.Nodes {
		m := newMember(w, name)
		if cfg.Foreign != nil {
			m.guest = newForeign(m, cfg.Foreign.System.Nodes[i])
			t := m.guest.traits()
			w.upTimeout += 2 * t.recovery // for both probes, and nodes may start one after the other
			w.slack = max(w.slack, t.grace, t.recovery, longestCommand(cfg.Foreign.System.Nodes[i]))
		}
		w.members, w.byName[name] = append(w.members, m), m
		w.players = append(w.players, histories.Player{Node: name})
		if cfg.Roles != nil {
			w.players[i].Declared = cfg.Roles[i]
		}
	}
	return w, nil
}

// largeClusterTime returns the further time in which the engine must start or remove a cluster with
// more nodes than it handles at once.
func largeClusterTime(nodes int) time.Duration {
	return time.Duration(max(0, nodes-engine.JobsMax)) * 3 * time.Second
}

// prepareAndStart creates the image, the lifeline and the network, and then calls start.
// All this must be done within w.upTimeout. If torture must be built first, the build
// does not count.
func (w *World) prepareAndStart(ctx context.Context, start func(context.Context) error) error {
	files, err := engine.Files(ctx, w.cfg.Binary, w.info.Arch, w.cfg.Say)
	if err != nil {
		return err
	}
	if w.clientHost != nil {
		w.clientHost.executable = files
	}
	limited, cancel := context.WithTimeout(ctx, w.upTimeout)
	defer cancel()
	if err = w.prepare(limited, files); err == nil {
		err = start(limited)
	}
	// Requests to the engine have the same deadline. They can fail before limited.Err is set, so compare the time.
	if end, _ := limited.Deadline(); err != nil && ctx.Err() == nil && !time.Now().Before(end) {
		return fmt.Errorf("the cluster is not up after %v: %w. The docker engine at %s may hang", w.upTimeout, err, w.cli.DaemonHost())
	}
	return err
}

// prepare creates the image, the lifeline and the network, in this order. The lifeline
// marks the run as in progress, so torture clean never mistakes the network for a
// leftover.
func (w *World) prepare(ctx context.Context, files []engine.File) error {
	if err := w.openLifeline(ctx, files); err != nil {
		return err
	}
	return w.createNetworks(ctx)
}

// startNodes starts all nodes, and waits until they answer.
func (w *World) startNodes(ctx context.Context) error {
	begun := time.Now()
	if err := parallel.Each(w.members, func(m *member) error {
		return w.jobs.Do(func() error { return m.startAgent(ctx) })
	}); err != nil {
		return err
	}
	if err := w.chooseAddresses(ctx); err != nil {
		return err
	}
	w.startCompanions()
	defer w.announceWaits(firstNotice, noticeEvery)()
	if err := parallel.Each(w.members, func(m *member) error { return m.startNode(ctx) }); err != nil {
		return err
	}
	if len(w.cfg.Far) > 0 {
		if err := parallel.Each(w.members, func(m *member) error { return m.obey(ctx) }); err != nil {
			return err
		}
	}
	if w.cfg.Foreign != nil {
		if err := w.tryClocks(ctx); err != nil {
			return err
		}
		if err := w.startClients(ctx); err != nil {
			return err
		}
	}
	w.log.Info("cluster is up", zap.Int("nodes", len(w.members)), zap.Duration("elapsed", time.Since(begun)))
	return nil
}

// name returns the name of an object of this run on the Docker engine. An example is
// torture-RUN-n1-agent. Characters that the engine does not allow become "-".
func (w *World) name(parts ...string) string {
	s := strings.Join(append([]string{"torture", w.cfg.RunID}, parts...), "-")
	return strings.Map(func(r rune) rune {
		if r == '-' || r == '_' || r == '.' || '0' <= r && r <= '9' || 'A' <= r && r <= 'Z' || 'a' <= r && r <= 'z' {
			return r
		}
		return '-'
	}, s)
}

// Nodes returns the names of the nodes, always in the same order.
func (w *World) Nodes() []string { return w.cfg.Nodes }

// Roles returns the declared role of each node, and the role that the node last reported,
// such as leader.
func (w *World) Roles() []histories.Player {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.players
}

// setRole stores the role that a node has reported. The zero Role means none. The result
// reports whether the node has become a leader, and is not the first one of the run.
func (w *World) setRole(name string, role histories.Role) (newLeader bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.players = slices.Clone(w.players) // generators may still use the old slice
	p := &w.players[slices.Index(w.cfg.Nodes, name)]
	elected := role.Role != "" && role.Role == w.cfg.Primary && p.Plays != role.Role
	newLeader, w.led = elected && w.led, elected || w.led
	p.Plays, p.Term = role.Role, role.Term
	return newLeader
}

// Now returns the time since the cluster was up.
func (w *World) Now() histories.Time {
	return histories.Time(int64(time.Since(w.base)) - w.began.Load())
}

// Stamp sets op.Lamport to a new Lamport time, unless op has one.
func (w *World) Stamp(op *histories.Op) {
	if op.Lamport == 0 {
		op.Lamport = w.clock.Stamp()
	}
}

// Invoke begins the operation op and returns at once. Wait returns the completion.
func (w *World) Invoke(op histories.Op) {
	if op.Process.Nemesis() {
		w.nemesis(op)
		return
	}
	m, ok := w.byName[op.Node]
	if !ok {
		panic(fmt.Sprintf("docker: op %d goes to node %q, which does not exist", op.Index, op.Node))
	}
	w.working.Go(func() {
		done, after := m.invoke(w.ctx, op)
		m.failIfCut(w.ctx, done)
		w.out.put(done, after)
	})
}

// Wait returns the next completion or record. The bool is false if none comes before the
// time until. Wait returns an error if the run cannot go on, for example because the
// Docker engine does not answer any more.
func (w *World) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	var timer *time.Timer
	for {
		w.recordStall()
		if err := w.failure(); err != nil {
			return histories.Op{}, false, err
		}
		if op, ok := w.out.take(); ok {
			return op, true, nil
		}
		left := time.Duration(until - w.Now())
		if left <= 0 {
			return histories.Op{}, false, nil
		}
		if left = min(left, stallLook); timer == nil {
			timer = time.NewTimer(left)
			defer timer.Stop()
		} else {
			timer.Reset(left)
		}
		select {
		case <-w.out.ready:
		case <-timer.C:
		case <-w.failed:
		case <-ctx.Done():
			return histories.Op{}, false, ctx.Err()
		}
	}
}

// fail ends the run with an error: Wait returns err from now on. Only the first call has
// an effect.
func (w *World) fail(err error) {
	w.failOnce.Do(func() {
		w.failedErr = err
		close(w.failed)
		w.log.Error("the run cannot go on", zap.Error(err))
	})
}

// failure returns the error with which the run must end, or nil.
func (w *World) failure() error {
	select {
	case <-w.failed:
		return w.failedErr
	default:
		return nil
	}
}
