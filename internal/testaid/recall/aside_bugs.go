package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

func init() {
	all := []string{"register", "set", "list-append"}
	releases = append(releases, release{
		subject: asideSubject("goleveldb", "a", "github.com/syndtr/goleveldb", "register", "set"),
		version: "1.0.0", aside: true,
		bugs: []bug{{
			id: "335", title: "a new manifest is not synced", url: "https://github.com/syndtr/goleveldb/pull/351",
			fixed: "1.0.1-0.20220721030215-126854af5e6d",
			cause: asideExit(`open: .*manifest corrupted.*missing`, asideAfter(nemesis.Power)),
		}},
	}, release{
		subject: asideSubject("BuntDB", "b", "github.com/tidwall/buntdb", all...),
		version: "1.1.2", aside: true,
		bugs: []bug{{
			id: "71", title: "a torn last command prevents the start", url: "https://github.com/tidwall/buntdb/commit/d7ed6a7",
			fixed: "1.2.9",
			// A kill can tear a write too: Linux ends the write of a killed process at a page boundary.
			cause: asideExit(`open: (unexpected )?EOF`, asideAfter(nemesis.Kill, nemesis.Power), asideNoWriteFailed),
		}, {
			id: "72", title: "a partial write corrupts the file", url: "https://github.com/tidwall/buntdb/commit/b6a7490",
			fixed: "1.2.9",
			cause: asideExit(`open: (invalid database|(unexpected )?EOF)`, asideWriteFailed),
		}},
	}, release{
		subject: asideSubject("Badger", "c", "github.com/dgraph-io/badger/v4", all...),
		version: "4.9.2", aside: true,
		bugs: []bug{{
			id: "2207", title: "an empty log file prevents the start", url: "https://github.com/dgraph-io/badger/issues/2207",
			cause: asideExit(`Create a new file`),
		}, {
			id: "2286", title: "garbage collection restores a deleted key", url: "https://github.com/dgraph-io/badger/commit/34dba21b",
			fixed: "4.9.3",
			cause: asideResurrection,
		}},
	}, release{
		// Bookworm has dqlite 1.11.1 with canonical/raft 0.15.0. The numbers are issues of the latter.
		subject: asideSubject("dqlite", "d", "", all...),
		version: "bookworm", aside: true,
		bugs: []bug{{
			id: "323", title: "a change of members cannot be rolled back", url: "https://github.com/canonical/raft/issues/323",
			fixed: "trixie",
			cause: asideExit(`membershipRollback: Assertion .entry != NULL`),
		}, {
			id: "339", title: "a candidate crashes as it installs a snapshot", url: "https://github.com/canonical/raft/issues/339",
			fixed: "trixie",
			cause: asideExit(`restored snapshot`, asideCandidateFaulted),
		}, {
			id: "372", title: "a truncation during a snapshot prevents the start", url: "https://github.com/canonical/raft/issues/372",
			fixed: "trixie",
			cause: asideExit(`open: .*closed segment .* is past last snapshot`, asideTruncated),
		}},
	})
}

// asideRecent bounds the time between a line of a log and the event that it explains.
const asideRecent = 5 * time.Second

// asideStarted matches the line that a server logs once it has opened its store.
const asideStarted = `(^| )serving$`

// asideExit returns a predicate for an unplanned exit of a node that has just logged pattern. The exit must meet all conditions.
func asideExit(pattern string, conditions ...func(*run, histories.Op) bool) predicate {
	return func(r *run) string {
		for _, a := range r.anomalies("unplanned-crash") {
			exit := r.history.At(a.Ops[0])
			last := between(r.logged(exit.Process.String(), pattern), exit.Time.Add(-asideRecent), exit.Time)
			unmet := slices.ContainsFunc(conditions, func(holds func(*run, histories.Op) bool) bool { return !holds(r, exit) })
			if len(last) > 0 && !unmet {
				return fmt.Sprintf("%s exited (op %d) after it logged %q", exit.Process, exit.Index, last[0].Text)
			}
		}
		return ""
	}
}

// asideLogUntil returns the matching lines of the node that exited, up to that exit.
func asideLogUntil(r *run, exit histories.Op, pattern string) []line {
	return filter(r.logged(exit.Process.String(), pattern), func(l line) bool { return l.Time <= exit.Time.Add(logDelay) })
}

