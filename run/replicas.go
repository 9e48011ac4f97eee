package run

import (
	"context"
	"errors"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/replica"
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

// replicaCheckers returns the checker of the probed nodes, if there are any. Failed probes have records
// too, so a complete history without any is of a world that cannot probe.
func (tr *Trial) replicaCheckers() []checker.Checker {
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
	if l.replicas == nil || l.over || !samples || !sampler.BeginFinalSamples() {
		return nil
	}
	impaired := func(p histories.Player) bool { return p.Failed || p.Damaged }
	limit := l.world.Now().Add(l.grace)
	for !l.replicas.Done(slices.ContainsFunc(l.world.Roles(), impaired)) {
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
