package volatile

import (
	"os"
	"path"
	"path/filepath"
	"sync"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// namedMax bounds the cache of the files' names.
const namedMax = 4096

// guarded sends the changes of one mount through a Gate.
type guarded struct {
	fuse.RawFileSystem
	gate  *Gate
	files *fileSystem

	mu    sync.Mutex
	named map[uint64]target // cache, by node ID
}

// guard returns inner behind the gate. inner serves the inodes of files.
func (g *Gate) guard(inner fuse.RawFileSystem, files *fileSystem) fuse.RawFileSystem {
	return &guarded{RawFileSystem: inner, gate: g, files: files, named: map[uint64]target{}}
}

// pathOf returns the path of an inode in the form of Site.File, or "" if it has none.
func (fs *fileSystem) pathOf(id uint64) (name string) {
	fs.with(id, func(n *inode) error {
		var a fuse.Attr
		if err := n.stat(&a); err != nil || a.Nlink == 0 {
			return err
		}
		root, err := os.Readlink(fs.byID[fuse.FUSE_ROOT_ID].path())
		if err == nil {
			name, err = filepath.Rel(root, n.name())
		}
		if err == nil && a.Mode&unix.S_IFMT == unix.S_IFDIR {
			name += "/"
		}
		return err
	})
	return name
}

func (fs *guarded) inode(id uint64) target {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	t, ok := fs.named[id]
	if !ok {
		if len(fs.named) == namedMax {
			clear(fs.named)
		}
		t = fs.gate.target(fs.files.pathOf(id))
		fs.named[id] = t
	}
	return t
}

// entry returns the target for a name in a directory. suffix is "/" if the name is a directory.
func (fs *guarded) entry(dir uint64, name, suffix string) target {
	return fs.gate.target(path.Join(fs.files.pathOf(dir), name) + suffix)
}

// renaming is like Gate.pass, for a call after which inodes may have other names.
func (fs *guarded) renaming(cancel <-chan struct{}, call string, file target, perform func() fuse.Status) fuse.Status {
	return fs.gate.pass(cancel, call, file, func() fuse.Status {
		status := perform()
		fs.mu.Lock()
		defer fs.mu.Unlock()
		clear(fs.named)
		return status
	})
}

// Write never holds the writeback of mapped pages. The program has changed them long before, and
// they must survive a kill like the rest of the page cache. For the same reason, a held write is
// performed at the kill if other threads could read its bytes meanwhile.
// So a kill cannot separate a call from an overwrite that directly follows it, unless that call is an overwrite
// too.
func (fs *guarded) Write(cancel <-chan struct{}, in *fuse.WriteIn, data []byte) (size uint32, status fuse.Status) {
	if in.WriteFlags&fuse.WRITE_CACHE != 0 {
		return fs.RawFileSystem.Write(cancel, in, data)
	}
	killed := true
	status = fs.gate.pass(cancel, Write, fs.inode(in.NodeId), func() (status fuse.Status) {
		killed = false
		size, status = fs.RawFileSystem.Write(cancel, in, data)
		return status
	})
	if killed && fs.wasReadable(in) {
		return fs.RawFileSystem.Write(cancel, in, data)
	}
	return size, status
}

func (fs *guarded) wasReadable(in *fuse.WriteIn) (readable bool) {
	fs.files.with(in.NodeId, func(n *inode) error {
		readable = fs.files.readableEarly(n, in)
		return nil
	})
	return readable
}

func (fs *guarded) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return fs.gate.pass(cancel, Sync, fs.inode(in.NodeId), func() fuse.Status { return fs.RawFileSystem.Fsync(cancel, in) })
}

func (fs *guarded) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return fs.gate.pass(cancel, Sync, fs.inode(in.NodeId), func() fuse.Status { return fs.RawFileSystem.FsyncDir(cancel, in) })
}

func (fs *guarded) Rename(cancel <-chan struct{}, in *fuse.RenameIn, from, to string) fuse.Status {
	return fs.renaming(cancel, Rename, fs.entry(in.Newdir, to, ""), func() fuse.Status { return fs.RawFileSystem.Rename(cancel, in, from, to) })
}

func (fs *guarded) Unlink(cancel <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return fs.renaming(cancel, Unlink, fs.entry(in.NodeId, name, ""), func() fuse.Status { return fs.RawFileSystem.Unlink(cancel, in, name) })
}

func (fs *guarded) Rmdir(cancel <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return fs.renaming(cancel, Unlink, fs.entry(in.NodeId, name, "/"), func() fuse.Status { return fs.RawFileSystem.Rmdir(cancel, in, name) })
}

// The other changes are no crash points, but frozen disks hold them too.

func (fs *guarded) SetAttr(cancel <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	return fs.gate.admit(cancel, func() fuse.Status { return fs.RawFileSystem.SetAttr(cancel, in, out) })
}

func (fs *guarded) Fallocate(cancel <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	return fs.gate.admit(cancel, func() fuse.Status { return fs.RawFileSystem.Fallocate(cancel, in) })
}

func (fs *guarded) Mknod(cancel <-chan struct{}, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	return fs.gate.admit(cancel, func() fuse.Status { return fs.RawFileSystem.Mknod(cancel, in, name, out) })
}

func (fs *guarded) Mkdir(cancel <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	return fs.gate.admit(cancel, func() fuse.Status { return fs.RawFileSystem.Mkdir(cancel, in, name, out) })
}

func (fs *guarded) Symlink(cancel <-chan struct{}, in *fuse.InHeader, target, name string, out *fuse.EntryOut) fuse.Status {
	return fs.gate.admit(cancel, func() fuse.Status { return fs.RawFileSystem.Symlink(cancel, in, target, name, out) })
}

func (fs *guarded) Link(cancel <-chan struct{}, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	return fs.gate.admit(cancel, func() fuse.Status { return fs.RawFileSystem.Link(cancel, in, name, out) })
}
