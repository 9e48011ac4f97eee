//go:build unix

package externaltest

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// The depot's defect old-snapshot is snapshot isolation, so the model decides the verdict.
func TestModelOfARun(t *testing.T) {
	short.Skip(t, "runs in real time")
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "old-snapshot")
	// This store has fewer conflicts at a rate that keeps most clients busy, since a process then follows
	// itself. So the load gets the rate of the canaries, which are compared with it.
	run := d.Run(t, "--workload", "list-append", "--model", "snapshot-isolation", "--json", "--rate", "100", "--time-limit", "3s")
	run.Want(t, clitest.ExitValid)
	o := clitest.Decode[conduct.Outcome](t, run)
	if !slices.ContainsFunc(o.Result.Permitted, func(a checker.Anomaly) bool { return a.Kind == "G-single-item-realtime" }) {
		t.Errorf("no stale read is permitted: %s", run)
	}
	advice := "write skew (--model serializable"
	if slices.ContainsFunc(o.Result.Permitted, func(a checker.Anomaly) bool { return a.Kind == "G2-item" }) {
		advice = "write skew (this run's guarantee allows this; no stricter one is suggested, since this history would violate it)"
	}
	clitest.Run(t, "check", o.Run).Want(t, clitest.ExitValid, "model snapshot-isolation", advice)
	d.Run(t, "--workload", "list-append").Want(t, clitest.ExitInvalid, "model strict-serializable")

	d.Run(t, "--workload", "bank", "--model", "serializable").Want(t, clitest.ExitUsage, "bank has a fixed guarantee", "list-append")
	d.Run(t, "--workload", "list-append", "--model", "serialisable").Want(t, clitest.ExitUsage, `"serialisable" is unknown`)
}
