//go:build unix

package containertest

import "testing"

func TestContainerTransactions(t *testing.T) {
	model := func(name string) []string { return []string{"--model", name} }
	testDepot(t,
		// Two reads that diverge show lost appends, even under a model that allows stale reads.
		depotCase{workload: "list-append", defect: "split-brain", anomaly: "incompatible-order", finds: "writes acknowledged by a cut-off node",
			nodes: 3, faults: []string{isolate}, flags: model("read-committed")},
		depotCase{workload: "list-append", defect: "no-disk", anomaly: "incompatible-order", finds: "state kept only in memory",
			faults: []string{killOne}, flags: model("read-committed")},
		depotCase{workload: "list-append", finds: "state kept only in memory", faults: []string{killOne}},
		// About one transaction in 130 shows the defect, and a run of the default length may have only 300.
		depotCase{workload: "list-append", defect: "old-snapshot", anomaly: "G2-item", finds: "write skew",
			flags: append(model("serializable"), "--rate", "1000", "--time-limit", "5s")},
		depotCase{workload: "rw-register"},
		depotCase{workload: "rw-register", defect: "no-conflicts", anomaly: "lost-update", flags: model("snapshot-isolation")},
		depotCase{workload: "long-fork"},
		depotCase{workload: "long-fork", defect: "two-feeds", anomaly: "long-fork"},
		depotCase{workload: "bank"},
		depotCase{workload: "bank", defect: "no-conflicts", anomaly: "wrong-total", finds: "lost updates"},
	)
}
