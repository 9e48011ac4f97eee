package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

func init() {
	all := []string{"register", "set", "list-append"}
	releases = append(releases, release{
		subject: served("goleveldb", "a", "github.com/syndtr/goleveldb", "register", "set"),
		version: "1.0.0",
		bugs: []bug{{
			id: "335", title: "a new manifest is not synced", url: "https://github.com/syndtr/goleveldb/pull/351",
			fixed: "1.0.1-0.20220721030215-126854af5e6d",
			cause: exitsAfter(`open: .*manifest corrupted.*missing`, struckSinceStart(nemesis.Power)),
		}},
	}, release{
		subject: served("BuntDB", "b", "github.com/tidwall/buntdb", all...),
		version: "1.1.2",
		bugs: []bug{{
			id: "71", title: "a torn last command prevents the start", url: "https://github.com/tidwall/buntdb/commit/d7ed6a7",
			fixed: "1.2.9",
			// A kill can tear a write too: Linux ends the write of a killed process at a page boundary.
			cause: exitsAfter(`open: (unexpected )?EOF`, struckSinceStart(nemesis.Kill, nemesis.Power), noWriteFailed),
		}, {
			id: "72", title: "a partial write corrupts the file", url: "https://github.com/tidwall/buntdb/commit/b6a7490",
			fixed: "1.2.9",
			cause: exitsAfter(`open: (invalid database|(unexpected )?EOF)`, writeFailed),
		}},
	}, release{
		subject: served("Badger", "c", "github.com/dgraph-io/badger/v4", all...),
		version: "4.9.2",
		bugs: []bug{{
			id: "2207", title: "an empty log file prevents the start", url: "https://github.com/dgraph-io/badger/issues/2207",
			cause: exitsAfter(`Create a new file`),
		}, {
			id: "2286", title: "garbage collection restores a deleted key", url: "https://github.com/dgraph-io/badger/commit/34dba21b",
			fixed: "4.9.3",
			cause: deletedKeyReturns,
		}},
	}, release{
		// Bookworm has dqlite 1.11.1 with canonical/raft 0.15.0. The numbers are issues of the latter.
		subject: served("dqlite", "d", "", all...),
		version: "bookworm",
		bugs: []bug{{
			id: "323", title: "a change of members cannot be rolled back", url: "https://github.com/canonical/raft/issues/323",
			fixed: "trixie",
			cause: exitsAfter(`roll back membership`, faultedInRollback),
		}, {
			id: "339", title: "a candidate crashes as it installs a snapshot", url: "https://github.com/canonical/raft/issues/339",
			fixed: "trixie",
			cause: exitsAfter(`restored snapshot`, candidateFaulted),
		}, {
			id: "372", title: "a truncation during a snapshot prevents the start", url: "https://github.com/canonical/raft/issues/372",
			fixed: "trixie",
			cause: exitsAfter(`open: .*closed segment .* is past last snapshot`, truncatedInSnapshot),
		}},
	})
}

// writeFailed reports whether the disk refused a commit's write after the node's last successful start.
func writeFailed(r *run, exit histories.Op) bool {
	return len(lastLines(r, exit, `transaction: write .*(no space left|input/output error)`)) > 0
}

// noWriteFailed reports whether the disk accepted all writes after the node's last successful start. A torn file then stems from a crash.
func noWriteFailed(r *run, exit histories.Op) bool { return !writeFailed(r, exit) }

// truncatedInSnapshot reports whether the node has truncated its log soon after it began a snapshot.
func truncatedInSnapshot(r *run, exit histories.Op) bool {
	snapshots := logUntil(r, exit, `take snapshot at`)
	return slices.ContainsFunc(logUntil(r, exit, `log mismatch -> truncate`), func(l line) bool {
		return len(between(snapshots, l.Time.Add(-recent), l.Time)) > 0
	})
}

// faultedInRollback reports whether the exit is a segmentation fault, and the node's last event is the rollback of a change of
// members. Debian builds the library without assertions, so the entry that it lacks is a null pointer there.
func faultedInRollback(r *run, exit histories.Op) bool {
	lines := lastLines(r, exit, `^LIBRAFT`)
	return len(lines) > 0 && strings.Contains(lines[len(lines)-1].Text, "roll back membership") && segfaulted(exit)
}

func segfaulted(exit histories.Op) bool { return bytes.Contains(exit.Value, []byte("exit 139")) }

// candidateFaulted reports whether the exit is a segmentation fault of a node that has restored a snapshot as a candidate.
func candidateFaulted(r *run, exit histories.Op) bool {
	const stands, restored = "convert to candidate", "restored snapshot"
	lines := lastLines(r, exit, stands+"|clear candidate state|"+restored)
	n := len(lines)
	asCandidate := n >= 2 && strings.Contains(lines[n-2].Text, stands) && strings.Contains(lines[n-1].Text, restored)
	return asCandidate && segfaulted(exit)
}

// deletedKeyReturns finds a read of a value that was deleted during a garbage collection.
// The read does not count if a power loss or a faulty disk may have undone the delete.
func deletedKeyReturns(r *run) string {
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
