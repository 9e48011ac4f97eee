package volatile

import (
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// Rename flushes a file that replaces another one, except in the strict model. ext4 writes such a file
// with its default option auto_da_alloc (ext4_rename). It does not for a new name or an exchange.
func (fs *fileSystem) Rename(_ <-chan struct{}, in *fuse.RenameIn, from, to string) fuse.Status {
	fs.fetchMappedPages(in, from, to)
	return fs.with(in.NodeId, func(dir *inode) error {
		newDir, n := fs.byID[in.Newdir], fs.replacement(in, from, to)
		rename := func() error { return unix.Renameat2(dir.fd, from, newDir.fd, to, uint(in.Flags)) }
		if err := fs.changeNames(rename, place{dir, from}, place{newDir, to}); err != nil || n == nil {
			return err
		}
		n.renamed = len(n.log) > 0 || n.renamed
		if fs.journaled {
			fs.flush(n)
		}
		return nil
	})
}

// syncPostponed performs the sync that a rename has postponed, if there is one. The program has
// seen no error, so it may rely on that data.
func (f *file) syncPostponed() {
	if f.postponed {
		spared := f.spared // it may concern the change that follows
		f.sync()
		f.spared = spared
	}
}

// replacement returns the inode that a rename moves if it replaces another one, and else nil.
func (fs *fileSystem) replacement(in *fuse.RenameIn, from, to string) *inode {
	source, destination := place{fs.byID[in.NodeId], from}, place{fs.byID[in.Newdir], to}
	if in.Flags&unix.RENAME_EXCHANGE != 0 || destination.content() == 0 {
		return nil
	}
	return fs.byIno[source.content()]
}

// fetchMappedPages has the kernel write back the mapped pages of a file that is about to replace
// another one. These writes need fs.mu, so the caller must not hold it.
func (fs *fileSystem) fetchMappedPages(in *fuse.RenameIn, from, to string) {
	var id uint64
	fs.with(in.NodeId, func(*inode) error {
		if n := fs.replacement(in, from, to); n != nil && n.readers > 0 {
			id = n.id
		}
		return nil
	})
	if id != 0 {
		_ = fs.server.InodeNotify(id, 0, 0) // fails only if the disk is being unmounted
	}
}

// commitReplacements makes the names of those inodes durable that have replaced a file before their
// sync, in the strict model. A file system may write a directory before the data, and for these files that
// is the worst case. If a power loss brought the old file back, no model would reveal a sync that follows its rename.
func (fs *fileSystem) commitReplacements(inodes []*inode) {
	if fs.journaled {
		return
	}
	c := closure{fs, map[*entry]bool{}}
	for _, n := range inodes {
		if n.renamed {
			c.add(fs.names.byCurrent[n.ino])
		}
	}
	for e := range c.entries {
		fs.drop(e)
	}
}
