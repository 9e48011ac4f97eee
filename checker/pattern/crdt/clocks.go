package crdt

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// checkClocks reports the anomaly timestamp-regressed for an update whose timestamp is lower
// than one that its node had seen. Logical and hybrid clocks prevent that: Lamport, "Time,
// clocks, and the ordering of events in a distributed system", 1978. Such an update loses to one
// that it should replace, or gets a wrong place in a sequence.
//
// Updates in reported are left out: another anomaly names the same cause.
func checkClocks(f *checker.Findings, logs []log, reported map[*update]bool) {
	updates := newUpdateLogs(logs)
	for _, u := range slices.Concat(logs...) {
		if seen, _ := updates.newestIn(u.ctx); seen != nil && seen.ts.Compare(u.ts) > 0 && !reported[u] {
			f.With(fact.Nodes.Are(seen.ts.Node)).
				Addf("timestamp-regressed", []int{seen.end, u.end}, "%s gave op %d the timestamp %d, but had seen op %d with the timestamp %d of %s",
					u.node, u.end, u.ts.Time, seen.end, seen.ts.Time, seen.ts.Node)
		}
	}
}
