package raft

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/pattern/raft"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node/nodetest"
)

var algorithm = nodetest.Algorithm{
	New: New, Messages: Messages,
	Flags: map[string]string{"reads": "log", "snapshot-every": "200", "pre-vote": "true"},
	Judge: judge,
}

func TestTranscripts(t *testing.T) { nodetest.Run(t, "testdata", algorithm) }

// judge checks the records of nodes without a planted bug.
func judge(t testing.TB, bug string, records []nodetest.Record) {
	var b histories.Builder
	for _, r := range records {
		op := histories.Op{Time: histories.Time(r.Time), Process: histories.Named(string(r.Node)), Type: histories.Info, F: r.F, Value: r.Value}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	r := checker.Permit(raft.Check(raft.Options{}), func(a checker.Anomaly) bool {
		return a.Kind == "overlapping-leases" // leases.txt shows how clocks cause it
	}).Check(context.Background(), b.History())
	if bug == "" && r.Verdict != checker.Valid {
		t.Errorf("the records are %s: %s %v", r.Verdict, r.Why, r.Anomalies)
	}
}

// String returns the state of a replica for the command state.
func (n *replica) String() string {
	first, _ := n.store.FirstIndex()
	last, _ := n.store.LastIndex()
	s := fmt.Sprintf("%s term %d log %d..%d commit %d applied %d members %v", n.role, n.hard.GetTerm(), first, last, n.hard.GetCommit(), n.applied, n.machine.Members)
	for _, key := range slices.Sorted(maps.Keys(n.machine.Registers)) {
		s += fmt.Sprintf(" %s=%s", key, n.machine.Registers[key])
	}
	for _, key := range slices.Sorted(maps.Keys(n.machine.Lists)) {
		s += fmt.Sprintf(" %s=%s", key, n.machine.Lists[key])
	}
	return s
}
