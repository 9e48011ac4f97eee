// Package cluster creates, watches and removes the containers of a run: nodes, their agents, jobs,
// bystanders and clients. It can start, end and pause a node's process, but does not know which faults are
// active. Package docker decides that, and answers the cluster's questions as its Supervisor.
package cluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/docker/docker/client"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/clients"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/histories/runclock"
	"github.com/torture-harness/torture/system"
)

// A Cluster is the set of containers and networks of one run.
type Cluster struct {
	Config     Config // with the defaults filled in
	Log        *zap.Logger
	Engine     *client.Client
	Podman     bool      // the engine is Podman; set by Start
	Image      string    // of agents, and of torture's own nodes
	Members    []*Member // in the order of Config.Nodes
	ByName     map[string]*Member
	Roster     Roster
	Networks   Networks
	Storage    Storage
	Commands   Commands
	Companions Companions
	Out        *Outbox
	Throttle   engine.Throttle // for the start and the removal of the cluster

	Ctx     context.Context // for work in the background; Close cancels it
	Working sync.WaitGroup  // operations and faults in progress; Close waits for them

	DiscardsDisks atomic.Bool // Close does not save the nodes' disks
	InUse         atomic.Bool // a client's operation has been sent, so no first start is repeated any more

	supervisor  Supervisor
	info        engine.Info
	publisher   publisher
	fences      fences
	engineClock engineClock
	clientHost  *clientHost       // nil: the clients run in this process, or beside it
	clients     *clients.Group    // of a foreign system
	surveyor    *clients.Surveyor // nil unless that is a replicated database
	http        *http.Client
	nodeLogs    *runlog.Logs

	base      time.Time
	began     atomic.Int64 // time from base until the cluster was up, ns
	clock     *runclock.Clock
	upTimeout time.Duration // limits the start of the cluster

	finalSamples atomic.Bool // BeginFinalSamples was called

	waited   bool           // whether Wait was called before; only Wait uses this and lastWait
	lastWait histories.Time // time of the last call of recordStall

	mu          sync.Mutex
	unconfirmed []string // objects that the engine may have created, but did not confirm

	failed    chan struct{} // closed when the run must end with an error
	failedErr error         // error with which the run must end; set before failed is closed
	failOnce  sync.Once

	cancel      context.CancelFunc
	logs        sync.WaitGroup  // goroutines that read the containers' output
	logsContext context.Context // context of the connections that read the containers' output
	closeLogs   context.CancelFunc
	closing     sync.Once
	closed      error
}

// New returns a cluster without containers. It sends no request to the engine, and does not call s yet.
func New(cfg Config, s Supervisor) (*Cluster, error) {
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
	base := time.Now()
	cl := &Cluster{
		Config: cfg, Log: cfg.Log, Throttle: engine.NewThrottle(), ByName: map[string]*Member{}, Roster: newRoster(cfg),
		supervisor: s, upTimeout: engine.StartTimeout + largeClusterTime(len(cfg.Nodes)), clock: runclock.New(runclock.From(base)), base: base,
		failed: make(chan struct{}),
	}
	cl.Networks.cl, cl.Commands.cl, cl.publisher.cl, cl.Companions.cl, cl.Storage.cl = cl, cl, cl, cl, cl
	cl.engineClock.cl = cl
	cl.fences = fences{cl: cl, roles: map[*Link]string{}, blocked: map[string][]string{}}
	var err error
	if cl.Engine, err = engine.Connect(cl.watchEngineDials); err != nil {
		return nil, err
	}
	cl.Out, cl.nodeLogs = newOutbox(cl.clock, cl.Now), runlog.New(store.Dir(cfg.Dir), cfg.LogPatterns)
	cl.Ctx, cl.cancel = context.WithCancel(context.Background())
	cl.logsContext, cl.closeLogs = context.WithCancel(context.Background())
	calls := &http.Transport{Proxy: nil, DialContext: new(net.Dialer).DialContext, MaxIdleConnsPerHost: 1024, DisableCompression: true}
	cl.watchDials(calls)
	cl.http = &http.Client{Transport: calls}
	cl.addCompanions()
	cl.clientHost = newClientHost(cl)
	cl.clients = newClients(cl)
	for i, name := range cfg.Nodes {
		m := newMember(cl, name)
		if cfg.Foreign != nil {
			m.Guest = newForeign(m, cfg.Foreign.System.Nodes[i])
			cl.upTimeout += 2 * m.Guest.Traits().Recovery // for both probes, and nodes may start one after the other
		}
		cl.Members, cl.ByName[name] = append(cl.Members, m), m
	}
	return cl, nil
}

