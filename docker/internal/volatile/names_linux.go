package volatile

import (
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// create runs mk in the request's directory. It gives the new inode the caller as owner, and a mode
// without the umask of this process.
func (fs *fileSystem) create(in *fuse.InHeader, name string, mode uint32, out *fuse.EntryOut, mk func(dir int) error) fuse.Status {
	return fs.with(in.NodeId, func(dir *inode) error {
		var parent fuse.Attr
		if err := dir.stat(&parent); err != nil {
			return err
		}
		kind, gid := mode&unix.S_IFMT, in.Gid
		if parent.Mode&unix.S_ISGID != 0 {
			gid = parent.Gid
			if kind == unix.S_IFDIR {
				mode |= unix.S_ISGID
			}
		}
		if err := fs.addName(dir, name, func() error { return mk(dir.fd) }); err != nil {
			return err
		}
		if err := unix.Fchownat(dir.fd, name, int(in.Uid), int(gid), unix.AT_SYMLINK_NOFOLLOW); err != nil {
			return err
		}
		if kind != unix.S_IFLNK {
			if err := unix.Fchmodat(dir.fd, name, mode&0o7777, 0); err != nil {
				return err
			}
		}
		return fs.enter(dir, name, out)
	})
}

// Mknod creates regular files too, because there is no Create.
func (fs *fileSystem) Mknod(_ <-chan struct{}, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	return fs.create(&in.InHeader, name, in.Mode, out, func(dir int) error {
		return unix.Mknodat(dir, name, in.Mode&unix.S_IFMT, int(in.Rdev))
	})
}

func (fs *fileSystem) Mkdir(_ <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	return fs.create(&in.InHeader, name, unix.S_IFDIR|in.Mode, out, func(dir int) error { return unix.Mkdirat(dir, name, 0) })
}

func (fs *fileSystem) Symlink(_ <-chan struct{}, in *fuse.InHeader, target, name string, out *fuse.EntryOut) fuse.Status {
	return fs.create(in, name, unix.S_IFLNK, out, func(dir int) error { return unix.Symlinkat(target, dir, name) })
}

func (fs *fileSystem) Readlink(_ <-chan struct{}, in *fuse.InHeader) ([]byte, fuse.Status) {
	var target []byte
	status := fs.with(in.NodeId, func(n *inode) (err error) {
		target, err = n.target()
		return err
	})
	return target, status
}

// target returns the content of a symbolic link.
func (n *inode) target() ([]byte, error) {
	target := make([]byte, unix.PathMax)
	size, err := unix.Readlinkat(n.fd, "", target)
	return target[:max(size, 0)], err
}

func (fs *fileSystem) Link(_ <-chan struct{}, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	return fs.with(in.NodeId, func(dir *inode) error {
		link := func() error {
			return unix.Linkat(unix.AT_FDCWD, fs.byID[in.Oldnodeid].path(), dir.fd, name, unix.AT_SYMLINK_FOLLOW)
		}
		if err := fs.addName(dir, name, link); err != nil {
			return err
		}
		return fs.enter(dir, name, out)
	})
}

func (fs *fileSystem) Unlink(_ <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return fs.remove(in, name, 0)
}

func (fs *fileSystem) Rmdir(_ <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return fs.remove(in, name, unix.AT_REMOVEDIR)
}

func (fs *fileSystem) remove(in *fuse.InHeader, name string, flags int) fuse.Status {
	return fs.with(in.NodeId, func(dir *inode) error {
		return fs.changeNames(func() error { return unix.Unlinkat(dir.fd, name, flags) }, place{dir, name})
	})
}

func (fs *fileSystem) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	if status := fs.holdSync(cancel, in.NodeId); !status.Ok() {
		return status
	}
	return fs.commitOthers(fs.with(in.NodeId, func(dir *inode) error {
		if fs.journaled {
			fs.commit(in.Unique)
		} else {
			fs.syncDir(dir)
		}
		return nil
	}))
}

func (fs *fileSystem) OpenDir(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	return fs.with(in.NodeId, func(*inode) error {
		fs.lastID++
		out.Fh = fs.lastID
		return nil
	})
}

// ReadDir reads from a snapshot, so a reader that removes entries skips none.
func (fs *fileSystem) ReadDir(_ <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	return fs.with(in.NodeId, func(dir *inode) (err error) {
		if in.Offset == 0 || fs.listings[in.Fh] == nil {
			fs.listings[in.Fh], err = dir.list()
		}
		entries := fs.listings[in.Fh]
		for _, e := range entries[min(in.Offset, uint64(len(entries))):] {
			if !out.AddDirEntry(e) {
				break
			}
		}
		return err
	})
}

func (fs *fileSystem) ReleaseDir(in *fuse.ReleaseIn) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	delete(fs.listings, in.Fh)
}

func (n *inode) list() (entries []fuse.DirEntry, err error) {
	fd, err := unix.Openat(n.fd, ".", unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	buf := make([]byte, 16<<10)
	for {
		size, err := unix.Getdents(fd, buf)
		if size <= 0 {
			return entries, err
		}
		for rest := buf[:size]; len(rest) > 0; {
			var e fuse.DirEntry
			rest = rest[e.Parse(rest):]
			e.Off = uint64(len(entries) + 1)
			entries = append(entries, e)
		}
	}
}
