package main

// This file has the bugs that the flag -aside selects. No hunt was tuned on them.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// twoLeaders matches the assertion that a leader fails when it hears from another one. Its group is their term.
const twoLeaders = `leader\.elected\.at\.same\.term\.(\d+)`

func init() {
	const (
		seaweedIssues = "https://github.com/seaweedfs/seaweedfs/issues/"
		riverRepo     = "https://github.com/riverqueue/river/"
		dbosRepo      = "https://github.com/dbos-inc/dbos-transact-golang/"
	)
	seaweed := served("seaweedfs/raft", "e", "github.com/seaweedfs/raft", "register", "set", "list-append")
	river := served("River", "f", "github.com/riverqueue/river", "idempotency")
	dbos := served("DBOS", "g", "github.com/dbos-inc/dbos-transact-golang", "idempotency")
	undelivered := []string{"undelivered-effect"}
	releases = append(releases, release{
		subject: seaweed, version: "1.1.3", aside: true,
		bugs: []bug{{
			// TakeSnapshot in server.go tests and sets pendingSnapshot without a lock.
			id: "6070", title: "concurrent snapshots crash a node", url: seaweedIssues + "6070", fixed: "1.2.1",
			cause: exitsAfter(`raft\.\(\*server\)\.TakeSnapshot`, dereferencedNil),
		}, {
			// Init in server.go takes the term from the last entry, and nothing stores the vote.
			// The control cannot fail, since 1.2.1 also drops the assertion. 6070 needs no fault, and may end a run first.
			id: "9", title: "a restarted node votes twice in one term", url: "https://github.com/seaweedfs/raft/pull/9", fixed: "1.2.1",
			cause: exitsAfter(twoLeaders, followsSecondVote),
		}},
	}, release{
		// 1.1.3 has this bug too, but 6070 crashes its nodes. A run with such a crash does not test whether replicas catch up.
		subject: seaweed, version: "1.2.1", aside: true,
		bugs: []bug{{
			// processSnapshotRecoveryRequest in server.go leaves the node in snapshotLoop, which neither campaigns nor takes a second snapshot.
			id: "6067", title: "a follower never leaves the installation of a snapshot", url: seaweedIssues + "6067", fixed: "1.2.4",
			cause: staysSnapshotting, explains: []string{"replica-stuck", "no-recovery"},
		}},
	}, release{
		subject: river, version: "0.47.0", aside: true,
		bugs: []bug{{
			// The query JobRescueMany updates a job whatever its state has become since JobGetStuck.
			// A worker's commit must be held up across a pass of the rescuer, which runs every 30 s.
			id: "1302", title: "the rescuer revives a completed job", url: riverRepo + "issues/1302", fixed: "0.48.0",
			cause: rescuedJobRepeats, explains: []string{"duplicate-delivery"},
		}, {
			// After a wait for a row's lock, JobSetStateIfRunningMany returns the old row. completerJobUpdatedFromStateAndReason panics at it.
			id: "1383", title: "a concurrent change of a job crashes its worker", url: riverRepo + "pull/1383", fixed: "0.48.0",
			cause: completerPanics, explains: []string{"log-pattern", "unplanned-crash"},
		}},
	}, release{
		// Two unlisted bugs have the same symptom, so expect unexplained runs.
		// After a lost reply, RunWorkflow draws a new ownerXID and skips the start.
		// IsRetryable omits io.ErrUnexpectedEOF, also in 0.20.0. So a crash of the database can end a workflow, where a reset causes a retry.
		subject: dbos, version: "0.18.0", aside: true,
		bugs: []bug{{
			// sleep in system_database.go draws its step's number within the loop of retries.
			id: "365", title: "a retry shifts the steps of a workflow, and its recovery fails", url: dbosRepo + "pull/365", fixed: "0.20.0",
			cause: neverCharged(`payment (\S+): .*function \S+ was recorded when \S+ was expected`, forGood), explains: undelivered,
		}, {
			// A retry of recordOperationResult in system_database.go takes its own first write for that of another execution.
			id: "392", title: "a lost reply parks a workflow", url: dbosRepo + "pull/392", fixed: "0.20.0",
			cause: neverCharged(`Workflow ID conflict detected.* workflow_id=(\S+)`, untilRestart), explains: undelivered,
		}},
	}, release{
		subject: dbos, version: "0.20.0", aside: true,
		bugs: []bug{{
			// RunWorkflow in workflow.go cancels a workflow durably whenever its context ends. The service itself cancels none.
			id: "423", title: "a shutdown cancels workflows for good", url: dbosRepo + "issues/423", fixed: "1.3.0",
			cause: neverCharged(`Cancelling workflow.* workflow_id=(\S+)`, forGood), explains: undelivered,
		}},
	})
}

// dereferencedNil reports whether the node has panicked at a nil pointer since its last start.
func dereferencedNil(r *run, exit histories.Op) bool {
	return len(lastLines(r, exit, `panic: .*nil pointer dereference`)) > 0
}

