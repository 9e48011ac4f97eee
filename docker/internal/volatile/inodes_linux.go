package volatile

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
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
	journaled          bool          // any sync commits the names and sizes, see commit; false in the strict model
	written            *atomic.Int64 // bytes, also those of earlier mounts
	root               *inode
	gate               *Gate
	stopped            chan struct{} // closed by stop

	mu       sync.Mutex
	server   *fuse.Server
	troubler *Troubler
	names    unsyncedNames
	released []*inode                   // may have lost their last use during this request
	lastID   uint64                     // of inodes and handles
	byID     map[uint64]*inode          // by the kernel's node ID
	byIno    map[uint64]*inode          // by the number in the backing file system
	listings map[uint64][]fuse.DirEntry // by directory handle
	handles  map[uint64]*handle         // the open files
	evicted  map[string]int64           // bytes of failed syncs that were dropped since the last Disk.Evict, by path

	uncommitted map[*inode]bool // may have flushed changes, or a new size
	committed   uint64          // number of the latest request that has caused a commit
	wholeSyncs  int             // how often syncAll has made data durable
}

// inode is a backing inode that the kernel knows or that has unsynced changes. Its descriptor
// follows it through rename and unlink, and prevents the reuse of its number.
type inode struct {
	file
	id, ino uint64
	lookups uint64 // references of the kernel
	opens   int    // open files of the kernel
	stale   bool   // the kernel may cache other content than the file has

	readers     int // open files through which a process can read or map it
	failedSyncs int // how often a sync has left pages unwritten

	emptied uint64 // number of the request that has truncated the file to zero since its last close; 0: none
}

// A handle is an open file of the kernel. Duplicates of a descriptor share it.
type handle struct {
	reads       bool
	failedSyncs int // of the inode, at the opening or the last sync
}

func newFileSystem(backing string, model system.Writeback) (*fileSystem, error) {
	fd, err := unix.Open(backing, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		unix.Close(fd)
		return nil, err
	}
	root := &inode{file: file{fd: fd}, id: fuse.FUSE_ROOT_ID, ino: st.Ino, lookups: 1}
	return &fileSystem{
		RawFileSystem: fuse.NewDefaultRawFileSystem(),
		model:         model,
		journaled:     model != system.WritebackStrict,
		root:          root,
		stopped:       make(chan struct{}),
		names:         newUnsyncedNames(),
		lastID:        root.id,
		byID:          map[uint64]*inode{root.id: root},
		byIno:         map[uint64]*inode{},
		listings:      map[uint64][]fuse.DirEntry{},
		handles:       map[uint64]*handle{},
		evicted:       map[string]int64{},
		uncommitted:   map[*inode]bool{},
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
	defer fs.sweep()
	return fuse.ToStatus(serve(n))
}

// release closes n at the end of the request, unless the kernel or a power loss needs it then.
func (fs *fileSystem) release(n *inode) { fs.released = append(fs.released, n) }

// sweep closes the released inodes that nothing needs.
func (fs *fileSystem) sweep() {
	for _, n := range fs.released {
		if fs.byID[n.id] == n && n.lookups == 0 && !fs.atStake(n) && !fs.names.need(n) {
			delete(fs.byID, n.id)
			delete(fs.byIno, n.ino)
			delete(fs.uncommitted, n)
			unix.Close(n.fd)
		}
	}
	fs.released = nil
}

// stop makes all later requests fail. It hands the inodes over to the caller, oldest first.
func (fs *fileSystem) stop() []*inode {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	inodes := slices.SortedFunc(maps.Values(fs.byID), func(a, b *inode) int { return cmp.Compare(a.id, b.id) })
	fs.byID, fs.byIno = nil, nil
	close(fs.stopped)
	return inodes
}

func closeAll(inodes []*inode) {
	for _, n := range inodes {
		unix.Close(n.fd)
	}
}

// find returns the inode that has the name in dir.
func (fs *fileSystem) find(dir *inode, name string) (*inode, error) {
	var st unix.Stat_t
	if err := unix.Fstatat(dir.fd, name, &st, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return nil, err
	}
	n := fs.byIno[st.Ino]
	if n == nil {
		access := unix.O_PATH
		if st.Mode&unix.S_IFMT == unix.S_IFREG {
			access = unix.O_RDWR
		}
		fd, err := unix.Openat(dir.fd, name, access|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		if err != nil {
			return nil, err
		}
		fs.lastID++
		n = &inode{file: file{fd: fd, model: fs.model, journaled: fs.journaled}, id: fs.lastID, ino: st.Ino}
		fs.byID[n.id], fs.byIno[n.ino] = n, n
	}
	return n, nil
}

// enter gives the kernel a reference to the inode that has the name in dir.
func (fs *fileSystem) enter(dir *inode, name string, out *fuse.EntryOut) error {
	n, err := fs.find(dir, name)
	if err != nil {
		return err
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
		n.lookups -= lookups
		fs.release(n)
		return nil
	})
}

// atStake reports whether n has changes that are not durable, and a name now or after a power loss.
func (fs *fileSystem) atStake(n *inode) bool {
	return (len(n.log) > 0 || n.failed != nil) && (!n.removed() || len(fs.names.byDurable[n.ino]) > 0)
}

// removed reports whether n has no name.
func (n *inode) removed() bool {
	var a fuse.Attr
	return n.stat(&a) == nil && a.Nlink == 0
}

func (n *inode) stat(out *fuse.Attr) error {
	var st syscall.Stat_t
	err := syscall.Fstat(n.fd, &st)
	out.FromStat(&st)
	return err
}

// path returns a path to n for the system calls that refuse an O_PATH descriptor.
func (n *inode) path() string { return fdPath(n.fd) }

func fdPath(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

// relative returns the latest path of n within the disk. That of the root is "".
func (fs *fileSystem) relative(n *inode) string {
	name := strings.TrimPrefix(strings.TrimPrefix(n.name(), fs.root.name()), "/")
	return strings.TrimSuffix(name, " (deleted)")
}

// name returns a path of n for messages.
func (n *inode) name() string {
	name, _ := os.Readlink(n.path())
	return cmp.Or(name, n.path())
}
