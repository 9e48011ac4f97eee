package volatile

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

// cacheTime is how long the kernel may cache names and attributes. All changes pass through it.
const cacheTime = time.Hour

// fileSystem serves one mount, one request at a time.
type fileSystem struct {
	fuse.RawFileSystem // answers ENOSYS, upon which the kernel uses its generic code
	model              system.Writeback
	written            *atomic.Int64 // bytes, also those of earlier mounts

	mu       sync.Mutex
	lastID   uint64                     // of inodes and directory handles
	byID     map[uint64]*inode          // by the kernel's node ID
	byIno    map[uint64]*inode          // by the number in the backing file system
	listings map[uint64][]fuse.DirEntry // by directory handle
}

// inode is a backing inode that the kernel knows or that has unsynced changes. Its descriptor
// follows it through rename and unlink, and prevents the reuse of its number.
type inode struct {
	file
	id, ino uint64
	lookups uint64 // references of the kernel
}

func newFileSystem(backing string, model system.Writeback) (*fileSystem, error) {
	fd, err := unix.Open(backing, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	root := &inode{file: file{fd: fd}, id: fuse.FUSE_ROOT_ID, lookups: 1}
	return &fileSystem{
		RawFileSystem: fuse.NewDefaultRawFileSystem(),
		model:         model,
		lastID:        root.id,
		byID:          map[uint64]*inode{root.id: root},
		byIno:         map[uint64]*inode{},
		listings:      map[uint64][]fuse.DirEntry{},
	}, nil
}

// with serves a request about the inode id.
func (fs *fileSystem) with(id uint64, serve func(*inode) error) fuse.Status {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	n := fs.byID[id]
	if n == nil {
		return fuse.EIO
	}
	return fuse.ToStatus(serve(n))
}

// stop makes all later requests fail. It hands the inodes over to the caller, oldest first.
func (fs *fileSystem) stop() []*inode {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	inodes := slices.SortedFunc(maps.Values(fs.byID), func(a, b *inode) int { return cmp.Compare(a.id, b.id) })
	fs.byID, fs.byIno = nil, nil
	return inodes
}

func closeAll(inodes []*inode) {
	for _, n := range inodes {
		unix.Close(n.fd)
	}
}

// enter gives the kernel a reference to the inode that has the name in dir.
func (fs *fileSystem) enter(dir *inode, name string, out *fuse.EntryOut) error {
	var st unix.Stat_t
	if err := unix.Fstatat(dir.fd, name, &st, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return err
	}
	n := fs.byIno[st.Ino]
	if n == nil {
		access := unix.O_PATH
		if st.Mode&unix.S_IFMT == unix.S_IFREG {
			access = unix.O_RDWR
		}
		fd, err := unix.Openat(dir.fd, name, access|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		fs.lastID++
		n = &inode{file: file{fd: fd, model: fs.model}, id: fs.lastID, ino: st.Ino}
		fs.byID[n.id], fs.byIno[n.ino] = n, n
	}
	n.lookups++
	out.NodeId = n.id
	out.SetEntryTimeout(cacheTime)
	out.SetAttrTimeout(cacheTime)
	return n.stat(&out.Attr)
}

func (fs *fileSystem) Lookup(_ <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	return fs.with(in.NodeId, func(dir *inode) error { return fs.enter(dir, name, out) })
}

func (fs *fileSystem) Forget(id, lookups uint64) {
	fs.with(id, func(n *inode) error {
		if n.lookups -= lookups; n.lookups > 0 || n.atStake() {
			return nil
		}
		delete(fs.byID, n.id)
		delete(fs.byIno, n.ino)
		return unix.Close(n.fd)
	})
}

// atStake reports whether n has unsynced changes and a name.
func (n *inode) atStake() bool {
	var a fuse.Attr
	return len(n.log) > 0 && (n.stat(&a) != nil || a.Nlink > 0)
}

func (n *inode) stat(out *fuse.Attr) error {
	var st syscall.Stat_t
	err := syscall.Fstat(n.fd, &st)
	out.FromStat(&st)
	return err
}

// path returns a path to n for the system calls that refuse an O_PATH descriptor.
func (n *inode) path() string { return "/proc/self/fd/" + strconv.Itoa(n.fd) }

// name returns a path of n for messages.
func (n *inode) name() string {
	name, _ := os.Readlink(n.path())
	return cmp.Or(name, n.path())
}