// Name returns the name of an object of this run on the Docker engine. An example is
// torture-RUN-n1-agent. Characters that the engine does not allow become "-".
func (cl *Cluster) Name(parts ...string) string {
	s := strings.Join(append([]string{"torture", cl.Config.RunID}, parts...), "-")
	return strings.Map(func(r rune) rune {
		if r == '-' || r == '_' || r == '.' || '0' <= r && r <= '9' || 'A' <= r && r <= 'Z' || 'a' <= r && r <= 'z' {
			return r
		}
		return '-'
	}, s)
}

// Labels returns the labels of a container of the run with this role.
func (cl *Cluster) Labels(role string) map[string]string {
	l := engine.Labels(cl.Config.RunID)
	l[engine.LabelRole] = role
	return l
}

// System returns the declaration of a foreign system. For torture's own nodes it is zero, which
// declares one network.
func (cl *Cluster) System() system.System {
	if cl.Config.Foreign == nil {
		return system.System{}
	}
	return cl.Config.Foreign.System
}

// Foreigners returns the foreign guests, which are all guests or none.
func (cl *Cluster) Foreigners() (all []*ForeignNode) {
	for _, m := range cl.Members {
		if f, ok := m.Guest.(*ForeignNode); ok {
			all = append(all, f)
		}
	}
	return all
}

// Foreigner returns the named node of a foreign system, or nil.
func (cl *Cluster) Foreigner(name string) *ForeignNode {
	if m := cl.ByName[name]; m != nil {
		return m.Guest.(*ForeignNode)
	}
	return nil
}

// PeersOf returns the other nodes, beginning with the one after m. So different nodes choose
// different peers first.
func (cl *Cluster) PeersOf(m *Member) []*Member {
	i := slices.Index(cl.Members, m)
	return slices.Concat(cl.Members[i+1:], cl.Members[:i])
}

// Now returns the time since the cluster was up.
func (cl *Cluster) Now() histories.Time {
	return histories.Time(int64(time.Since(cl.base)) - cl.began.Load())
}

// Stamp sets op.Lamport to a new Lamport time, unless op has one.
func (cl *Cluster) Stamp(op *histories.Op) {
	if op.Lamport == 0 {
		op.Lamport = cl.clock.Stamp()
	}
}

// Wait returns the next completion or record. The bool is false if none comes before the
// time until. Wait returns an error if the run cannot go on, for example because the
// Docker engine does not answer any more.
func (cl *Cluster) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	var timer *time.Timer
	for {
		cl.recordStall()
		if err := cl.Failure(); err != nil {
			return histories.Op{}, false, err
		}
		if op, ok := cl.Out.Take(); ok {
			return op, true, nil
		}
		left := time.Duration(until - cl.Now())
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
		case <-cl.Out.ready:
		case <-timer.C:
		case <-cl.failed:
		case <-ctx.Done():
			return histories.Op{}, false, ctx.Err()
		}
	}
}

// Rest waits for the time d. It returns an error if the run or ctx ends first.
func (cl *Cluster) Rest(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-cl.failed:
		return cl.failedErr
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Fail ends the run with an error: Wait returns err from now on. Only the first call has
// an effect.
func (cl *Cluster) Fail(err error) {
	cl.failOnce.Do(func() {
		cl.failedErr = err
		close(cl.failed)
		cl.Log.Error("the run cannot go on", zap.Error(err))
	})
}

// Failure returns the error with which the run must end, or nil.
func (cl *Cluster) Failure() error {
	select {
	case <-cl.failed:
		return cl.failedErr
	default:
		return nil
	}
}

// adviseDoctor adds to a Docker engine's error the advice to run torture doctor.
func (cl *Cluster) adviseDoctor(err error) error {
	return fmt.Errorf("%w. Run %s doctor to check the docker engine", err, cl.Config.Program)
}

// diagnose adds advice to err, the error of a request to the Docker engine. If the engine
// has stopped, the result says that first. A stopping engine breaks its connections one
// by one, so diagnose queries it for about a second.
func (cl *Cluster) diagnose(err error) error {
	for range 5 {
		if engine.Check(context.Background(), cl.Engine) != nil {
			return cl.adviseDoctor(fmt.Errorf("the docker engine at %s is gone: %w", cl.info.Host, err))
		}
		time.Sleep(200 * time.Millisecond)
	}
	return cl.adviseDoctor(err)
}

// Runs reports whether the process of the named node runs, and is not paused.
func (cl *Cluster) Runs(node string) bool { return cl.ByName[node].State() == Running }
