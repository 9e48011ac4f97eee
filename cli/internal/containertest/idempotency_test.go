//go:build unix

package containertest

import "testing"

func TestContainerIdempotency(t *testing.T) {
	testDepot(t,
		depotCase{workload: "idempotency", nodes: 3, faults: []string{killAll}, finds: "idempotency keys that a restart forgets"},
		depotCase{workload: "idempotency", defect: "forgets-keys", anomaly: "duplicate-effect"},
		depotCase{workload: "idempotency", defect: "ships-twice", anomaly: "duplicate-delivery"},
	)
}
