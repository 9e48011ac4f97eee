//go:build unix

package containertest

import "testing"

func TestContainerMessages(t *testing.T) {
	testDepot(t,
		depotCase{workload: "queue", nodes: 3, faults: []string{powerAll}, finds: "writes acknowledged before fsync"},
		depotCase{workload: "queue", defect: "no-sync", nodes: 3, faults: []string{powerAll}, anomaly: "lost"},
		depotCase{workload: "queue", defect: "forgets-acks", flags: []string{"--model", "exactly-once"}, anomaly: "duplicated"},
		depotCase{workload: "kafka", nodes: 3, faults: []string{powerAll}, finds: "writes acknowledged before fsync"},
		// The load ends during the outage, so that only the final operations can show the loss.
		depotCase{workload: "kafka", defect: "no-sync", nodes: 3, faults: []string{powerAll}, anomaly: "inconsistent-offsets", flags: []string{"--quiet-time", "6s"}},
		depotCase{workload: "kafka", defect: "drops-messages", anomaly: "lost-write"},
		depotCase{workload: "kafka-txn", finds: "polls of aborted messages", flags: []string{"--rate", "300"}},
		depotCase{workload: "kafka-txn", defect: "keeps-aborted", anomaly: "G1a", flags: []string{"--rate", "300"}},
	)
}
