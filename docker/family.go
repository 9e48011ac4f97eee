package docker

import (
	"context"
	"slices"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/nemesis"
)

// A family implements related kinds of faults in containers, and owns their state. Its methods are called
// concurrently. A family may also be an equipper, a preparer or a tollCounter.
type family interface {
	// capability reports whether an engine with the abilities a has what faults of kind k need.
	capability(k nemesis.Kind, a abilities) Capability
	// enact adjusts the containers after f was injected or cured. Since faults overlap, it must aim at the
	// state that all faults of World.held require. After a cure, it waits until halted victims answer again.
	// It acts on World.victims(f) and not on f.Targets, so that a test can sabotage the fault. A fault that ends
	// processes calls World.settleVictims. World.Heal must undo any state that World.settle does not.
	// It may add to e, the evidence of the injection or cure.
	enact(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error
	// observations returns the tests of whether f affects its victims or, if inForce is false, no longer does.
	// World.atTargets makes one for each victim. A fault without a test is not verified.
	observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation
}

// An equipper is a family that needs further privileges for the agent of a foreign node.
type equipper interface {
	equip(m *cluster.ForeignNode, agent *container.HostConfig)
}

// A preparer is a family that acts once after all nodes have started. Its error ends the run.
// Preparers must not depend on each other's order.
type preparer interface {
	prepare(context.Context) error
}

// A tollCounter is a family that adds to the evidence what a fault has cost a foreign system. Observations
// show only that a fault is in force; the toll shows that it has met the system's own packets or writes.
type tollCounter interface {
	countToll(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error
}

// addFamilies gives each kind of fault its family.
func (w *World) addFamilies() {
	in := inWorld{w, w.cluster}
	w.admin, w.points, w.recovery = newAdministrator(in), newCrashPoints(in), &recoveries{inWorld: in, since: newPerNode[time.Time](in)}
	w.firstStarts, w.gate = &firstStarts{inWorld: in, refusal: errNoFirstStarts}, newHealthGate(in)

	w.families = map[nemesis.Kind]family{}
	w.network = addFamily(w, newNetworkFaults(in),
		nemesis.Partition, nemesis.Loss, nemesis.Delay, nemesis.Duplicate, nemesis.Reorder, nemesis.Bandwidth, nemesis.Client)
	w.connections = addFamily(w, newConnectionFaults(in), nemesis.Reset, nemesis.ReplyLoss, nemesis.Blackhole)
	w.process = addFamily(w, &processFaults{in}, nemesis.Kill, nemesis.Stop, nemesis.Pause)
	w.power = addFamily(w, &powerFaults{in, newPerNode[powerState](in)}, nemesis.Power)
	w.disk = addFamily(w, &diskFaults{in, newPerNode[diskTrouble](in)}, nemesis.Disk)
	w.corrupt = addFamily(w, &corruptFaults{in, newPerNode[harm](in)}, nemesis.Corrupt)
	w.clock = addFamily(w, &clockFaults{in, newPerNode[nodeClock](in)}, nemesis.Clock)
	w.membership = addFamily(w, &membershipFaults{inWorld: in, seats: newPerNode[seat](in)}, nemesis.Membership)
	w.maintenance = addFamily(w, &maintenanceFaults{in}, nemesis.Maintenance)
	addFamily(w, &upgradeFaults{inWorld: in}, nemesis.Upgrade)
}

// addFamily makes f the family of the kinds, and returns f.
func addFamily[F family](w *World, f F, kinds ...nemesis.Kind) F {
	for _, k := range kinds {
		w.families[k] = f
	}
	return f
}

// allKinds are the kinds of faults that containers have for some target.
var allKinds = slices.Concat(nemesis.Kinds, nemesis.RealKinds)

// familiesOf returns the families that implement the interface T, in the order of their kinds.
func familiesOf[T comparable](w *World) (all []T) {
	for _, k := range allKinds {
		if f, ok := w.families[k].(T); ok && !slices.Contains(all, f) {
			all = append(all, f)
		}
	}
	return all
}

// inWorld gives a family the active faults, and the cluster on which they act.
type inWorld struct {
	w       *World
	cluster *cluster.Cluster
}

// perNode has a family's state at each node, by the node's name. The map itself never changes.
type perNode[T any] map[string]*T

func newPerNode[T any](in inWorld) perNode[T] {
	all := perNode[T]{}
	for _, name := range in.cluster.Config.Nodes {
		all[name] = new(T)
	}
	return all
}
