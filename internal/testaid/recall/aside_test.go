package main

import (
	"fmt"
	"strings"
	"testing"
)

// The logs follow the upstream reports and sources, so that no predicate is fitted to the runs that it judges.
func TestAsideCauses(t *testing.T) {
	const (
		exit        = `; crash {"kind":"exit 2"}`
		fatal       = `anomaly {"kind":"log-pattern"}`
		null        = "log panic: runtime error: invalid memory address or nil pointer dereference; "
		snapshot    = "log github.com/seaweedfs/raft.(*server).TakeSnapshot(0xc0004e9680)"
		assertion   = "log panic: assertion failed: leader.elected.at.same.term.3"
		starts      = "log state: starting; "
		serves      = "log serving; "
		forN2       = "log term 3: voted for n2; "
		forN3       = "log term 3: voted for n3; "
		installs    = "log state: snapshotting; "
		restored    = "log restored a snapshot at 9; "
		lags        = `replica {}; anomaly {"kind":"replica-stuck","facts":{"samples":[{"op":0}]}}`
		unavailable = `replica {}; anomaly {"kind":"no-recovery"}`
		second      = "log idle\nn2 log state: snapshotting\nn2 log restored a snapshot at 9; "
		rescued     = "log payment k/1: attempt 2 follows: Stuck job rescued by JobRescuer; "
		twice       = `downstream null ["k/1","k/2","k/1"]; anomaly {"kind":"duplicate-delivery"}`
		shifted     = "log payment k/1: checking: During execution of workflow k/1 step 2, function DBOS.sleep was recorded when charges was expected.; "
		parked      = `log level=WARN msg="Workflow ID conflict detected. Waiting for existing workflow to complete" workflow_id=k/1; `
		cancelled   = `log level=INFO msg="Cancelling workflow" workflow_id=k/1; `
		lacks       = `downstream null ["k/2"]; `
		undelivered = `anomaly {"kind":"undelivered-effect"}`
	)
	for i, c := range []struct{ want, script string }{
		{"6070", null + snapshot + exit},
		{"", "log panic: runtime error: index out of range; " + snapshot + exit},
		{"", null + "log main.propose()" + exit},
		{"9", forN2 + starts + forN3 + assertion + exit},
		{"9", "log idle\nn2 log term 3: voted for n2\nn2 log state: starting\nn2 log term 3: voted for n1; " + assertion + exit},
		{"", "fault kill; " + assertion + exit},
		{"", "fault pause; " + assertion + exit},
		{"", starts + forN2 + forN3 + assertion + exit},
		{"", forN2 + starts + forN2 + assertion + exit},
		{"", forN2 + starts + forN2 + forN3 + assertion + exit},
		{"", forN2 + starts + forN3 + assertion + "1" + exit},
		{"", forN2 + starts + "log idle\nn2 log term 3: voted for n3; " + assertion + exit},
		{"", forN2 + assertion + exit + "; " + starts + forN3 + "log idle"},
		{"6067", installs + restored + lags},
		{"6067", installs + restored + restored + lags},
		{"6067", installs + restored + lags + "; log state: stopped"},
		{"", installs + restored + "log state: follower; " + lags},
		{"", installs + restored + "log state: follower; " + installs + lags},
		{"", installs + starts + restored + lags},
		{"", second + lags},
		{"6067", installs + restored + second + unavailable},
		{"", installs + restored + unavailable},
		{"1302", rescued + twice},
		{"", strings.Replace(rescued, "k/1", "k/2", 1) + twice},
		{"", "log payment k/1: attempt 2 follows: context deadline exceeded; " + twice},
		{"1383", "log panic: completion subscriber received a job that wasn't finalized, river bug; " + fatal},
		{"", "log panic: runtime error; " + fatal},
		{"365", shifted + lacks + undelivered},
		{"392", parked + lacks + undelivered},
		{"392", serves + parked + lacks + serves + undelivered},
		{"392", parked + "log idle\nn2 log serving; " + lacks + undelivered},
		{"392", parked + serves + parked + lacks + undelivered},
		{"", parked + serves + lacks + undelivered},
		{"365", parked + serves + shifted + serves + lacks + undelivered},
		{"423", cancelled + lacks + undelivered},
		{"423", cancelled + serves + lacks + undelivered},
		{"", lacks + cancelled + undelivered},
		{"", parked + lacks + "log idle"},
		{"", parked + lacks + `downstream null ["k/1"]; ` + undelivered},
		{"", strings.Replace(parked, "k/1", "other/1", 1) + lacks + undelivered},
	} {
		wantBugsOf(t, servedReleases(), fmt.Sprint("case ", i), runOfOneNode(t, c.script), c.want)
	}
}
