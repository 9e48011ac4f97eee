package volatile

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/torture-harness/torture/system"
)

// All models but the strict one have a journal, like that of ext4. Changes of names and explicit changes of
// sizes wait in it. Any successful sync on a disk of the node commits them all.
//
// ext4 also begins to write a file that replaces an earlier content (its option auto_da_alloc). That is a file
// that is renamed over another one, or that is closed after a truncation to zero. Such a flush waits for
// nothing, so the data becomes durable only with the next commit.

// commit makes the journal durable. request is the number of the kernel's request that causes it, or 0.
func (fs *fileSystem) commit(request uint64) {
	fs.committed = max(fs.committed, request)
	for n := range fs.uncommitted {
		n.writeFlushed()
		n.commitSize()
		fs.release(n)
	}
	clear(fs.uncommitted)
	fs.syncNames()
}

// noteMount tells g the file system of the latest mount of d.
func (g *Gate) noteMount(d *Disk, fs *fileSystem) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.mounted == nil {
		g.mounted = map[*Disk]*fileSystem{}
	}
	g.mounted[d] = fs
}

// commitOthers commits the journals of the node's other disks if a sync of fs has succeeded, and returns the status
// of that sync. An engine keeps all volumes on one file system, so they share its journal. The caller holds no lock.
func (fs *fileSystem) commitOthers(synced fuse.Status) fuse.Status {
	if !fs.journaled || !synced.Ok() {
		return synced
	}
	fs.gate.mu.Lock()
	all := slices.Collect(maps.Values(fs.gate.mounted))
	fs.gate.mu.Unlock()
	for _, other := range all {
		if other == fs || !other.journaled {
			continue
		}
		other.with(fuse.FUSE_ROOT_ID, func(*inode) error {
			for n := range other.uncommitted {
				if n.emptied != 0 { // the report of its close may be under way, and two mounts do not order their requests
					other.flush(n)
				}
			}
			other.commit(0)
			return nil
		})
	}
	return synced
}

// resizing adds n to the journal, before a change of its size.
func (fs *fileSystem) resizing(n *inode) {
	if fs.journaled {
		fs.uncommitted[n] = true
	}
}

// flush makes the changes of n so far durable with the next commit, or at once if there is no journal.
func (fs *fileSystem) flush(n *inode) {
	switch {
	case fs.troubler.threatens(n.syncFails, func() string { return fs.relative(n) }):
		n.postponed = true // so that the program's own sync gets the error
	case !fs.journaled:
		n.sync()
	case len(n.log) > 0:
		n.compact()
		n.flushed, fs.uncommitted[n] = len(n.log), true
	}
}

// flushEmptied flushes n if it was truncated to zero before the close that in reports. The kernel does not wait for
// that report, so later requests may have overtaken it. Their numbers tell the order of the program's calls.
func (fs *fileSystem) flushEmptied(n *inode, in *fuse.ReleaseIn) {
	if n.emptied == 0 || n.emptied > in.Unique {
		return
	}
	n.emptied = 0
	if fs.flush(n); fs.committed > in.Unique {
		n.writeFlushed()
	}
}

// writeFlushed makes the flushed changes durable.
// That is more forgiving than ext4, which skips a file that needs no new blocks, and may commit while writes are
// in flight.
func (f *file) writeFlushed() {
	if f.flushed > 0 {
		f.syncFirst(f.flushed)
	}
}

// commitSize makes the truncations of f durable, and its growth by truncate or fallocate. The ordered model
// then also has to keep the writes before them.
func (f *file) commitSize() {
	for i, r := range slices.Backward(f.log) {
		switch {
		case !r.resized:
			continue
		case f.model == system.WritebackOrdered:
			f.syncFirst(i + 1)
			return
		}
		r.resized, r.bytes = false, 0
		for _, p := range r.pages {
			r.bytes += p.bytes
		}
		for _, earlier := range []*record{r, f.failed} {
			if earlier != nil {
				earlier.cut(r.shortest)
				earlier.size = r.newSize
			}
		}
	}
}

// compact merges the log into one record, except in the ordered model.
func (f *file) compact() {
	if f.model == system.WritebackOrdered || len(f.log) < 2 {
		return
	}
	first, later := f.log[0], f.log[1]
	if later.resized {
		first.noteSize(later.newSize)
	}
	first.absorb(later)
	f.log = f.log[:1]
}

// cutJournal decides the fate of the journal at a power loss, and reports whether unsynced writes may survive.
// A write that extends a file survives on ext4 only with the journal, so none does if the journal is lost.
func (fs *fileSystem) cutJournal(rand *rand.Rand) bool {
	pending := len(fs.names.at) > 0
	for n := range fs.uncommitted {
		if !n.renamed { // the kill has closed the file, which a real power loss does not
			n.flushed = 0
			n.compact()
		}
		pending = pending || n.flushed > 0 || slices.ContainsFunc(n.log, func(r *record) bool { return r.resized })
	}
	if !fs.journaled || !pending {
		return true
	}
	if fs.model == system.WritebackNone || rand.IntN(2) == 0 {
		return false
	}
	fs.commit(0)
	return true
}
