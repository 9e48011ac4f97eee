package raft

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/leases"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// lease processes a lease record. It reports a lease that a node has although another node
// was elected in the same or a later term.
func (r *check) lease(i int, n int32, term uint64, left string) error {
	by, err := r.leases.Read(i, n, term, left)
	if err != nil || by < 0 || !leases.Comparable(r.h) {
		return err
	}
	r.Addf("overlapping-leases", []int{by, i}, "op %d: %s has a lease as the leader of term %d, but %s was elected in op %d", i, r.name(n), term, r.h.Process(by), by)
	return nil
}

// endLeases processes the election of node n by record i. It reports other nodes that
// still have a lease of the same or an earlier term. By its lease, a leader knows that
// nobody else can be elected.
func (r *check) endLeases(i int, n int32, term uint64) {
	for k := range r.members {
		if int32(k) == n {
			continue
		}
		left, lease := r.leases.Replace(i, int32(k), term)
		if left > 0 && leases.Comparable(r.h) {
			r.With(fact.LeaseLeft.Is(left)).
				Addf("overlapping-leases", []int{lease, i}, "op %d: %s was elected in term %d, but the lease of %s (op %d) was valid for another %v", i, r.name(n), term, r.name(int32(k)), lease, left)
		}
	}
}

// noteTransfer notes the new leader that op i asks for, if it is a transfer of the leadership.
func (r *check) noteTransfer(i int) {
	if r.leaseSpan > 0 && r.h.F(i) == "transfer" && !slices.Contains(r.heirs, string(r.h.Value(i))) {
		r.heirs = append(r.heirs, string(r.h.Value(i)))
	}
}

// waited reports a vote of node n, in record i, that follows its restart too soon. A transfer of the
// leadership ends the lease. Its message can be late, so any earlier transfer to the candidate
// excuses the vote.
func (r *check) waited(i int, n int32, term uint64, candidate string) {
	restart, after, forgotten := r.leases.Forgotten(i, n, r.leaseSpan)
	if forgotten && !slices.Contains(r.heirs, candidate) {
		r.With(fact.Nodes.Are(display.Name(candidate))).
			Addf("lease-forgotten", []int{restart, i}, "op %d: %s voted for %s in term %d only %v after its restart (op %d). It cannot know whether it had just confirmed a lease, which lasts %v",
				i, r.name(n), display.Name(candidate), term, after, restart, r.leaseSpan)
	}
}
