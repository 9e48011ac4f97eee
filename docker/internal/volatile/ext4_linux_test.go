package volatile

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

var ext4Seeds = flag.Int("ext4.seeds", 40, "number of random sequences for each case of the comparisons with ext4, at most 1000")

// ext4 is a real file system on a loop device. It has the default options, but commits only when it is asked to.
type ext4 struct {
	*rig
	image, dir string
}

func newExt4(r *rig) *ext4 {
	memory := r.TempDir()
	r.ok(unix.Mount("tmpfs", memory, "tmpfs", 0, "size=800m"))
	r.Cleanup(func() { r.ok(unix.Unmount(memory, unix.MNT_DETACH)) })
	e := &ext4{r, filepath.Join(memory, "image"), r.TempDir()}
	if out, err := exec.Command("mkfs.ext4", "-q", "-b", "4096", e.image, "400M").CombinedOutput(); err != nil {
		r.Skipf("mkfs.ext4 is unavailable: %v: %s", err, out)
	}
	if err := e.attach(); err != nil {
		r.Skipf("loop devices are unavailable: %v", err)
	}
	r.Cleanup(func() { r.ok(unix.Unmount(e.dir, unix.MNT_DETACH)) })
	return e
}

func (e *ext4) attach() error {
	if out, err := exec.Command("mount", "-t", "ext4", "-o", "loop,commit=3600,noinit_itable", e.image, e.dir).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// crash stops the file system without writing its journal or its dirty pages, and mounts it again.
func (e *ext4) crash() {
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	fd, err := unix.Open(e.dir, unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	e.ok(err)
	var own, parent unix.Stat_t
	e.ok(errors.Join(unix.Fstat(fd, &own), unix.Stat(filepath.Dir(e.dir), &parent)))
	if own.Dev == parent.Dev {
		e.Fatalf("%s is not mounted, so the shutdown would hit the machine's file system", e.dir)
	}
	e.ok(errors.Join(unix.IoctlSetPointerInt(fd, shutdown, noLogFlush), unix.Close(fd), unix.Unmount(e.dir, unix.MNT_DETACH)))
	// A container that is starting may have inherited the mount. The same image would then yield the stopped file system again.
	e.ok(errors.Join(exec.Command("cp", e.image, e.image+".copy").Run(), os.Rename(e.image+".copy", e.image)))
	e.ok(e.attach())
}

// A caller makes random system calls in a directory. Its seed decides them, so two file systems get the same.
type caller struct {
	*rig
	dir        string
	draw       *rand.Rand
	fds        []int
	durable    map[uint64]bool // by inode: the last change was followed by a call that must preserve it
	transcript []string        // the calls with their results
}

var callerFiles = []string{"a", "b", "c", "d"}

func (c *caller) name() string {
	return filepath.Join(c.dir, callerFiles[c.draw.IntN(len(callerFiles))])
}

func (c *caller) offset(pages int) int { return (&sequence{draw: c.draw}).offset(pages) }

func (c *caller) stat(fd int) (st unix.Stat_t) {
	c.ok(unix.Fstat(fd, &st))
	return st
}

func (c *caller) openFile(path string, flags int) (int, error) {
	fd, err := unix.Open(path, flags|unix.O_CLOEXEC, 0o644)
	if err == nil {
		c.fds = append(c.fds, fd)
	}
	if err == nil && c.stat(fd).Size == 0 { // new or truncated
		c.durable[c.stat(fd).Ino] = false
	}
	return fd, err
}

// replace renames a new, unsynced file to path.
func (c *caller) replace(path string, data []byte) {
	fd, err := c.openFile(path+".tmp", unix.O_RDWR|unix.O_CREAT|unix.O_EXCL)
	c.ok(err)
	c.write(fd, data, 0)
	c.durable[c.stat(fd).Ino] = unix.Access(path, unix.F_OK) == nil && c.model != system.WritebackStrict
	c.ok(unix.Rename(path+".tmp", path))
	c.ok(unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE)) // awaits writes that the rename has begun, and begins none
}

func (c *caller) step() {
	ops := strings.Fields("open open write write write dsync truncate allocate reserve punch store read fsync fdatasync rename exchange link unlink replace")
	op, fd, path, other := ops[c.draw.IntN(len(ops))], c.fds[c.draw.IntN(len(c.fds))], c.name(), c.name()
	at, data, before := int64(c.offset(4)), make([]byte, 1+c.offset(4)), c.stat(fd)
	rand.NewChaCha8([32]byte{byte(len(c.transcript))}).Read(data)
	var n int
	var err error
	switch op {
	case "open":
		flags := []int{0, unix.O_CREAT, unix.O_CREAT | unix.O_EXCL, unix.O_CREAT | unix.O_APPEND, unix.O_TRUNC}
		_, err = c.openFile(path, unix.O_RDWR|flags[c.draw.IntN(len(flags))])
	case "write":
		n, err = unix.Pwrite(fd, data, at)
		c.durable[before.Ino] = false
	case "dsync": // covers only its own range, so the file is as durable as before
		n, err = unix.Pwritev2(fd, [][]byte{data}, at, unix.RWF_DSYNC)
	case "truncate":
		err, c.durable[before.Ino] = unix.Ftruncate(fd, at), false
	case "allocate", "reserve", "punch":
		mode := map[string]uint32{"reserve": unix.FALLOC_FL_KEEP_SIZE, "punch": punchHole}[op]
		err, c.durable[before.Ino] = unix.Fallocate(fd, mode, at, int64(len(data))), false
	case "store":
		if at < before.Size {
			c.store(fd, data[:min(len(data), int(before.Size-at))], int(at), unix.MS_ASYNC)
			c.durable[before.Ino] = false
		}
	case "read":
		n, err = unix.Pread(fd, data, at)
	case "fsync":
		err, c.durable[before.Ino] = unix.Fsync(fd), true
	case "fdatasync":
		err, c.durable[before.Ino] = unix.Fdatasync(fd), true
	case "rename":
		err = unix.Rename(path, other)
	case "exchange":
		err = unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, other, unix.RENAME_EXCHANGE)
	case "link":
		err = unix.Link(path, other)
	case "unlink":
		err = unix.Unlink(path)
	case "replace":
		c.replace(path, data)
	}
	after := c.stat(fd)
	c.note("%s %s %s at %d, %s: %d, %v; size %d, %d links", op, filepath.Base(path), filepath.Base(other), at, digest(data), n, err, after.Size, after.Nlink)
}

