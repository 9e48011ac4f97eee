package sim

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// A node that acts on an unsynced write does harm only if the power fails before its next sync.
// That window is short, and few runs hit it. But the simulator sees every write, sync and message.
// With Config.MustSync it records the act itself.

// A debt is the reason why a node must sync before it sends or answers. It survives a kill, as
// unsynced writes do.
type debt struct {
	key string // disk key or record of the first unsynced change that must be synced; "": there is none
	// killed means that the node was killed, and has not synced since. It cannot tell which of its
	// data are durable, so it makes no difference where the kill fell.
	killed   bool
	recorded bool // the history has a record about the present process; it gets only one
}

// judgeSyncs updates the debt of m by the effect e, which is about to happen. If e is a message or
// an answer that leaves too early, judgeSyncs records that.
func (w *World) judgeSyncs(m *machine, e *node.Effect) {
	d := &m.debt
	switch e.Kind {
	case node.Write:
		if i := slices.IndexFunc(e.Changes, w.cfg.MustSync); i >= 0 && d.key == "" {
			d.key = e.Changes[i].Key
		}
	case node.Sync:
		d.key, d.killed = "", false
	case node.Send, node.Answer:
		if d.recorded || d.key == "" && !d.killed {
			return
		}
		act := histories.Unsynced{Key: d.key}
		if d.recorded = true; e.Kind == node.Send {
			act.Message, act.To = w.cfg.Messages.Name(e.Body), string(e.To)
		}
		w.record(m.process, histories.UnsyncedRecord, act)
	}
}
