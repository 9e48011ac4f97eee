package volatile

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

// Disk is a mounted file system. Its methods may be called concurrently.
type Disk struct {
	backing, at string
	model       system.Writeback
	written     atomic.Int64
	gate        *Gate

	mu       sync.Mutex
	rand     *rand.Rand
	troubler *Troubler
	fs       *fileSystem  // of the latest mount
	server   *fuse.Server // nil while unmounted
	watch    *syncWatch   // of the latest mount
}

// Loss is the effect of a power loss. Lost and Kept add up to what Unsynced returned before.
type Loss struct {
	Files      []LostFile
	Lost, Kept int64 // unsynced bytes
	Names      []LostName
	WholeSyncs int // calls of sync or syncfs that have made data durable since the previous power loss
}

// Mount shows the directory backing at the directory at. The content of backing counts as synced.
// Until Close, others may read backing but must not change it.
//
// The process needs /dev/fuse, /proc, and the capabilities SYS_ADMIN, DAC_OVERRIDE, CHOWN, FOWNER
// and FSETID. It starts a copy of its executable for each mount.
// It should not use at itself: killed while it waits for its own answer, it never exits.
// SYS_ADMIN is for mounting, DAC_OVERRIDE for the node's files, and the others for owners, modes, times and setgid
// bits.
func Mount(backing, at string, model system.Writeback, seed uint64) (*Disk, error) {
	return new(Gate).Mount(backing, at, model, seed)
}

// Mount is like the function Mount, for a disk behind g.
func (g *Gate) Mount(backing, at string, model system.Writeback, seed uint64) (*Disk, error) {
	if model.Doc() == "" {
		return nil, fmt.Errorf("mount %s: writeback is %q, want one of %v", at, model, system.Writebacks)
	}
	d := &Disk{backing: backing, at: at, model: model, gate: g, troubler: &Troubler{}, rand: rand.New(rand.NewPCG(seed, 0))}
	if err := d.mount(); err != nil {
		return nil, err
	}
	return d, nil
}

// PowerLoss undoes the unsynced changes that the model loses, and mounts the disk anew. Descriptors
// and bind mounts from before are dead afterwards. After an error the disk is unusable.
func (d *Disk) PowerLoss() (Loss, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.server == nil {
		return Loss{}, fmt.Errorf("power loss at %s: the disk is closed", d.at)
	}
	if err := d.watch.catchUp(); err != nil {
		return Loss{}, fmt.Errorf("power loss at %s: %w", d.at, err)
	}
	if err := d.unmount(); err != nil {
		return Loss{}, err
	}
	inodes := d.fs.stop()
	defer closeAll(inodes)
	for _, n := range inodes {
		n.syncPostponed()
	}
	safe := func(n *inode) bool { return !d.fs.atStake(n) }
	unsynced, before := slices.DeleteFunc(slices.Clone(inodes), safe), int64(0)
	for _, n := range unsynced {
		before += n.unsynced()
	}
	writesBack := d.fs.cutJournal(d.rand)
	unsynced = slices.DeleteFunc(unsynced, safe)
	d.fs.commitReplacements(unsynced)
	names := d.fs.lostNames()
	loss, err := d.lose(unsynced, writesBack)
	if err == nil {
		loss.Names, loss.Kept, loss.WholeSyncs = names, before-loss.Lost, d.fs.wholeSyncs
		err = d.fs.undoNames(d.backing)
	}
	if err != nil {
		return Loss{}, fmt.Errorf("power loss at %s: %w", d.at, err)
	}
	return loss, d.mount()
}

