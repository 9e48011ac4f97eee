package volatile

import (
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// Open returns a new handle. All handles of a file share the inode's descriptor and log.
func (fs *fileSystem) Open(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	return fs.with(in.NodeId, func(n *inode) error {
		if out.OpenFlags = fuse.FOPEN_NOFLUSH; !n.stale || n.opens > 0 {
			out.OpenFlags |= fuse.FOPEN_KEEP_CACHE
		} else {
			n.stale = false
		}
		n.opens++
		h := &handle{reads: in.Flags&unix.O_ACCMODE != unix.O_WRONLY, failedSyncs: n.failedSyncs}
		if h.reads {
			n.readers++
		}
		fs.lastID++
		out.Fh, fs.handles[fs.lastID] = fs.lastID, h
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
		size, err = fs.writeFile(n, in, data)
		if size > 0 && in.WriteFlags&fuse.WRITE_CACHE == 0 {
			return nil // A short write. For mapped pages, the kernel would take it for a whole one.
		}
		return err
	})
	fs.written.Add(size)
	return uint32(size), status
}

// readableEarly reports whether processes can read the bytes of a write before it is answered. The
// kernel copies a buffered write to its cache before it sends the request (fuse_fill_write_pages).
// It extends the file only after the answer, so the bytes of an append are out of reach.
func (fs *fileSystem) readableEarly(n *inode, in *fuse.WriteIn) bool {
	buffered := in.Flags&unix.O_DIRECT == 0 && in.WriteFlags&fuse.WRITE_CACHE == 0
	if !buffered {
		return false
	}
	size, err := n.size()
	return err == nil && int64(in.Offset) < size
}

// Fsync reports a failed sync once to each handle that was open at the time, as Linux does
// (file_check_and_advance_wb_err). It still writes the changes that were made since the failure.
func (fs *fileSystem) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	if status := fs.holdSync(cancel, in.NodeId); !status.Ok() {
		return status
	}
	return fs.commitOthers(fs.with(in.NodeId, func(n *inode) error {
		h := fs.handles[in.Fh]
		fs.syncFile(n)
		if h.failedSyncs != n.failedSyncs {
			h.failedSyncs = n.failedSyncs
			return unix.EIO
		}
		if fs.journaled {
			fs.commit(in.Unique)
		}
		return nil
	}))
}

func (fs *fileSystem) Fallocate(_ <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	return fs.with(in.NodeId, func(n *inode) error {
		from, to := int64(in.Offset), int64(in.Offset+in.Length)
		if in.Mode != punchHole {
			if _, err := fs.room(n, from, to); err != nil {
				return err
			}
		}
		switch in.Mode {
		case 0:
			fs.resizing(n)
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
		if fs.troubler.showsFull() {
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
			fs.resizing(n)
			err = n.truncate(int64(size))
			if err == nil && size == 0 && fs.journaled {
				n.emptied = in.Unique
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