func (c *caller) note(format string, args ...any) {
	c.transcript = append(c.transcript, fmt.Sprintf(format, args...))
}

func digest(data []byte) string {
	return fmt.Sprintf("%d bytes %08x", len(data), crc32.ChecksumIEEE(data))
}

// live makes the calls, and syncs the names. It returns a function to call after a power loss, which
// counts the files that had to survive it, and the others that have lost data.
func (c *caller) live() func() (durable, lost int) {
	c.ok(os.Mkdir(c.dir, 0o755))
	c.replace(c.name(), []byte("first"))
	for range 1 + c.draw.IntN(60) {
		c.step()
	}
	contents, promised := map[string][]byte{}, map[string]bool{}
	for _, name := range callerFiles {
		var st unix.Stat_t
		content, err := os.ReadFile(filepath.Join(c.dir, name))
		contents[name], promised[name] = content, unix.Stat(filepath.Join(c.dir, name), &st) == nil && c.durable[st.Ino]
		c.note("%s has %s, %v", name, digest(content), errors.Unwrap(err))
	}
	for _, fd := range c.fds {
		c.ok(unix.Close(fd))
	}
	c.ok(errors.Join(fsync(c.dir), fsync(filepath.Dir(c.dir))))
	return func() (durable, lost int) {
		for _, name := range callerFiles {
			content, err := os.ReadFile(filepath.Join(c.dir, name))
			c.note("%s after the power loss: %v", name, errors.Unwrap(err))
			switch whole := bytes.Equal(content, contents[name]); {
			case promised[name] && !whole:
				c.Fatalf("%s/%s has lost durable data, after\n%s", c.dir, name, strings.Join(c.transcript, "\n"))
			case promised[name]:
				durable++
			case !whole:
				lost++
			}
		}
		return durable, lost
	}
}

// Each call must have the same result on the disk as on ext4. After a power loss, both must have the
// same names, and the whole content of the files that were synced or have replaced another one.
func TestAgainstExt4(t *testing.T) {
	short.Skip(t, "random sequences on ext4")
	for stream, model := range system.Writebacks {
		t.Run(string(model), func(t *testing.T) {
			r := newRig(t, model, 1)
			reference := newExt4(r)
			play := func(root string, crash func()) (callers []*caller) {
				var checks []func() (int, int)
				for seed := range uint64(*ext4Seeds) {
					c := &caller{rig: r, dir: fmt.Sprint(root, "/", seed), draw: rand.New(rand.NewPCG(seed, uint64(stream))), durable: map[uint64]bool{}}
					callers, checks = append(callers, c), append(checks, c.live())
				}
				crash()
				durable, lost := 0, 0
				for _, check := range checks {
					d, l := check()
					durable, lost = durable+d, lost+l
				}
				t.Logf("%s: %d files were durable, and %d others have lost data", root, durable, lost)
				if durable == 0 || root == r.at && lost == 0 { // ext4 may write its pages at any time
					t.Error("the power loss has tested nothing")
				}
				return callers
			}
			want := play(reference.dir, reference.crash)
			for seed, c := range play(r.at, func() { r.powerLoss() }) {
				for i, line := range want[seed].transcript {
					if c.transcript[i] != line {
						t.Fatalf("seed %d:\n%s\nOn ext4, the last line is\n%s", seed, strings.Join(c.transcript[:i+1], "\n"), line)
					}
				}
			}
		})
	}
}
