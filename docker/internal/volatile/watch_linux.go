package volatile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// Linux passes neither sync nor syncfs to a FUSE server. But both write back the dirty pages of mapped
// files. So each mount has two hidden files of one byte, the tripwires, one of which is always dirty.
// Its writeback stands for a sync of the whole disk.
//
// The tripwires take turns, so that none gets old enough for the kernel's periodic writeback.
const (
	// holderVariable makes a process hold the tripwires of the mount that its value names.
	holderVariable = "TORTURE_HOLD_TRIPWIRES"
	// turnEvery is well below the usual vm.dirty_expire_centisecs of 30 s.
	turnEvery = 2 * time.Second
	// firstTripwire is the node ID of a tripwire. The other one has the next ID.
	firstTripwire = 1 << 62
	// The contents of a tripwire.
	armed, retired = 'a', 'r'
)

var tripwireNames = []string{".torture-tripwire-0", ".torture-tripwire-1"}

// onSync is the effect of a detected call. Tests wrap it, since any process on the machine may call sync.
var onSync = (*fileSystem).syncAll

// IgnoreWholeSyncs makes all disks of this process ignore sync, syncfs and the kernel's writeback.
// It is for tests that rely on unsynced data, and must precede the first Mount.
func IgnoreWholeSyncs() { onSync = func(*fileSystem) {} }

// A syncWatch serves the tripwires of one mount, and syncs its files when the kernel writes an armed one.
type syncWatch struct {
	fuse.RawFileSystem
	files  *fileSystem
	hidden atomic.Bool   // the holder has opened the tripwires, so their names are free for the node
	seen   atomic.Bool   // an armed tripwire was written since the last turn began
	wake   chan struct{} // has an element if seen was set

	mu       sync.Mutex // held during catchUp
	holder   *exec.Cmd
	requests io.WriteCloser // each byte asks the holder for a turn
	answers  io.Reader      // has a byte for each completed turn
}

func newSyncWatch(inner fuse.RawFileSystem, files *fileSystem) *syncWatch {
	return &syncWatch{RawFileSystem: inner, files: files, wake: make(chan struct{}, 1)}
}

// start arms a tripwire of the mount at the directory at. Another process holds the mappings: a killed
// server would wait for ever for the writeback of its own.
func (w *syncWatch) start(at string) (err error) {
	w.holder = exec.Command("/proc/self/exe")
	w.holder.Env = append(os.Environ(), holderVariable+"="+at, "GOMAXPROCS=1")
	w.holder.Stderr, w.holder.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Setpgid: true}
	if w.requests, err = w.holder.StdinPipe(); err != nil {
		return err
	}
	if w.answers, err = w.holder.StdoutPipe(); err != nil {
		return err
	}
	if err := w.holder.Start(); err != nil {
		return fmt.Errorf("start the process that detects sync and syncfs: %w", err)
	}
	if err := w.catchUp(); err != nil {
		return err
	}
	w.hidden.Store(true)
	go func() {
		for w.catchUp() == nil { // the next power loss reports an error that stop has not caused
			select {
			case <-w.wake:
			case <-time.After(turnEvery):
			case <-w.files.stopped:
			}
		}
	}()
	return nil
}

// stop ends the holder.
func (w *syncWatch) stop() {
	if w.holder.Process != nil {
		w.requests.Close()
		_ = w.holder.Wait() // it may have failed in a turn, since the mount is gone
	}
}

// catchUp performs each sync or syncfs that has returned before the call.
//
// A sync leaves no trace while no tripwire is dirty. So the files are synced after the turn, which covers those calls.
func (w *syncWatch) catchUp() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	seen, turn := w.seen.Swap(false), []byte{0}
	_, err := w.requests.Write(turn)
	if err == nil {
		_, err = io.ReadFull(w.answers, turn)
	}
	if err != nil {
		return fmt.Errorf("the process that detects sync and syncfs has ended: %w", err)
	}
	if seen || w.seen.Load() {
		onSync(w.files)
	}
	return nil
}

// syncAll makes all changes durable, except for the pages of failed syncs. No trouble affects it,
// since the caller would neither wait nor get the error.
func (fs *fileSystem) syncAll() {
	var mappable []uint64
	fs.with(fuse.FUSE_ROOT_ID, func(*inode) error {
		for id, n := range fs.byID {
			if n.readers > 0 {
				mappable = append(mappable, id)
			}
		}
		return nil
	})
	for _, id := range mappable {
		_ = fs.server.InodeNotify(id, 0, 0) // awaits the writeback of mapped pages; see Disk.Sync
	}
	fs.commitOthers(fs.with(fuse.FUSE_ROOT_ID, func(*inode) error {
		savesData := false
		for _, n := range fs.byID {
			savesData = savesData || fs.atStake(n) && !n.postponed
			n.sync()
			fs.release(n)
		}
		if savesData {
			fs.wholeSyncs++
		}
		fs.commit(0)
		return nil
	}))
}

