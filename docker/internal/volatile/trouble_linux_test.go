package volatile

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

func (r *rig) fails(what string, got error, want unix.Errno) {
	if !errors.Is(got, want) {
		r.Helper()
		r.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func pwrite(fd int, data string, at int64) error {
	_, err := unix.Pwrite(fd, []byte(data), at)
	return err
}

// awaitAffected waits until n calls have been affected.
func (r *rig) awaitAffected(n int64) {
	for _, affected := r.troubler.State(); affected < n; _, affected = r.troubler.State() {
		runtime.Gosched()
	}
}

func (r *rig) evicts(want ...LostFile) {
	if got, err := r.Evict(); err != nil || !slices.Equal(got, want) {
		r.Helper()
		r.Errorf("Evict: got %+v, %v, want %+v", got, err, want)
	}
}

// reopen returns a further descriptor of a file, which stays open until the test ends.
func (r *rig) reopen(name string, flags int) int {
	fd, err := unix.Open(r.path(name), flags|unix.O_CLOEXEC, 0o644)
	r.ok(err)
	r.Cleanup(func() { unix.Close(fd) })
	return fd
}

func TestFailedSyncReachesEveryDescriptor(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	first, second, reader := r.synced("f", "old"), r.reopen("f", unix.O_RDWR), r.reopen("f", unix.O_RDONLY)
	r.troubler.Set(Trouble{FailSyncs: true, Once: true})
	r.ok(pwrite(second, "new", 0))
	for _, fd := range []int{first, second, reader} {
		r.fails("first sync", unix.Fsync(fd), unix.EIO)
		r.ok(unix.Fsync(fd))
		r.ok(fsync(r.path("f"))) // opened after the failure
	}
}

func TestTruncatedDataStaysAway(t *testing.T) {
	for _, model := range system.Writebacks {
		r := newRig(t, model, 1)
		fd := r.synced("f", strings.Repeat("x", 2*pageSize))
		r.Sync()
		r.troubler.Set(Trouble{FailSyncs: true, Once: true})
		wipe := func() error {
			return errors.Join(unix.Ftruncate(fd, 0), unix.Ftruncate(fd, 2*pageSize), unix.Fsync(fd))
		}
		r.fails("first sync", wipe(), unix.EIO)
		r.ok(wipe())
		r.evicts()
		r.want("f", strings.Repeat("\x00", 2*pageSize))
	}
}

func TestFailedSync(t *testing.T) {
	for name, lose := range map[string]func(r *rig, fd int){
		"power loss": func(r *rig, _ int) { r.powerLoss() },
		"Evict":      func(r *rig, _ int) { r.evicts(LostFile{Path: "f", Bytes: 5}) },
		"close": func(r *rig, fd int) {
			r.ok(unix.Dup3(r.synced("other", ""), fd, unix.O_CLOEXEC))
			for r.Unsynced() > 0 { // the kernel reports the close later
				runtime.Gosched()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, system.WritebackNone, 1)
			fd := r.synced("f", "old")
			r.troubler.Set(Trouble{FailSyncs: true})
			r.write(fd, []byte("newer"), 0)
			r.fails("sync", unix.Fsync(fd), unix.EIO)
			r.ok(unix.Fsync(fd))
			r.troubler.Set(Trouble{})
			r.ok(unix.Fsync(fd))
			r.want("f", "newer")
			lose(r, fd)
			r.want("f", "old")
			if name == "close" {
				r.evicts(LostFile{Path: "f", Bytes: 5})
			}
			r.evicts()
		})
	}
}

// The stupid model has the content of the cache and of the disk, and a dirty bit for each page.
func TestFailedSyncsAgainstModel(t *testing.T) {
	for _, model := range system.Writebacks {
		r := newRig(t, model, 1)
		want := map[string][]byte{}
		for seed := range uint64(100) {
			name, draw := fmt.Sprint(seed), rand.New(rand.NewPCG(seed, 0))
			fd := r.synced(name, "")
			var cache, disk []byte
			grow := func(b []byte, size int) []byte { return append(b, make([]byte, max(0, size-len(b)))...) }
			for step := range 1 + draw.IntN(8) {
				dirty := map[int]bool{}
				for range 1 + draw.IntN(2) {
					at, data := draw.IntN(3*pageSize), bytes.Repeat([]byte{byte(step + 1)}, 1+draw.IntN(pageSize))
					r.write(fd, data, at)
					cache = grow(cache, at+len(data))
					copy(cache[at:], data)
					dirty[at/pageSize], dirty[(at+len(data)-1)/pageSize] = true, true
				}
				r.troubler.Set(Trouble{FailSyncs: draw.IntN(2) == 0})
				if unix.Fsync(fd) == nil {
					disk = grow(disk, len(cache))
					for p := range dirty {
						copy(disk[p*pageSize:], cache[p*pageSize:min(len(cache), (p+1)*pageSize)])
					}
				}
				r.ok(unix.Fsync(fd))
			}
			r.want(name, string(cache))
			want[name] = disk
		}
		r.troubler.Set(Trouble{})
		r.ok(fsync(r.at))
		if loss := r.powerLoss(); len(loss.Files) < len(want)/2 {
			t.Errorf("%s: only %d files lost bytes", model, len(loss.Files))
		}
		for name, disk := range want {
			r.want(name, string(disk))
		}
	}
}

// A store may cut its log back after a failed sync, and go on.
func TestTruncationRepairsAFailedSync(t *testing.T) {
	for _, model := range system.Writebacks {
		r := newRig(t, model, 1)
		fd := r.synced("f", "old")
		r.Sync()
		r.troubler.Set(Trouble{FailSyncs: true, Once: true})
		r.write(fd, bytes.Repeat([]byte("x"), 2*pageSize), 3)
		r.fails("sync", unix.Fsync(fd), unix.EIO)
		r.ok(errors.Join(unix.Ftruncate(fd, 3), pwrite(fd, "new", 3), unix.Fsync(fd)))
		r.powerLoss()
		r.want("f", "oldnew")
	}
}

func TestFailedWrite(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.ok(os.Mkdir(r.path("wal"), 0o755))
	log, other := r.reopen("wal/1.log", unix.O_CREAT|unix.O_WRONLY), r.synced("1.log", "old")
	r.ok(pwrite(log, "old", 0))
	r.troubler.Set(Trouble{FailWrites: true, Files: "wal/*.log"})
	r.fails("first write", pwrite(log, "new", 0), unix.EIO)
	r.fails("second write", pwrite(log, "new", 3), unix.EIO)
	r.ok(pwrite(other, "new", 3))
	r.want("wal/1.log", "old")
	r.troubler.Set(Trouble{FailWrites: true, Once: true})
	if _, n := r.troubler.State(); n != 2 {
		t.Errorf("%d calls were affected, want 2", n)
	}
	r.fails("first write", pwrite(other, "new", 6), unix.EIO)
	r.ok(pwrite(other, "new", 6))
}

// A mapping shows the bytes of an overwrite before the disk learns of it.
func TestReadableWriteFailsAtItsSync(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd := r.synced("f", "old")
	r.troubler.Set(Trouble{FailWrites: true})
	r.fails("direct write", pwrite(r.reopen("f", unix.O_RDWR|unix.O_DIRECT), "bad", 0), unix.EIO)
	r.want("f", "old")
	r.ok(pwrite(fd, "new", 0))
	r.fails("sync", unix.Fsync(fd), unix.EIO)
	r.want("f", "new")
}

func TestFullDiskKeepsReservations(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd := r.synced("f", "old")
	r.ok(unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, 3*pageSize))
	r.troubler.Set(Trouble{Full: true})
	r.ok(unix.Fallocate(fd, 0, 0, 2*pageSize))
	if n, err := unix.Pwrite(fd, make([]byte, 4*pageSize), 0); n != 3*pageSize {
		t.Errorf("a write across the reservation's end: got %d, %v, want three pages", n, err)
	}
	r.fails("write", pwrite(fd, "x", 3*pageSize), unix.ENOSPC)
	r.ok(unix.Ftruncate(fd, 9*pageSize))
}

