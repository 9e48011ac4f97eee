package volatile

import (
	"errors"
	"path"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/filename"
)

// A Troubler causes trouble for the disks of one node. The zero value causes none. It is safe for concurrent use.
type Troubler struct {
	mu       sync.Mutex
	now      Trouble
	changed  chan struct{} // closed when now changes; nil: nobody waits
	affected int64         // calls that failed or were held, under any trouble
	spent    bool          // a call has failed under now
}

// Set replaces the trouble. Held syncs go on under the new one.
func (t *Troubler) Set(next Trouble) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if next != t.now {
		if t.changed != nil {
			close(t.changed)
		}
		t.now, t.changed, t.spent = next, nil, false
	}
}

// State returns the trouble, and the number of calls that have failed or were held so far.
func (t *Troubler) State() (now Trouble, affected int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.now, t.affected
}

// strikes reports whether a call is affected, and counts it if so. applies tests whether a trouble
// concerns that kind of call. file returns the path of its file.
func (t *Troubler) strikes(applies func(Trouble) bool, file func() string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.concerns(applies, file) {
		return false
	}
	t.affected, t.spent = t.affected+1, t.now.Once
	return true
}

// threatens is like strikes, but counts nothing.
func (t *Troubler) threatens(applies func(Trouble) bool, file func() string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.concerns(applies, file)
}

func (t *Troubler) concerns(applies func(Trouble) bool, file func() string) bool {
	return applies(t.now) && !t.spent && (t.now.Files == "" || filename.Matches(t.now.Files, file()))
}

// showsFull reports whether statfs must show no free space, and counts the call as affected if so.
// A program may give up on that answer as on ENOSPC. A trouble that is limited to some files does not
// show: the call would excuse any exit of a program that never writes those files.
func (t *Troubler) showsFull() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	full := t.now.Full && t.now.Files == ""
	if full {
		t.affected++
	}
	return full
}

func (t Trouble) holds() bool       { return t.Stall || t.Delay > 0 }
func (t Trouble) failsWrites() bool { return t.FailWrites }
func (t Trouble) full() bool        { return t.Full }

// wait returns when a held sync may go on, or when stopped is closed.
func (t *Troubler) wait(stopped <-chan struct{}) {
	for begun := time.Now(); ; {
		t.mu.Lock()
		if t.changed == nil {
			t.changed = make(chan struct{})
		}
		now, changed := t.now, t.changed
		t.mu.Unlock()
		var done <-chan time.Time
		switch {
		case !now.holds():
			return
		case !now.Stall:
			done = time.After(now.Delay - time.Since(begun))
		}
		select {
		case <-done:
			return
		case <-stopped:
			return
		case <-changed:
		}
	}
}

// Attach makes t the source of the disk's trouble, also after a power loss.
func (d *Disk) Attach(t *Troubler) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fs.mu.Lock()
	defer d.fs.mu.Unlock()
	d.troubler, d.fs.troubler = t, t
}

// troubled reports whether a call about n is affected by trouble for which applies holds.
func (fs *fileSystem) troubled(applies func(Trouble) bool, n *inode) bool {
	return fs.troubler.strikes(applies, func() string { return fs.relative(n) })
}

// holdSync delays a sync of the inode id as the trouble demands. Other requests are served meanwhile.
func (fs *fileSystem) holdSync(cancel <-chan struct{}, id uint64) fuse.Status {
	var holder *Troubler
	fs.with(id, func(n *inode) error {
		if fs.troubled(Trouble.holds, n) {
			holder = fs.troubler
		}
		return nil
	})
	if holder == nil {
		return fuse.OK
	}
	over := make(chan struct{})
	go func() {
		defer close(over)
		holder.wait(fs.stopped)
	}()
	return fs.gate.hold(cancel, over)
}

// syncFails reports whether t makes a sync of f fail, if f has something to write.
func (f *file) syncFails(t Trouble) bool { return t.FailSyncs || f.spared && (t.FailWrites || t.Full) }

