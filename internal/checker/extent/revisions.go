package extent

import (
	"cmp"
	"slices"
	"sync"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// A rift is the point from which nodes contradict each other or themselves, in the revisions that they
// give to writes or in the digests of their states. Later anomalies probably follow from it.
type rift struct {
	Damage
	since int // the op from which other anomalies belong to it
}

// contradiction returns the two ops that contradict each other in the anomaly a. ok is false unless a is about
// revisions or digests.
func contradiction(h histories.History, a checker.Anomaly) (first, second int, ok bool) {
	switch kinds.TraitsOf(a.Kind).Contradicts {
	case kinds.Revisions:
		ofClients := !slices.ContainsFunc(a.Ops, func(op int) bool { return !h.Process(op).Client() })
		return slices.Min(a.Ops), slices.Max(a.Ops), len(a.Ops) == 2 && ofClients && numbered(h, a.Ops[0]) && numbered(h, a.Ops[1])
	case kinds.Digests:
		ops := slices.Sorted(slices.Values(a.Ops))
		if samples, _ := fact.Samples.In(a.Facts); len(samples) == 2 && slices.Contains(ops, samples[0].Op) && slices.Contains(ops, samples[1].Op) {
			return min(samples[0].Op, samples[1].Op), max(samples[0].Op, samples[1].Op), true
		}
	}
	return 0, 0, false
}

// numbered reports whether op i belongs to a call that can return revisions.
func numbered(h histories.History, i int) bool {
	return slices.Contains([]string{"write", "delete", "watch"}, h.F(i))
}

// findRift returns the rift of the run. Its shape is "" if there is none.
//
// The shape is OneNode if two nodes contradict each other although not all nodes crashed in between, or if a
// write has two revisions. It is Gaps if a crash of all nodes has undone writes, and their revisions were used again.
func (x *Index) findRift() rift {
	var earliest checker.Anomaly
	var suspects []string // the nodes that take part in every contradiction of the shape OneNode
	lasting, undone, shared := false, false, false
	serving := sync.OnceValue(x.servingNodes)
	for _, a := range x.all {
		first, second, ok := contradiction(x.h, a)
		if !ok {
			continue
		}
		if earliest.Ops == nil || second < slices.Max(earliest.Ops) {
			earliest = a
		}
		shared = shared || x.h.KeyID(first) != x.h.KeyID(second)
		nodes := slices.Compact([]string{x.node(first), x.node(second)})
		crashed := func(node string) bool { return x.line().Lives.Next(node, invocation(x.h, first)) < second }
		switch allCrashed := !slices.ContainsFunc(serving(), func(node string) bool { return !crashed(node) }); {
		case allCrashed && !kinds.TraitsOf(a.Kind).Repeats:
			undone = true
		case len(nodes) == 1 && !crashed(nodes[0]):
		case lasting:
			suspects = slices.DeleteFunc(suspects, func(node string) bool { return !slices.Contains(nodes, node) })
		default:
			lasting, suspects = true, nodes
		}
	}
	if !lasting && !undone {
		return rift{}
	}
	from, to := slices.Min(earliest.Ops), slices.Max(earliest.Ops)
	r := rift{Damage{Shape: OneNode, From: from, To: to}, min(to, next(crashesOf(x.line()), from))}
	if len(suspects) == 1 {
		r.Node = suspects[0]
	}
	if !lasting {
		r.Damage = x.undoneWrites(shared, from, to)
	}
	return r
}

// undoneWrites returns the damage of a crash that all nodes went through between the ops from and to. shared
// means that all keys have one sequence of revisions.
func (x *Index) undoneWrites(shared bool, from, to int) Damage {
	changes := x.changes()
	lowest, fates := map[int]int64{}, make([]fate, len(changes)) // lowest has the least revision of the later changes, by key
	key := func(c change) int {
		if shared {
			return 0
		}
		return x.h.KeyID(c.Begin)
	}
	byBegin := slices.SortedFunc(slices.Values(changes), func(a, b change) int { return cmp.Compare(b.Begin, a.Begin) })
	for i, c := range slices.Backward(changes) {
		for ; len(byBegin) > 0 && byBegin[0].Begin > c.End; byBegin = byBegin[1:] {
			if least, ok := lowest[key(byBegin[0])]; !ok || byBegin[0].revision < least {
				lowest[key(byBegin[0])] = byBegin[0].revision
			}
		}
		least, ok := lowest[key(c)]
		fates[i] = fate{op: c.End, missing: ok && least <= c.revision}
	}
	if d := lossOf(x.h, Writes, fates); d.Missing > 0 {
		return d
	}
	return Damage{Shape: Gaps, From: from, To: to}
}

// servingNodes returns the nodes to which clients sent requests.
func (x *Index) servingNodes() (nodes []string) {
	for c := range x.h.Spans() {
		if node := x.h.Node(c.Begin); !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// node returns the node that op i is about.
func (x *Index) node(i int) string { return cmp.Or(x.h.Node(i), x.h.Node(invocation(x.h, i))) }

// A change is an acknowledged write or delete with its revision.
type change struct {
	histories.Span
	revision int64
}

// readChanges returns the changes of a history with watches, in the order of their acknowledgements.
func readChanges(h histories.History) (all []change) {
	watched := false
	for c := range h.Spans() {
		f := h.F(c.Begin)
		if watched = watched || f == "watch"; c.Outcome != histories.OK || f != "write" && f != "delete" {
			continue
		}
		if revision, ok := jsontext.Integer(h.Value(c.End)); ok {
			all = append(all, change{c, revision})
		}
	}
	if !watched { // other writes return their values
		return nil
	}
	slices.SortFunc(all, func(a, b change) int { return cmp.Compare(a.End, b.End) })
	return all
}
