package run

import (
	"context"
	"errors"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// probedReplicas returns the nodes that declare the probe system.Replica.
func (tr *Trial) probedReplicas() (names []string) {
	if tr.System == nil {
		return nil
	}
	for _, n := range tr.System.Nodes {
		if n.Replica != nil {
			names = append(names, n.Name)
		}
	}
	return names
}

// replicaAccount returns an empty account of the probed nodes, or nil if there are none.
func (tr *Trial) replicaAccount() *replica.Account {
	nodes := tr.probedReplicas()
	if nodes == nil {
		return nil
	}
	return replica.NewAccount(nodes, tr.extendedPatience())
}

// surveys reports whether the trial's replicas are judged by surveys. A declared probe takes their place.
func (tr *Trial) surveys() bool {
	return tr.System != nil && (tr.System.Database != "" || tr.drills()) && tr.probedReplicas() == nil
}

func (tr *Trial) failoverOptions() failover.Options {
	_, builtin := realsystem.DatabaseOf(tr.System)
	asks := builtin && realsystem.Surveyed(*tr.System) != nil
	return failover.Options{Asks: asks, Patience: tr.extendedPatience(), External: tr.Place.External}
}

// serverAccount returns an empty account of the surveyed servers, or nil if there are none.
func (tr *Trial) serverAccount() *failover.Account {
	if !tr.surveys() {
		return nil
	}
	return failover.NewAccount(tr.failoverOptions())
}

// replicaCheckers returns the checker of the surveyed or probed nodes, if there are any. Failed probes have records
// too, so a complete history without any is of a world that cannot probe.
func (tr *Trial) replicaCheckers() []checker.Checker {
	if tr.surveys() {
		return []checker.Checker{failover.Checker(tr.failoverOptions())}
	}
	nodes := tr.probedReplicas()
	if nodes == nil {
		return nil
	}
	return []checker.Checker{checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		for i := range h.Len() {
			if h.Process(i) == histories.World && h.F(i) == replica.Record {
				return health.Replicas(health.ReplicasOptions{Nodes: nodes, Patience: tr.extendedPatience()}).Check(ctx, h)
			}
		}
		return checker.Result{Checker: "replicas", Verdict: checker.Valid, Unchecked: []string{"digests and catch-up of replicas: the run took no sample"}}
	})}
}

// noteForReplicas adds op to the account of the replicas, if the run has one.
func (l *loop) noteForReplicas(op histories.Op) {
	if l.servers != nil {
		l.servers.Add(op)
	}
	if l.replicas == nil || op.Process.Client() {
		return
	}
	damaged := slices.ContainsFunc(l.world.Roles(), func(p histories.Player) bool { return p.Node == op.Node && p.Damaged })
	l.replicas.Add(op, damaged)
}

// awaitReplicas is the last phase of a run. It records final samples until the replicas have caught up,
// or have had their time.
func (l *loop) awaitReplicas(ctx context.Context) error {
	sampler, samples := l.world.(replica.Sampler)
	if l.replicas == nil && l.servers.Done() || l.over || !samples || !sampler.BeginFinalSamples() {
		return nil
	}
	limit := l.world.Now().Add(l.grace)
	for !l.replicasDone() {
		if l.world.Now() >= limit {
			return errors.New("the run has not ended: a probe of a replica does not return")
		}
		op, ok, err := l.world.Wait(ctx, limit)
		if err := errors.Join(err, l.happened(op, ok)); err != nil {
			return err
		}
	}
	return nil
}

// replicasDone reports whether the run needs no further final sample or survey. A hunt that has its find waits for no survey.
func (l *loop) replicasDone() bool {
	impaired := slices.ContainsFunc(l.world.Roles(), func(p histories.Player) bool { return p.Failed || p.Damaged })
	if l.replicas != nil {
		return l.replicas.Done(impaired)
	}
	return impaired || l.load.ended() || l.servers.Done()
}
