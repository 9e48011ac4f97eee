//go:build unix

package cli

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

// The depot's defect old-snapshot is snapshot isolation, so the model decides the verdict.
func TestModelOfARun(t *testing.T) {
	d := depotAt(t, strangertest.DepotExecutable(t), "old-snapshot")
	// This store has fewer conflicts at a rate that keeps most clients busy, since a process then follows
	// itself. So the load gets the rate of the canaries, which are compared with it.
	run := d.run(t, "--workload", "list-append", "--model", "snapshot-isolation", "--json", "--rate", "100", "--time-limit", "3s")
	run.want(t, exitValid)
	o := decode[conduct.Outcome](t, run)
	if !slices.ContainsFunc(o.Result.Permitted, func(a checker.Anomaly) bool { return a.Kind == "G-single-item-realtime" }) {
		t.Errorf("no stale read is permitted: %s", run)
	}
	advice := "write skew (--model serializable"
	if slices.ContainsFunc(o.Result.Permitted, func(a checker.Anomaly) bool { return a.Kind == "G2-item" }) {
		advice = "write skew (only a stricter guarantee forbids this, and this history violates it)"
	}
	do(t, "check", o.Run).want(t, exitValid, "model snapshot-isolation", advice)
	d.run(t, "--workload", "list-append").want(t, exitInvalid, "model strict-serializable")

	d.run(t, "--workload", "bank", "--model", "serializable").want(t, exitUsage, "bank has a fixed guarantee", "list-append")
	d.run(t, "--workload", "list-append", "--model", "serialisable").want(t, exitUsage, `"serialisable" is unknown`)
}
