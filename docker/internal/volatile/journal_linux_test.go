package volatile

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

// A rename without a sync leaves the old content or the new one, and never an empty file.
func TestRenameOrdersDataBeforeName(t *testing.T) {
	for model, outcomes := range map[system.Writeback]string{system.WritebackNone: "map[old:true]",
		system.WritebackOrdered: "map[new:true old:true]", system.WritebackPages: "map[new:true old:true]"} {
		r, seen := newRig(t, model, 1), map[string]bool{}
		for range 10 {
			r.synced("f", "old")
			r.ok(errors.Join(os.WriteFile(r.path("tmp"), []byte("new"), 0o644), os.Rename(r.path("tmp"), r.path("f"))))
			r.powerLoss()
			seen[string(r.read("f"))] = true
		}
		if got := fmt.Sprint(seen); got != outcomes {
			t.Errorf("%s: the file had %s, want %s", model, got, outcomes)
		}
	}
}

// The sync need not have anything to write. It covers mapped pages, but no write after the rename.
func TestAnySyncCommitsARename(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.synced("f", "old")
	clean, fd := r.synced("clean", ""), r.synced("tmp", "")
	r.write(fd, []byte("ne?"), 0)
	mem := r.mapped(fd, []byte("w"), 2)
	r.ok(errors.Join(os.Rename(r.path("tmp"), r.path("f")), mem.unmap(0), pwrite(fd, "later", 1), unix.Fdatasync(clean)))
	r.powerLoss()
	r.want("f", "new")
}

// A store with a volume for its log may never sync anything in its other volume after a rename.
func TestSyncOnAnotherDiskOfTheNodeCommits(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	at := t.TempDir()
	second, err := r.gate.Mount(t.TempDir(), at, system.WritebackNone, 1)
	r.ok(err)
	defer func() { r.ok(second.Close()) }()
	log, err := unix.Open(at+"/log", unix.O_CREAT|unix.O_WRONLY|unix.O_CLOEXEC, 0o644)
	r.ok(err)
	r.synced("epoch", "old")
	r.synced("tmp", "new")
	r.ok(errors.Join(os.Rename(r.path("tmp"), r.path("epoch")), unix.Fsync(log), unix.Close(log)))
	r.powerLoss()
	r.want("epoch", "new")
}

func TestFailedSyncCommitsNothing(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.synced("f", "old")
	log := r.synced("log", "")
	r.troubler.Set(Trouble{FailSyncs: true})
	r.ok(errors.Join(os.Remove(r.path("f")), pwrite(log, "new", 0)))
	r.fails("sync", unix.Fsync(log), unix.EIO)
	r.powerLoss()
	r.want("f", "old")
}

// The test calls the handlers itself, to deliver the close after a later request.
func TestLateReportOfClose(t *testing.T) {
	for closed, want := range map[uint64]string{1: "", 3: "new", 5: ""} {
		r := newRig(t, system.WritebackNone, 1)
		r.ok(os.WriteFile(r.path("f"), []byte("old"), 0o644))
		r.Sync()
		var e fuse.EntryOut
		var opened fuse.OpenOut
		r.fs.Lookup(nil, &fuse.InHeader{NodeId: fuse.FUSE_ROOT_ID}, "f", &e)
		request := func(number uint64) fuse.InHeader { return fuse.InHeader{NodeId: e.NodeId, Unique: 1<<40 + number} }
		r.awaitCloses(0)
		r.fs.Open(nil, &fuse.OpenIn{InHeader: request(0)}, &opened)
		r.fs.SetAttr(nil, &fuse.SetAttrIn{SetAttrInCommon: fuse.SetAttrInCommon{InHeader: request(2), Valid: fuse.FATTR_SIZE}}, &fuse.AttrOut{})
		r.fs.Write(nil, &fuse.WriteIn{InHeader: request(2)}, []byte("new"))
		r.fs.FsyncDir(nil, &fuse.FsyncIn{InHeader: request(4)})
		r.fs.Release(nil, &fuse.ReleaseIn{InHeader: request(closed), Fh: opened.Fh})
		r.powerLoss()
		r.want("f", want)
	}
}

// A power loss directly after syncfs keeps all before it, also if the calls follow each other closely.
func TestSyncfs(t *testing.T) {
	honoured.Store(true)
	defer honoured.Store(false)
	for _, model := range system.Writebacks {
		r := newRig(t, model, 1)
		for life := range 5 {
			name, text := fmt.Sprint(life), strings.Repeat("x", 1+10*life)
			fd, mappedFd := r.reopen(name, unix.O_CREAT|unix.O_WRONLY), r.reopen(name+"-mapped", unix.O_CREAT|unix.O_RDWR)
			r.ok(unix.Ftruncate(mappedFd, int64(len(text))))
			var mappings []mapping
			for i := range len(text) {
				mappings = append(mappings, r.mapped(mappedFd, []byte("x"), i))
				r.ok(errors.Join(pwrite(fd, "x", int64(i)), unix.Syncfs(fd)))
			}
			loss, err := r.PowerLoss()
			r.ok(errors.Join(err, r.server.WaitMount()))
			if loss.WholeSyncs == 0 {
				t.Errorf("%s, life %d: the loss counts no sync of the whole disk", model, life)
			}
			for _, mem := range mappings {
				r.ok(mem.unmap(0))
			}
			r.want(name, text)
			r.want(name+"-mapped", text)
		}
	}
}

// A failed fsync drops no page that an earlier syncfs has written.
func TestFailedSyncFollowsSyncfs(t *testing.T) {
	honoured.Store(true)
	defer honoured.Store(false)
	r := newRig(t, system.WritebackNone, 1)
	r.troubler.Set(Trouble{FailSyncs: true})
	const files = 30
	for i := range files {
		fd := r.reopen(fmt.Sprint(i), unix.O_CREAT|unix.O_WRONLY)
		r.ok(errors.Join(pwrite(fd, "x", 0), unix.Syncfs(fd)))
		_ = unix.Fsync(fd) // it may have nothing left to write
	}
	r.troubler.Set(Trouble{})
	r.powerLoss()
	for i := range files {
		r.want(fmt.Sprint(i), "x")
	}
}

// The tripwires are neither files of the node nor calls of it, and their turns sync nothing.
func TestWatchHasNoOtherEffect(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd := r.synced("f", "old")
	r.ok(r.syncfs(fd))
	honoured.Store(true)
	defer honoured.Store(false)
	r.write(fd, []byte("new"), 0)
	r.gate.Count(true)
	r.gate.Freeze()
	r.troubler.Set(Trouble{Stall: true, FailWrites: true})
	r.awaitSyncs()
	honoured.Store(false)
	if _, affected := r.troubler.State(); affected != 0 || r.gate.Census().Sites != nil || r.Written() != 6 {
		t.Errorf("%d affected calls, the census %+v, %d bytes written", affected, r.gate.Census(), r.Written())
	}
	r.gate.Thaw()
	if _, err := os.Stat(r.path(tripwireNames[0])); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("stat of a tripwire: %v", err)
	}
	r.powerLoss()
	r.want("f", "old")
}

// A disk that may have missed a sync must not drop data.
func TestPowerLossNeedsTheWatch(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.ok(r.watch.holder.Process.Kill())
	r.ok(unix.Waitid(unix.P_PID, r.watch.holder.Process.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil))
	if _, err := r.PowerLoss(); err == nil || !strings.Contains(err.Error(), "syncfs") {
		t.Errorf("got %v, want an error about syncfs", err)
	}
}
