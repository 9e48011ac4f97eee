//go:build unix

package containertest

import "testing"

func TestContainerCoordination(t *testing.T) {
	testDepot(t,
		depotCase{workload: "lock", nodes: 3, faults: []string{killAll}, finds: "state kept only in memory"},
		// A lease ends about once a second. If its holder is the next to acquire, the anomaly is of another kind.
		depotCase{workload: "lock", defect: "short-lease", anomaly: "mutual-exclusion", nodes: 3, finds: "grants of a lock that is held",
			flags: []string{"--time-limit", "7s"}},
		depotCase{workload: "counter"},
		depotCase{workload: "counter", defect: "adds-twice", anomaly: "out-of-bounds"},
		depotCase{workload: "unique-ids"},
		depotCase{workload: "unique-ids", defect: "ids-from-clock", anomaly: "duplicated"},
		depotCase{workload: "watch", nodes: 3, faults: []string{killAll}, finds: "changes lost when a broken watch resumes"},
		depotCase{workload: "watch", defect: "drops-backlog", anomaly: "skipped-change"},
	)
}
