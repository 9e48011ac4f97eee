package replica

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// faults has the ops that are neither samples nor those of clients. A run asks its account before
// it has a history.
type faults struct {
	ops  histories.Builder
	line *timeline.Timeline // of ops; nil: it is out of date
}

func (f *faults) add(op histories.Op) {
	if !op.Process.Client() {
		_ = f.ops.Add(op) // the run fails on an op that its history refuses
		f.line = nil
	}
}

func (f *faults) timeline() *timeline.Timeline {
	if f.line == nil {
		f.line = timeline.Of(f.ops.History())
	}
	return f.line
}

// Members returns the nodes that must catch up. It leaves out those whose latest removal from the group
// was not verified, since it may still take effect.
func (a *Account) Members() []*Node {
	removals := a.faults.timeline().Faults.OfKind("membership").Where(func(f timeline.Fault) bool { return !f.Failed })
	return slices.DeleteFunc(slices.Clone(a.Nodes), func(n *Node) bool {
		own := removals.On(n.Name)
		return len(own) > 0 && !own[len(own)-1].Verified
	})
}

// Hindrance returns the reason why no replica needs to catch up, or "". Any replica may depend on a node
// that is down, for example on its primary.
func (a *Account) Hindrance() string {
	line := a.faults.timeline()
	if _, healed := line.Healed(); !healed {
		return "a fault has not ended"
	}
	for _, c := range line.Crashes {
		if c.To == histories.Never {
			return c.Node + " is down"
		}
	}
	return ""
}