func TestNoSpace(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd := r.synced("f", "old")
	r.troubler.Set(Trouble{Full: true})
	r.ok(pwrite(fd, "newer", 0))
	if n, err := unix.Pwrite(fd, []byte("torn"), pageSize-2); n != 2 || err != nil {
		t.Errorf("a write across the last page's end: got %d, %v, want 2", n, err)
	}
	for what, err := range map[string]error{
		"write": pwrite(fd, "x", pageSize), "fallocate": unix.Fallocate(fd, 0, 0, pageSize+1),
		"create": os.WriteFile(r.path("g"), nil, 0o644), "mkdir": os.Mkdir(r.path("g"), 0o755),
		"link": os.Link(r.path("f"), r.path("g")), "symlink": os.Symlink("f", r.path("g")),
	} {
		r.fails(what, err, unix.ENOSPC)
	}
	_, before := r.troubler.State()
	var st unix.Statfs_t
	if r.ok(unix.Statfs(r.at, &st)); st.Bavail != 0 || st.Bfree != 0 || st.Blocks == 0 {
		t.Errorf("statfs: %+v", st)
	}
	if _, after := r.troubler.State(); after == before {
		t.Error("statfs does not count as an affected call")
	}
	r.ok(errors.Join(unix.Fsync(fd), os.Rename(r.path("f"), r.path("g")), unix.Ftruncate(fd, 5)))
	r.troubler.Set(Trouble{})
	r.ok(pwrite(fd, strings.Repeat("x", pageSize), 5))
}

