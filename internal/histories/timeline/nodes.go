package timeline

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A Crash is the period from the record of a node's crash to the record of its next restart.
type Crash struct {
	Period[int]
	Node string
	Kind string // as in histories.Crash; "" if the record has none
}

// readCrash reads op i, which is the record of a crash.
func (t *Timeline) readCrash(i int) {
	c := Crash{Period[int]{From: i}, t.h.Process(i).String(), text(jsontext.Field(t.h.Value(i), "kind"))}
	t.Crashes, t.Lives[c.Node] = append(t.Crashes, c), append(t.Lives[c.Node], i)
}

// Lives has the indices of each node's crashes, by the node's name. They divide its time into
// incarnations, each of which may begin without the node's earlier state.
type Lives map[string][]int

// Of returns the number of the node's crashes before the op begin. It returns -1 if the node
// crashed between the ops begin and end.
func (l Lives) Of(node string, begin, end int) int {
	life, _ := slices.BinarySearch(l[node], begin)
	if until, _ := slices.BinarySearch(l[node], end); until != life {
		return -1
	}
	return life
}

// Next returns the index of the node's first crash after op i, or histories.Never.
func (l Lives) Next(node string, i int) int { return next(l[node], i) }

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

// Started returns the index of the node's latest restart before op i, or 0 if there is none.
func (t *Timeline) Started(node string, i int) int {
	if k, _ := slices.BinarySearch(t.Restarts[node], i); k > 0 {
		return t.Restarts[node][k-1]
	}
	return 0
}

// Down returns the ops at which some of the nodes was down. Without nodes, any node counts.
// A restart always belongs to them, even if the history lacks the crash before it.
func (t *Timeline) Down(nodes ...string) Periods[int] {
	var all []Period[int]
	for _, c := range t.Crashes {
		if len(nodes) == 0 || slices.Contains(nodes, c.Node) {
			all = append(all, c.Period)
		}
	}
	for node, restarts := range t.Restarts { // Union sorts them
		for _, i := range restarts {
			if len(nodes) == 0 || slices.Contains(nodes, node) {
				all = append(all, Period[int]{i, i})
			}
		}
	}
	return Union(all)
}

// Disturbed returns the ops at which any fault may have been in force, or any node was down.
func (t *Timeline) Disturbed() Periods[int] { return Union(t.Faulty(), t.Down()) }

// Removed returns the ops at which a fault may have removed the node from its group. Only the heal of that fault
// makes the node a member again, and no heal record does.
func (t *Timeline) Removed(node string) Periods[int] {
	return t.Faults.OfKind("membership").On(node).union(func(f Fault) Period[int] {
		switch {
		case f.CuredWell:
			f.Possibly.To = f.Over
		case !f.Failed:
			f.Possibly.To = histories.Never
		}
		return f.Possibly
	})
}

// Halted returns the ops at which the node certainly executed nothing, because a fault had paused it
// or ended its process. The evidence of the fault must have observed that at the node itself.
// The period ends when the heal begins. A pause also ends once another fault may have resumed the node.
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
			case other.Traits().Graceful:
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
