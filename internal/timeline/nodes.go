package timeline

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// A Crash is the period from the record of a node's crash to the record of its next restart.
type Crash struct {
	Period[int]
	Node string
	Kind string // as in histories.Crash; "" if the record has none
}

// readCrash reads op i, which is the record of a crash.
func (t *Timeline) readCrash(i int) {
	kind := text(jsontext.Field(t.h.Value(i), "kind"))
	t.Crashes = append(t.Crashes, Crash{Period[int]{From: i}, t.h.Process(i).String(), kind})
}

// CrashAt reports whether the node is down at op i, and returns its latest crash until then. The length
// of the history stands for its end.
func (t *Timeline) CrashAt(node string, i int) (c Crash, down bool) {
	for _, c := range slices.Backward(t.Crashes) {
		if c.Node == node && c.From <= i {
			return c, i < c.To || c.To == histories.Never
		}
	}
	return Crash{}, false
}

// Down returns the ops at which some of the nodes was down. Without nodes, any node counts.
func (t *Timeline) Down(nodes ...string) Periods[int] {
	var all []Period[int]
	for _, c := range t.Crashes {
		if len(nodes) == 0 || slices.Contains(nodes, c.Node) {
			all = append(all, c.Period)
		}
	}
	return Union(all)
}

// Removed returns the ops at which a fault may have removed the node from its group.
func (t *Timeline) Removed(node string) Periods[int] {
	return t.Faults.OfKind("membership").On(node).Possibly()
}

// Halted returns the ops at which the node certainly executed nothing, because a fault had paused it
// or ended its process. The evidence of the fault must have observed that at the node itself.
func (t *Timeline) Halted(node string) Periods[int] {
	var all []Period[int]
	faults := t.Faults.On(node)
	for _, f := range faults {
		if f.Certainly.Empty() || !f.Traits().Stops() || !t.observed(f, node) {
			continue
		}
		halt := f.Certainly
		// A stop resumes a paused node to signal it, and a restarted process runs until it is paused again.
		for _, other := range faults {
			switch {
			case f.Traits().Ends || !other.Traits().Ends || other.Possibly.To < f.Inject:
			case other.Kind == "stop":
				halt.To = min(halt.To, other.Inject)
			default:
				halt.To = min(halt.To, orNever(other.Cure))
			}
		}
		all = append(all, halt)
	}
	return Union(all)
}

// observed reports whether the evidence of f's injection has a successful check of the node. Without
// one, another fault has hidden f there.
func (t *Timeline) observed(f Fault, node string) bool {
	type check struct {
		Node string
		OK   bool
	}
	var evidence struct{ Checks []check }
	return json.Unmarshal(t.h.Value(f.InForce), &evidence) == nil && slices.Contains(evidence.Checks, check{node, true})
}