// followsSecondVote reports whether a node has changed its vote across a restart, in the term of the failed assertion.
// The installation of a snapshot can erase a vote too, which is another bug.
func followsSecondVote(r *run, exit histories.Op) bool {
	failed := lastLines(r, exit, twoLeaders)
	if len(failed) == 0 {
		return false
	}
	vote := "term " + regexp.MustCompile(twoLeaders).FindStringSubmatch(failed[0].Text)[1] + ": voted for "
	for i := range r.manifest.Nodes {
		var chosen string
		var restarted bool
		for _, l := range between(r.logged(fmt.Sprint("n", i+1), vote+"|state: starting"), 0, exit.Time) {
			_, candidate, voted := strings.Cut(l.Text, vote)
			if !voted {
				restarted = true
				continue
			}
			if restarted && chosen != "" && candidate != chosen {
				return true
			}
			chosen, restarted = candidate, false
		}
	}
	return false
}

// staysSnapshotting finds nodes that have installed a snapshot, and have kept that state to the end.
// One of them must lag for good, or a majority of them must leave the cluster without service.
func staysSnapshotting(r *run) string {
	if r.history.Len() == 0 {
		return ""
	}
	end := r.history.Time(r.history.Len() - 1) // the cluster's removal changes the states
	var stuck []string
	for i := range r.manifest.Nodes {
		node := fmt.Sprint("n", i+1)
		lines := filter(r.logged(node, `state: |restored a snapshot`), func(l line) bool { return l.Time <= end })
		if n := len(lines); n >= 2 && strings.Contains(lines[n-1].Text, "restored") {
			states := filter(lines, func(l line) bool { return strings.Contains(l.Text, "state: ") })
			if len(states) > 0 && strings.HasSuffix(states[len(states)-1].Text, "snapshotting") {
				stuck = append(stuck, node)
			}
		}
	}
	for _, a := range r.anomalies("replica-stuck") {
		if samples, _ := fact.Samples.In(a.Facts); len(samples) > 0 && slices.Contains(stuck, r.history.Node(samples[0].Op)) {
			return fmt.Sprintf("%s installed a snapshot, never became a follower again, and stayed at index %d", r.history.Node(samples[0].Op), samples[0].Position)
		}
	}
	if r.has("no-recovery") && 2*len(stuck) > r.manifest.Nodes {
		return fmt.Sprintf("%s installed snapshots, and never became followers again", strings.Join(stuck, " and "))
	}
	return ""
}

// completerPanics finds the panic in a log, since the restart policy of a worker excuses its exit.
func completerPanics(r *run) string {
	lines := r.logged("", `^panic: completion subscriber received a job that wasn't finalized`)
	if len(lines) == 0 || !r.has("log-pattern", "unplanned-crash") {
		return ""
	}
	return fmt.Sprintf("%s logged %q", lines[0].node, lines[0].Text)
}

// A lifetime reports whether the event of a line still has its effect at a later time.
type lifetime func(r *run, l line, at histories.Time) bool

func forGood(*run, line, histories.Time) bool { return true }

// untilRestart is the lifetime of a pending workflow's state in memory. The next start of its node recovers the workflow.
func untilRestart(r *run, l line, at histories.Time) bool {
	return !slices.ContainsFunc(r.logged(l.node, serving), func(start line) bool { return l.Time < start.Time && start.Time <= at })
}

// neverCharged returns a predicate for a payment that never arrives downstream. The first group of pattern names it in a log.
func neverCharged(pattern string, lasts lifetime) predicate {
	return func(r *run) string {
		return chargedWrongly(r, "undelivered-effect", pattern, lasts, func(times int) bool { return times == 0 })
	}
}

// rescuedJobRepeats finds a rescued payment that was charged twice. A worker charges only as it completes a running job.
func rescuedJobRepeats(r *run) string {
	return chargedWrongly(r, "duplicate-delivery", `payment (\S+): attempt \d+ follows: Stuck job rescued`, forGood, func(times int) bool { return times > 1 })
}

// chargedWrongly finds a payment that a line of a log names, and whose count in the last read of its account is wrong.
// The line must precede that read, since the cluster's removal shuts down every workflow that is left.
func chargedWrongly(r *run, kind, pattern string, lasts lifetime, wrong func(times int) bool) string {
	if !r.has(kind) {
		return ""
	}
	reads := map[string]histories.Op{} // by account
	for _, op := range r.history.All() {
		if op.F == "downstream" && op.Type == histories.OK {
			reads[strings.Trim(string(op.Key), `"`)] = op
		}
	}
	named := regexp.MustCompile(pattern)
	for _, l := range r.logged("", pattern) {
		id := named.FindStringSubmatch(l.Text)[1]
		account, _, _ := strings.Cut(id, "/")
		read, found := reads[account]
		if !found || l.Time > read.Time || !lasts(r, l, read.Time) {
			continue
		}
		ids, _ := histories.Decode[[]string](read)
		if times := len(filter(ids, func(charged string) bool { return charged == id })); wrong(times) {
			return fmt.Sprintf("payment %s was charged %d times, and %s logged %q", id, times, l.node, l.Text)
		}
	}
	return ""
}
