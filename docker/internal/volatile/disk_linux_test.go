package volatile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

func TestWhatSyncs(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	data := bytes.Repeat([]byte("x"), pageSize)
	for _, test := range []struct {
		name    string
		flags   int
		then    func(fd int) error
		durable bool
	}{
		{"close", 0, nil, false},
		{"O_DIRECT", unix.O_DIRECT, nil, false},
		{"O_DIRECT and O_DSYNC", unix.O_DIRECT | unix.O_DSYNC, nil, true},
		{"O_SYNC", unix.O_SYNC, nil, true},
		{"RWF_DSYNC", 0, func(fd int) error { _, err := unix.Pwritev2(fd, [][]byte{data}, 0, unix.RWF_DSYNC); return err }, true},
		{"MS_ASYNC", 0, func(fd int) error { r.store(fd, data, 0, unix.MS_ASYNC); return nil }, false},
		{"sync_file_range", 0, func(fd int) error { return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT) }, false},
		{"fsync of the directory", 0, func(int) error { return fsync(r.at) }, false},
		{"syncfs", 0, r.syncfs, true},
		{"Disk.Sync", 0, func(int) error { r.Sync(); return nil }, true},
	} {
		fd := r.open(test.name, test.flags)
		r.ok(fsync(r.at))
		r.write(fd, data, 0)
		if test.then != nil {
			r.ok(test.then(fd))
		}
		r.ok(unix.Close(fd))
		r.powerLoss()
		if got := r.read(test.name); bytes.Equal(got, data) != test.durable {
			t.Errorf("%s: %d bytes survive, want durable: %v", test.name, len(got), test.durable)
		}
	}
}

func (r *rig) want(name, want string) {
	r.Helper()
	if got := r.read(name); string(got) != want {
		r.Errorf("%s has %d bytes %.20q, want %d bytes %.20q", name, len(got), got, len(want), want)
	}
}

// synced returns a descriptor of a new file, which stays open until the test ends.
func (r *rig) synced(name, content string) int {
	fd := r.open(name, 0)
	r.Cleanup(func() { unix.Close(fd) })
	r.write(fd, []byte(content), 0)
	r.ok(unix.Fsync(fd))
	return fd
}