// asideLastLines returns the matching lines between the node's last successful start and its exit.
func asideLastLines(r *run, exit histories.Op, pattern string) (lines []line) {
	starts := asideLogUntil(r, exit, asideStarted)
	for _, l := range asideLogUntil(r, exit, pattern+"|"+asideStarted) {
		lines = append(lines, l)
		if slices.Contains(starts, l) {
			lines = nil
		}
	}
	return lines
}

// asideAfter returns the condition that a fault of one of these kinds struck the node between its last successful start and its exit.
func asideAfter(kinds ...nemesis.Kind) func(*run, histories.Op) bool {
	return func(r *run, exit histories.Op) bool {
		starts := asideLogUntil(r, exit, asideStarted)
		return slices.ContainsFunc(r.struck(exit.Process.String(), kinds...), func(f fault) bool {
			survived := len(between(starts, f.inForce, never)) > 0
			return f.from < exit.Time && !survived
		})
	}
}

// asideWriteFailed reports whether the disk refused a commit's write after the node's last successful start.
func asideWriteFailed(r *run, exit histories.Op) bool {
	return len(asideLastLines(r, exit, `transaction: write .*(no space left|input/output error)`)) > 0
}

// asideNoWriteFailed reports whether the disk accepted all writes after the node's last successful start. A torn file then stems from a crash.
func asideNoWriteFailed(r *run, exit histories.Op) bool { return !asideWriteFailed(r, exit) }

// asideTruncated reports whether the node has truncated its log soon after it began a snapshot.
func asideTruncated(r *run, exit histories.Op) bool {
	snapshots := asideLogUntil(r, exit, `take snapshot at`)
	return slices.ContainsFunc(asideLogUntil(r, exit, `log mismatch -> truncate`), func(l line) bool {
		return len(between(snapshots, l.Time.Add(-asideRecent), l.Time)) > 0
	})
}

// asideCandidateFaulted reports whether the exit is a segmentation fault of a node that has restored a snapshot as a candidate.
func asideCandidateFaulted(r *run, exit histories.Op) bool {
	const stands, restored = "convert to candidate", "restored snapshot"
	lines := asideLastLines(r, exit, stands+"|clear candidate state|"+restored)
	n := len(lines)
	asCandidate := n >= 2 && strings.Contains(lines[n-2].Text, stands) && strings.Contains(lines[n-1].Text, restored)
	return asCandidate && bytes.Contains(exit.Value, []byte("exit 139"))
}

// asideResurrection finds a read of a value that was deleted during a garbage collection.
// The read does not count if a power loss or a faulty disk may have undone the delete.
func asideResurrection(r *run) string {
	if len(r.anomalies("stale-read", "nonlinearizable")) == 0 {
		return ""
	}
	h, rewrites := r.history, r.logged("", `Rewriting fid`)
	duringRewrite := func(begin, end histories.Time) bool {
		return slices.ContainsFunc(r.struck("", nemesis.Maintenance), func(f fault) bool {
			return begin <= f.inForce && slices.ContainsFunc(rewrites, func(l line) bool { return f.from <= l.Time && l.Time <= min(end, f.until) })
		})
	}
	mayBeLost := func(deleted, read int) bool {
		return slices.ContainsFunc(r.struck("", nemesis.Power, nemesis.Disk), func(f fault) bool {
			return h.Time(deleted) <= f.until && f.from <= h.Time(read)
		})
	}
	written := map[[2]string]int{} // completions by key and value
	deletes := map[string][]int{}  // completions by key
	for i, op := range h.All() {
		if !op.Process.Client() || op.Type != histories.OK {
			continue
		}
		key, invoked := string(op.Key), h.Pair(i)
		switch op.F {
		case "write":
			written[[2]string{key, string(h.Value(invoked))}] = i
		case "delete":
			if duringRewrite(h.Time(invoked), op.Time) {
				deletes[key] = append(deletes[key], i)
			}
		case "read":
			write, known := written[[2]string{key, string(op.Value)}]
			for _, deleted := range deletes[key] {
				if known && write < h.Pair(deleted) && deleted < invoked && !mayBeLost(deleted, i) {
					return fmt.Sprintf("op %d read a value that op %d had deleted during a rewrite of the value log", i, deleted)
				}
			}
		}
	}
	return ""
}
