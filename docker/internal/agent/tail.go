//go:build linux

package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"
)

const (
	// tailEvery is the shortest time between two reads of a followed file. Each response wakes
	// the engine and the harness too, so the lines of a busy node are sent in batches.
	tailEvery = 100 * time.Millisecond
	// tailMax limits the lines in one response, in bytes. A longer line is sent as a
	// whole.
	tailMax = 256 << 10
)

// A tail sends the lines of a file as they are appended.
type tail struct {
	send func(Records) error

	mu   sync.Mutex
	stop context.CancelFunc // ends the current follow; nil: there is none
}

func (t *tail) serve(ctx context.Context, name string, want Tail) (int64, error) {
	if !want.Follow {
		return t.read(name, want.Offset)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stop != nil {
		t.stop()
	}
	ctx, t.stop = context.WithCancel(ctx)
	go t.follow(ctx, name, want.Offset)
	return want.Offset, nil
}

// follow sends the lines of a file from byte at on, until ctx ends.
func (t *tail) follow(ctx context.Context, name string, at int64) {
	watch := watchFile(ctx, name)
	for {
		watch.arm()
		// After an error, the next round tries again. If the error persists, the harness
		// gets it from its last request, which does not follow the file.
		next, err := t.read(name, at)
		at = next
		select {
		case <-ctx.Done():
			return
		case <-time.After(tailEvery):
		}
		if err == nil {
			watch.wait()
		}
	}
}

// read sends the complete lines of a file from byte at on. It returns where the next line
// begins. A missing file counts as empty.
func (t *tail) read(name string, at int64) (int64, error) {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return at, nil
	}
	if err != nil {
		return at, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() <= at {
		return at, err
	}
	buf := make([]byte, min(info.Size()-at+1, tailMax)) // one more byte shows the end of the file
	for {
		n, err := f.ReadAt(buf, at)
		if err != nil && err != io.EOF {
			return at, fmt.Errorf("read records: %w", err)
		}
		whole := bytes.LastIndexByte(buf[:n], '\n') + 1
		switch {
		case whole > 0:
			if err := t.send(Records{Offset: at, Lines: string(buf[:whole])}); err != nil {
				return at, err
			}
			if at += int64(whole); n < len(buf) {
				return at, nil
			}
		case n == len(buf):
			buf = make([]byte, 2*len(buf))
		default:
			return at, nil
		}
	}
}
