package main

// The defects that a crash reveals.
const (
	renameBeforeSync     = "rename-before-sync"     // a new snapshot gets its name first, and is synced then
	noDirectorySync      = "no-directory-sync"      // files are synced, but their directory never is
	answerBeforeSync     = "answer-before-sync"     // the log is synced in the background, a millisecond after a write
	unlinkBeforeSnapshot = "unlink-before-snapshot" // old segments are removed first, to make room for the snapshot
	snapshotInPlace      = "snapshot-in-place"      // a new snapshot overwrites the old one
)

// The defects that need a faulty disk.
const (
	retriedSync       = "retried-sync"        // a failed sync is repeated until it succeeds
	syncTimeout       = "sync-timeout"        // a node stops waiting for a slow sync, and goes on
	ignoredWriteError = "ignored-write-error" // a failed write is only logged
	noChecksum        = "no-checksum"         // checksums are not verified
)

// The defects of the protocol.
const (
	leaseByTimeOfDay    = "lease-by-time-of-day"  // the leader measures its lease with the wall clock
	removedMemberCounts = "removed-member-counts" // the size of a quorum follows the members, but every node's answer counts
	compactionDropsTail = "compaction-drops-tail" // the command compact also discards entries that are not yet applied
)

var defects = []string{
	renameBeforeSync, noDirectorySync, answerBeforeSync, unlinkBeforeSnapshot, snapshotInPlace,
	retriedSync, syncTimeout, ignoredWriteError, noChecksum,
	leaseByTimeOfDay, removedMemberCounts, compactionDropsTail,
}
