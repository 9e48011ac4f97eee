// Package volatile is a FUSE file system for Linux that loses unsynced data at a power loss.
//
// Every change goes to a backing directory at once. Each file has an undo log in memory, which
// fsync empties and a power loss applies. The names of a disk have such a log too. Owners and
// modes have none, so they are durable. A Troubler makes calls slow, or fail.
//
// The kernel does the rest: permissions, locks, sockets, O_APPEND and copy_file_range. It turns
// O_SYNC, O_DSYNC and msync into fsync. It passes on neither sync nor syncfs, so a syncWatch detects them.
//
// The journal is more forgiving than that of ext4. Any sync commits it, even that of a file whose
// metadata is durable. An unsynced overwrite never survives a lost journal, although ext4 can
// write it without a commit.
package volatile
