package volatile

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

// rig is a mounted disk on a tmpfs of its own.
type rig struct {
	testing.TB
	*Disk
}

func newRig(t testing.TB, model system.Writeback, seed uint64) *rig {
	t.Helper()
	dev, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("FUSE is unavailable: %v", err)
	}
	dev.Close()
	r := &rig{TB: t}
	backing, at := t.TempDir(), t.TempDir()
	r.ok(os.Chmod(filepath.Dir(at), 0o755))
	err = unix.Mount("tmpfs", backing, "tmpfs", 0, "size=256m,mode=755,uid=1000,gid=1000")
	if errors.Is(err, os.ErrPermission) {
		t.Skipf("mounts need CAP_SYS_ADMIN: %v", err)
	}
	r.ok(err)
	t.Cleanup(func() { r.ok(unix.Unmount(backing, unix.MNT_DETACH)) })
	r.Disk, err = Mount(backing, at, model, seed)
	r.ok(err)
	t.Cleanup(func() { r.ok(r.Close()) })
	r.ok(r.server.WaitMount()) // switches off polling, by which a process blocks its own server
	return r
}

func (r *rig) ok(err error) {
	if err != nil {
		r.Helper()
		r.Fatal(err)
	}
}

func (r *rig) powerLoss() Loss {
	r.Helper()
	before := r.Unsynced()
	loss, err := r.PowerLoss()
	r.ok(err)
	r.ok(r.server.WaitMount())
	if after := r.Unsynced(); after != 0 || loss.Lost+loss.Kept != before {
		r.Fatalf("%+v with %d bytes unsynced before and %d after", loss, before, after)
	}
	return loss
}

// awaitCloses waits until the kernel has reported the close of all files but that many.
func (r *rig) awaitCloses(open int) {
	handles := func() int {
		r.fs.mu.Lock()
		defer r.fs.mu.Unlock()
		return len(r.fs.handles)
	}
	for deadline := time.Now().Add(time.Minute); handles() > open; {
		if time.Now().After(deadline) {
			r.Helper()
			r.Fatalf("%d files are still open, want %d", handles(), open)
		}
		_ = unix.Nanosleep(&unix.Timespec{Nsec: 1000}, nil) // time.Sleep takes a millisecond
	}
}

// The disks of tests ignore sync and syncfs, unless honoured is set. Otherwise another process could spoil a test.
var (
	honoured     atomic.Bool
	ignoredSyncs atomic.Int64
)

func init() {
	honour := onSync
	onSync = func(fs *fileSystem) {
		if honoured.Load() {
			honour(fs)
		} else {
			ignoredSyncs.Add(1)
		}
	}
}

// syncfs calls syncfs, and waits for its effect.
func (r *rig) syncfs(fd int) error {
	honoured.Store(true)
	defer honoured.Store(false)
	defer r.awaitSyncs()
	return unix.Syncfs(fd)
}

// awaitSyncs waits until each sync or syncfs has had its effect, which then covers no later change.
func (r *rig) awaitSyncs() {
	for range 2 { // the first turn may only see the call
		r.ok(r.watch.catchUp())
	}
}

func (r *rig) path(name string) string { return filepath.Join(r.at, name) }

func (r *rig) open(name string, flags int) int {
	r.Helper()
	fd, err := unix.Open(r.path(name), unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC|flags, 0o644)
	r.ok(err)
	return fd
}

func (r *rig) write(fd int, data []byte, at int) {
	if n, err := unix.Pwrite(fd, data, int64(at)); n != len(data) {
		r.Helper()
		r.Fatalf("wrote %d of %d bytes: %v", n, len(data), err)
	}
}

// read returns the content of a file, which must be the same in the backing directory.
func (r *rig) read(name string) []byte {
	r.Helper()
	got, err := os.ReadFile(r.path(name))
	r.ok(err)
	backed, err := os.ReadFile(filepath.Join(r.backing, name))
	r.ok(err)
	if string(got) != string(backed) {
		r.Fatalf("%s: the mount's %d bytes differ from the backing directory's %d", name, len(got), len(backed))
	}
	return got
}
