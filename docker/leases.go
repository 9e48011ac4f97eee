package docker

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// leases are active faults, in the order of their injection.
type leases []nemesis.Fault

func (ls leases) find(id string) int {
	return slices.IndexFunc(ls, func(l nemesis.Fault) bool { return l.ID == id })
}

// An intent is the state that the active faults require of a node's container.
type intent struct {
	down   bool // no process may run
	gently bool // the process is asked to end first; false: it is killed at once
	paused bool // the process is paused
}

// intent returns the state that the faults require of the container of the named node.
func (ls leases) intent(node string) intent {
	ending := ledger.On(ls, node, ledger.Ending...)
	return intent{
		down:   len(ending) > 0,
		gently: !slices.ContainsFunc(ending, func(l nemesis.Fault) bool { return !faultkind.Of(l.Kind).Graceful }),
		paused: len(ledger.On(ls, node, nemesis.Pause)) > 0,
	}
}

// holders returns the ids of faults because of which the end of f cannot be observed at
// node: they have the same effect there, or keep the node from answering. For faults of
// links, hiddenOnLink does this.
func (ls leases) holders(f nemesis.Fault, node string) (ids []string) {
	if linked(f.Kind) {
		return nil
	}
	for _, l := range ls {
		silent := faultkind.Of(l.Kind).Silences()
		if l.ID != f.ID && (silent || l.Kind == f.Kind) && slices.Contains(l.Targets, node) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// hidden returns the ids of faults because of which the effect of f cannot be observed
// at node. Either they keep the node from answering, or they had the same effect before
// f was injected.
func (ls leases) hidden(f nemesis.Fault, node string) (ids []string) {
	own, traits := ls.find(f.ID), faultkind.Of(f.Kind)
	for i, l := range ls {
		down := ledger.TakesDown(l.Kind)
		// An earlier outage hides the end of a process, but not what a fault does to its data.
		hides := traits.Ends && !traits.DropsUnsynced && !traits.Damages && down && i < own
		switch f.Kind {
		case nemesis.Pause:
			hides = down || l.Kind == f.Kind && i < own
		case nemesis.Client, nemesis.Disk:
			hides = down || l.Kind == nemesis.Pause || l.Kind == f.Kind && i < own
		case nemesis.Clock:
			p, q := f.Params, l.Params
			swing := l.Kind == f.Kind && q.Shape == "strobe"
			hides = down || l.Kind == nemesis.Pause || swing && p.Shape == "strobe" ||
				swing && p.Shape == "jump" && time.Duration(p.Offset-q.Offset).Abs() <= clockTolerance
		}
		if hides && l.ID != f.ID && slices.Contains(l.Targets, node) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// linked reports whether faults of kind k act on messages between nodes.
func linked(k nemesis.Kind) bool { return faultkind.Of(k).Links }

// ids returns the ids of the faults.
func (ls leases) ids() (ids []string) {
	for _, l := range ls {
		ids = append(ids, l.ID)
	}
	return ids
}