func TestLoss(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.synced("clean", "abc")
	r.write(r.synced("written", "abc"), []byte("12345"), 1)
	r.write(r.synced("removed", "abc"), []byte("12345"), 1)
	r.ok(os.Remove(r.path("removed")))
	r.ok(unix.Ftruncate(r.synced("cut", "abc"), 1))
	if got, want := r.powerLoss(), (Loss{Files: []LostFile{{Path: "cut", Bytes: 2}, {Path: "written", Bytes: 5}}, Lost: 7}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestReplacementByRename(t *testing.T) {
	for model, want := range map[system.Writeback]string{
		system.WritebackNone: "old", system.WritebackStrict: "",
	} {
		t.Run(string(model), func(t *testing.T) {
			r := newRig(t, model, 1)
			replaced := r.synced("f", "old")
			r.Sync()
			r.write(replaced, []byte("bad"), 0)
			fd := r.synced("tmp", "")
			r.write(fd, []byte("ne?"), 0)
			mem := r.mapped(fd, []byte("w"), 2)
			r.ok(errors.Join(os.Rename(r.path("tmp"), r.path("f")), mem.unmap(0)))
			lost := r.powerLoss().Files
			r.want("f", want)
			if len(lost) != 1 || lost[0].Path != "f" || !lost[0].Renamed {
				t.Errorf("the lost files are %+v", lost)
			}
		})
	}
}

func TestAlignedWritesTear(t *testing.T) {
	const files, pages = 60, 4
	r := newRig(t, system.WritebackOrdered, 1)
	for i := range files {
		r.write(r.synced(fmt.Sprint(i), strings.Repeat("o", pages*pageSize)), bytes.Repeat([]byte("n"), pages*pageSize), 0)
	}
	r.powerLoss()
	kept := map[int]int{}
	for i := range files {
		kept[bytes.Count(r.read(fmt.Sprint(i)), []byte("n"))]++
	}
	if len(kept) != pages+1 {
		t.Errorf("files by surviving bytes: %v, want %d outcomes", kept, pages+1)
	}
}

func TestUnsyncedMapping(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd := r.synced("f", "old")
	r.store(fd, []byte("new"), 0, unix.MS_ASYNC)
	r.ok(unix.Close(r.open("f", 0)))
	r.want("f", "new")
	r.powerLoss()
	r.want("f", "old")
}

func TestSyncCoversAMapping(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	mem := r.mapped(r.synced("f", "old"), []byte("new"), 0)
	r.Sync()
	r.ok(mem.unmap(0))
	r.powerLoss()
	r.want("f", "new")
}

func TestWrittenCountsAcrossPowerLosses(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.write(r.synced("a", "abc"), []byte("12345"), 1)
	r.powerLoss()
	r.synced("b", "de")
	if got := r.Written(); got != 10 {
		t.Errorf("%d bytes written, want 10", got)
	}
}

func TestLateWrites(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	var started, ended sync.WaitGroup
	for i := range 4 {
		fd := r.synced(fmt.Sprint(i), "old")
		started.Add(1)
		ended.Go(func() {
			_, err := unix.Pwrite(fd, []byte("late"), 0)
			started.Done()
			for err == nil {
				_, err = unix.Pwrite(fd, []byte("late"), 0)
			}
		})
	}
	started.Wait()
	old := r.server
	_, err := r.PowerLoss()
	r.ok(err)
	r.ok(r.server.WaitMount())
	ended.Wait()
	for i := range 4 {
		r.want(fmt.Sprint(i), "old")
	}
	old.Wait()
}

// The kernel forgets inodes when memory is short. Their logs must stay, other inodes must go.
func TestForget(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	for _, name := range []string{"clean", "dirty", "removed"} {
		var e fuse.EntryOut
		root := fuse.InHeader{NodeId: fuse.FUSE_ROOT_ID}
		r.fs.Mknod(nil, &fuse.MknodIn{InHeader: root, Mode: unix.S_IFREG | 0o644}, name, &e)
		if name != "clean" {
			r.fs.Write(nil, &fuse.WriteIn{InHeader: fuse.InHeader{NodeId: e.NodeId}}, []byte("new"))
		}
		r.fs.Unlink(nil, &root, "removed")
		r.fs.Forget(e.NodeId, 1)
		if held := r.fs.with(e.NodeId, func(*inode) error { return nil }).Ok(); held != (name == "dirty") {
			t.Errorf("%s is held: %v", name, held)
		}
	}
	r.ok(fsync(r.path("dirty")))
	r.powerLoss()
	r.want("dirty", "new")
}

func TestLocks(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	for name, lock := range map[string]func(int) error{
		"flock": func(fd int) error { return unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB) },
		"OFD": func(fd int) error {
			return unix.FcntlFlock(uintptr(fd), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
		},
	} {
		first, second := r.open(name, 0), r.synced(name, "")
		r.ok(lock(first))
		if err := lock(second); !errors.Is(err, unix.EAGAIN) {
			t.Errorf("second %s: got %v, want EAGAIN", name, err)
		}
		r.ok(unix.Close(first))
		r.ok(lock(second))
	}
}

func TestSocket(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	r.ok(err)
	defer unix.Close(fd)
	addr := &unix.SockaddrUnix{Name: r.path("s")}
	r.ok(unix.Bind(fd, addr))
	r.ok(os.Chmod(addr.Name, 0o777))
	r.ok(unix.Sendto(fd, []byte("x"), 0, addr))
	r.ok(fsync(r.at))
	r.powerLoss()
	r.ok(os.Remove(addr.Name))
}

// A user's script must print the same on the disk as on a plain tmpfs.
func TestLikeTmpfs(t *testing.T) {
	const script = `cd "$0"; umask 002
mkdir d sgid/d many; echo a >f; echo b >sgid/f; ln -s f l; ln f d/h; mkfifo p; mv d e; rmdir e
(umask 777; echo c >locked); cat locked private l; chown 0 f; chmod 777 private
echo d >suid; chmod 4755 suid; echo e >>suid; echo 'echo runs' >x; chmod +x x; ./x
touch -d @1000 f; touch -h -d @2000 l; touch -a f; stat -c %Y f l
(cd many; touch $(seq -f %0200g 300); ls -a | wc -l); rm -r many
stat -c '%N %A %u %g %h %s' . * */*`
	var outputs []string
	for _, dir := range []string{newRig(t, system.WritebackNone, 1).at, newRig(t, system.WritebackNone, 1).backing} {
		sgid := filepath.Join(dir, "sgid")
		err := errors.Join(os.WriteFile(filepath.Join(dir, "private"), nil, 0o600), os.Mkdir(sgid, 0), os.Chown(sgid, 5, 6), unix.Chmod(sgid, 0o2777))
		cmd := exec.Command("sh", "-c", script, dir)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 1000, Gid: 1001}}
		out, failed := cmd.CombinedOutput()
		if err := errors.Join(err, failed); err != nil || !bytes.Contains(out, []byte("drwxrwsr-x 1000 6")) {
			t.Fatalf("%v\n%s", err, out)
		}
		outputs = append(outputs, string(out))
	}
	if outputs[0] != outputs[1] {
		t.Errorf("got\n%s\nwant\n%s", outputs[0], outputs[1])
	}
}