// syncMayFail reports whether the present trouble would make a sync of the inode id fail.
func (fs *fileSystem) syncMayFail(id uint64) (fails bool) {
	fs.with(id, func(n *inode) error {
		fails = len(n.log) > 0 && fs.troubler.threatens(n.syncFails, func() string { return fs.relative(n) })
		return nil
	})
	return fails
}

// syncFile syncs n, unless the trouble makes that fail. Flushed changes were written before the trouble began.
func (fs *fileSystem) syncFile(n *inode) {
	n.writeFlushed()
	if len(n.log) > 0 && fs.troubled(n.syncFails, n) {
		n.failSync()
		n.failedSyncs++
		return
	}
	n.sync()
}

// writeFile writes as much of data as the trouble allows.
//
// A write whose bytes a reader may have seen cannot fail without an effect. It succeeds, and its sync
// fails instead. ext4 treats a write to a cached page of a failing disk in the same way.
func (fs *fileSystem) writeFile(n *inode, in *fuse.WriteIn, data []byte) (int64, error) {
	at := int64(in.Offset)
	switch now, _ := fs.troubler.State(); {
	case now.Full && n.hasHole(at, at+int64(len(data))):
		if mapped := in.WriteFlags&fuse.WRITE_CACHE != 0; mapped || n.readers > 0 && fs.readableEarly(n, in) {
			n.spared = true
		} else if fs.troubled(Trouble.full, n) {
			n.stale = true
			return 0, unix.ENOSPC
		}
	case !now.FailWrites:
	case n.readers > 0 && fs.readableEarly(n, in):
		n.spared = true
	case fs.troubled(Trouble.failsWrites, n):
		n.stale = true // the kernel keeps a mapped page that it could not write back
		return 0, unix.EIO
	}
	end, full := fs.room(n, at, at+int64(len(data)))
	if end <= at && full != nil {
		return 0, full
	}
	size, err := n.write(data[:end-at], at)
	if err != nil {
		return size, err
	}
	return size, full
}

// room returns to if n has space for the range [from, to). Otherwise it returns
// the offset at which the space ends, and ENOSPC.
// Unlike a real full disk, this one lets fallocate fill the holes of a sparse file. It reports a store to a mapped
// hole at the next sync, and not by SIGBUS.
func (fs *fileSystem) room(n *inode, from, to int64) (int64, error) {
	if now, _ := fs.troubler.State(); !now.Full {
		return to, nil
	}
	size, err := n.size()
	if err != nil {
		return from, err
	}
	end := max(size+pageSize-1, from) / pageSize * pageSize
	for end < to && n.reserved(end) {
		end += pageSize
	}
	if end < to && fs.troubled(Trouble.full, n) {
		return end, unix.ENOSPC
	}
	return to, nil
}

// hasHole reports whether a page of the range [from, to) lies within f, and has neither data nor reserved space.
func (f *file) hasHole(from, to int64) bool {
	size, err := f.size()
	for at := from / pageSize * pageSize; err == nil && at < min(to, size); at += pageSize {
		var hole int64
		if hole, err = unix.Seek(f.fd, at, unix.SEEK_HOLE); err == nil && hole == at && !f.reserved(at) {
			return true
		}
	}
	return false
}

// reserved reports whether fallocate has reserved a page of f, which must have no data. tmpfs lists
// no extents, so reserved allocates the page, and gives it back if the file has grown by that.
func (f *file) reserved(at int64) bool {
	var before, after unix.Stat_t
	err := errors.Join(unix.Fstat(f.fd, &before), f.fallocate(unix.FALLOC_FL_KEEP_SIZE, at, at+pageSize), unix.Fstat(f.fd, &after))
	if err == nil && after.Blocks == before.Blocks {
		return true
	}
	_ = f.fallocate(punchHole, at, at+pageSize) // at worst, a later write gets the page
	return false
}

// addName runs mk, which creates a name in dir, unless the disk is full.
func (fs *fileSystem) addName(dir *inode, name string, mk func() error) error {
	if fs.troubler.strikes(Trouble.full, func() string { return path.Join(fs.relative(dir), name) }) {
		return unix.ENOSPC
	}
	return fs.changeNames(mk, place{dir, name})
}
