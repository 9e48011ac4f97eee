package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
)

const (
	// flushEvery is the longest time for which an op is only in the memory of this
	// process. A SIGKILL loses such ops.
	flushEvery = 10 * time.Millisecond
	// syncEvery is the longest time for which an op is only in the memory of the machine.
	// A power failure loses such ops.
	syncEvery = 50 * time.Millisecond
	// flushAt is the number of buffered bytes that are written at once, before flushEvery
	// is over.
	flushAt = 64 << 10
)

// Run records a run in its directory while it goes on. Ops are written to the history
// within about 10 ms, and synced to disk about every 50 ms. A Run is safe for concurrent
// use.
type Run struct {
	Dir
	Manifest Manifest

	file *os.File
	stop chan struct{}
	done sync.WaitGroup

	syncing sync.Mutex // held during Sync, so that a second Sync waits for the first

	mu     sync.Mutex // protects the fields below; held only briefly
	buf    []byte     // recorded ops that are not written yet
	next   int        // index of the next op
	markAt int64      // position of the value of histories.OpsMark in the file
	dirty  bool       // ops were written since the last sync
	closed bool
	err    error // first error of writing; after it, Record always fails
}

// Create creates the directory of a run and saves m there as run.json. It fails if the
// directory already holds a run. If m.Version is 0, it becomes ManifestVersion.
func Create(dir string, m Manifest) (*Run, error) {
	if m.Version == 0 {
		m.Version = ManifestVersion
	}
	r := &Run{Dir: Dir(dir), Manifest: m, stop: make(chan struct{})}
	if _, err := os.Lstat(r.Path(ManifestName)); err == nil {
		return nil, fmt.Errorf("create run: %s holds a run already", dir)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("create run: %w", err)
	}
	if err := r.Save(ManifestName, m); err != nil {
		_ = os.Remove(dir) // succeeds only if the directory is empty
		return nil, fmt.Errorf("create run: %w", err)
	}
	var err error
	if r.file, err = os.OpenFile(r.Path(HistoryName), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644); err != nil {
		return nil, fmt.Errorf("create run: %w", err)
	}
	if err := r.sync(); err != nil {
		r.file.Close()
		return nil, fmt.Errorf("create run: %w", err)
	}
	r.every(flushEvery, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.flush()
	})
	r.every(syncEvery, func() { r.Sync() })
	return r, nil
}

// every calls the function do at intervals of d until the run is closed. The function
// must store its errors in r.err.
func (r *Run) every(d time.Duration, do func()) {
	r.done.Go(func() {
		tick := time.NewTicker(d)
		defer tick.Stop()
		for {
			select {
			case <-r.stop:
				return
			case <-tick.C:
				do()
			}
		}
	})
}

// Record appends op to the history, and sets its Index to its position. It fails if op is
// invalid. If writing the file fails, all later calls fail too. The ops before the
// failure remain readable.
func (r *Run) Record(op histories.Op) error {
	if err := op.Validate(); err != nil {
		return fmt.Errorf("record op (process %s, %s %s): %w", op.Process, op.Type, op.F, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil {
		return r.err
	}
	if r.closed {
		return fmt.Errorf("record op: %s is closed", r.Path(HistoryName))
	}
	op.Index = r.next
	r.next++
	if r.buf = histories.AppendJSON(r.buf, op); op.Index == 0 {
		r.markFirst()
	}
	r.buf = append(r.buf, '\n')
	if len(r.buf) >= flushAt {
		r.flush()
	}
	return r.err
}

// flush writes the buffered ops to the file. The caller holds r.mu.
func (r *Run) flush() {
	if r.err != nil || len(r.buf) == 0 {
		return
	}
	_, err := r.file.Write(r.buf)
	r.buf, r.dirty = r.buf[:0], true
	if err != nil {
		r.err = fmt.Errorf("record ops: %w", err)
	}
}

// Sync writes all ops that were recorded before the call to disk, and returns when they
// are durable.
func (r *Run) Sync() error {
	r.syncing.Lock()
	defer r.syncing.Unlock()
	r.mu.Lock()
	r.flush()
	dirty, err := r.dirty, r.err
	r.dirty = false
	r.mu.Unlock()
	if err != nil || !dirty {
		return err
	}
	// r.mu is not held here: a sync may take long, and the run continues meanwhile.
	if err := r.file.Sync(); err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.err = fmt.Errorf("sync history: %w", err)
		return r.err
	}
	return nil
}

// Close is CloseAs for a run that has reached its end.
func (r *Run) Close() error { return r.CloseAs(Complete) }

// CloseAs writes and syncs the remaining ops, marks the history with the state in which the run
// ended, and closes it. It returns an error if some ops may not be on the disk. The history then
// stays unfinished: see histories.OpsMark.
func (r *Run) CloseAs(s State) error {
	r.mu.Lock()
	closed := r.closed
	r.closed = true
	r.mu.Unlock()
	if closed {
		return fmt.Errorf("close run: %s is closed already", r.Path(HistoryName))
	}
	close(r.stop)
	r.done.Wait()
	if err := r.Sync(); err != nil {
		r.file.Close()
		return err
	}
	if err := errors.Join(r.markEnd(s), r.file.Close()); err != nil {
		return fmt.Errorf("close history: %w", err)
	}
	return nil
}
