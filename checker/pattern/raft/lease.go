package raft

import (
	"github.com/torture-harness/torture/checker/internal/leases"
	"github.com/torture-harness/torture/internal/fact"
)

// lease processes a lease record. It reports a lease that a node has although another node
// was elected in the same or a later term.
func (r *check) lease(i int, n int32, term uint64) error {
	by, err := r.leases.Read(i, n, term)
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
