// Package docker runs a cluster in Docker containers, and injects faults into it. Each
// node is a process in its own container. Beside it runs an agent (package agent), which
// disturbs and observes the node's network. The package uses only the API of the Docker
// engine. It needs no privileges and no tools on this machine.
//
// All objects that the package creates on the engine have the label torture=1.
// Containers, networks and volumes also have a label with the run's id. Close removes
// these. If torture was killed, Clean removes them.
//
// Users may call Available. The other names serve the command, and may change in any release.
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
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// Config describes a cluster in containers. Its fields are described at [cluster.Config].
type Config = cluster.Config

// Foreign describes the cluster of a system that was not written for torture. Its fields are described
// at [cluster.Foreign].
type Foreign = cluster.Foreign

// Disturbed is the error of a run in which somebody else changed a container, for example
// killed or paused it. Such a run allows no verdict about the nodes.
type Disturbed = cluster.Disturbed

// A World is a running cluster in containers. It implements run.World.
type World struct {
	cluster *cluster.Cluster
	slack   time.Duration // further time for injections and cures, for nodes that are slow to end or start

	families map[nemesis.Kind]family
	// Faults interact, so the world and other families also reach these by name.
	network     *networkFaults
	connections *connectionFaults
	process     *processFaults
	power       *powerFaults
	disk        *diskFaults
	corrupt     *corruptFaults
	clock       *clockFaults
	membership  *membershipFaults
	maintenance *maintenanceFaults

	admin    *administrator
	points   *crashPoints
	recovery *recoveries
	gate     *healthGate

	firstStarts *firstStarts

	mu       sync.Mutex
	faults   *ledger.Ledger
	version  uint64        // counts changes of faults
	enacting int           // changes of faults that are not carried out yet
	changed  chan struct{} // closed at the next change of faults
}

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
	if err := w.cluster.Start(ctx, w.prepare); err != nil {
		return nil, err
	}
	w.network.guardRules()
	w.cluster.RecordVersions()
	return w, nil
}

// newWorld returns a World without containers.
func newWorld(cfg Config) (*World, error) {
	listsMembers := cfg.Members != "" || cfg.Foreign != nil && cfg.Foreign.System.Group() != nil
	w := &World{faults: ledger.New(cfg.Nodes, listsMembers, cfg.Sabotage), changed: make(chan struct{})}
	var err error
	if w.cluster, err = cluster.New(cfg, supervisor{w}); err != nil {
		return nil, err
	}
	for _, m := range w.cluster.Foreigners() {
		t := m.Traits()
		w.slack = max(w.slack, t.Grace, t.Recovery, longestCommand(m.Node))
	}
	w.addFamilies()
	return w, nil
}

// prepare readies the families of faults and the clients, once all nodes answer. The writes of foreign
// nodes until then survive a power loss.
func (w *World) prepare(ctx context.Context) error {
	for _, p := range familiesOf[preparer](w) {
		if err := p.prepare(ctx); err != nil {
			return err
		}
	}
	if w.cluster.Config.Foreign == nil {
		return nil
	}
	if err := w.cluster.StartClients(ctx); err != nil {
		return err
	}
	w.firstStarts.survey(ctx)
	return parallel.Each(w.cluster.Foreigners(), func(m *cluster.ForeignNode) error {
		return errors.Join(w.corrupt.noteFiles(ctx, m), w.power.syncDisks(ctx, m))
	})
}

// Nodes returns the names of the nodes, always in the same order.
func (w *World) Nodes() []string { return w.cluster.Config.Nodes }

// Invoke begins the operation op and returns at once. Wait returns the completion.
func (w *World) Invoke(op histories.Op) {
	if op.Process.Nemesis() {
		w.nemesis(op)
		return
	}
	m, ok := w.cluster.ByName[op.Node]
	if !ok {
		panic(fmt.Sprintf("docker: op %d goes to node %q, which does not exist", op.Index, op.Node))
	}
	w.cluster.Working.Go(func() {
		done, after := w.invoke(w.cluster.Ctx, m, op)
		w.network.failIfCut(w.cluster.Ctx, m, done)
		w.cluster.Out.Put(done, after)
	})
}

// invoke performs a client's operation. It returns the completion, and the Lamport time of the
// node's answer.
func (w *World) invoke(ctx context.Context, m *cluster.Member, op histories.Op) (done histories.Op, after uint64) {
	// A published port accepts connections even if the node is down. So check the state
	// first: an operation that is not sent certainly has no effect.
	switch state, refusal := m.State(), w.membership.refuseFinal(m, op); {
	case refusal != "":
		op.Error = refusal
	case !w.firstStarts.admitsClient(), state == cluster.Down:
		op.Error = histories.NotReceived
	case state == cluster.Broken:
		op.Error = w.corrupt.endedError(m)
	default:
		return m.Guest.Invoke(ctx, op)
	}
	op.Type, op.Lamport = histories.Fail, 0
	return op, 0
}

// BeginFinalSamples makes Wait return frequent answers to the probe system.Replica, for the end of a run.
// It reports whether the nodes can have that probe.
func (w *World) BeginFinalSamples() bool {
	w.cluster.BeginFinalSamples()
	return w.cluster.Config.Foreign != nil
}

// Address returns the address, host:port, at which clients reach the node.
func (w *World) Address(node string) string { return w.cluster.ByName[node].Address }

// Wait returns the next completion or record. The bool is false if none comes before the
// time until. Wait returns an error if the run cannot go on, for example because the
// Docker engine does not answer any more.
func (w *World) Wait(ctx context.Context, until histories.Time) (histories.Op, bool, error) {
	return w.cluster.Wait(ctx, until)
}

// Roles returns the declared role of each node, and the role that the node last reported,
// such as leader.
func (w *World) Roles() []histories.Player { return w.cluster.Roster.Players() }

// Now returns the time since the cluster was up.
func (w *World) Now() histories.Time { return w.cluster.Now() }

// Stamp sets op.Lamport to a new Lamport time, unless op has one.
func (w *World) Stamp(op *histories.Op) { w.cluster.Stamp(op) }

// DiscardDisks makes Close remove the nodes' disks without saving them.
func (w *World) DiscardDisks() { w.cluster.DiscardsDisks.Store(true) }

// Close removes the cluster, even if it is incomplete or has failed. It also saves the
// nodes' records, logs and disks in the run's directory. The error includes the objects
// that could not be removed. Further calls return the same error.
func (w *World) Close() error { return w.cluster.Close() }

// ClientSupports returns the variants of the workload that the client of a real system has declared.
func (w *World) ClientSupports() []string { return w.cluster.ClientSupports() }
