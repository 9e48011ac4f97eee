package volatile

import (
	"slices"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// After a failed fsync, ext4 counts the pages as clean although the disk lacks them. Reads get the new
// bytes from the cache, and the next fsync succeeds without writing them. Only a further write to such
// a page makes it dirty again, and then all of it is written. The record file.failed has what the disk
// holds in place of these pages.

// failSync marks the unsynced changes as clean without making them durable.
func (f *file) failSync() {
	for _, r := range f.log {
		if f.failed == nil {
			f.failed = &record{size: r.size, shortest: r.size, pages: map[int64]*page{}}
		}
		f.failed.absorb(r)
	}
	f.log, f.spared, f.postponed = nil, false, false
}

// rewriteFailed updates f.failed for a successful sync of the first count records, which writes their pages
// and the size. It also makes all truncations durable, so the disk no longer holds the bytes that they have cut.
func (f *file) rewriteFailed(count int) {
	if f.failed == nil || count == 0 {
		return
	}
	cut := f.log[0].shortest
	for _, r := range f.log[:count] {
		cut = min(cut, r.shortest)
		for at := range r.pages {
			delete(f.failed.pages, at)
		}
	}
	if count < len(f.log) {
		f.failed.size = f.log[count].size
	} else {
		f.failed.size, _ = f.size()
	}
	held := min(cut, f.failed.shortest)
	f.failed.bytes, f.failed.shortest = 0, f.failed.size
	for at, p := range f.failed.pages {
		if at >= cut {
			delete(f.failed.pages, at)
			continue
		}
		p.old = p.old[:min(int64(len(p.old)), max(held-at, 0))]
		f.failed.bytes += p.bytes
	}
	if len(f.failed.pages) == 0 {
		f.failed = nil
	}
}

// doomFailed puts the pages of failed syncs back into the log, so that undo restores what the disk holds.
func (f *file) doomFailed() {
	if f.failed != nil {
		f.log, f.failed = slices.Insert(f.log, 0, f.failed), nil
	}
}

// evict gives n its durable content.
func (fs *fileSystem) evict(n *inode) error {
	if bytes := n.unsynced(); bytes > 0 && !n.removed() {
		fs.evicted[fs.relative(n)] += bytes
	}
	n.doomFailed()
	n.stale, n.renamed, n.spared = true, false, false
	return n.undo()
}

// Release evicts the pages of a failed sync when the file's last descriptor is closed, unless the file has
// changed since. So a process that its own supervisor restarts, within the node, reads what the disk holds.
func (fs *fileSystem) Release(_ <-chan struct{}, in *fuse.ReleaseIn) {
	fs.with(in.NodeId, func(n *inode) error {
		if fs.handles[in.Fh].reads {
			n.readers--
		}
		delete(fs.handles, in.Fh)
		fs.flushEmptied(n, in)
		if n.opens--; n.opens > 0 || n.failed == nil || len(n.log) > 0 {
			return nil
		}
		err := fs.evict(n)
		_ = fs.server.InodeNotify(n.id, -1, 0) // only the attributes, which needs no lock; Open drops the pages
		return err
	})
}

// Evict gives each file with a failed sync its durable content, as if the kernel had dropped it from
// the cache. No process may be using the disk. Evict returns the files that have lost data in this
// way since its last call, including those that were evicted when they were closed.
func (d *Disk) Evict() (lost []LostFile, err error) {
	d.mu.Lock()
	if d.server != nil {
		err = d.watch.catchUp()
	}
	d.mu.Unlock()
	var ids []uint64
	var server *fuse.Server
	d.each(func(n *inode) {
		if n.failed != nil {
			n.writeFlushed() // these two may rewrite all pages of the failed sync
			n.syncPostponed()
		}
		if n.failed != nil && err == nil {
			err = d.fs.evict(n)
		}
		if n.stale {
			ids, server = append(ids, n.id), d.server
		}
	})
	for _, id := range ids {
		_ = server.InodeNotify(id, 0, 0) // an error means that the kernel has forgotten the file
	}
	return d.takeEvicted(), err
}

func (d *Disk) takeEvicted() (lost []LostFile) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fs.mu.Lock()
	defer d.fs.mu.Unlock()
	for path, bytes := range d.fs.evicted {
		lost = append(lost, LostFile{Path: path, Bytes: bytes})
	}
	clear(d.fs.evicted)
	return lost
}