// Unsynced data may fill the room that an unsynced truncation made.
func TestFull(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.ok(unix.Mount("", r.backing, "", unix.MS_REMOUNT, "size=64k"))
	old := strings.Repeat("x", 40<<10)
	r.synced("big", "")
	r.ok(unix.Ftruncate(r.synced("cut", old), 0))
	if err := os.WriteFile(r.path("big"), []byte(old+old), 0o644); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("got %v, want ENOSPC", err)
	}
	r.powerLoss()
	r.want("cut", old)
	r.want("big", "")
}

func TestSparse(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	fd := r.synced("f", "old")
	r.ok(errors.Join(unix.Ftruncate(fd, 1<<40), unix.Fsync(fd), unix.Ftruncate(fd, 0)))
	r.powerLoss()
	r.ok(os.Truncate(r.path("f"), 4))
	r.want("f", "old\x00")
}

func TestLongLog(t *testing.T) {
	r := newRig(t, system.WritebackOrdered, 1)
	fd := r.synced("f", "")
	for i := range recordsMax + 10 {
		r.write(fd, []byte("x"), i)
	}
	loss := r.powerLoss()
	if loss.Lost+loss.Kept != recordsMax {
		t.Errorf("got %+v, want %d bytes in all", loss, recordsMax)
	}
	r.want("f", strings.Repeat("x", 10+int(loss.Kept)))
}

func TestSeed(t *testing.T) {
	outcome := func(seed uint64) (content string) {
		r := newRig(t, system.WritebackPages, seed)
		for i := range 10 {
			r.write(r.synced(fmt.Sprint(i), ""), bytes.Repeat([]byte("x"), 4*pageSize), 0)
		}
		r.powerLoss()
		for i := range 10 {
			content += string(r.read(fmt.Sprint(i)))
		}
		return content
	}
	if first := outcome(1); first != outcome(1) || first == outcome(2) {
		t.Error("the seed does not determine the surviving pages")
	}
}

func TestMountAndClose(t *testing.T) {
	r := newRig(t, system.WritebackNone, 1)
	r.write(r.synced("f", "old"), []byte("new"), 0)
	r.ok(r.Close())
	if _, err := r.PowerLoss(); err == nil {
		t.Error("a closed disk loses power")
	}
	if got, err := os.ReadFile(filepath.Join(r.backing, "f")); string(got) != "new" {
		t.Errorf("after Close: got %q, %v, want new", got, err)
	}
	for _, args := range [][3]string{{r.backing, r.at, "absent"}, {r.path("absent"), r.at, "none"}, {r.backing, r.path("absent"), "none"}} {
		if _, err := Mount(args[0], args[1], system.Writeback(args[2]), 1); err == nil || !strings.Contains(err.Error(), "absent") {
			t.Errorf("Mount%q: got %v, want an error that names the argument", args, err)
		}
	}
}

func BenchmarkPage(b *testing.B) {
	for _, op := range []string{"write", "write+fdatasync", "read"} {
		for _, where := range []string{"backing", "volatile"} {
			b.Run(op+"/"+where, func(b *testing.B) {
				r := newRig(b, system.WritebackNone, 1)
				r.synced("f", strings.Repeat("x", 256*pageSize))
				fd, err := unix.Open(map[string]string{"backing": r.backing, "volatile": r.at}[where]+"/f", unix.O_RDWR, 0)
				r.ok(err)
				defer unix.Close(fd)
				data, transfer := bytes.Repeat([]byte("y"), pageSize), unix.Pwrite
				if op == "read" {
					transfer = unix.Pread
				}
				for i := int64(0); b.Loop(); i++ {
					_, err := transfer(fd, data, i%256*pageSize)
					if r.ok(err); op == "write+fdatasync" {
						r.ok(unix.Fdatasync(fd))
					}
				}
			})
		}
	}
}
