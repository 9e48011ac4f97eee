package raft

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// group is the membership after a log entry, as the first record shows it.
type group struct {
	idx     uint64
	members []int32
	by      int
}

// regroup notes the membership after entry idx.
func (r *check) regroup(i int, idx uint64, members []int32) {
	if members != nil && (len(r.groups) == 0 || r.groups[len(r.groups)-1].idx < idx) {
		r.groups = append(r.groups, group{idx, members, i})
	}
}

// administered judges the answers to administrators. A node must confirm a transfer only if the
// new leader has been elected, and a change of the membership only if it holds.
func (r *check) administered() {
	elected := map[int32]bool{}
	for i := range r.h.Len() {
		if n := r.nodes.Of(r.h.Process(i)); n >= 0 && r.h.F(i) == "leader" {
			elected[n] = true
		}
		if !r.h.Process(i).Nemesis() || r.h.Type(i) != histories.OK || r.h.Pair(i) < 0 {
			continue
		}
		n := r.nodes.Named(display.Name(string(r.h.Value(i))))
		if n < 0 {
			continue
		}
		switch f := r.h.F(i); f {
		case "transfer":
			if !elected[n] && len(elected) > 0 {
				r.With(fact.Nodes.Are(r.name(n))).
					Addf("early-ack", []int{i}, "op %d: %s confirmed that it had transferred the leadership to %s, which had not been elected in any term", i, r.answering(i), r.name(n))
			}
		case "join", "leave":
			if g := r.grouped(i, n, f == "join"); g != nil {
				now := map[bool]string{true: "had joined, but it was no member", false: "had left, but it was a member"}[f == "join"]
				r.With(fact.Nodes.Are(r.name(n))).
					Addf("early-ack", []int{g.by, i}, "op %d: %s confirmed that %s %s after entry %d (op %d), which no later entry had changed", i, r.answering(i), r.name(n), now, g.idx, g.by)
			}
		}
	}
}

// grouped returns nil if node n was a member at any time during the call that op i completes,
// or was none if member is false. Otherwise it returns the last membership before op i.
func (r *check) grouped(i int, n int32, member bool) *group {
	var last *group
	for k := range r.groups {
		g := &r.groups[k]
		if g.by > i {
			break
		}
		if last = g; (k+1 == len(r.groups) || r.groups[k+1].by > r.h.Pair(i)) && slices.Contains(g.members, n) == member {
			return nil
		}
	}
	return last
}
