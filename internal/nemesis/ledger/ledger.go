// Package ledger keeps account of the faults of a run: which are active, and which are
// cured. It also judges whether the evidence from the victims proves an injection or a
// cure. The simulator and the container world both use it. They enact faults and observe
// victims; the ledger performs no I/O.
package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// A Ledger is the account of the faults of one run. It is not safe for concurrent use.
type Ledger struct {
	// Active are the faults that were injected and not cured yet, in the order of
	// injection. Each change replaces the slice, and does not modify the old one.
	Active []nemesis.Fault
	// Sabotage makes the simulator or the containers enact faults wrongly, for example
	// not at all. Only tests set it, to verify that the evidence reveals the error.
	Sabotage Sabotage

	nodes    []string                    // names of all nodes
	members  bool                        // nodes can list the members of their group
	cured    map[string]nemesis.Fault    // cured faults, by id
	pending  map[string]bool             // ids of cured faults that may still have an effect: the end was not observed yet
	accepted map[nemesis.Petition]string // names of the nodes that accepted administrative operations
}

// New returns an empty ledger for a cluster of the named nodes. The argument members
// reports whether nodes can list the members of their group; without that, faults of kind
// membership are refused. Only tests set s, to have faults carried out wrongly.
func New(nodes []string, members bool, s Sabotage) *Ledger {
	return &Ledger{Sabotage: s, nodes: nodes, members: members, cured: map[string]nemesis.Fault{}, pending: map[string]bool{}, accepted: map[nemesis.Petition]string{}}
}

// Begin records that op, the injection or the cure of a fault, begins. It returns the
// fault. The error says why op is impossible: the fault is invalid, already active, or
// was never injected. A cure may be repeated, because the first one may have had no
// visible effect.
func (l *Ledger) Begin(op histories.Op) (nemesis.Fault, error) {
	f, err := nemesis.Decode(op)
	if err != nil {
		return f, err
	}
	known, active := l.Find(f.ID)
	switch invalid := f.On(l.nodes); {
	case op.F == histories.Cure && known.ID == "":
		return f, fmt.Errorf("fault %s was never in force", f.ID)
	case op.F == histories.Cure:
		f = known
		l.Active, l.cured[f.ID] = Except(l.Active, f.ID), f
		l.pending[f.ID] = true
	case op.F != histories.Inject:
		return f, fmt.Errorf("a nemesis does %s or %s, not %q", histories.Inject, histories.Cure, op.F)
	case invalid != nil:
		return f, invalid
	case active:
		return f, fmt.Errorf("fault %s is in force already", f.ID)
	case f.Kind == nemesis.Membership && !l.members:
		return f, fmt.Errorf("fault %s: nodes of the target do not tell who belongs to their group", f.ID)
	default:
		l.Active = append(slices.Clip(l.Active), f)
		delete(l.cured, f.ID)
	}
	maps.DeleteFunc(l.accepted, func(p nemesis.Petition, _ string) bool { return p.Fault == f.ID })
	return f, nil
}

// Find returns the fault with the given id, and whether it is active or cured. If the
// fault was never injected, Find returns the zero Fault.
func (l *Ledger) Find(id string) (f nemesis.Fault, active bool) {
	for _, f := range l.Active {
		if f.ID == id {
			return f, true
		}
	}
	return l.cured[id], false
}

// Complete returns the completion of op, the injection or the cure of a fault. Its value
// is the evidence e. Its type is ok if e proves that the fault is active, or over after a
// cure. Otherwise it is info. The argument failure is the error if the simulator or the
// containers could not carry out op, or nil.
//
// If this ends the last fault, Complete returns a second operation, named "heal". It
// marks the time from which on the cluster has no faults.
func (l *Ledger) Complete(op histories.Op, e nemesis.Evidence, failure error) []histories.Op {
	e = e.Conclude()
	// Other faults had the effect of an injected one, or hid it: whether it works is
	// unknown.
	hidden := op.F == histories.Inject && len(e.Checks) == 0 && len(e.Holders) > 0
	e.Verified = e.Verified && !hidden && failure == nil
	op.Type, op.Value, op.Error, op.Lamport = histories.Info, histories.Encode(e), "", 0
	switch {
	case failure != nil:
		op.Error = failure.Error()
	case hidden:
		op.Error = "hidden by " + strings.Join(e.Holders, ", ")
	case !e.Verified:
		op.Error = "not seen at the victims"
	default:
		op.Type = histories.OK
	}
	if op.F == histories.Inject {
		return []histories.Op{op}
	}
	if e.Verified {
		delete(l.pending, e.ID)
	}
	if len(l.Active)+len(l.pending) > 0 {
		return []histories.Op{op}
	}
	return []histories.Op{op, {Process: histories.World, Type: histories.Info, F: histories.HealRecord, Value: histories.Encode(struct{}{})}}
}

// On returns the faults that have node as a target and are of one of the given kinds.
func On(faults []nemesis.Fault, node string, kinds ...nemesis.Kind) (found []nemesis.Fault) {
	for _, f := range faults {
		if slices.Contains(kinds, f.Kind) && slices.Contains(f.Targets, node) {
			found = append(found, f)
		}
	}
	return found
}

// Except returns a copy of faults that lacks the fault with the given id.
func Except(faults []nemesis.Fault, id string) []nemesis.Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return f.ID == id })
}

// Ending lists the kinds of faults that end the processes of their victims.
var Ending = faultkind.Those(faultkind.Ends[nemesis.Kind])

// TakesDown reports whether faults of kind k end the processes of their victims.
func TakesDown(k nemesis.Kind) bool { return slices.Contains(Ending, k) }