func TestHeldSync(t *testing.T) {
	for _, held := range []Trouble{{Stall: true}, {Delay: time.Hour}} {
		r := newRig(t, system.WritebackNone, 1)
		const files = 20 // more than the server has readers
		var fds []int
		for i := range files {
			fds = append(fds, r.synced(fmt.Sprint(i), "old"))
		}
		done := make(chan error)
		hold := func(content string, affected int64) {
			r.troubler.Set(held)
			for _, fd := range fds {
				r.write(fd, []byte(content), 0)
				go func() { done <- unix.Fsync(fd) }()
			}
			r.awaitAffected(affected)
			r.ok(os.WriteFile(r.path("other"), []byte(content), 0o644))
			select {
			case err := <-done:
				t.Fatalf("%+v: a sync has returned %v", held, err)
			default:
			}
		}
		hold("new", files)
		r.troubler.Set(Trouble{Delay: time.Millisecond})
		for range files {
			r.ok(<-done)
		}
		hold("bad", 2*files)
		r.powerLoss()
		for i := range files {
			if <-done == nil {
				t.Errorf("%+v: a sync succeeds at a power loss", held)
			}
			r.want(fmt.Sprint(i), "new")
		}
	}
}

func TestSlowSyncSucceedsAfterReopen(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.ok(r.Close())
	r.ok(r.Reopen())
	r.ok(r.server.WaitMount())
	fd := r.synced("f", "old")
	r.troubler.Set(Trouble{Delay: time.Millisecond})
	r.ok(unix.Fsync(fd))
}

func TestFullDiskHasNoSpaceForHoles(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	readable, blind := r.synced("f", "old"), r.reopen("g", unix.O_CREAT|unix.O_WRONLY)
	r.ok(unix.Fallocate(blind, 0, 0, pageSize))
	r.troubler.Set(Trouble{Full: true})
	for _, fd := range []int{readable, blind} {
		r.ok(errors.Join(unix.Ftruncate(fd, 3*pageSize), pwrite(fd, "new", 0), unix.Fsync(fd)))
	}
	r.fails("write", pwrite(blind, "x", pageSize), unix.ENOSPC)
	r.ok(pwrite(readable, "x", pageSize))
	r.fails("sync", unix.Fsync(readable), unix.EIO)

	r.troubler.Set(Trouble{Full: true, Files: "g"})
	var st unix.Statfs_t
	if r.ok(unix.Statfs(r.at, &st)); st.Bavail == 0 {
		t.Error("statfs shows no space, although only one file lacks it")
	}
}

func TestRenameHidesNoFailedSync(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.synced("f", "old")
	fd := r.synced("tmp", "")
	r.troubler.Set(Trouble{FailSyncs: true, Once: true})
	r.ok(errors.Join(pwrite(fd, "new", 0), os.Rename(r.path("tmp"), r.path("f"))))
	r.fails("sync", unix.Fsync(fd), unix.EIO)
}

// A program that relies on the rename and a sync of the directory sees no error, and so must lose only its later writes.
func TestRenameSyncsWhileSyncsFail(t *testing.T) {
	for _, later := range []string{"", "more"} {
		r := newRig(t, system.WritebackNone, 1)
		r.synced("f", "old")
		fd := r.synced("tmp", "")
		r.troubler.Set(Trouble{FailSyncs: true, Once: true})
		r.ok(errors.Join(pwrite(fd, "new", 0), os.Rename(r.path("tmp"), r.path("f"))))
		r.troubler.Set(Trouble{})
		r.ok(errors.Join(pwrite(fd, later, 3), fsync(r.at)))
		r.powerLoss()
		r.want("f", "new")
	}
}

// A program that repeats its write after a failed sync may rely on the rename that follows.
func TestEvictionKeepsRenamedData(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.synced("f", "old")
	fd := r.synced("tmp", "")
	r.troubler.Set(Trouble{FailSyncs: true})
	r.ok(pwrite(fd, "new", 0))
	r.fails("sync", unix.Fsync(fd), unix.EIO)
	r.ok(errors.Join(pwrite(fd, "new", 0), os.Rename(r.path("tmp"), r.path("f"))))
	r.troubler.Set(Trouble{})
	_, err := r.Evict()
	r.ok(err)
	r.want("f", "new")
}
