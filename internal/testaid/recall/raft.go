package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/nemesis"
)

var hashicorpRaft = subject{
	name:  "hashicorp/raft",
	args:  []string{"--compose", "examples/hashicorp-raft/compose.yaml", "--client", "python3 examples/hashicorp-raft/client.py"},
	env:   []string{"LOCAL_READS=0", "NO_SYNC=0"},
	build: buildRaftServer,
}

func init() {
	const issues = "https://github.com/hashicorp/raft/issues/"
	releases = append(releases, release{subject: hashicorpRaft, version: "1.7.2", bugs: []bug{
		{id: "695", title: "divergence", url: issues + "695", cause: deposedLeaderDiverges},
		{id: "696", title: "stuck leader", url: issues + "696", cause: transferNeverEnds, explains: []string{"no-recovery"}},
		{id: "697", title: "stuck follower", url: issues + "697", cause: snapshotsRepeat, explains: []string{"replica-stuck", "no-recovery"}},
	}})
}

// buildRaftServer builds the example's server. examples/go.mod chooses the version of the library.
func buildRaftServer(ctx context.Context, version, bin string) error {
	inExamples := func(args ...string) ([]byte, error) {
		cmd := exec.CommandContext(ctx, "go", args...)
		cmd.Dir, cmd.Env, cmd.Stderr = "examples", append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux"), os.Stderr
		return cmd.Output()
	}
	required, err := inExamples("list", "-m", "-f", "{{.Version}}", "github.com/hashicorp/raft")
	if err != nil {
		return err
	}
	if got := strings.TrimSpace(string(required)); got != "v"+version {
		return fmt.Errorf("examples/go.mod requires hashicorp/raft %s, not v%s. Change one of the two", got, version)
	}
	_, err = inExamples("build", "-o", bin, "./hashicorp-raft/server")
	return err
}

// Lines of the library's log.
const (
	becomesLeader = "entering leader state"
	changesState  = `entering \w+ state`
	startsRaft    = "initial configuration"
)

// deposedLeaderDiverges recognises 695: two replicas differ at one index, after a running leader among them has stepped
// down. The race itself leaves no line in a log, so other causes are excluded: damaged disks, and the stale entries of 697.
func deposedLeaderDiverges(r *run) string {
	if len(r.struck("", nemesis.Corrupt)) > 0 {
		return ""
	}
	h := r.history
	for _, a := range r.anomalies("replica-divergence") {
		samples, _ := fact.Samples.In(a.Facts)
		if slices.ContainsFunc(samples, func(s fact.Sample) bool { return futileSnapshots(r, h.Node(s.Op)) > 0 }) {
			continue
		}
		var agreed histories.Time // the last equal digests come before the two samples
		if len(a.Ops) > len(samples) {
			agreed = h.Time(a.Ops[0]).Add(-logDelay)
		}
		for _, s := range samples {
			if len(between(stepDowns(r, h.Node(s.Op)), agreed, h.Time(slices.Max(a.Ops)))) > 0 {
				return fmt.Sprintf("%s stepped down, and then differed from another replica at index %d (op %d)", h.Node(s.Op), s.Position, s.Op)
			}
		}
	}
	return ""
}

// stepDowns returns the lines at which node went from leader to follower without a restart.
func stepDowns(r *run, node string) (found []line) {
	lines := r.logged(node, changesState+"|"+startsRaft)
	for i := 1; i < len(lines); i++ {
		if strings.Contains(lines[i-1].Text, becomesLeader) && !strings.Contains(lines[i].Text, startsRaft) {
			found = append(found, lines[i])
		}
	}
	return found
}

// transferNeverEnds recognises 696: a process is asked to transfer its leadership, is elected again, and refuses all requests from then on.
func transferNeverEnds(r *run) string {
	if !r.has("no-recovery") {
		return ""
	}
	latest, started := map[string]line{}, map[string]histories.Time{}
	for _, l := range r.logged("", changesState) {
		if l.Time < r.history.Time(r.history.Len()-1) { // the cluster's removal deposes its leader
			latest[l.node] = l
		}
	}
	for _, l := range r.logged("", startsRaft) {
		started[l.node] = l.Time
	}
	for _, op := range r.history.All() {
		elected := latest[op.Node]
		askedEarlier := op.F == "transfer" && op.Type == histories.Invoke && started[op.Node] < op.Time && op.Time < elected.Time
		if askedEarlier && strings.Contains(elected.Text, becomesLeader) && onlyRefuses(r.history, op.Node, elected.Time) {
			return fmt.Sprintf("%s was asked for a transfer (op %d), was elected again, and refused all requests as the leader", op.Node, op.Index)
		}
	}
	return ""
}

// onlyRefuses reports whether node has served no client since a time, and answers final requests with not-leader.
func onlyRefuses(h histories.History, node string, since histories.Time) (refuses bool) {
	for c := range h.Spans() {
		switch {
		case h.Node(c.Begin) != node || h.Time(c.Begin) < since:
		case c.Outcome == histories.OK:
			return false
		case c.Outcome == histories.Fail && h.Final(c.Begin) && h.Error(c.End) == "not-leader":
			refuses = true
		}
	}
	return refuses
}

// snapshotsRepeat recognises 697: a follower rejects the entries after each snapshot, and never catches up.
func snapshotsRepeat(r *run) string {
	const roundsMin = 10
	for _, a := range r.anomalies("replica-stuck") {
		samples, _ := fact.Samples.In(a.Facts)
		if len(samples) > 0 && futileSnapshots(r, r.history.Node(samples[0].Op)) >= roundsMin {
			return fmt.Sprintf("%s installed snapshots again and again, rejected the entries after each, and stayed at index %d",
				r.history.Node(samples[0].Op), samples[0].Position)
		}
	}
	return ""
}

// futileSnapshots returns how often node has rejected entries after it installed a snapshot.
func futileSnapshots(r *run, node string) int {
	const installed = "Installed remote snapshot"
	lines, rounds := r.logged(node, installed+"|previous log term mis-match|failed to get previous log"), 0
	for i := 1; i < len(lines); i++ {
		if strings.Contains(lines[i-1].Text, installed) && !strings.Contains(lines[i].Text, installed) {
			rounds++
		}
	}
	return rounds
}
