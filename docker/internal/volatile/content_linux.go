package volatile

import (
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// Open needs no handle: all descriptors of a file share the inode's descriptor and log.
func (fs *fileSystem) Open(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	return fs.with(in.NodeId, func(n *inode) error {
		if out.OpenFlags = fuse.FOPEN_NOFLUSH; !n.stale || n.opens > 0 {
			out.OpenFlags |= fuse.FOPEN_KEEP_CACHE
		} else {
			n.stale = false
		}
		n.opens++
		return nil
	})
}

func (fs *fileSystem) Read(_ <-chan struct{}, in *fuse.ReadIn, buf []byte) (fuse.ReadResult, fuse.Status) {
	var size int
	status := fs.with(in.NodeId, func(n *inode) (err error) {
		size, err = unix.Pread(n.fd, buf[:in.Size], int64(in.Offset))
		return err
	})
	return fuse.ReadResultData(buf[:max(size, 0)]), status
}

func (fs *fileSystem) Write(_ <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	var size int64
	status := fs.with(in.NodeId, func(n *inode) (err error) {
		size, err = fs.writeFile(n, data, int64(in.Offset))
		if size > 0 && in.WriteFlags&fuse.WRITE_CACHE == 0 {
			return nil // A short write. For mapped pages, the kernel would take it for a whole one.
		}
		return err
	})
	fs.written.Add(size)
	return uint32(size), status
}

func (fs *fileSystem) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	if status := fs.holdSync(cancel, in.NodeId); !status.Ok() {
		return status
	}
	return fs.with(in.NodeId, fs.syncFile)
}

func (fs *fileSystem) Fallocate(_ <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	return fs.with(in.NodeId, func(n *inode) error {
		from, to := int64(in.Offset), int64(in.Offset+in.Length)
		if in.Mode != punchHole {
			if _, err := fs.room(n, to); err != nil {
				return err
			}
		}
		switch in.Mode {
		case 0:
			return n.allocate(from, to)
		case unix.FALLOC_FL_KEEP_SIZE:
			return n.fallocate(in.Mode, from, to)
		case punchHole:
			return n.punch(from, to)
		}
		return unix.EOPNOTSUPP
	})
}

func (fs *fileSystem) StatFs(_ <-chan struct{}, in *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	return fs.with(in.NodeId, func(n *inode) error {
		var st syscall.Statfs_t
		err := syscall.Fstatfs(n.fd, &st)
		if now, _ := fs.troubler.State(); now.Full {
			st.Bfree, st.Bavail = 0, 0
		}
		out.FromStatfsT(&st)
		return err
	})
}

func (fs *fileSystem) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	out.SetTimeout(cacheTime)
	return fs.with(in.NodeId, func(n *inode) error { return n.stat(&out.Attr) })
}

func (fs *fileSystem) SetAttr(_ <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	out.SetTimeout(cacheTime)
	return fs.with(in.NodeId, func(n *inode) (err error) {
		if size, ok := in.GetSize(); ok {
			if _, err = fs.room(n, int64(size)); err == nil {
				err = n.truncate(int64(size))
			}
		}
		if uid, ok := in.GetUID(); ok && err == nil {
			err = unix.Fchownat(n.fd, "", int(uid), -1, unix.AT_EMPTY_PATH)
		}
		if gid, ok := in.GetGID(); ok && err == nil {
			err = unix.Fchownat(n.fd, "", -1, int(gid), unix.AT_EMPTY_PATH)
		}
		if mode, ok := in.GetMode(); ok && err == nil {
			err = unix.Chmod(n.path(), mode)
		}
		if in.Valid&(fuse.FATTR_ATIME|fuse.FATTR_MTIME) != 0 && err == nil {
			err = unix.UtimesNano(n.path(), times(in))
		}
		if err != nil {
			return err
		}
		return n.stat(&out.Attr)
	})
}

// times returns the argument of utimensat for a request.
func times(in *fuse.SetAttrIn) []unix.Timespec {
	times := []unix.Timespec{{Nsec: unix.UTIME_OMIT}, {Nsec: unix.UTIME_OMIT}}
	if t, ok := in.GetATime(); ok {
		times[0] = unix.NsecToTimespec(t.UnixNano())
	}
	if t, ok := in.GetMTime(); ok {
		times[1] = unix.NsecToTimespec(t.UnixNano())
	}
	return times
}