func isTripwire(id uint64) bool { return id >= firstTripwire }

func tripwireAttr(id uint64) fuse.Attr {
	return fuse.Attr{Ino: id, Size: 1, Mode: unix.S_IFREG | 0o666, Nlink: 1}
}

func (w *syncWatch) Lookup(cancel <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	i := slices.Index(tripwireNames, name)
	if i < 0 || w.hidden.Load() {
		return w.RawFileSystem.Lookup(cancel, in, name, out)
	}
	out.NodeId = firstTripwire + uint64(i)
	out.Attr = tripwireAttr(out.NodeId)
	return fuse.OK
}

func (w *syncWatch) GetAttr(cancel <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	if !isTripwire(in.NodeId) {
		return w.RawFileSystem.GetAttr(cancel, in, out)
	}
	out.Attr = tripwireAttr(in.NodeId)
	return fuse.OK
}

func (w *syncWatch) Open(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if !isTripwire(in.NodeId) {
		return w.RawFileSystem.Open(cancel, in, out)
	}
	return fuse.OK
}

func (w *syncWatch) Read(cancel <-chan struct{}, in *fuse.ReadIn, buf []byte) (fuse.ReadResult, fuse.Status) {
	if !isTripwire(in.NodeId) {
		return w.RawFileSystem.Read(cancel, in, buf)
	}
	return fuse.ReadResultData([]byte{retired}), fuse.OK
}

func (w *syncWatch) Write(cancel <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	if !isTripwire(in.NodeId) {
		return w.RawFileSystem.Write(cancel, in, data)
	}
	if slices.Contains(data, armed) {
		w.seen.Store(true)
		select {
		case w.wake <- struct{}{}:
		default:
		}
	}
	return uint32(len(data)), fuse.OK
}

func (w *syncWatch) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	if isTripwire(in.NodeId) {
		return fuse.OK
	}
	if w.files.syncMayFail(in.NodeId) {
		w.awaitCatchUp()
	}
	return w.RawFileSystem.Fsync(cancel, in)
}

// awaitCatchUp lets a sync or syncfs that has returned take effect before a later fsync fails, and drops the same pages.
// The wait is limited, since the writeback of a mapped page may in turn wait for a frozen disk.
func (w *syncWatch) awaitCatchUp() {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = w.catchUp() // the next power loss reports the error
	}()
	select {
	case <-done:
	case <-time.After(turnEvery):
	}
}

// The holder is a copy of the program that mounts the disk. Any program may do so, and its main function must not run.
func init() {
	at := os.Getenv(holderVariable)
	if at == "" {
		return
	}
	if err := holdTripwires(at); err != nil {
		fmt.Fprintf(os.Stderr, "hold the tripwires of %s: %v\n", at, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// holdTripwires maps the tripwires of a mount, and lets them take a turn for each byte of the standard input.
// A turn ends only when the server has answered all writes of the tripwire that was armed before.
func holdTripwires(at string) error {
	if err := closeFuseDevices(); err != nil {
		return err
	}
	var pages [][]byte
	for _, name := range tripwireNames {
		fd, err := unix.Open(filepath.Join(at, name), unix.O_RDWR, 0)
		if err != nil {
			return err
		}
		page, err := unix.Mmap(fd, 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		if err != nil {
			return err
		}
		pages = append(pages, page)
	}
	debug.SetPanicOnFault(true)
	defer func() { _ = recover() }() // a store faults once the mount is gone
	for turn := []byte{0}; ; slices.Reverse(pages) {
		if _, err := os.Stdin.Read(turn); err != nil {
			return nil
		}
		pages[0][0] = armed
		pages[1][0] = retired
		if unix.Msync(pages[1], unix.MS_SYNC) != nil {
			return nil // the mount is gone
		}
		if _, err := os.Stdout.Write(turn); err != nil {
			return nil
		}
	}
}

// closeFuseDevices closes the inherited descriptors of FUSE servers, which go-fuse opens without O_CLOEXEC.
// They would keep the mount alive after the death of its server, and this process could never exit.
func closeFuseDevices() error {
	entries, err := os.ReadDir("/proc/self/fd")
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		if target, _ := os.Readlink(fdPath(fd)); target == "/dev/fuse" {
			err = errors.Join(err, unix.Close(fd))
		}
	}
	return err
}
