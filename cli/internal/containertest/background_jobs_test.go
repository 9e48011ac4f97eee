//go:build unix

package containertest

import "testing"

func TestContainerBackgroundJobs(t *testing.T) {
	testDepot(t,
		depotCase{workload: "jobs", nodes: 3, faults: []string{killAll}},
		depotCase{workload: "jobs", defect: "drops-jobs", anomaly: "lost"},
		depotCase{workload: "jobs", defect: "stalls", anomaly: "stalled-worker"},
		depotCase{workload: "jobs", defect: "repeats-jobs", anomaly: "applied-twice", flags: []string{"--model", "exactly-once"}},
	)
}
