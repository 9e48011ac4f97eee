//go:build linux

package agent

import (
	"context"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// A fileWatch waits for changes of one file, by inotify. The kernel merges the changes
// between two waits into one event, so a node that writes often does not wake the agent
// for each write.
type fileWatch struct {
	name   string
	events *os.File // nil: the kernel has refused to watch the file
}

// watchFile watches the named file until ctx ends. The file need not exist yet.
func watchFile(ctx context.Context, name string) *fileWatch {
	w := &fileWatch{name: name}
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return w
	}
	events := os.NewFile(uintptr(fd), "inotify")
	if _, err := unix.InotifyAddWatch(fd, filepath.Dir(name), unix.IN_CREATE); err != nil {
		events.Close()
		return w
	}
	w.events = events
	context.AfterFunc(ctx, func() { events.Close() })
	return w
}

// arm makes the next wait notice all writes from now on.
func (w *fileWatch) arm() {
	if w.events == nil {
		return
	}
	raw, err := w.events.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		// The watch of the directory reports a file that does not exist yet.
		if _, err := unix.InotifyAddWatch(int(fd), w.name, unix.IN_MODIFY); err != nil && err != unix.ENOENT {
			w.events = nil
		}
	})
}

// wait returns when the file may have changed, or when the watch ends. Without inotify it
// returns at once, so that the caller polls.
func (w *fileWatch) wait() {
	if w.events != nil {
		var events [4096]byte
		_, _ = w.events.Read(events[:]) // all events mean the same
	}
}
