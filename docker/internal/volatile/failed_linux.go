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
			f.failed = &record{size: r.size, pages: map[int64]*page{}}
		}
		for at, p := range r.pages {
			if earlier := f.failed.pages[at]; earlier != nil {
				earlier.bytes += p.bytes
			} else {
				f.failed.pages[at] = p
			}
		}
		f.failed.bytes += r.bytes
	}
	f.log = nil
}

// rewriteFailed updates f.failed for a successful sync of the log, which writes the dirty pages and the size.
func (f *file) rewriteFailed() {
	if f.failed == nil || len(f.log) == 0 {
		return
	}
	for _, r := range f.log {
		for at := range r.pages {
			delete(f.failed.pages, at)
		}
	}
	f.failed.size, _ = f.size()
	f.failed.bytes = 0
	for at, p := range f.failed.pages {
		if at >= f.failed.size {
			delete(f.failed.pages, at)
			continue
		}
		p.old = p.old[:min(int64(len(p.old)), f.failed.size-at)]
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
func (n *inode) evict() error {
	n.doomFailed()
	n.stale = true
	return n.undo()
}

// Release evicts the pages of a failed sync when the file's last descriptor is closed, unless the file has
// changed since. So a process that its own supervisor restarts, within the node, reads what the disk holds.
func (fs *fileSystem) Release(_ <-chan struct{}, in *fuse.ReleaseIn) {
	fs.with(in.NodeId, func(n *inode) error {
		if n.opens--; n.opens > 0 || n.failed == nil || len(n.log) > 0 {
			return nil
		}
		err := n.evict()
		_ = fs.server.InodeNotify(n.id, -1, 0) // only the attributes, which needs no lock; Open drops the pages
		return err
	})
}

// Evict gives each file with a failed sync its durable content, as if the kernel had dropped it from
// the cache. No process may be using the disk.
func (d *Disk) Evict() (err error) {
	var ids []uint64
	var server *fuse.Server
	d.each(func(n *inode) {
		if n.failed != nil && err == nil {
			err = n.evict()
		}
		if n.stale {
			ids, server = append(ids, n.id), d.server
		}
	})
	for _, id := range ids {
		_ = server.InodeNotify(id, 0, 0) // an error means that the kernel has forgotten the file
	}
	return err
}