// lose applies the logs. If writesBack is true, the model may spare a part of them. A full backing directory
// may have room for a truncated file only after the other files have shrunk, so a file has two attempts.
func (d *Disk) lose(inodes []*inode, writesBack bool) (loss Loss, err error) {
	var again []*inode
	files := map[string]LostFile{} // a file has the same path as one that it has replaced
	for _, n := range inodes {
		if n.failed != nil {
			n.doomFailed() // after a failed sync, no change survives
		} else if writesBack {
			n.writeBack(d.rand)
		}
		lost := n.unsynced()
		if lost > 0 {
			path := d.fs.relative(n)
			files[path] = LostFile{path, files[path].Bytes + lost, files[path].Renamed || n.renamed}
		}
		loss.Lost += lost
		if n.undo() != nil {
			again = append(again, n)
		}
	}
	for _, n := range again {
		if err := n.undo(); err != nil {
			return Loss{}, fmt.Errorf("restore %s: %w", n.name(), err)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		loss.Files = append(loss.Files, files[path])
	}
	return loss, nil
}

// Unsynced returns the bytes written to files or cut from them since their last fsync. A byte that
// was written twice counts twice. Removed files count only if a power loss brings them back.
func (d *Disk) Unsynced() (bytes int64) {
	d.each(func(n *inode) {
		if d.fs.atStake(n) && !n.postponed {
			bytes += n.unsynced()
		}
	})
	return bytes
}

// Written returns the number of bytes written since Mount, whether they were synced or not.
// Changes of a mapping count once the kernel has written them back.
func (d *Disk) Written() int64 { return d.written.Load() }

// Sync makes all changes so far durable, as after a long idle time.
func (d *Disk) Sync() {
	var ids []uint64
	var server *fuse.Server
	d.each(func(n *inode) { ids, server = append(ids, n.id), d.server })
	// Changes of mappings are still in the kernel, which writes a file's pages back before it
	// drops them. Its writes need the locks. An error means that it has forgotten the file.
	for _, id := range ids {
		_ = server.InodeNotify(id, 0, 0)
	}
	d.each(func(n *inode) {
		n.failed = nil
		n.sync()
		d.fs.commit(0)
	})
}

// Close unmounts the disk, even if it is in use. The backing directory keeps unsynced data.
func (d *Disk) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.server == nil {
		return nil
	}
	err := d.unmount()
	d.gate.Release(0)
	closeAll(d.fs.stop())
	return err
}

func (d *Disk) each(visit func(*inode)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fs.mu.Lock()
	defer d.fs.mu.Unlock()
	for _, n := range d.fs.byID {
		visit(n)
	}
	d.fs.sweep()
}

func (d *Disk) mount() error {
	fs, err := newFileSystem(d.backing, d.model)
	if err != nil {
		return fmt.Errorf("mount %s: open %s: %w", d.at, d.backing, err)
	}
	fs.written, fs.gate, fs.troubler = &d.written, d.gate, d.troubler
	if d.fs != nil {
		fs.evicted = d.fs.evicted
	}
	watch := newSyncWatch(d.gate.guard(fs, fs), fs)
	server, err := fuse.NewServer(watch, d.at, &fuse.MountOptions{
		Name:                     "volatile",
		DirectMountStrict:        true,
		AllowOther:               true,
		Options:                  []string{"default_permissions"},
		MaxBackground:            12,
		ExplicitDataCacheControl: true,
		DisableXAttrs:            true,
		DisableReadDirPlus:       true,
		DisableSplice:            true,
	})
	if err != nil {
		closeAll(fs.stop())
		return fmt.Errorf("mount %s: %w (needs that directory, /dev/fuse and CAP_SYS_ADMIN)", d.at, err)
	}
	fs.server = server
	d.gate.noteMount(d, fs)
	go server.Serve()
	d.fs, d.server, d.watch = fs, server, watch
	if err := watch.start(d.at); err != nil {
		err = errors.Join(err, d.unmount())
		closeAll(fs.stop())
		return fmt.Errorf("mount %s: %w", d.at, err)
	}
	return nil
}

// unmount ends the server by MNT_FORCE, even if another namespace still has the mount. A user
// namespace may forbid that flag; the server then ends with the last user of the mount.
func (d *Disk) unmount() error {
	err := unix.Unmount(d.at, unix.MNT_DETACH|unix.MNT_FORCE)
	if errors.Is(err, unix.EPERM) {
		err = unix.Unmount(d.at, unix.MNT_DETACH)
	}
	if err != nil {
		return fmt.Errorf("unmount %s: %w", d.at, err)
	}
	d.server = nil
	d.watch.stop()
	return nil
}
